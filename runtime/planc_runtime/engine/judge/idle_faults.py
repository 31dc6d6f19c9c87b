"""The faults that were not applied or had no effect, so that a pass says nothing about them."""

from collections.abc import Iterable, Iterator, Sequence

from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.record.facts import FaultFacts, Rules
from planc_runtime.history.verdict import Concern
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.summary import Reason
from planc_vocabulary.faults import CLOCK_SHIFTS
from planc_vocabulary.result_kinds import ResultKind


def fault_reasons(faults: Sequence[FaultFacts], *, may_be_idle: bool) -> Iterator[Reason]:
    """Yield a reason for each statement whose faults were not applied, or had no effect."""
    for each in missed_faults(faults):
        text = f"`{each.name}` was {each.hold.value}: {each.proof}"
        yield Reason(kind=ResultKind.FAULT_NOT_APPLIED, line=each.line, text=text)
    for each in () if may_be_idle else ineffective_faults(faults):
        text = f"`{each.name}` had no effect: {each.effect}"
        yield Reason(kind=ResultKind.FAULT_WITHOUT_EFFECT, line=each.line, text=text)


def are_idle_faults_allowed(
    faults: Sequence[FaultFacts], findings: Iterable[Finding], rules: Rules
) -> bool:
    """Return whether the plan's `allow idle-faults` applies.

    If all faults were idle and the scenario expects nothing, a pass would rest on nothing.
    """
    if not rules.allows_idle_faults:
        return False
    expects = any(each.heading.concern is not Concern.STEP for each in findings)
    return expects or len(ineffective_faults(faults)) < len(_by_statement(faults))


def missed_faults(faults: Sequence[FaultFacts]) -> Iterator[FaultFacts]:
    """Yield the first fault of each statement none of whose faults is known to be applied."""
    for own in _by_statement(faults):
        if all(each.hold is not InjectionStatus.INSTALLED for each in own):
            yield own[0]


def ineffective_faults(faults: Sequence[FaultFacts]) -> list[FaultFacts]:
    """Return the first fault of each statement whose faults were applied but had no effect.

    One fault of the statement that had an effect, or whose effect is unknown, is enough. A shift
    of the wall clock needs none, because a system that never reads that clock is immune.
    """
    return [each for each in _without_effect(faults) if each.kind not in CLOCK_SHIFTS]


def _without_effect(faults: Sequence[FaultFacts]) -> Iterator[FaultFacts]:
    for own in _by_statement(faults):
        applied = [each for each in own if each.hold is InjectionStatus.INSTALLED]
        if applied and all(each.met == 0 for each in applied):
            yield applied[0]


def _by_statement(faults: Sequence[FaultFacts]) -> list[list[FaultFacts]]:
    statements: dict[tuple[str, str], list[FaultFacts]] = {}
    for each in faults:
        statements.setdefault((each.line, each.kind), []).append(each)
    return list(statements.values())

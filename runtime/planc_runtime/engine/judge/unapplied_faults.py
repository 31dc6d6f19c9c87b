"""The failures that a fault which was not applied may explain.

After `crash leader(store)` has found no leader, `expect count(running(store)) == 2` fails on a
healthy system. A property of the history must hold with any faults, so its failure stands.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace

from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.judge.idle_faults import missed_faults
from planc_runtime.engine.record.entries import Closed
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.failure_order import seen_at
from planc_vocabulary.result_kinds import ResultKind

_OF_STATEMENTS = (
    ResultKind.CHECK,
    ResultKind.MISSED_DEADLINE,
    ResultKind.STEP,
    ResultKind.USER_CODE,
)


def doubted_failures(
    findings: Iterable[Finding], closed: Closed, record: RunRecord
) -> Iterator[Finding]:
    """Yield an inconclusive finding for each failed line after the first skipped fault."""
    skipped = (e for e in missed_faults(record.faults) if e.hold is InjectionStatus.SKIPPED)
    fault = min(skipped, key=lambda each: each.start, default=None)
    # With `allow idle-faults`, no line can be about the effect of a fault.
    if fault is None or record.rules.allows_idle_faults:
        return
    skipped_at = fault.start, dict(closed.first_claims).get(fault.line, 0)
    for each in findings:
        line, verdict = each.heading.line, each.verdict
        is_later = each.result is Result.FAILED and (seen_at(each.shown), each.number) >= skipped_at
        # The checks that planc adds have the scenario's own line.
        is_of_plan = verdict.kind in _OF_STATEMENTS and line != record.rules.line
        if is_later and is_of_plan and line not in closed.invariants:
            measured = f"{verdict.measured}, but `{fault.name}` was not applied: {fault.proof}"
            doubt = replace(verdict, result=Result.INCONCLUSIVE, measured=measured)
            yield replace(each, verdict=doubt)

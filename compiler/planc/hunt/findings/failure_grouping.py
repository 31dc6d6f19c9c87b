"""Division of the violations of one run into failures, each of which has one symptom.

An outage fails several checks at once, and so does a wrong history. Every other violation is a
failure of its own, so that neither an outage nor an advisory can absorb lost or duplicated data.

An outage consists of the check of recovery, and of each `eventually` that waits for `ready` or for
a call to succeed, or cannot be evaluated. In the same run, a wait for a leader, a measure and a
test command belong to it too. An unexpected exit or a crash loop absorbs the outage of its run.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from planc.hunt.findings.advisories import Advisory, advisory_of
from planc.hunt.findings.failure_signature import (
    Signature,
    Symptom,
    cause_of,
    is_exit,
    is_outage,
    symptom_of,
)
from planc.hunt.plans.syntax_node_helpers import names_in
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.statement_filter import is_history_check
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import TrialResult, TrialViolation
from planc.syntax import nodes as n
from planc_vocabulary.result_kinds import ResultKind


@dataclass(frozen=True, eq=False)
class Failure:
    """One symptom of a failed run."""

    trial: Trial
    result: TrialResult
    violation: TrialViolation
    others: tuple[TrialViolation, ...] = ()
    """The other checks that the same outage, or the same history, has failed."""
    advisory: Advisory | None = None

    @property
    def symptom(self) -> Symptom:
        return symptom_of(self.violation, self.trial.base)

    @property
    def is_of_history(self) -> bool:
        return _checks_history(self.violation)

    @property
    def of_history(self) -> tuple[TrialViolation, ...]:
        """Those of `others` that say something about data, so that a scenario must keep them."""
        return () if is_outage(self.violation) else self.others

    @property
    def rounds(self) -> tuple[Trial, ...]:
        """Each round as a trial of its own, with the checks and the seed of the whole."""
        trial = self.trial
        earlier = (replace(each, base=trial.base, seed=trial.seed) for each in trial.earlier)
        return (*earlier, replace(trial, earlier=()))

    @property
    def failed_round(self) -> int:
        last = len(self.trial.earlier)
        if self.trial.episode is None or not self.result.rounds:
            return last
        return min(self.result.failed_round, last)

    @property
    def culprit(self) -> Trial:
        return self.rounds[self.failed_round]

    def is_milder_than(self, other: Failure) -> bool:
        return self.advisory is not None and other.advisory is None

    @cached_property
    def signature(self) -> Signature:
        violations = (self.violation, *self.of_history)
        symptoms = dict.fromkeys(symptom_of(each, self.trial.base) for each in violations)
        services = tuple(sorted(self.trial.base.services))
        return Signature(services, tuple(symptoms), cause_of(self.trial, self.culprit))


def failures_of(trial: Trial, result: TrialResult) -> Iterator[Failure]:
    distinct: dict[object, TrialViolation] = {}
    for each in result.violations:
        distinct.setdefault((each.key, each.symptom, each.node if is_exit(each) else ""), each)
    rest = [*distinct.values()]
    if outage := sorted(filter(is_outage, rest), key=lambda each: not is_exit(each)):
        outage += (each for each in rest if each not in outage and _follows_outage(each))
        rest = [each for each in rest if each not in outage]
        for first, *others in _outages(outage, trial.base):
            advisories = (advisory_of(trial, result, each) for each in (first, *others))
            advisory = min(advisories, key=lambda e: (e is not None, bool(e and e.accepted)))
            yield Failure(trial, result, first, tuple(others), advisory)
    groups: dict[object, list[TrialViolation]] = {}
    for each in rest:
        symptom = None if _checks_history(each) else symptom_of(each, trial.base)
        groups.setdefault((symptom, advisory_of(trial, result, each)), []).append(each)
    for first, *others in groups.values():
        yield Failure(trial, result, first, tuple(others), advisory_of(trial, result, first))


def has_symptom(violations: Sequence[TrialViolation], symptom: Symptom, base: BaseScenario) -> bool:
    return any(symptom_of(each, base) == symptom for each in violations)


def _checks_history(violation: TrialViolation) -> bool:
    return violation.check is not None and is_history_check(violation.check)


def _outages(
    violations: Sequence[TrialViolation], base: BaseScenario
) -> list[list[TrialViolation]]:
    """Split an outage by the symptom of each node's first exit. Other checks join the first."""
    first_exits: dict[str, TrialViolation] = {}
    groups: dict[Symptom, list[TrialViolation]] = {}
    for each in violations:
        leader = first_exits.setdefault(each.node, each) if is_exit(each) else violations[0]
        groups.setdefault(symptom_of(leader, base), []).append(each)
    return [*groups.values()]


def _follows_outage(violation: TrialViolation) -> bool:
    """Return whether a check cannot hold while a service is down, whatever its data is."""
    check = violation.check
    awaits_leader = isinstance(check, n.Eventually) and "leaders" in names_in(check)
    is_suite = violation.kind is ResultKind.SUITE_FAILED
    return awaits_leader or is_suite or violation.concern == "service"

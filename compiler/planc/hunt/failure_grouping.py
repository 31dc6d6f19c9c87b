"""Division of the violations of one run into failures, each of which has one symptom.

An outage fails several checks at once, and so does a wrong history. Every other violation is a
failure of its own, so that neither an outage nor an advisory can absorb lost or duplicated data.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from planc.hunt.advisories import Advisory, advisory_of
from planc.hunt.failure_signature import (
    Signature,
    Symptom,
    cause_of,
    is_exit,
    is_outage,
    symptom_of,
)
from planc.hunt.statement_filter import is_history_check
from planc.hunt.syntax_node_helpers import names_in
from planc.hunt.trial import Trial
from planc.hunt.trial_result import TrialResult, TrialViolation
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
        return symptom_of(self.violation)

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

    @cached_property
    def signature(self) -> Signature:
        symptoms = dict.fromkeys(map(symptom_of, (self.violation, *self.of_history)))
        services = tuple(sorted(self.trial.base.services))
        return Signature(services, tuple(symptoms), cause_of(self.trial, self.culprit))


def failures_of(trial: Trial, result: TrialResult) -> Iterator[Failure]:
    distinct: dict[object, TrialViolation] = {}
    for each in result.violations:
        distinct.setdefault((each.key, each.symptom), each)
    rest = [*distinct.values()]
    if outage := sorted(filter(is_outage, rest), key=lambda each: not is_exit(each)):
        outage += (each for each in rest if each not in outage and _follows_outage(each))
        rest = [each for each in rest if each not in outage]
        advisories = [advisory_of(trial, result, each) for each in outage]
        advisory = None if None in advisories else advisories[0]
        yield Failure(trial, result, outage[0], tuple(outage[1:]), advisory)
    groups: dict[object, list[TrialViolation]] = {}
    for each in rest:
        is_of_history = each.check is not None and is_history_check(each.check)
        symptom = None if is_of_history else symptom_of(each)
        groups.setdefault((symptom, advisory_of(trial, result, each)), []).append(each)
    for first, *others in groups.values():
        yield Failure(trial, result, first, tuple(others), advisory_of(trial, result, first))


def has_symptom(violations: Sequence[TrialViolation], symptom: Symptom) -> bool:
    return any(symptom_of(each) == symptom for each in violations)


def _follows_outage(violation: TrialViolation) -> bool:
    """Return whether a check cannot hold while a service is down, whatever its data is."""
    check = violation.check
    awaits_leader = isinstance(check, n.Eventually) and "leaders" in names_in(check)
    is_suite = violation.kind is ResultKind.SUITE_FAILED
    return awaits_leader or is_suite or violation.concern == "service"

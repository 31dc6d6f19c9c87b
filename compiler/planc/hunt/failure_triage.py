"""Triage of the failed runs of `planc hunt` into new findings, known findings and duplicates."""

from __future__ import annotations

import threading
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Protocol

from planc.hunt.failure_causes import (
    Cause,
    effects_in,
    effects_of,
    families_in,
    families_of,
    without_triggers,
)
from planc.hunt.failure_confirmation import Confirmer
from planc.hunt.finding_store import Finding, known_bug_in
from planc.hunt.stats import HuntStats
from planc.hunt.trial import InvalidTrialError, Trial
from planc.hunt.trial_result import TrialResult, TrialViolation, ViolationKey
from planc.hunt.unresolved_schedules import UnresolvedSchedules
from planc.syntax import nodes as n
from planc.syntax.traversal import walk

_MAX_FINDINGS_PER_CHECK = 5


class FindingObserver(Protocol):
    def found(self, finding: Finding, report: Path | None) -> None: ...


@dataclass(frozen=True, eq=False)
class _Failure:
    trial: Trial
    result: TrialResult
    is_schedule: bool
    """False for a replay, which the summary counts as a duplicate only at a failure point."""

    @property
    def checks(self) -> set[tuple[frozenset[str], ViolationKey]]:
        return {(self.trial.base.services, each.key) for each in self.result.violations}

    @property
    def signature(self) -> object:
        symptoms = {each.symptom for each in self.result.violations}
        if self.trial.episode is not None:
            return self.checks, symptoms, effects_of(self.trial)
        return self.checks, symptoms, families_of(self.trial, self.result)

    def waits_for(self, other: _Failure) -> bool:
        """Return whether the finding of another failure may make this one a duplicate."""
        if self.checks.isdisjoint(other.checks):
            return False
        if self.trial.episode is None:
            return other.trial.episode is None or not self.trial.is_at_points
        return other.trial.episode is not None and effects_of(other.trial) <= effects_of(self.trial)


class Triage:
    """A queue of failures. Those that may have one cause are examined one at a time."""

    def __init__(
        self,
        confirmer: Confirmer,
        stats: HuntStats,
        unresolved: UnresolvedSchedules,
        observer: FindingObserver | None = None,
    ) -> None:
        self._observer = observer
        self._confirmer = confirmer
        self._stats = stats
        self._unresolved = unresolved
        self._lock = threading.Lock()
        self._queue: list[_Failure] = []
        self._busy: list[_Failure] = []
        self._causes: dict[frozenset[str], list[Cause]] = defaultdict(list)
        self._rechecked: set[tuple[str, ViolationKey]] = set()
        self._invalid_checks: set[tuple[str, ViolationKey]] = set()
        """The inferred checks, by base scenario, that hold only under its own faults."""

    def submit(
        self, trial: Trial, result: TrialResult, *, is_schedule: bool = True, confirm: bool = True
    ) -> None:
        if not result.violations:
            return
        failure = _Failure(trial, result, is_schedule)
        with self._lock:
            is_queued = any(each.signature == failure.signature for each in self._queue)
            if not is_queued:
                self._queue.append(failure)
        if is_queued:
            self._count_duplicate(failure)

    def confirm_next(self) -> bool:
        """Examine a failure that no other worker has taken. Return whether there is one."""
        if (failure := self._take()) is None:
            return False
        try:
            for finding in self._examine(failure):
                if self._observer is not None:
                    self._observer.found(finding, None)
        finally:
            with self._lock:
                self._busy.remove(failure)
        return True

    def without_invalid_checks(self, trial: Trial) -> Trial:
        """Drop the inferred checks that would end every cluster of the opening at once."""
        base = trial.base
        steps = tuple(e for e in base.steps if (base.location, e) not in self._invalid_checks)
        return replace(trial, base=replace(base, steps=steps))

    def _take(self) -> _Failure | None:
        with self._lock:
            # The finding of a mild incident may explain the failures of harsher ones.
            self._queue.sort(key=lambda e: len(effects_of(e.trial)) if e.trial.episode else 0)
            for index, failure in enumerate(self._queue):
                if not any(map(failure.waits_for, self._busy)):
                    self._busy.append(failure)
                    return self._queue.pop(index)
        return None

    def _examine(self, failure: _Failure) -> Iterator[Finding]:
        trial, result = failure.trial, failure.result
        all_causes = self._causes[trial.base.services]
        causes = [each for each in all_causes if each.can_explain(trial)]
        families = None if trial.episode else families_of(trial, result)
        # The run of such a finding ends at its first violation, so its consequences are unknown.
        is_real = not self._confirmer.deterministic
        partial = [each for each in causes if each.is_triggered or (each.is_of_episode and is_real)]
        if any(each.explains(e, families) for each in partial for e in result.violations):
            self._count_duplicate(failure)
            if families and (
                rest := without_triggers(trial, [e for e in partial if e.families <= families])
            ):
                self._run_remainder(rest, result.seconds)
            return
        explaining: list[Cause] = []
        is_duplicate = True
        for violation in result.violations:
            if (trial.base.location, violation.key) in self._invalid_checks:
                continue
            if not any(each.explains(violation, families) for each in causes):
                all_causes += self._earlier_causes(failure, violation)
            causes = [each for each in all_causes if each.can_explain(trial)]
            related = [each for each in causes if each.covers(violation)]
            if len(related) >= _MAX_FINDINGS_PER_CHECK:
                continue
            if known := [each for each in related if each.explains(violation, families)]:
                explaining += known
                continue
            is_duplicate = False
            if not self._needs_own_faults(trial, violation):
                yield from self._confirm(failure, violation, related)
        if is_duplicate:
            self._count_duplicate(failure)
        if explaining and families and (rest := without_triggers(trial, explaining)):
            # The known bug may hide another one, because a check reports its first violation.
            self._run_remainder(rest, result.seconds)

    def _confirm(
        self, failure: _Failure, violation: TrialViolation, related: list[Cause]
    ) -> Iterator[Finding]:
        remark = ""
        if related:
            remark = f"{related[0].path} fails the same check, with other faults or symptoms."
        self._stats.shrinking.append(violation)
        finding = self._confirmer.confirm(failure.trial, failure.result, violation, remark)
        self._stats.shrinking.remove(violation)
        if finding.retraction:
            key = f"{failure.trial.base.location}: a failure of `{violation.text}`"
            self._stats.excluded[key] = finding.retraction
            return
        self._stats.findings.append(finding)
        # It is unknown which faults a finding needs if it is not shrunk.
        families = families_of(finding.trial, finding.result) if finding.is_shrunk else frozenset()
        consequences = frozenset(each.key for each in finding.result.violations)
        for each in {violation, finding.violation}:
            cause = Cause(
                finding.plan.path,
                each,
                families,
                consequences,
                finding.trial.is_at_points,
                effects_of(finding.trial) if finding.trial.episode else None,
                finding.trial.episode is not None,
            )
            known = self._causes[failure.trial.base.services]
            if not any(e.path == cause.path and e.explains(each, families) for e in known):
                known.append(cause)
        yield finding

    def _run_remainder(self, trial: Trial, seconds: float) -> None:
        if self._confirmer.has_time(seconds):
            try:
                self.submit(trial, self._confirmer.run(trial, None), is_schedule=False)
            except InvalidTrialError:
                # A statement of the scenario depends on a fault that was removed.
                return

    def _earlier_causes(self, failure: _Failure, violation: TrialViolation) -> Iterator[Cause]:
        """Yield the findings of earlier hunts that still violate a check. Each is replayed once."""
        for plan, tree in self._confirmer.store.earlier_findings(failure.trial, violation):
            if (plan.path, violation.key) in self._rechecked:
                continue
            self._rechecked.add((plan.path, violation.key))
            if not self._confirmer.has_time(failure.result.seconds):
                return
            if found := self._confirmer.recheck(failure.trial, plan, violation):
                self._stats.known_findings[plan.path] = found.text
                if reason := known_bug_in(tree, found.check):
                    self._stats.known_bugs[plan.path] = reason
                # The saved plan has only one check, so it cannot show which others fail with it.
                others = frozenset(each.key for each in failure.result.violations)
                triggered = tuple(e for e in walk(tree) if isinstance(e, n.Fault) and e.trigger)
                families = families_in(triggered or tree)
                is_idle = any(isinstance(each, n.Over) for each in walk(tree))
                effects = (
                    None if triggered else effects_in(tree, failure.trial.base, is_idle=is_idle)
                )
                yield Cause(plan.path, found, families, others, bool(triggered), effects)

    def _needs_own_faults(self, trial: Trial, violation: TrialViolation) -> bool:
        """Return whether an inferred check fails without the scenario's own faults, and drop it."""
        if not trial.base.has_faults or violation.check not in trial.base.inferred_checks:
            return False
        control = replace(trial, schedule=trial.operator_actions, earlier=(), planted_bug=None)
        if self._confirmer.run(control, None).reproduced(violation) is None:
            return False
        reason = "it fails without any fault, so it seems to depend on the scenario's own faults"
        self._invalid_checks.add((trial.base.location, violation.key))
        self._stats.excluded[f"{trial.base.location}: `{violation.text}`"] = reason
        self._unresolved.add("excluded", control, f"`{violation.text}`: {violation.measured}")
        return True

    def _count_duplicate(self, failure: _Failure) -> None:
        location = failure.trial.base.location
        valid = [
            e for e in failure.result.violations if (location, e.key) not in self._invalid_checks
        ]
        if valid and (failure.is_schedule or failure.trial.is_at_points):
            with self._lock:
                self._stats.duplicates += 1

"""The part of confirming a failure that all stages of a hunt have in common: runs and controls.

The failure has been saved already, so a confirmation only improves its scenario while there is
time. Each stage has its own: `episode_confirmation`, `point_confirmation`, `schedule_confirmation`.
"""

from __future__ import annotations

import os
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

from planc.optional.hunt.findings.failure_grouping import Failure, failures_of
from planc.optional.hunt.findings.finding_store import FindingStore
from planc.optional.hunt.findings.lost_files import describe_lost_files
from planc.optional.hunt.scenarios.unclaimed_faults import with_claimed_faults
from planc.optional.hunt.trials.trial import InvalidTrialError, PlanFile, Trial
from planc.optional.hunt.trials.trial_result import NOT_STARTED, UNFINISHED, TrialResult
from planc_vocabulary.result_kinds import ResultKind

Run = Callable[[Trial, PlanFile | None], TrialResult]
"""See `TrialExecutor.run`."""
MAX_REPLAYS = 10
FLAKY = "it failed only once, so the tests may be flaky"
PASSING_SHARE = 0.3
"""The share of a failed run's time that a passing one takes, whose checks do not wait in vain."""
_NARROWING_RUNS, _REAL_NARROWING_RUNS = 40, 10
"""The limits on the runs that look for the files whose loss matters."""
_MORE_TESTS = 4000
"""Milliseconds that stand for the executions of a test command after the load."""


@dataclass(frozen=True)
class Confirmer:
    """The means with which failures are confirmed."""

    run: Run
    store: FindingStore
    deterministic: bool
    """Whether the same plan always gives the same run."""
    has_time: Callable[[float], bool] = lambda seconds: True

    def attempt(self, trial: Trial, plan: PlanFile | None, seconds: float) -> TrialResult:
        """Run a trial if some seconds remain."""
        if not self.has_time(seconds):
            return TrialResult(NOT_STARTED)
        try:
            return self.run(trial, plan)
        except InvalidTrialError as error:
            return TrialResult("error", reason=str(error))


class Confirmation(ABC):
    """The confirmation of one failure. After `run`, the public fields hold what it has shown."""

    control_runs = 3
    """A bug that depends on timing may not show in the first run without the planted bug."""

    def __init__(
        self,
        confirmer: Confirmer,
        failure: Failure,
        on_repeated: Callable[[Failure], None],
        *,
        is_first: bool,
    ) -> None:
        """`on_repeated` gets a run of the improved scenario while its folder is still valid.

        `is_first` says that no other scenario of the symptom has been confirmed.
        """
        self.failure = failure
        """The smallest form of the failure. Its trial has failed as the text that is saved."""
        self.notes: list[str] = []
        self.catches = False
        """Whether it has passed without the planted bug."""
        self.has_passed = False
        """Whether a repetition of the text that is saved did not show the failure."""
        self.doubt = ""
        """Why the failure of a test command would be that of the tests, not of the service."""
        self._confirmer = confirmer
        self._original = failure
        self._on_repeated = on_repeated
        # Confirming every cause in full would take as many runs as the search itself. Only the
        # controls can tell a flaky test command from a failure, though.
        is_worth_it = is_first and (confirmer.deterministic or failure.advisory is None)
        self._is_thorough = is_worth_it or failure.violation.kind is ResultKind.SUITE_FAILED

    def run(self) -> None:
        if self.failure.violation.is_hang:
            self.notes = ["It is neither shrunk nor replayed, because each run would take as long."]
        else:
            self.notes = [*self._confirm()]

    @abstractmethod
    def _confirm(self) -> Iterator[str]:
        """Improve `failure`, and yield a sentence on each result."""

    def _share_of_time(self, trial: Trial) -> float:
        """Return how long a trial will take, as a multiple of the failed run's time."""
        return 1.0

    # --- runs -------------------------------------------------------------------------------------

    def _attempt(self, trial: Trial, plan: PlanFile | None = None, reserve: int = 0) -> TrialResult:
        """Run a trial, if that leaves time for `reserve` more runs."""
        failure = self.failure
        # A run that ended at one check could not show the others that fail with it.
        stop_at = None if failure.of_history and not trial.script else failure.violation.check
        seconds = failure.result.seconds * (self._share_of_time(trial) + reserve)
        return self._confirmer.attempt(replace(trial, stop_at=stop_at), plan, seconds)

    def _run_as_finding(self, trial: Trial, reserve: int = 0) -> TrialResult:
        return self._attempt(trial, self._confirmer.store.unsaved(trial), reserve)

    def _recurrence(self, trial: Trial, result: TrialResult) -> Failure | None:
        """Return the failure of another run, if it has the same symptom."""
        wanted = self.failure.symptom
        found = (e for e in failures_of(trial, result) if wanted in e.signature.symptoms)
        return next(found, None)

    def _adopt(self, trial: Trial, result: TrialResult) -> bool:
        """Replace the failure by that of another run, and return whether that run has one.

        An advisory does not count for a finding, because the broken promise has been observed.
        """
        failure = self._recurrence(trial, result)
        if failure is None or failure.is_milder_than(self.failure):
            return False
        self.failure = failure
        return True

    def _replay(self, count: int) -> list[bool]:
        """Return for each replay that could finish whether it failed. If none of the first `count`
        fails, there are some more.
        """
        outcomes: list[bool] = []
        most = min(MAX_REPLAYS, 4 * count) if self._is_thorough else count
        while len(outcomes) < (count if any(outcomes) else most):
            trial = self.failure.trial
            result = self._run_as_finding(trial, reserve=int(any(outcomes)))
            if result.verdict in UNFINISHED:
                break
            repeated = self._recurrence(trial, result)
            if repeated is not None and not any(outcomes):
                self._on_repeated(repeated)
            outcomes.append(repeated is not None)
        return outcomes

    def _describe_replays(self, outcomes: list[bool]) -> Iterator[str]:
        self.has_passed = not all(outcomes)
        if not outcomes:
            yield "It was not replayed, because the hunt ended."
        elif not any(outcomes):
            self.doubt = FLAKY
            replays = f"none of {len(outcomes)} replays" if outcomes[1:] else "no replay of 1"
            yield f"It failed once, but in {replays}."
            yield from self._describe_logs()
        elif not (all(outcomes) and self._confirmer.deterministic):
            yield f"It failed in {sum(outcomes)} of {len(outcomes)} run{'s' * bool(outcomes[1:])}."

    def _describe_logs(self) -> Iterator[str]:
        if (kept := self._original.result.kept) is not None:
            yield f"The logs of its first failure are in {os.path.relpath(kept)}."

    # --- controls ---------------------------------------------------------------------------------

    def _control_with_claimed_faults(self) -> Iterator[str]:
        """Run an advisory without its unclaimed faults. If it still fails, it is a finding."""
        if self.failure.advisory is None:
            return
        for candidate in with_claimed_faults(self.failure.trial):
            result = self._run_as_finding(candidate)
            if result.verdict in UNFINISHED:
                yield "The hunt could not check whether the tolerated faults are enough for it."
                return
            if self._adopt(candidate, result):
                return

    def _control_without_bug(self) -> Iterator[str]:
        trial, bug = self.failure.trial, self.failure.trial.planted_bug
        if bug is None:
            return
        verdicts = []
        for offset in range(self.control_runs if self._is_thorough else 1):
            control = replace(trial, planted_bug=None, seed=trial.seed + offset)
            result = self._run_as_finding(control, reserve=2 if offset else 0)
            if self._adopt(control, result):
                yield f"It also fails without the planted bug `{bug}`."
                return
            verdicts.append(result.verdict)
        self.catches = "passed" in verdicts and "failed" not in verdicts
        if self.catches:
            yield f"It passes without the planted bug `{bug}`."
        else:
            verdict = "failed" if "failed" in verdicts else verdicts[0]
            yield f"Without the planted bug `{bug}`, {_describe_verdict(verdict)}."

    def _control_without_faults(self) -> Iterator[str]:
        trial = self.failure.trial
        if not self._is_thorough:
            return
        if trial.earlier or trial.schedule != trial.operator_actions:
            control = replace(trial, schedule=trial.operator_actions, earlier=())
            if self.failure.violation.kind is ResultKind.SUITE_FAILED and control.load_duration:
                # Tests may wear out with repetition alone, as at a quota.
                ends = (each.load_duration or 0 for each in (*trial.earlier, trial))
                repeats = trial.episode.repeats if trial.episode else 1
                control = replace(control, load_duration=2 * repeats * sum(ends) + _MORE_TESTS)
            result = self._run_as_finding(control)
            self.doubt = result.reason if result.has_unusable_suite else self.doubt
            if not self._adopt(control, result):
                yield f"Without faults, {_describe_verdict(result.verdict)}."
                return
            self._on_repeated(self.failure)
        yield "It also fails without any fault."

    def _describe_lost_files(self) -> Iterator[str]:
        limit = _NARROWING_RUNS if self._confirmer.deterministic else _REAL_NARROWING_RUNS
        runs = iter(range(limit if self._is_thorough else 0))

        def fails(candidate: Trial) -> bool:
            if next(runs, None) is None:
                return False
            return self._recurrence(candidate, self._attempt(candidate, reserve=1)) is not None

        if changes := self.failure.result.rolled_back:
            yield describe_lost_files(self.failure.trial, changes, fails)


def _describe_verdict(verdict: str) -> str:
    if verdict in UNFINISHED:
        return "it was not run, because the hunt ended"
    descriptions = {"passed": "it passes", "failed": "it fails in another way"}
    return descriptions.get(verdict, "the run is inconclusive")

"""Runs the trials of all stages within the hunt's budget, and counts their results."""

import threading
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from functools import partial

from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.stats import HuntStats, RunPurpose
from planc.hunt.time_budget import Budget
from planc.hunt.trials.trial import InvalidTrialError, PlanFile, Trial
from planc.hunt.trials.trial_executor import WAITING, TrialExecutor
from planc.hunt.trials.trial_result import NOT_STARTED, TrialResult

_MAX_CONSECUTIVE_ERRORS = 5
"""A base scenario is excluded after this many consecutive errors or skips."""


class TrialRunner:
    def __init__(
        self,
        executor: TrialExecutor,
        budget: Budget,
        stats: HuntStats,
        unresolved: UnresolvedSchedules,
    ) -> None:
        self.budget = budget
        self.stats = stats
        self.unresolved = unresolved
        self.first_only = False
        self._executor = executor
        self._is_cancelled = False
        self._lock = threading.Lock()
        self._consecutive_errors: Counter[str] = Counter()

    @property
    def is_satisfied(self) -> bool:
        """Whether `--first` has its finding. Only confirmations run after that."""
        return self.first_only and self.stats.has_failed

    @property
    def is_interrupted(self) -> bool:
        return bool(self._executor.stops)

    def cancel(self) -> None:
        self._is_cancelled = True
        self._executor.stop()

    def has_time(self, seconds: float) -> bool:
        """Return whether a run of some seconds that confirms a failure may start."""
        return self._may_run() and self.budget.has_time(seconds)

    def _may_run(self) -> bool:
        return not (self._is_cancelled or self.stats.abort_reason)

    def may_search(self, seconds: float = 0.0, *, is_required: bool = False) -> bool:
        """Return whether a run of some seconds that looks for a new failure may start.

        Unless the hunt `is_required` to make it, it must leave time to confirm what it finds.
        """
        if self._executor.stops or self.is_satisfied or not self.has_time(seconds):
            return False
        if is_required or self.stats.only_points:
            return True
        return self.budget.has_time(seconds, self.budget.reserve)

    def search(self, trial: Trial, seconds: float = 0.0) -> TrialResult:
        """Run a trial that looks for a new failure, unless its seconds no longer fit."""
        is_opening = trial.episode is not None and not trial.episode.is_late
        may_search = partial(self.may_search, is_required=is_opening)
        if not may_search(seconds):
            return TrialResult(NOT_STARTED)
        try:
            result = self._run(trial, None, may_search, seconds)
        except InvalidTrialError as error:
            return TrialResult("error", reason=str(error))
        failure = result.unstored_failure if result.verdict == "interrupted" else ""
        # The loop of the failure points has its own journal.
        if not failure or trial.exploration is not None or self.is_satisfied:
            return result
        reason = f"a check failed, but the run was stopped before it stored why: {failure}"
        return replace(result, verdict="inconclusive", reason=reason)

    def replay(
        self, trial: Trial, finding: PlanFile | None = None, *, is_required: bool = False
    ) -> TrialResult:
        """Run a variant of a failure. Raise InvalidTrialError if it does not compile.

        One that `is_required` runs to its end, even after the hunt's time.
        """
        has_time = (lambda _: self._may_run()) if is_required else self.has_time
        return self._run(trial, finding, has_time, 0.0)

    def _run(
        self,
        trial: Trial,
        finding: PlanFile | None,
        has_time: Callable[[float], bool],
        expected: float,
    ) -> TrialResult:
        limit, started = self.budget.silence_limit(), time.monotonic()
        is_silent = has_begun = False

        def cancel(seconds: float) -> bool:
            nonlocal is_silent, has_begun, started
            if seconds == WAITING:
                started = time.monotonic()
                return not has_time(expected)
            if seconds and not has_begun:
                # The first run waits for the fork server, which no later run has to do.
                has_begun, started = True, max(started, time.monotonic() - seconds)
            is_silent = seconds > limit
            return is_silent or not has_time(0.0)

        result = self._executor.run(trial, finding, cancel)
        seconds = time.monotonic() - started
        if result.is_aborted:
            # The plan says that the system must not be put under any more stress.
            self.stats.abort_reason = result.reason.partition("\n")[0]
        if result.verdict == "interrupted" and is_silent:
            measured = f"its process was stopped after {limit:.0f} s without a result"
            result = result.as_hang(measured)
        elif result.verdict == "interrupted":
            cause = "was interrupted" if self._executor.stops else "ended"
            result = replace(result, reason=f"it had run for {seconds:.1f} s when the hunt {cause}")
        return replace(result, seconds=seconds)

    def record(self, trial: Trial, result: TrialResult, purpose: RunPurpose) -> None:
        with self._lock:
            if result.verdict != NOT_STARTED:
                self.stats.record(result, purpose, trial)
            self.stats.excluded.update((f"the test {name}", why) for name, why in result.left_out)

    def record_schedule(self, trial: Trial, result: TrialResult) -> TrialResult:
        """Count a schedule, and keep it with its logs unless it has passed."""
        self.record(trial, result, RunPurpose.SCHEDULE)
        self._track_errors(trial.base, result)
        if result.verdict == "passed":
            return result
        kept = self.unresolved.add(result.verdict, trial, result.reason, result.folder)
        return replace(result, kept=kept)

    def _track_errors(self, base: BaseScenario, result: TrialResult) -> None:
        with self._lock:
            errors = self._consecutive_errors[base.location] + 1
            errors = errors if result.verdict in ("error", "skipped") else 0
            self._consecutive_errors[base.location] = errors
            if errors >= _MAX_CONSECUTIVE_ERRORS or result.has_unusable_suite:
                self.stats.excluded[base.location] = result.reason

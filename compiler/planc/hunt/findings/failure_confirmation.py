"""The steps of confirming a failure that all stages of a hunt have in common.

The failure has been saved already, so a confirmation only improves its scenario while there is
time. Only its first replay does not depend on the time. Each stage has its own confirmation:
`episode_confirmation`, `point_confirmation`, `schedule_confirmation`.
"""

import os
from abc import ABC, abstractmethod
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

from planc.hunt.findings.failure_grouping import Failure, failures_of
from planc.hunt.findings.finding_store import FindingStore
from planc.hunt.findings.lost_files import describe_lost_files
from planc.hunt.scenarios.unclaimed_faults import with_claimed_faults
from planc.hunt.trials.trial import InvalidTrialError, PlanFile, Trial
from planc.hunt.trials.trial_result import NOT_STARTED, UNFINISHED, TrialResult
from planc_vocabulary.failure_rates import FailureRate
from planc_vocabulary.result_kinds import ResultKind

Run = Callable[[Trial, PlanFile | None], TrialResult]
"""See `TrialExecutor.run`."""
_FEW_REPLAYS, MAX_REPLAYS = 3, 10
"""A few replays are enough for a finding that fails in each. Otherwise, more measure its rate."""
FLAKY = "it failed only once, so the tests may be flaky"
NOT_REPLAYED = "It failed once, and has not been replayed."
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
    run_in_overtime: Run | None = None
    """Runs a trial to its end although the time is used up. None if `run` has no time limit."""
    is_requested: bool = False
    """Whether the user has asked for this confirmation, which then measures the rate in full."""
    on_purpose: Callable[[str], None] = lambda purpose: None
    """Learns what the following runs are for, such as "replay 3 of 10"."""

    @property
    def varies_seeds(self) -> bool:
        """Whether replays have consecutive seeds, as the repetitions of a saved finding do."""
        return self.is_requested or not self.deterministic

    def attempt(
        self, trial: Trial, plan: PlanFile | None, seconds: float, *, is_required: bool = False
    ) -> TrialResult:
        """Run a trial if it `is_required`, or if some seconds remain."""
        if not (is_required or self.has_time(seconds)):
            return TrialResult(NOT_STARTED)
        run = self.run_in_overtime if is_required and self.run_in_overtime else self.run
        try:
            return run(trial, plan)
        except InvalidTrialError as error:
            return TrialResult("error", reason=str(error))

    def is_exact(self, failure: Failure) -> bool:
        """Return whether the saved text of a failure is known to give the run that has failed."""
        return self.deterministic and not failure.result.is_of_trial_loop


class Confirmation(ABC):
    """The confirmation of one failure. After `run`, the public fields hold what it has shown."""

    comparison_runs = 3
    """A bug that depends on timing may not show in the first run without the planted bug."""
    exact_replays = 1
    """On `sim`, replays only expose a service that is not deterministic."""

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
        self.doubt = ""
        """Why the failure of a test command would be that of the tests, not of the service."""
        self._confirmer = confirmer
        self._original = failure
        self._on_repeated = on_repeated
        self._is_first = is_first
        self._replays: defaultdict[Trial, list[bool]] = defaultdict(list)
        """For each trial that has run as a finding, whether each of those runs has failed."""
        # Confirming every cause in full would take as many runs as the search itself. Only the
        # comparison runs can tell a flaky test command from a failure, though.
        is_worth_it = is_first and (confirmer.deterministic or failure.advisory is None)
        is_worth_it |= confirmer.is_requested
        self._is_thorough = is_worth_it or failure.violation.kind is ResultKind.SUITE_FAILED

    @property
    def rate(self) -> FailureRate | None:
        """How often the saved text has failed in its replays, or None if one run is conclusive."""
        outcomes = self._replays[self.failure.trial]
        is_exact = self._confirmer.is_exact(self.failure) or bool(outcomes)
        if is_exact and all(outcomes) and not self._confirmer.varies_seeds:
            return None
        return FailureRate(sum(outcomes), len(outcomes))

    def run(self) -> None:
        if self.failure.violation.is_hang:
            self.notes = ["It is neither shrunk nor replayed, because each run would take as long."]
        else:
            self.notes = [*self._confirm(), *self._describe_replays()]

    @abstractmethod
    def _confirm(self) -> Iterator[str]:
        """Improve and replay `failure`, and yield a sentence on each other result."""

    def _share_of_time(self, trial: Trial) -> float:
        """Return how long a trial will take, as a multiple of the failed run's time."""
        return 1.0

    # --- runs -------------------------------------------------------------------------------------

    def _attempt(
        self,
        trial: Trial,
        plan: PlanFile | None = None,
        reserve: int = 0,
        *,
        is_required: bool = False,
    ) -> TrialResult:
        """Run a trial, if that leaves time for `reserve` more runs."""
        failure = self.failure
        # A run that ended at one check could not show the others that fail with it.
        stop_at = None if failure.of_history and not trial.script else failure.violation.check
        seconds = failure.result.seconds * (self._share_of_time(trial) + reserve)
        trial = replace(trial, stop_at=stop_at)
        return self._confirmer.attempt(trial, plan, seconds, is_required=is_required)

    def _run_as_finding(
        self, trial: Trial, reserve: int = 0, *, is_required: bool = False
    ) -> TrialResult:
        """Run the text with which a trial would be saved, and count that as one of its replays."""
        outcomes = self._replays[trial]
        offset = len(outcomes) if self._confirmer.varies_seeds else 0
        seeded = replace(trial, seed=trial.seed + offset)
        plan = self._confirmer.store.unsaved(seeded)
        result = self._attempt(seeded, plan, reserve, is_required=is_required)
        if result.verdict not in UNFINISHED:
            has_recurred = self._recurrence(trial, result) is not None
            outcomes.append(has_recurred or self._ends_at_wrong_history(trial, result))
        return result

    def _ends_at_wrong_history(self, trial: Trial, result: TrialResult) -> bool:
        """Return whether another check of the history has ended a replay before the wanted one.

        A run at a point ends at its first violation. Its saved text also checks durability before
        it overwrites the data, so that check can fail first where the trial saw a stale read.
        """
        others = failures_of(trial, result)
        is_possible = trial.is_at_points and self.failure.is_of_history
        return is_possible and any(each.is_of_history for each in others)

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

    @property
    def _needs_replay(self) -> bool:
        """On `sim`, one replay of a symptom is enough to show that the service is deterministic."""
        return self._is_first or not self._confirmer.is_exact(self.failure)

    def _replay(self) -> list[bool]:
        """Replay the failure as it is saved, and return for each replay whether it has failed."""
        trial = self.failure.trial
        outcomes = self._replays[trial]
        while len(outcomes) < (wanted := self._replays_wanted(outcomes)):
            self._confirmer.on_purpose(f"replay {len(outcomes) + 1} of {wanted}")
            has_failed, is_required = any(outcomes), self._needs_replay and not outcomes
            result = self._run_as_finding(trial, int(has_failed), is_required=is_required)
            if result.verdict in UNFINISHED:
                break
            if not has_failed and (repeated := self._recurrence(trial, result)) is not None:
                self._on_repeated(repeated)
        return outcomes

    def _replays_wanted(self, outcomes: list[bool]) -> int:
        if self.failure.violation.is_runaway:
            return 1
        if not self._is_thorough:
            return _FEW_REPLAYS if self._is_first and not any(outcomes) else 1
        if self._confirmer.is_requested or not all(outcomes):
            return MAX_REPLAYS
        return self.exact_replays if self._confirmer.deterministic else _FEW_REPLAYS

    def _describe_replays(self) -> Iterator[str]:
        rate = self.rate
        if rate is None:
            is_replayed = bool(self._replays[self.failure.trial])
            yield "It failed again as this scenario." if is_replayed else NOT_REPLAYED
        elif rate.failures:
            yield f"It failed in {rate}."
            yield f"Its replay runs {rate.passes_needed} times, which is enough to show a fix."
        else:
            if rate.runs:
                self.doubt = FLAKY
                replays = f"none of {rate.runs} replays" if rate.runs > 1 else "no replay of 1"
                yield f"It failed once, but in {replays}."
            else:
                yield "It was not replayed, because the hunt ended."
            yield "It is unconfirmed, so a pass of its scenario is inconclusive."
            yield from self._describe_logs()

    def _describe_logs(self) -> Iterator[str]:
        if (kept := self._original.result.kept) is not None:
            yield f"The logs of its first failure are in {os.path.relpath(kept)}."

    # --- comparison runs --------------------------------------------------------------------------

    def _compare_with_claimed_faults(self) -> Iterator[str]:
        """Run an advisory without its unclaimed faults. If it still fails, it is a finding."""
        if self.failure.advisory is None:
            return
        self._confirmer.on_purpose("comparison run with the tolerated faults")
        for candidate in with_claimed_faults(self.failure.trial):
            result = self._run_as_finding(candidate)
            if result.verdict in UNFINISHED:
                yield "The hunt could not check whether the tolerated faults are enough for it."
                return
            if self._adopt(candidate, result):
                return

    def _compare_without_bug(self) -> Iterator[str]:
        trial, bug = self.failure.trial, self.failure.trial.planted_bug
        if bug is None:
            return
        verdicts = []
        self._confirmer.on_purpose("comparison run without the planted bug")
        for offset in range(self.comparison_runs if self._is_thorough else 1):
            comparison = replace(trial, planted_bug=None, seed=trial.seed + offset)
            result = self._run_as_finding(comparison, reserve=2 if offset else 0)
            if self._adopt(comparison, result):
                yield f"It also fails without the planted bug `{bug}`."
                return
            verdicts.append(result.verdict)
        self.catches = "passed" in verdicts and "failed" not in verdicts
        if self.catches:
            yield f"It passes without the planted bug `{bug}`."
        else:
            verdict = "failed" if "failed" in verdicts else verdicts[0]
            yield f"Without the planted bug `{bug}`, {_describe_verdict(verdict)}."

    def _compare_without_faults(self) -> Iterator[str]:
        trial = self.failure.trial
        if not self._is_thorough:
            return
        if trial.earlier or trial.schedule != trial.operator_actions:
            comparison = replace(trial, schedule=trial.operator_actions, earlier=())
            if self.failure.violation.kind is ResultKind.SUITE_FAILED and comparison.load_duration:
                # Tests may wear out with repetition alone, as at a quota.
                ends = (each.load_duration or 0 for each in (*trial.earlier, trial))
                repeats = trial.episode.repeats if trial.episode else 1
                comparison = replace(
                    comparison, load_duration=2 * repeats * sum(ends) + _MORE_TESTS
                )
            self._confirmer.on_purpose("comparison run without faults")
            result = self._run_as_finding(comparison)
            self.doubt = result.reason if result.has_unusable_suite else self.doubt
            if not self._adopt(comparison, result):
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
            self._confirmer.on_purpose("search for the lost files that matter")
            yield describe_lost_files(self.failure.trial, changes, fails)


class PlainReplay(Confirmation):
    """The replay of a failure that is saved as it ran, and that may never be reduced."""

    def _confirm(self) -> Iterator[str]:
        self._replay()
        yield from ()


def _describe_verdict(verdict: str) -> str:
    if verdict in UNFINISHED:
        return "it was not run, because the hunt ended"
    descriptions = {"passed": "it passes", "failed": "it fails in another way"}
    return descriptions.get(verdict, "the run is inconclusive")

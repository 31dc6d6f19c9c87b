"""Confirmation of a failed random schedule, which is shrunk and replayed.

A smaller schedule is kept only if it fails as dependably as the original. `planc run --shrink`
checks that at each step, so that Ctrl-C keeps the progress. A hunt has less time, and checks only
the result.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from math import inf

from planc.hunt.findings.dependability import MIN_FAILURES, Runs
from planc.hunt.findings.failure_confirmation import MAX_REPLAYS, Confirmation, Confirmer
from planc.hunt.findings.failure_grouping import Failure
from planc.hunt.findings.shrinker import isolate_faults, shrink
from planc.hunt.scenarios.parameter_variation import with_planned_clients
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import UNFINISHED, TrialResult
from planc_vocabulary.failure_rates import FailureRate

_REAL_SHRINK_RUNS = 12
"""The limit on shrinking runs on real servers, where each run takes real time."""
_STACK_SHRINK_RUNS = 7
"""The limit for a real stack, which is slow to start."""
_REQUESTED_SHRINK_RUNS = 30
"""The limit on real servers if no search waits for the time."""
_RUNAWAY_SHRINK_RUNS = 5
"""Each failing run of a livelock spends the whole budget of a run."""


class _ShrinkingEndedError(Exception):
    """No more shrinking runs may start."""


class ScheduleConfirmation(Confirmation):
    exact_replays = 3

    def __init__(
        self,
        confirmer: Confirmer,
        failure: Failure,
        on_repeated: Callable[[Failure], None],
        *,
        is_first: bool,
    ) -> None:
        super().__init__(confirmer, failure, on_repeated, is_first=is_first)
        self._is_cut_short = False
        self._shrinking_runs = 0
        self._outcomes: dict[Trial, bool] = {}
        """For each candidate of the shrinker, whether it was accepted."""
        self._runs: defaultdict[Trial, Runs] = defaultdict(Runs)
        self._dependable: list[Failure] = []
        """The failure before shrinking, and then each smaller form that has proved as good."""

    @property
    def _is_real_stack(self) -> bool:
        return self.failure.trial.base.is_stack and not self._confirmer.deterministic

    def _confirm(self) -> Iterator[str]:
        is_slow = self._is_real_stack or self.failure.violation.is_runaway
        self.comparison_runs = 1 if is_slow else self.comparison_runs
        # This comparison run decides the exit status, so it must not wait for the shrinking.
        yield from self._compare_with_claimed_faults()
        if self._original.advisory is not None and self.failure.advisory is None:
            # It has become a finding, which deserves the comparison runs that an advisory does
            # without.
            self._is_thorough = True
        start = self.failure
        self._dependable.append(start)
        self._runs[start.trial] = Runs()
        self._runs[start.trial].add(self._seconds_of(start.result), has_failed=True)
        yield from self._shrink(is_slow=is_slow)
        yield from self._compare_without_bug()
        yield from self._compare_without_faults()
        yield from self._describe_lost_files()
        self._replay()
        yield from self._undo_lucky_steps()

    # --- shrinking --------------------------------------------------------------------------------

    def _shrink(self, *, is_slow: bool) -> Iterator[str]:
        trial, check = self.failure.trial, self.failure.violation.check
        with suppress(_ShrinkingEndedError):
            if trial.earlier:
                # A violation may come late, so the schedule before is a suspect too.
                suspects = (replace(trial, earlier=()), trial.earlier[-1])
                trial = next(filter(self._fails, suspects), trial)
            if is_slow and not (check in trial.base.load_checks or trial.is_as_written):
                isolate_faults(trial, self._fails)
            else:
                shrink(trial, self._fails, check, real_time=not self._confirmer.deterministic)
        shrunk = self.failure.trial
        if self._is_cut_short:
            extent = "" if shrunk == trial else " fully"
            cause = "it was interrupted" if self._confirmer.is_requested else "the hunt ended"
            yield f"It is not{extent} shrunk, because {cause}."
        elif self._confirmer.is_requested and self._shrinking_runs >= self._shrink_limit():
            yield f"It may not be fully shrunk: that ended after {self._shrinking_runs} runs."
        elif with_planned_clients(shrunk.base) != shrunk.base:
            yield "It is not fully shrunk: it failed only with more clients than the plan has."

    def _shrink_limit(self) -> float:
        if self.failure.violation.is_runaway:
            return _RUNAWAY_SHRINK_RUNS
        if self._confirmer.deterministic:
            return inf
        if self._confirmer.is_requested:
            return _REQUESTED_SHRINK_RUNS
        return _STACK_SHRINK_RUNS if self._is_real_stack else _REAL_SHRINK_RUNS

    def _fails(self, candidate: Trial) -> bool:
        if candidate in self._outcomes:
            return self._outcomes[candidate]
        if not self._is_permitted(candidate):
            return False
        if self._shrinking_runs >= self._shrink_limit():
            raise _ShrinkingEndedError
        self._confirmer.on_purpose(f"attempt {len(self._outcomes) + 1} with fewer faults")
        # The comparison runs and the replays matter more than a smaller schedule.
        replays = 1 if self._confirmer.deterministic else MIN_FAILURES
        result = self._attempt(candidate, reserve=1 + bool(candidate.planted_bug) + replays)
        self._count_shrinking_run(result)
        smaller, current = self._recurrence(candidate, result), self.failure
        self._outcomes[candidate] = False
        if smaller is None or result.excess_down > current.result.excess_down:
            return False
        # A finding must not shrink into an advisory, nor a condition that never holds into one
        # that holds late.
        is_milder = smaller.is_milder_than(current)
        if is_milder or result.reproduced(current.violation) is None:
            return False
        if self._confirmer.is_requested:
            if not self._proves_dependable(smaller.trial):
                return False
            self._dependable.append(smaller)
        self.failure, self._outcomes[candidate] = smaller, True
        return True

    def _count_shrinking_run(self, result: TrialResult) -> None:
        if result.verdict in UNFINISHED:
            self._is_cut_short = True
            raise _ShrinkingEndedError
        self._shrinking_runs += 1

    def _is_permitted(self, candidate: Trial) -> bool:
        original, failure = self._original.trial, self.failure
        is_inferred = failure.violation.check in original.base.inferred_checks
        if is_inferred and len(candidate.operator_actions) < len(original.operator_actions):
            # Nodes may legitimately disagree after an incomplete operator procedure.
            return False
        dropped = [each for each in failure.trial.base.steps if each not in candidate.base.steps]
        return not any(each.check in dropped for each in failure.of_history)

    # --- how dependably it fails ------------------------------------------------------------------

    def _run_as_finding(
        self, trial: Trial, reserve: int = 0, *, is_required: bool = False
    ) -> TrialResult:
        result = super()._run_as_finding(trial, reserve, is_required=is_required)
        if result.verdict not in UNFINISHED:
            self._runs[trial].add(self._seconds_of(result), has_failed=self._replays[trial][-1])
        return result

    def _seconds_of(self, result: TrialResult) -> float:
        """On `sim`, virtual time makes the result the same on every host."""
        return result.simulated_seconds if self._confirmer.deterministic else result.seconds

    def _replays_wanted(self, outcomes: list[bool]) -> int:
        wanted = super()._replays_wanted(outcomes)
        if not self._needs_proof:
            return wanted
        return max(wanted, MIN_FAILURES if all(outcomes) else MAX_REPLAYS)

    @property
    def _needs_proof(self) -> bool:
        """Whether the failure has been made smaller by runs that may have failed by luck."""
        start, trial = self._dependable[0].trial, self.failure.trial
        is_smaller = replace(trial, planted_bug=start.planted_bug, seed=start.seed) != start
        # With its seed, a simulation fails each time, unless the service is not deterministic.
        is_exact = not self._confirmer.varies_seeds and all(self._replays[trial])
        return is_smaller and not is_exact

    def _proves_dependable(self, trial: Trial) -> bool:
        """Replay a smaller trial until it has failed a few times in a row, or its rate is known."""
        runs = self._runs[trial]
        self._confirmer.on_purpose("check that it fails as often")
        while runs.count < (MIN_FAILURES if runs.failures == runs.count else MAX_REPLAYS):
            self._count_shrinking_run(self._run_as_finding(trial))
        is_dependable = self._is_dependable(trial)
        # These runs have chosen the plan, so they would flatter its final rate.
        del self._replays[trial], self._runs[trial]
        return is_dependable

    def _is_dependable(self, trial: Trial) -> bool:
        """Compare a trial's replays with the original, which is replayed only if that may help."""
        runs, start = self._runs[trial], self._dependable[0].trial
        if runs.failures >= MIN_FAILURES and not runs.is_as_dependable_as(self._runs[start]):
            self._confirmer.on_purpose("check how often the original fails")
            for _ in range(len(self._replays[start]), MAX_REPLAYS):
                if self._run_as_finding(start).verdict in UNFINISHED:
                    break
        return runs.is_as_dependable_as(self._runs[start])

    def _undo_lucky_steps(self) -> Iterator[str]:
        """Go back to the smallest form that has proved as dependable as the original."""
        smallest, start = self.failure, self._dependable[0]
        while self._needs_proof and not self._is_dependable(self.failure.trial):
            if self.failure is self._dependable[-1]:
                if len(self._replays[self.failure.trial]) < MAX_REPLAYS:
                    break  # An interrupt has ended the replays, so its earlier proof stands.
                self._dependable.pop()
            self.failure, self.catches = self._dependable[-1], False
            if self.failure is start:
                # The report shows the smaller plan by now.
                kept = replace(start.result, folder=start.result.kept)
                self._on_repeated(replace(start, result=kept))
            self._replay()
        if self.failure is not smallest:
            runs = self._runs[smallest.trial]
            rate = FailureRate(runs.failures, runs.count)
            yield f"A smaller plan is not kept, because it failed in only {rate}."
            yield "The comparison runs are those of that plan."

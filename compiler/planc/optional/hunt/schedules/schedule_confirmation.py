"""Confirmation of a failed random schedule, which is shrunk and replayed."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from functools import cached_property
from math import inf

from planc.optional.hunt.findings.failure_confirmation import Confirmation
from planc.optional.hunt.findings.shrinker import isolate_faults, shrink
from planc.optional.hunt.scenarios.parameter_variation import with_planned_clients
from planc.optional.hunt.trials.trial import Trial
from planc.optional.hunt.trials.trial_result import UNFINISHED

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
    _is_cut_short = False

    @cached_property
    def _outcomes(self) -> dict[Trial, bool]:
        return {}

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
        yield from self._shrink(is_slow=is_slow)
        yield from self._compare_without_bug()
        yield from self._compare_without_faults()
        yield from self._describe_lost_files()
        outcomes = self._replay()
        is_smaller = self.failure.trial.schedule != self._original.trial.schedule
        is_same_kind = self.failure.advisory == self._original.advisory
        if outcomes[1:] and not any(outcomes) and is_smaller and is_same_kind:
            # The smaller schedule has failed only by luck.
            self.failure, self.catches = self._original, False
            yield "This is the original schedule. The comparison runs are those of a smaller one."
            self._replay()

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
            yield f"It is not{extent} shrunk, because the hunt ended."
        elif self._confirmer.is_requested and len(self._outcomes) >= self._shrink_limit():
            yield f"It may not be fully shrunk, because that ends after {len(self._outcomes)} runs."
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
        if len(self._outcomes) >= self._shrink_limit():
            raise _ShrinkingEndedError
        limit = "" if self._shrink_limit() == inf else f" of at most {self._shrink_limit()}"
        self._confirmer.on_purpose(f"attempt {len(self._outcomes) + 1}{limit} with fewer faults")
        # The comparison runs matter more than a smaller schedule. So do the replays, where runs are
        # cheap.
        reserve = 1 + bool(candidate.planted_bug) + self._confirmer.deterministic
        result = self._attempt(candidate, reserve=reserve)
        if result.verdict in UNFINISHED:
            self._is_cut_short = True
            raise _ShrinkingEndedError
        smaller, current = self._recurrence(candidate, result), self.failure
        self._outcomes[candidate] = False
        if smaller is None or result.excess_down > current.result.excess_down:
            return False
        # A finding must not shrink into an advisory, nor a condition that never holds into one
        # that holds late.
        is_milder = smaller.is_milder_than(current)
        if not is_milder and result.reproduced(current.violation) is not None:
            self.failure, self._outcomes[candidate] = smaller, True
        return self._outcomes[candidate]

    def _is_permitted(self, candidate: Trial) -> bool:
        original, failure = self._original.trial, self.failure
        is_inferred = failure.violation.check in original.base.inferred_checks
        if is_inferred and len(candidate.operator_actions) < len(original.operator_actions):
            # Nodes may legitimately disagree after an incomplete operator procedure.
            return False
        dropped = [each for each in failure.trial.base.steps if each not in candidate.base.steps]
        return not any(each.check in dropped for each in failure.of_history)

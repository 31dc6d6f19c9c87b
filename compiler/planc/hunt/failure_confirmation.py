"""Confirmation step of `planc hunt`, which saves a failure, shrinks it, and runs its controls.

The failure is saved before anything else, so that no interruption can lose it. Each later step
improves that finding if there is time.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace

from planc.hunt.finding_store import Finding, FindingStore
from planc.hunt.lost_files import describe_lost_files
from planc.hunt.opening import suspects
from planc.hunt.parameter_variation import with_planned_clients
from planc.hunt.plurals import plural
from planc.hunt.shrinker import isolate_faults, shrink
from planc.hunt.syntax_printer import SyntaxPrinter
from planc.hunt.trial import InvalidTrialError, PlanFile, Trial
from planc.hunt.trial_result import NOT_STARTED, RUN_ENDS, UNFINISHED, TrialResult, TrialViolation
from planc.hunt.unclaimed_faults import unclaimed_needs, with_claimed_faults
from planc_vocabulary.result_kinds import ResultKind

Run = Callable[[Trial, PlanFile | None], TrialResult]
"""See `TrialExecutor.run`."""
_TIMELINE_HEADING = (
    "Times since the scenario began (the plan's `at` counts from the start of the load):"
)
REPLAYS = 10
"""On real servers, the replays measure how often a finding fails."""
_SIM_REPLAYS = 3
"""On `sim`, they only expose a service that is not deterministic."""
_REAL_SHRINK_RUNS = 12
"""The limit on shrinking runs on real servers, where each run takes real time."""
_REAL_RECHECKS = 3
_STACK_SHRINK_RUNS, _STACK_REPLAYS = 7, 3
"""The limits for a real stack, which is slow to start. Replays continue until one has failed."""
_RUNAWAY_SHRINK_RUNS = 5
"""Each failing run of a livelock spends the whole budget of a run."""
_NARROWING_RUNS, _REAL_NARROWING_RUNS = 40, 10
"""The limits on the runs that look for the files whose loss matters."""
_CONTROL_RUNS = 3
"""A bug that depends on timing may not show in the first run without the planted bug."""
_EPISODE_FAILURES = 2
_MORE_TESTS = 4000
"""Milliseconds that stand for the executions of a test command after the load."""
_FIXED_COST = 5
_PASSING_SHARE = 0.3
_NOT_CONTROLLED = "Its controls have not run, because the hunt ended."
_FLAKY = "it failed only once, so the tests may be flaky"
_NOT_SHRUNK = "It is not shrunk, because the hunt ended."


@dataclass(frozen=True)
class Confirmer:
    run: Run
    store: FindingStore
    deterministic: bool
    """Whether the same plan always gives the same run."""
    has_time: Callable[[float], bool] = lambda seconds: True

    def recheck(
        self, trial: Trial, plan: PlanFile, violation: TrialViolation
    ) -> TrialViolation | None:
        """Replay a saved finding, and return its violation of the same check if it still fails."""
        # An edit may have broken the saved plan. `planc check` reports that.
        with suppress(InvalidTrialError):
            for _ in range(1 if self.deterministic else _REAL_RECHECKS):
                for each in self.run(replace(trial, stop_at=violation.check), plan).violations:
                    if each.key == violation.key:
                        return each
        return None

    def confirm(
        self, trial: Trial, result: TrialResult, violation: TrialViolation, remark: str = ""
    ) -> Finding:
        """Save a failed trial as a finding that is as small and as well tested as time allows."""
        return _Confirmation(self, trial, result, violation, remark).finish()


class _ShrinkingEndedError(Exception):
    """No more shrinking runs may start."""


class _Confirmation:
    def __init__(
        self,
        confirmer: Confirmer,
        trial: Trial,
        result: TrialResult,
        violation: TrialViolation,
        remark: str,
    ) -> None:
        self._confirmer = confirmer
        self._store = confirmer.store
        self._original = trial, result
        self._violation = violation
        self._remark = remark
        self._trial, self._result = trial, result
        """The smallest trial that has failed so far."""
        self._consequences = result.violations
        self._outcomes: dict[Trial, bool] = {}
        self._is_real_stack = trial.base.is_stack and not confirmer.deterministic
        self._is_triggered = trial.script is not None
        self._is_cut_short = False
        self._catches = False
        self._doubt = ""
        """Why the failure of a test command would be that of the tests, not of the service."""
        self._is_need_proven = self._is_triggered
        """Whether the final schedule has passed with claimed faults in place of unclaimed ones."""

    def finish(self) -> Finding:
        draft = self._format([_NOT_CONTROLLED if self._is_triggered else _NOT_SHRUNK])
        self._store.save(draft)
        if self._violation.text == RUN_ENDS:
            self._is_cut_short = True
            notes = ["It is neither shrunk nor replayed, because each run would take as long."]
        elif self._is_triggered:
            # It has one fault and one client already, and milder faults at its step have passed.
            notes = [*self._control_with_other_triggers(), *self._control_without_faults()]
            notes += [*self._describe_lost_files(), *self._describe_replays()]
        elif self._trial.episode is not None:
            notes = [*self._isolate_episode(draft)]
            self._control_with_claimed_faults()
            notes += [*self._control_without_bug(), *self._control_without_faults()]
            notes += self._describe_lost_files()
        else:
            notes = [*self._shrink()]
            self._control_with_claimed_faults()
            notes += self._control_without_bug()
            notes += self._control_without_faults()
            notes += [*self._describe_lost_files(), *self._describe_replays()]
        if self._doubt and self._violation.kind is ResultKind.SUITE_FAILED:
            self._store.remove(draft)
            return replace(draft, retraction=f"{self._doubt}: {self._violation.measured}")
        finding = self._format(notes, draft)
        self._store.save(finding, replacing=draft)
        return finding

    def _format(self, notes: list[str], draft: Finding | None = None, path: str = "") -> Finding:
        trial, result = self._trial, self._result
        violation = result.reproduced(self._violation) or self._violation
        if needs := unclaimed_needs(trial, result):
            label = f"It needs {needs}, which the plans do not claim to tolerate."
            unproven = f"It has {needs}. The hunt could not check whether the failure needs that."
            notes = [label if self._is_need_proven else unproven, *notes]
        notes = [*notes, self._remark] if self._remark else notes
        path = path or self._store.reserve_path(trial, violation, draft)
        # The plan of an episode reads as its own timeline, except beside the times of a log.
        has_timeline = result.timeline and (trial.episode is None or violation.evidence)
        timeline = (_TIMELINE_HEADING, *result.timeline) if has_timeline else ()
        details = (*timeline, *violation.evidence, *notes)
        return replace(
            self._store.format(trial, violation, path, details, catches=self._catches),
            result=replace(result, violations=self._consequences),
            is_shrunk=not self._is_cut_short,
        )

    def _isolate_episode(self, draft: Finding) -> Iterator[str]:
        """Find the shortest part of an opening that fails twice in a row on new clusters."""
        original, seen = self._original
        best: list[bool] = []
        failures, is_finished = 1, True
        for candidate in suspects(original):
            # An episode that was the first of its cluster has failed on a new one already.
            outcomes = [True] if candidate == original and not original.earlier else []
            best = best if any(best) else outcomes
            while all(outcomes) and len(outcomes) < _EPISODE_FAILURES:
                if (result := self._run_as_finding(candidate)).verdict in UNFINISHED:
                    self._is_cut_short, is_finished = not any(best), False
                    break
                same = next((e for e in result.violations if e.shows(self._violation)), None)
                if same is not None and (outcomes or not any(best)):
                    self._trial, self._result, self._violation = candidate, result, same
                    self._consequences, self._is_cut_short, best = (
                        result.violations,
                        False,
                        outcomes,
                    )
                    self._store.save(self._format([_NOT_CONTROLLED], path=draft.plan.path))
                outcomes.append(same is not None)
                failures += same is not None
            if sum(best) == _EPISODE_FAILURES:
                break
        if failures < _EPISODE_FAILURES and is_finished:
            self._doubt = _FLAKY
        if not any(best):
            again = (
                "the hunt ended before it was repeated"
                if self._is_cut_short
                else "not on a new cluster"
            )
            yield f"It failed once, but {again}."
        elif not (all(best) and self._confirmer.deterministic):
            yield f"It failed in {sum(best)} of {plural(len(best), 'run')}."
        if sum(best) < _EPISODE_FAILURES:
            yield from _describe_logs(seen)

    # --- shrinking --------------------------------------------------------------------------------

    def _shrink(self) -> Iterator[str]:
        trial = self._trial
        with suppress(_ShrinkingEndedError):
            # A violation may come late, so the schedule before is a suspect too.
            for alone in (replace(trial, earlier=()), *trial.earlier[-1:]) if trial.earlier else ():
                if self._fails(alone):
                    trial = alone
                    break
            is_slow = self._is_real_stack or self._violation.is_runaway
            if is_slow and self._violation.check not in trial.base.load_checks:
                isolate_faults(trial, self._fails)
            else:
                real_time = not self._confirmer.deterministic
                shrink(trial, self._fails, self._violation.check, real_time=real_time)
        if with_planned_clients(self._trial.base) != self._trial.base and not self._is_cut_short:
            yield "It is not fully shrunk: it failed only with more clients than the plan has."
        elif self._is_cut_short and self._trial == trial:
            yield _NOT_SHRUNK
        elif self._is_cut_short:
            yield "It is not fully shrunk, because the hunt ended."

    def _shrink_limit(self) -> float:
        if self._violation.is_runaway:
            return _RUNAWAY_SHRINK_RUNS
        if self._confirmer.deterministic:
            return float("inf")
        return _STACK_SHRINK_RUNS if self._is_real_stack else _REAL_SHRINK_RUNS

    def _fails(self, candidate: Trial) -> bool:
        if candidate in self._outcomes:
            return self._outcomes[candidate]
        original = self._original[0]
        is_inferred = self._violation.check in original.base.inferred_checks
        if is_inferred and len(candidate.operator_actions) < len(original.operator_actions):
            # Nodes may legitimately disagree after an incomplete operator procedure.
            return False
        if len(self._outcomes) >= self._shrink_limit():
            raise _ShrinkingEndedError
        # The controls matter more than a smaller schedule. So do a replay and the report, where
        # runs are cheap.
        reserve = 1 + bool(original.planted_bug) + 2 * self._confirmer.deterministic
        result = self._attempt(candidate, None, reserve)
        if result.verdict in UNFINISHED:
            self._is_cut_short = True
            raise _ShrinkingEndedError
        within_limit = result.excess_down <= self._result.excess_down
        fails = self._outcomes[candidate] = within_limit and self._reproduces(result)
        if fails:
            if _check_count(candidate) == _check_count(original):
                self._consequences = result.violations
            self._trial, self._result = candidate, result
        return fails

    def _reproduces(self, result: TrialResult) -> bool:
        return result.reproduced(self._violation) is not None

    def _attempt(self, trial: Trial, plan: PlanFile | None, reserve: int = 0) -> TrialResult:
        # A failure at a step is slow because its check waits in vain. Its controls are not.
        share = _PASSING_SHARE if self._is_triggered and trial != self._trial else 1.0
        if trial.episode is not None:
            # The start and the bound of the failed check take longer than an episode.
            share = (_FIXED_COST + len(trial.earlier)) / (_FIXED_COST + len(self._trial.earlier))
            share *= 1.0 if trial.schedule else _PASSING_SHARE
        if not self._confirmer.has_time(self._result.seconds * (share + reserve)):
            return TrialResult(NOT_STARTED)
        try:
            return self._confirmer.run(replace(trial, stop_at=self._violation.check), plan)
        except InvalidTrialError as error:
            return TrialResult("error", reason=str(error))

    def _run_as_finding(self, trial: Trial, reserve: int = 0) -> TrialResult:
        return self._attempt(trial, self._store.unsaved(trial), reserve)

    def _describe_lost_files(self) -> Iterator[str]:
        runs = iter(
            range(_NARROWING_RUNS if self._confirmer.deterministic else _REAL_NARROWING_RUNS)
        )

        def fails(candidate: Trial) -> bool:
            has_runs = next(runs, None) is not None
            return has_runs and self._reproduces(self._attempt(candidate, None, reserve=1))

        if changes := self._result.rolled_back:
            yield describe_lost_files(self._trial, changes, fails)

    # --- replays ----------------------------------------------------------------------------------

    def _replay(self, count: int, reserve: int = 0) -> list[bool]:
        """Return for each replay that could finish whether it failed."""
        outcomes: list[bool] = []
        while len(outcomes) < count:
            if (result := self._run_as_finding(self._trial, reserve)).verdict in UNFINISHED:
                break
            outcomes.append(self._reproduces(result))
        return outcomes

    def _describe_replays(self) -> Iterator[str]:
        enough = _STACK_REPLAYS if self._is_real_stack or self._is_triggered else REPLAYS
        enough = _SIM_REPLAYS if self._confirmer.deterministic else enough
        enough = 1 if self._violation.is_runaway else enough
        outcomes = self._replay(1)
        outcomes += self._replay(enough - 1, reserve=1) if outcomes else []
        while outcomes and not any(outcomes) and len(outcomes) < min(REPLAYS, 4 * enough):
            if not (more := self._replay(1)):
                break
            outcomes += more
        if not outcomes:
            yield "It was not replayed, because the hunt ended."
        elif not any(outcomes):
            self._doubt = _FLAKY
            if self._trial.schedule != self._original[0].schedule:
                # The smaller schedule has failed only by luck.
                (self._trial, self._result), self._is_cut_short = self._original, True
                self._catches = False
                yield "This is the original schedule. The other results are those of a smaller one."
            yield f"It failed once, but in none of {len(outcomes)} replays."
            yield from _describe_logs(self._original[1])
        elif not (all(outcomes) and self._confirmer.deterministic):
            yield f"It failed in {sum(outcomes)} of {len(outcomes)} runs."

    # --- controls ---------------------------------------------------------------------------------

    def _control_with_claimed_faults(self) -> None:
        """Try the shrunk schedule again without its unclaimed faults, before they are blamed."""
        for candidate in with_claimed_faults(self._trial):
            if self._outcomes.get(candidate) is False:
                continue
            result = self._attempt(candidate, None, reserve=1)
            if result.verdict in UNFINISHED:
                return
            if self._reproduces(result):
                self._trial, self._result = candidate, result
                break
        self._is_need_proven = not (
            self._trial.earlier or (self._is_cut_short and self._result.excess_down)
        )

    def _control_with_other_triggers(self) -> list[str]:
        """Run without the planted bug. If that lacks the step, find a trigger that both reach."""
        notes, original = [*self._control_without_bug()], (self._trial, self._result)
        if self._catches or self._trial.planted_bug is None:
            return notes
        for other in self._trial.alternatives:
            if self._reproduces(result := self._run_as_finding(other, reserve=1)):
                self._trial, self._result = other, result
                other_notes = [*self._control_without_bug()]
                if self._catches:
                    step = SyntaxPrinter(original[0].base.sources).one_line
                    found = step(original[0].schedule[0].statements[0])
                    return [f"The hunt found it with `{found}`.", *other_notes]
        self._trial, self._result = original
        return notes

    def _control_without_bug(self) -> Iterator[str]:
        trial, bug = self._trial, self._trial.planted_bug
        if bug is None:
            return
        is_slow = self._is_real_stack or self._violation.is_runaway or self._is_triggered
        verdicts = []
        for offset in range(1 if is_slow else _CONTROL_RUNS):
            control = replace(trial, planted_bug=None, seed=trial.seed + offset)
            result = self._run_as_finding(control, reserve=2 if offset else 0)
            if same := [each for each in result.violations if each.key == self._violation.key]:
                self._trial, self._result, self._violation = control, result, same[0]
                yield f"Control: it also fails without the planted bug `{bug}`."
                return
            verdicts.append(result.verdict)
        self._catches = "passed" in verdicts and "failed" not in verdicts
        if self._catches:
            yield f"Control: it passes without the planted bug `{bug}`."
        else:
            verdict = "failed" if "failed" in verdicts else verdicts[0]
            yield f"Control: without the planted bug `{bug}`, {_describe_verdict(verdict)}."

    def _control_without_faults(self) -> Iterator[str]:
        trial = self._trial
        if trial.earlier or trial.schedule != trial.operator_actions:
            control = replace(trial, schedule=trial.operator_actions, earlier=())
            if self._violation.kind is ResultKind.SUITE_FAILED and control.load_duration:
                # Tests may wear out with repetition alone, as at a quota.
                ends = (each.load_duration or 0 for each in (*trial.earlier, trial))
                repeats = trial.episode.repeats if trial.episode else 1
                control = replace(control, load_duration=2 * repeats * sum(ends) + _MORE_TESTS)
            result = self._run_as_finding(control)
            self._doubt = result.reason if result.has_unusable_suite else self._doubt
            if not self._reproduces(result):
                yield f"Control: without faults, {_describe_verdict(result.verdict)}."
                return
            self._trial, self._result = control, result
        yield "Control: it also fails without any fault."


def _describe_logs(first: TrialResult) -> Iterator[str]:
    if first.kept is not None:
        yield f"The logs of its first failure are in {os.path.relpath(first.kept)}."


def _describe_verdict(verdict: str) -> str:
    if verdict in UNFINISHED:
        return "it was not run, because the hunt ended"
    descriptions = {"passed": "it passes", "failed": "it fails in another way"}
    return descriptions.get(verdict, "the run is inconclusive")


def _check_count(trial: Trial) -> int:
    return len(trial.invariants) + len(trial.base.steps)

"""Driver of the points stage, which gives each subject clusters until all its trials have run.

A trial's cluster has survived the trials before it, so a failure there may not be that trial's own.
It is therefore repeated on new clusters, with as few of those trials as it needs.
"""

from __future__ import annotations

import shutil
import tempfile
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Protocol

from planc.hunt.corpus_progress import Progress
from planc.hunt.points.cases import Case, Recipe
from planc.hunt.points.coverage import HUNT_ENDED, PointCoverage, describe_trial
from planc.hunt.points.job import Job
from planc.hunt.points.outcomes import (
    ATTEMPTS,
    describe,
    first_line,
    record_failure,
    record_miss,
    repeat_patiently,
    why_no_pass,
)
from planc.hunt.points.reproduction import Reproduced, Reproduction, lacks_load, whole_batch
from planc.hunt.points.scripts import Scripts
from planc.hunt.points.subjects import Subject
from planc.hunt.trial import Trial
from planc.hunt.trial_generator import SEED_RANGE
from planc.hunt.trial_result import UNFINISHED, TrialResult
from planc.hunt.unresolved_schedules import UnresolvedSchedules
from planc.syntax import nodes as n
from planc_runtime.results.failure_points import (
    Exploration,
    PointTrial,
    TrialOutcome,
)
from planc_runtime.results.partial_cuts import add_partial_cuts
from planc_vocabulary.result_kinds import ResultKind

_LONGEST_RUN = 120.0
"""The seconds after which a run starts no more trials, so that it does not appear to hang."""
_SHORTEST_RUN = 20.0
"""A cluster takes too long to start for a smaller share of the time to be worth it."""
_LOOP_COST, _FIRST_START_COST = 4, 2
"""What a turn counts for, in trials of the whole load. Seconds would vary with the host."""

Failure = tuple[Trial, TrialResult]


class Submit(Protocol):
    """See `Triage.submit`."""

    def __call__(
        self, trial: Trial, result: TrialResult, *, is_schedule: bool, confirm: bool
    ) -> None: ...


class PointsStage:
    """A queue of subjects. They take turns, but stock servers wait for all others."""

    def __init__(
        self,
        subjects: Sequence[Subject],
        run: Callable[[Trial], TrialResult],
        seed: int,
        planted_bug: str | None,
        unresolved: UnresolvedSchedules,
        *,
        replay: Callable[[Trial], TrialResult],
        submit: Submit,
        progress: Progress,
    ) -> None:
        """`run` looks for a new failure, so `--first` ends it. `replay` repeats or reduces one."""
        self._replay = replay
        self._submit = submit
        self._progress = progress
        self._run = run
        self._planted_bug = planted_bug
        self._unresolved = unresolved
        self._waiting = [
            Job(each, PointCoverage(each.name), Random(f"{seed}/{each.name}")) for each in subjects
        ]
        for job in [each for each in self._waiting if _starts_in_scenario(each.subject)]:
            job.coverage.obstacle = "its scenario declares a cluster, which starts later"
        self.coverage = [each.coverage for each in self._waiting]
        self._waiting = [e for e in self._waiting if not _starts_in_scenario(e.subject)]
        self._active: list[Job] = []
        self._lock = threading.Lock()

    def give_up(self, obstacle: str) -> None:
        while self._waiting:
            self._waiting.pop().coverage.obstacle = obstacle

    def has_jobs(self, wanted: Callable[[Subject], bool]) -> bool:
        with self._lock:
            return any(wanted(each.subject) for each in (*self._waiting, *self._active))

    def take(self, is_due: Callable[[Subject], bool]) -> Job | None:
        with self._lock:
            due = (each for each in self._waiting if is_due(each.subject))
            job = min(due, key=lambda each: (each.is_stock, each.spent), default=None)
            if job is not None:
                self._waiting.remove(job)
                self._active.append(job)
            return job

    def reduce_next(self, *, is_urgent: bool) -> bool:
        """Reduce a failure if it is its turn, and return whether it was.

        It is urgent if the hunt is ending, or if no trial can start.
        """
        return False

    def explore(self, job: Job, seconds: float) -> None:
        """Give a subject one cluster. `seconds` remain for the whole stage."""
        if (failure := self._explore(job, seconds)) is not None:
            self._submit(*failure, is_schedule=False, confirm=True)

    def _explore(self, job: Job, seconds: float) -> Failure | None:
        try:
            if not job.needs_loop:
                return self._try_alone(job)
            rivals = sum(each.is_stock <= job.is_stock for each in self._waiting[:])
            share = max(seconds / (rivals + 1), min(seconds, _SHORTEST_RUN))
            return self._loop(job, min(share, _LONGEST_RUN))
        except BaseException:
            job.is_blocked = True
            raise
        finally:
            with self._lock:
                self._active.remove(job)
                self._requeue(job)

    def _requeue(self, job: Job) -> None:
        self._waiting = [each for each in self._waiting if each is not job] + [job] * job.has_work

    def _scripts(self, job: Job) -> Scripts:
        subject, bug = job.subject, self._planted_bug
        return Scripts(subject, bug, job.omitted, is_flushed=job.is_flushed, restarts=job.restarts)

    # --- trials that share a cluster --------------------------------------------------------------

    def _loop(self, job: Job, seconds: float) -> Failure | None:
        coverage, scripts = job.coverage, self._scripts(job)
        coverage.has_checks = scripts.parts.has_checks
        job.seed, job.spent = _seed(job), job.spent + (1 if job.subject.is_load else _LOOP_COST)
        result = self._run(scripts.loop(coverage.exploration, seconds, job.seed))
        known = coverage.exploration = result.exploration or coverage.exploration
        if result.verdict in UNFINISHED or result.is_aborted:
            job.is_blocked = True
        elif known is None or result.exploration is None:
            job.block(first_line(result.reason))
        elif known.is_verified and not result.violations:
            coverage.doubts |= dict.fromkeys(first_line(each.text) for each in result.doubts)
        else:
            examine = self._confirm if known.batch else self._examine_baseline
            with _with_kept_folder(result) as kept:
                return examine(job, scripts, known, kept)
        return None

    def _examine_baseline(
        self, job: Job, scripts: Scripts, known: Exploration, result: TrialResult
    ) -> Failure | None:
        """Handle a run that failed before its first trial, because of a restart or of its load."""
        if not result.violations:
            job.block(describe(result))
            return None
        failed, trial = result.violations[0], scripts.baseline(known, job.seed)
        if trial.schedule and not job.subject.is_first_start:
            control = self._run(replace(trial, schedule=()))
            if not any(each.key == failed.key for each in control.violations):
                repeated = self._run(trial)
                if repeated.violations or not known.was_hasty:
                    job.restarts = False
                    reason = f"after a plain restart, {describe(result)}"
                    job.coverage.doubts[f"old data ({reason})"] = None
                    if job.subject.recovering:
                        job.block(reason)
                    if repeated.violations:
                        return trial, repeated
                    return self._unrepeated(trial, result, reason)
        if not job.omit_failed_check(result):
            job.block(f"without a fault, {describe(result)}")
        self._unresolved.add("excluded", trial, describe(result), result.folder)
        return None

    def _confirm(
        self, job: Job, scripts: Scripts, known: Exploration, result: TrialResult
    ) -> Failure | None:
        """Find the trials that have caused a failure, and record the outcomes."""
        trials = [known.trials[index] for index in known.batch]
        batch, last = [Case(known.points[each.point], each) for each in trials], trials[-1]
        last.outcome = TrialOutcome.INCONCLUSIVE
        search = Reproduction(lambda each: scripts.single(each, known, job.seed), self._run)
        if found := search.find(batch, known.rounds):
            # The last trial was also the second restart of the one before it.
            for each in trials[-2:] if found.recipe.restarts_again else [last]:
                each.outcome = TrialOutcome.NOT_TRIED
            return self._accept(job, known, found)
        why = f"and {HUNT_ENDED}" if search.is_cut_short else "but not on a new cluster"
        whole = scripts.single(whole_batch(batch, known.rounds), known, job.seed)
        last.reason = f"{describe(result)} once, {why}"
        reason = f"{describe_trial(last, batch[-1].point)}: {last.reason}"
        if result.violations and not known.was_hasty:
            record_failure(last, known, result, last.reason)
            return self._unrepeated(whole, result, reason)
        self._unresolved.add("unconfirmed", whole, reason, result.folder)
        if not (last.is_patient or search.is_cut_short):
            repeat_patiently([*trials, *(known.untried if job.has_needed_patience else ())])
            job.has_needed_patience = True
        return None

    def _unrepeated(self, trial: Trial, result: TrialResult, reason: str) -> Failure:
        """Hand on a violation that only the shared cluster has shown, and keep its logs."""
        kept = self._unresolved.add("unconfirmed", trial, reason, result.folder)
        return trial, replace(result, exploration=None, folder=None, kept=kept)

    # --- trials with a cluster of their own -------------------------------------------------------

    def _try_alone(self, job: Job) -> Failure | None:
        """Run the next trial as a plan. Meanwhile, other workers can take those after it."""
        with self._lock:
            if (attempt := next(iter(job.unclaimed), None)) is None:
                return None
            job.running.append(attempt)
            job.spent += _FIRST_START_COST if job.subject.is_first_start else 1
            self._requeue(job)
        try:
            return self._try(job, attempt)
        finally:
            with self._lock:
                job.running = [each for each in job.running if each is not attempt]

    def _try(self, job: Job, attempt: PointTrial) -> Failure | None:
        known, scripts = job.coverage.exploration, self._scripts(job)
        assert known is not None
        attempt.attempts += 1
        case = Case(known.points[attempt.point], attempt, job.subject.is_first_start)
        recipe = Recipe(case, scripts.age, restarts_again=True)
        result = self._run(trial := scripts.single(recipe, known, job.seed))
        if result.violations:
            kept = self._unresolved.add("failed", trial, describe(result), result.folder)
            seen = Reproduced(recipe, trial, replace(result, folder=None, kept=kept))
            return self._examine_alone(job, scripts, known, seen)
        if result.verdict in UNFINISHED or result.is_aborted:
            job.is_blocked = True
        elif result.has_missed_fault:
            record_miss(attempt, known)
        elif doubt := why_no_pass(result, known):
            attempt.outcome, attempt.reason = TrialOutcome.INCONCLUSIVE, doubt
            self._unresolved.add("unconfirmed", trial, doubt, result.folder)
        else:
            attempt.outcome = TrialOutcome.PASSED
            changes = [each for fault in result.faults for each in fault.rolled_back]
            add_partial_cuts(known, attempt, changes, job.seed)
        return None

    def _examine_alone(
        self, job: Job, scripts: Scripts, known: Exploration, seen: Reproduced
    ) -> Failure | None:
        recipe, trial, result = seen
        if lacks_load(trial, result, self._run):
            if not job.omit_failed_check(result) and recipe.case.trial.attempts > ATTEMPTS:
                job.block(f"without a fault, {describe(result)}")
            return None
        if job.subject.is_first_start and self._fails_after_any_start(job, trial, result):
            return None
        if result.has_missed_fault:
            reason = f"{describe(result)}, although a fault of the trial was not injected"
            record_failure(recipe.case.trial, known, result, reason)
            return trial, result
        search = Reproduction(lambda each: scripts.single(each, known, job.seed), self._run)
        return self._accept(job, known, search.simplify(seen))

    def _fails_after_any_start(self, job: Job, trial: Trial, result: TrialResult) -> bool:
        """The recovery's subject reports a failure that needs no fault in the first start."""
        assert trial.script is not None
        plain = self._run(replace(trial, script=trial.script._replace(at_start=())))
        # An operation that never works must not be blamed on the start.
        is_unproven = result.violations[0].kind is ResultKind.NOT_SERVING and bool(plain.doubts)
        if fails := bool(plain.violations) or is_unproven:
            job.block(f"after a plain restart, {describe(plain)}")
        return fails

    # --- failures ---------------------------------------------------------------------------------

    def _accept(self, job: Job, known: Exploration, found: Reproduced) -> Failure:
        failed = found.recipe.case.trial
        record_failure(failed, known, found.result, describe(found.result))
        if failed.kind == "lose_unsynced" and not (failed.partial or job.subject.is_first_start):
            self._examine_power_cut(job, failed.target, found.trial, known)
        # Later runs have replaced its folder.
        return found.trial, replace(found.result, folder=None)

    def _examine_power_cut(self, job: Job, node: str, failed: Trial, known: Exploration) -> None:
        """Keep the cause of a failed power cut from failing the node's later trials too."""
        if node in job.losing_nodes:
            return
        if not job.is_flushed and self._run(replace(failed, is_flushed=True)).verdict == "passed":
            job.is_flushed = True
            return
        job.losing_nodes.add(node)
        for each in known.untried:
            if (each.target, each.restart) == (node, "lose_unsynced"):
                each.restart = job.subject.restart_of(node)


@contextmanager
def _with_kept_folder(result: TrialResult) -> Iterator[TrialResult]:
    """Save the logs of a run from the next runs of the same worker."""
    with tempfile.TemporaryDirectory(prefix="planc-") as kept:
        if result.folder is not None and result.folder.is_dir():
            result = replace(result, folder=Path(shutil.move(result.folder, kept)))
        yield result


def _starts_in_scenario(subject: Subject) -> bool:
    return subject.is_first_start and any(isinstance(e, n.Cluster) for e in subject.base.settings)


def _seed(job: Job) -> int:
    return job.random.randrange(SEED_RANGE)

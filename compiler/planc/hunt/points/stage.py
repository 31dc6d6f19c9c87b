"""The stage of a hunt that injects a fault at each I/O step of a subject, such as one operation.

A `Job` holds what is known about one subject. A `Task` is one cluster on which a thread runs some
of that job's trials.
"""

import math
from collections.abc import Sequence
from dataclasses import replace
from random import Random

from planc.hunt.corpus_progress import Progress
from planc.hunt.points.cases import Case, Recipe
from planc.hunt.points.coverage import PointCoverage
from planc.hunt.points.earlier_hunts import EarlierHunts
from planc.hunt.points.failures import Failures, Submit
from planc.hunt.points.job import Job, Task
from planc.hunt.points.outcomes import first_line, merge, why_no_pass, withdraw_passes
from planc.hunt.points.reproduction import Reproduced, Run
from planc.hunt.points.subjects import PointSubject
from planc.hunt.points.task_queue import TaskQueue
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.trials.trial_result import UNFINISHED, TrialResult
from planc.syntax import nodes as n
from planc_runtime.results.failure_points import Exploration, TrialOutcome
from planc_runtime.results.partial_cuts import add_partial_cuts

_LONGEST_RUN = 120.0
"""The seconds after which a run starts no more trials, so that it does not appear to hang."""
_SHORTEST_RUN = 20.0
"""A cluster takes too long to start for a smaller share of the time to be worth it."""


class PointsStage:
    """Runs the tasks of `queue`. Several threads may do so at once, also for one subject."""

    def __init__(
        self,
        subjects: Sequence[PointSubject],
        run: Run,
        seed: int,
        planted_bug: str | None,
        unresolved: UnresolvedSchedules,
        *,
        replay: Run,
        submit: Submit,
        progress: Progress,
    ) -> None:
        """`run` looks for a new failure, so `--first` ends it. `replay` repeats or reduces one."""
        self._run = run
        self._unresolved = unresolved
        self._failures = Failures(replay, submit, unresolved)
        self._earlier = EarlierHunts(progress)
        jobs = [
            Job(each, PointCoverage(each.name), Random(f"{seed}/{each.name}"), planted_bug)
            for each in subjects
        ]
        for job in jobs:
            if _starts_in_scenario(job.subject):
                job.block("its scenario declares a cluster, which starts later")
        self.queue = TaskQueue(jobs)
        self.coverage = [each.coverage for each in jobs]

    def give_up(self, obstacle: str | None) -> None:
        """Try nothing more. Without an obstacle, the reason is that the hunt is too short."""
        for job in self.queue.jobs:
            if not job.is_blocked:
                job.block(obstacle)

    def explore(self, task: Task, seconds: float, threads: int = 1) -> None:
        """Run a task of the queue. `seconds` remain for the whole stage, in each of its threads."""
        try:
            if task.is_alone:
                self._try_alone(task)
            else:
                share = seconds / math.ceil((self.queue.rivals_of(task) + 1) / threads)
                self._loop(task, min(max(share, min(seconds, _SHORTEST_RUN)), _LONGEST_RUN))
            self._update_corpus(task.job, finished=task)
        except BaseException:
            task.job.is_blocked = True
            raise
        finally:
            self.queue.finish(task)

    def reduce_next(self, max_runs: int) -> bool:
        """Reduce a failure in some runs, and return whether one was waiting."""
        if (job := self._failures.reduce_next(max_runs)) is not None:
            self._update_corpus(job)
        return job is not None

    def _update_corpus(self, job: Job, finished: Task | None = None) -> None:
        if job.has_baseline:
            with self.queue.lock:
                self._earlier.rank(job.subject, job.known)
                held = (e for task in job.tasks if task is not finished for e in task.trials)
                self._earlier.record(job.subject, job.known, held)

    # --- traces, and trials that share a cluster --------------------------------------------------

    def _loop(self, task: Task, seconds: float) -> None:
        job, parts = task.job, task.scripts.parts
        job.coverage.has_checks = parts.has_checks
        # The order of the trials then depends on the corpus, which the run does not know.
        only_traces = self._earlier.have_traced(job.subject)
        trial = task.scripts.loop(self._copy_for(task), seconds, task.seed, only_traces=only_traces)
        result = replace(self._run(trial), is_of_trial_loop=True)
        if (returned := result.exploration) is not None:
            assert trial.exploration is not None
            self._learn(task, trial.exploration, returned, result)
        # The trials of an unfinished run wait, because `--first` may let the search resume.
        if result.verdict in UNFINISHED:
            return
        if result.is_aborted:
            job.is_blocked = True
        elif returned is None:
            job.block(first_line(result.reason))
        elif returned.is_verified and not result.violations:
            job.coverage.doubts |= dict.fromkeys(first_line(each.text) for each in result.doubts)
        elif returned.batch:
            self._failures.examine_batch(task, returned, result)
        else:
            self._failures.examine_baseline(task, returned, result)

    def _copy_for(self, task: Task) -> Exploration | None:
        with self.queue.lock:
            if (known := task.job.coverage.exploration) is None:
                return None
            queue = [*map(known.index_of, task.trials)]
            return known.model_copy(update={"queue": queue}, deep=True)

    def _learn(
        self, task: Task, sent: Exploration, returned: Exploration, result: TrialResult
    ) -> None:
        job = task.job
        with self.queue.lock:
            if sent.is_traced:
                merge(job.known, sent, returned)
            else:
                job.coverage.exploration, job.trace_seed = returned, task.seed
            # The task keeps the trials that its failure may concern, and frees the others.
            task.trials = [job.known.trials[index] for index in returned.batch]
            job.has_baseline |= returned.is_verified or bool(returned.batch)
            is_complete = returned.is_verified and not result.violations
            if returned.has_open_checks and not is_complete:
                withdraw_passes(job, returned.batch, result)
            self._earlier.rank(job.subject, job.known)

    # --- trials with a cluster of their own -------------------------------------------------------

    def _try_alone(self, task: Task) -> None:
        job, known, [attempt] = task.job, task.job.known, task.trials
        case = Case(known.points[attempt.point], attempt, job.subject.is_first_start)
        recipe = Recipe(case, task.scripts.age, restarts_again=True)
        result = self._run(trial := task.scripts.single(recipe, known, task.seed))
        if result.violations:
            self._failures.examine_alone(task, Reproduced(recipe, trial, result))
        elif result.verdict in UNFINISHED:
            return
        elif result.is_aborted:
            job.is_blocked = True
        elif result.has_missed_fault:
            known.record_miss(attempt)
        elif doubt := why_no_pass(result, known):
            attempt.record_undecided(*doubt)
            self._unresolved.add("unconfirmed", trial, doubt[1], result.folder)
        else:
            changes = [*fault.rolled_back for fault in result.faults]
            with self.queue.lock:
                attempt.outcome = TrialOutcome.PASSED
                add_partial_cuts(known, attempt, changes, task.seed)


def _starts_in_scenario(subject: PointSubject) -> bool:
    return subject.is_first_start and any(isinstance(e, n.Cluster) for e in subject.base.settings)

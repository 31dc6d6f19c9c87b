"""The order in which threads get the tasks of the points stage, across all of its subjects.

Traces come first, then the trials with a head start, then one trial at each point, and then the
other faults. Within one such sweep the subjects take turns, and each begins with its rarest point.
"""

import math
import threading
from collections.abc import Callable, Iterator, Sequence

from planc.hunt.points.job import Job, Task
from planc.hunt.points.subjects import PointSubject
from planc.hunt.schedules.trial_generator import SEED_RANGE
from planc_runtime.results.failure_points import TRIALS_PER_CLUSTER, PointTrial, Rank

_SMALLEST_SPLIT = 10
"""Fewer trials take less time than the start and the old data of another cluster."""
_SHARED_COST, _FIRST_START_COST = 4, 2
"""What a task counts for, in trials of the whole load. Seconds would vary with the host."""

IsDue = Callable[[PointSubject], bool]


class TaskQueue:
    def __init__(self, jobs: Sequence[Job]) -> None:
        self.jobs = jobs
        self.lock = threading.RLock()

    def is_in_first_sweep(self, is_due: IsDue) -> bool:
        """Return whether a subject waits for its trace, or a point for its first fault."""
        with self.lock:
            ranks = (rank for _, rank in self._ranked(is_due))
            return any(not (e.turn > 0 or e.is_stock or e.is_postponed) for e in ranks)

    def rivals_of(self, task: Task) -> int:
        """Return the number of other subjects that wait for a thread as urgently."""
        with self.lock:
            is_stock = any(each.rank.is_stock for each in task.trials)
            ranked = self._ranked(lambda _: True)
            return sum(job is not task.job and rank.is_stock <= is_stock for job, rank in ranked)

    def take(self, is_due: IsDue, threads: int) -> Task | None:
        """`threads` is the number of those among which a subject's trials are divided."""
        with self.lock:
            if not (ranked := [*self._ranked(is_due)]):
                return None
            job, _ = min(ranked, key=lambda each: _priority(*each))
            others = [rank for other, rank in ranked if other is not job]
            trials = _next_trials(job.waiting, others, threads)
            task = Task(job, trials, job.trace_seed, job.scripts())
            if not task.is_alone:
                task.seed = job.random.randrange(SEED_RANGE)
            job.spent += _cost(task)
            job.tasks.append(task)
            return task

    def finish(self, task: Task) -> None:
        with self.lock:
            task.job.tasks.remove(task)

    def _ranked(self, is_due: IsDue) -> Iterator[tuple[Job, Rank]]:
        for job in self.jobs:
            if is_due(job.subject) and (rank := job.next_rank) is not None:
                yield job, rank


def _priority(job: Job, rank: Rank) -> tuple[object, ...]:
    # Frequencies of different subjects cannot be compared: each step of a start occurs once.
    return rank.sweep, job.has_baseline, rank.is_store, rank.is_repetition, job.spent


def _next_trials(
    waiting: Sequence[PointTrial], others: Sequence[Rank], threads: int
) -> list[PointTrial]:
    """Return the first trial, and those that can share its cluster without passing a sweep by.

    An unclaimed fault shares one only with its own kind. A failure shows late at times, and it
    would then be unknown whether it breaks a promise, or which advisory it is.
    """
    if not waiting or waiting[0].is_alone:
        return list(waiting[:1])

    def fits(trial: PointTrial) -> bool:
        first = waiting[0]
        is_alike = first.is_claimed or trial.kind == first.kind
        return is_alike and trial.is_claimed == first.is_claimed and not trial.is_alone

    rest = [*others, *(each.rank for each in waiting if not fits(each))]
    horizon = min((each.sweep for each in rest), default=waiting[-1].rank.sweep)
    shared = [each for each in waiting if fits(each) and each.rank.sweep <= horizon]
    size = min(TRIALS_PER_CLUSTER, max(_SMALLEST_SPLIT, math.ceil(len(shared) / threads)))
    return sorted(shared[:size], key=lambda each: not each.needs_new_cluster)


def _cost(task: Task) -> int:
    subject = task.job.subject
    if task.is_alone:
        return _FIRST_START_COST if subject.is_first_start else 1
    return 1 if subject.is_load else _SHARED_COST

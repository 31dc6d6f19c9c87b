"""Driver of the points stage, which gives each subject clusters until all its trials have run.

A trial's cluster has survived the trials before it, so a failure there may not be that trial's own.
It counts only after the trial has failed again as a plan of its own, on a new cluster.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from random import Random

from planc.hunt.points.coverage import HUNT_ENDED, PointCoverage, describe_trial
from planc.hunt.points.scripts import Case, Scripts
from planc.hunt.points.subjects import Subject
from planc.hunt.trial import Trial
from planc.hunt.trial_generator import SEED_RANGE
from planc.hunt.trial_result import UNFINISHED, TrialResult
from planc.hunt.unresolved_schedules import UnresolvedSchedules
from planc.syntax import nodes as n
from planc_runtime.results.failure_points import Exploration, PointTrial, TrialOutcome
from planc_vocabulary.hunt_faults import DISK_ERRORS
from planc_vocabulary.result_kinds import ResultKind

_MAX_FAILURES = 3
"""The failures of one kind of fault on one node after which the rest of its trials are skipped."""
_LONGEST_RUN = 120.0
"""The seconds after which a run starts no more trials, so that it does not appear to hang."""
_SHORTEST_RUN = 20.0
"""A cluster takes too long to start for a smaller share of the time to be worth it."""

Failure = tuple[Trial, TrialResult]


@dataclass(eq=False)
class Job:
    subject: Subject
    coverage: PointCoverage
    random: Random
    omitted: list[n.Node] = field(default_factory=list)
    has_needed_patience: bool = False
    is_flushed: bool = False
    """Set when a file that start-up leaves unsynced has failed a power cut. It would fail all."""
    losing_nodes: set[str] = field(default_factory=set)
    """The nodes that have failed a power cut for another reason."""


class PointsStage:
    """A queue of subjects. Operations precede starts, and otherwise they take turns."""

    def __init__(
        self,
        subjects: Sequence[Subject],
        run: Callable[[Trial], TrialResult],
        seed: int,
        planted_bug: str | None,
        unresolved: UnresolvedSchedules,
    ) -> None:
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

    @property
    def is_active(self) -> bool:
        return bool(self._active)

    def has_jobs(self, wanted: Callable[[Subject], bool]) -> bool:
        with self._lock:
            return any(wanted(each.subject) for each in (*self._waiting, *self._active))

    def take(self, is_due: Callable[[Subject], bool]) -> Job | None:
        with self._lock:
            due = (each for each in self._waiting if is_due(each.subject))
            job = min(due, key=lambda each: each.subject.is_start, default=None)
            if job is not None:
                self._waiting.remove(job)
                self._active.append(job)
            return job

    def explore(self, job: Job, seconds: float) -> Failure | None:
        """Give a subject one cluster. `seconds` remain for the whole stage."""
        rivals = sum(each.subject.is_start == job.subject.is_start for each in self._waiting[:])
        share = max(seconds / (rivals + 1), min(seconds, _SHORTEST_RUN))
        needs_cluster, failure = False, None
        try:
            needs_cluster, failure = self._explore(job, min(share, _LONGEST_RUN))
        finally:
            with self._lock:
                self._active.remove(job)
                self._waiting += [job] if needs_cluster else []
        return failure

    def _explore(self, job: Job, seconds: float) -> tuple[bool, Failure | None]:
        coverage, scripts = job.coverage, Scripts(job.subject, self._planted_bug, job.omitted)
        coverage.has_checks = scripts.has_checks
        if job.subject.is_first_start and coverage.exploration and coverage.is_traced:
            return self._try_alone(job, scripts, coverage.exploration)
        loop = scripts.loop(coverage.exploration, seconds, _seed(job), is_flushed=job.is_flushed)
        result = self._run(loop)
        known = coverage.exploration = result.exploration or coverage.exploration
        if result.verdict in UNFINISHED or result.is_aborted:
            return False, None
        if known is None or result.exploration is None:
            coverage.obstacle = _first_line(result.reason)
            return False, None
        if known.is_verified and not result.violations:
            coverage.doubts |= dict.fromkeys(map(_first_line, result.doubts))
            return bool(known.untried), None
        if not known.batch:
            return self._omit_failed_check(job, result), None
        failure = self._confirm(job, scripts, known, result)
        return bool(known.untried), failure

    def _try_alone(
        self, job: Job, scripts: Scripts, known: Exploration
    ) -> tuple[bool, Failure | None]:
        """Run the next trial as a plan of its own, because a cluster has only one first start."""
        attempt, failure = known.untried[0], None
        case = Case(known.points[attempt.point], attempt, restarts_again=True)
        trial = scripts.single(case, known, _seed(job))
        assert trial.script is not None
        result = self._run(trial)
        if result.violations and not result.has_missed_fault:
            plain = self._run(replace(trial, script=trial.script._replace(at_start=())))
            # An operation that never works must not be blamed on the start.
            is_unproven = result.violations[0].kind is ResultKind.NOT_SERVING and plain.doubts
            if plain.violations or is_unproven:
                job.coverage.obstacle = f"after a plain crash, {_describe(plain)}"
                return False, None
            if (repeated := self._run(trial)).violations:
                _record_failure(attempt, known, repeated)
                failure = trial, repeated
        if result.verdict in UNFINISHED:
            return False, None
        if result.has_missed_fault:
            for each in (each for each in known.untried if each.point == attempt.point):
                each.outcome = TrialOutcome.NOT_REACHED
        elif result.verdict in ("passed", "inconclusive") and not result.doubts:
            # A power cut before the first write has no effect, but is still a crash.
            attempt.outcome = TrialOutcome.PASSED
        elif failure is None:
            attempt.outcome, attempt.reason = TrialOutcome.INCONCLUSIVE, _describe(result)
            self._unresolved.add("unconfirmed", trial, attempt.reason, result.folder)
        return bool(known.untried), failure

    def _omit_failed_check(self, job: Job, result: TrialResult) -> bool:
        """Continue without a check that needs the plan's own load. Return whether there is one."""
        failed = next(iter(result.violations), None)
        if (
            failed
            and failed.check
            and failed.check not in job.omitted
            and not job.subject.recovering
        ):
            job.omitted.append(failed.check)
            job.coverage.omitted_checks.append(failed.text)
            return True
        cause = "after a plain crash, " if job.subject.recovering else "without a fault, "
        job.coverage.obstacle = (cause if failed else "") + _describe(result)
        return False

    def _confirm(
        self, job: Job, scripts: Scripts, known: Exploration, result: TrialResult
    ) -> Failure | None:
        """Find the trial that has caused a failure, and record the outcomes."""
        batch = [known.trials[index] for index in known.batch]
        last, trials = batch[-1], list[Trial]()
        last.outcome = TrialOutcome.INCONCLUSIVE
        why = "but not on a new cluster"
        for case in _suspects(batch, known):
            trials.append(scripts.single(case, known, _seed(job), is_flushed=job.is_flushed))
            repeated = self._run(trials[-1])
            if repeated.violations and not repeated.has_missed_fault:
                last.outcome = TrialOutcome.NOT_TRIED
                _record_failure(case.trial, known, repeated)
                if case.trial.kind == "lose_unsynced":
                    self._examine_power_cut(job, case.trial.target, trials[-1], known)
                return trials[-1], repeated
            if repeated.verdict in UNFINISHED:
                why = f"and {HUNT_ENDED}"
                break
        else:
            if not last.is_patient:
                _repeat_patiently([*batch, *(known.untried if job.has_needed_patience else ())])
                job.has_needed_patience = True
                return None
        last.reason = f"{_describe(result)} once, {why}"
        reason = f"{describe_trial(last, known.points[last.point])}: {last.reason}"
        self._unresolved.add("unconfirmed", trials[0], reason)
        return None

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
                each.restart = "crash"


def _suspects(batch: Sequence[PointTrial], known: Exploration) -> Iterator[Case]:
    """Yield the cases that may explain a failure in the last trial, the most likely first."""
    *earlier, last = (Case(known.points[each.point], each) for each in batch)
    yield last
    # A plan cannot tell a marked step from the poll before it. Otherwise only the seed differs.
    later = {"occurrence": last.point.occurrence + last.point.is_marked}
    yield replace(last, point=last.point.model_copy(update=later))
    for case in (*earlier[-1:], last):
        if case is not last or case.trial.kind not in (*DISK_ERRORS, "cut"):
            yield replace(case, restarts_again=case.trial.kind != "cut")


def _repeat_patiently(trials: Sequence[PointTrial]) -> None:
    """A trial that ended early may have caused a later violation, such as a second delivery."""
    for each in trials:
        each.outcome, each.attempts, each.is_patient = TrialOutcome.NOT_TRIED, 0, True


def _record_failure(failed: PointTrial, known: Exploration, result: TrialResult) -> None:
    """Each failure costs two clusters, so also skip the trials that could add little to it."""
    failed.outcome, failed.reason = TrialOutcome.FAILED, _describe(result)
    alike = [e for e in known.trials if (e.kind, e.target) == (failed.kind, failed.target)]
    is_enough = sum(each.outcome is TrialOutcome.FAILED for each in alike) >= _MAX_FAILURES
    for each in known.untried:
        is_same_place = (each.point, each.moment) == (failed.point, failed.moment)
        if is_same_place and (failed.kind, each.kind) == ("crash", "lose_unsynced"):
            each.outcome, each.reason = TrialOutcome.SKIPPED, "a crash fails there already"
        elif is_enough and any(each is other for other in alike):
            each.outcome = TrialOutcome.SKIPPED
            each.reason = f"the same fault has failed at {_MAX_FAILURES} other points"
    # The same fault is likely to fail again for the same reason, so the others go first.
    waiting = {id(each) for each in alike if each.outcome is TrialOutcome.NOT_TRIED}
    known.trials.sort(key=lambda each: id(each) in waiting)


def _starts_in_scenario(subject: Subject) -> bool:
    return subject.is_first_start and any(isinstance(e, n.Cluster) for e in subject.base.settings)


def _seed(job: Job) -> int:
    return job.random.randrange(SEED_RANGE)


def _describe(result: TrialResult) -> str:
    if result.violations:
        return f"`{result.violations[0].text}` did not hold"
    return _first_line(result.reason)


def _first_line(text: str) -> str:
    return text.partition("\n")[0]

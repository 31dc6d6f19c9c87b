"""The judgement of a write that overtakes something which is no write itself.

That is the job of an earlier write, as when an upload is renamed while a worker processes it. Or it
is a read that saves the whole row, as to count its views. What that read counts is not judged.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from planc_runtime.races.judge.alarms import Alarm, unless_missed
from planc_runtime.races.judge.case import Case
from planc_runtime.races.judge.knowledge import Knowledge
from planc_runtime.races.judge.oracle import differing, judge_interruption
from planc_runtime.races.judge.server_errors import server_errors
from planc_runtime.races.record.attempts import Attempt, Miss
from planc_runtime.races.record.changes import Place
from planc_runtime.races.record.needs import Judging, Perform
from planc_runtime.races.record.points import Point
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.trials import Trial, Void
from planc_vocabulary.overlaps import Harm

_ATTEMPTS_BESIDE_TIMER = 4


def judge_job_and_call(case: Case, trial: Trial) -> Judging[list[Alarm]]:
    """Retry if a periodic write may be held instead of the job."""
    assert trial.point is not None
    for _ in range(_ATTEMPTS_BESIDE_TIMER - 1 if may_be_timer(trial.point, case.known) else 0):
        with suppress(Void):
            return (yield from _job_and_call(case, trial))
    return (yield from _job_and_call(case, trial))


def may_be_timer(point: Point, known: Knowledge) -> bool:
    """On SQLite, the transactions of a job and of a timer look alike."""
    return point.statement.is_embedded and known.needs_no_call(point.statement)


def rest_of_job(known: Knowledge, run: Run, alone: Run) -> list[Place]:
    """Return what a write has yet to do, compared with a run in which its job has ended."""
    return differing(known.outcome(run).facts, known.outcome(alone).facts)


def _job_and_call(case: Case, trial: Trial) -> Judging[list[Alarm]]:
    known, (alone, in_series) = case.known, case.references.runs
    attempt, run = yield from case.perform(Perform(trial))
    if len(run.writes) == 1:
        return unless_missed(_without_later_call(known, trial, run, alone), attempt.miss)
    assert attempt.at_hold is not None
    write, references = run.writes[0].entry, {"A, then B": in_series}
    alarm = Alarm(Harm.LOST_UPDATE, write, trial, run, (), references, attempt.order, attempt.held)
    alarms = alarm.of_violations((yield from case.violations(run)))
    # The job may overwrite its own cells, because it would also do so after the call.
    of_job = rest_of_job(known, attempt.at_hold, alone)
    if lost := [each for each in _undone(known, run, alone, [in_series]) if each not in of_job]:
        alarms.append(replace(alarm, places=lost))
    alarms += yield from server_errors(alarm, [in_series], attempt.held_for)
    return _unless_refused(known, alarms, attempt, run)


def _without_later_call(known: Knowledge, trial: Trial, run: Run, alone: Run) -> list[Alarm]:
    found = judge_interruption(known.outcome(run), known.outcome(alone))
    if found is None or found.harm.needs_decision:
        return []
    alarm = Alarm(found.harm, run.writes[0].entry, trial, run, found.places, {"whole": alone})
    return [replace(alarm, is_undisturbed=True)]


def judge_saving_read(case: Case, trial: Trial) -> Judging[list[Alarm]]:
    known, (alone, read_first, write_first) = case.known, case.references.runs
    attempt, run = yield from case.perform(Perform(trial))
    read, references = run.writes[0].entry, {"A, then B": read_first, "B, then A": write_first}
    alarm = Alarm(Harm.LOST_UPDATE, read, trial, run, (), references, attempt.order, attempt.held)
    # A counter that both change may lose either step, which is no undone write.
    own = known.outcome(alone).all_facts
    lost = [e for e in _undone(known, run, alone, [read_first, write_first]) if e not in own]
    alarms = [replace(alarm, places=lost)] if lost else []
    alarms += yield from server_errors(alarm, references.values(), attempt.held_for)
    return _unless_refused(known, alarms, attempt, run)


def _unless_refused(
    known: Knowledge, alarms: list[Alarm], attempt: Attempt, run: Run
) -> list[Alarm]:
    """A service may refuse the second call while the first is pending."""
    is_refused = not (alarms or all(known.outcome(run).acknowledged))
    return unless_missed(alarms, attempt.miss or (Miss.NEEDLESS if is_refused else None))


def _undone(known: Knowledge, trial: Run, without: Run, serial: Sequence[Run]) -> list[Place]:
    """Return where a trial is like a run without its write, and unlike each serial run."""
    now = known.outcome(trial)
    if not all(now.acknowledged):
        return []
    places = set.intersection(*(set(differing(now.facts, known.outcome(e).facts)) for e in serial))
    places.difference_update(differing(now.facts, known.outcome(without).facts))
    return sorted(places.difference(trial.change.shared, *(e.change.shared for e in serial)))

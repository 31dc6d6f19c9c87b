"""The serial order in which a call is repeated before its job has ended.

A service may allow one export at a time, and answer the second request as it did the first.
The other serial runs await each job, so they would make that look like a lost update.
"""

from collections import Counter
from collections.abc import Collection
from dataclasses import replace

from planc_runtime.races.judge.knowledge import Knowledge
from planc_runtime.races.judge.oracle import exceeds
from planc_runtime.races.record.calls import tables_of
from planc_runtime.races.record.changes import Aspect, Facts, amount_at, parts_of, tables_at
from planc_runtime.races.record.needs import AtRest, Judging, RepeatBeforeJob, StatementsSoFar
from planc_runtime.races.record.points import Point
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.sql_traces import mentions, without_literals


def ignores_repetition(
    known: Knowledge, alone: Run, apart: Run, in_job: Point | None
) -> Judging[bool]:
    """Return whether an early second request starts nothing. In `apart`, it followed the job."""
    entry, once = alone.writes[0].entry, known.outcome(alone).facts
    doubled = {place for place in once if exceeds(place, known.outcome(apart).facts, once)}
    adds_record = any(
        place.aspect is Aspect.ADDED for place in doubled & entry.at_response.facts.keys()
    )
    counters = tables_at(place for place in doubled if place.aspect is Aspect.CELL)
    sets_flag = bool(parts_of(entry.at_response.facts) & parts_of(entry.late.places))
    if not (entry.late.places and (adds_record or sets_flag)):
        return False
    # The second request is sent while the job is queued, and then while it is running.
    for point in dict.fromkeys([None, in_job]):
        twice = yield from _twice_in_series(known, alone, point)
        if twice is not None and known.outcome(twice).has_effect_of(known.outcome(alone)):
            if adds_record and not counters:
                return True
            return _has_one_job(twice, alone, counters or tables_of(entry))
    return False


def _twice_in_series(known: Knowledge, alone: Run, in_job: Point | None) -> Judging[Run | None]:
    """Return None unless the second request is seen to add nothing while the job is pending.

    Only the tables right before and after that request can show it. The first run of the write
    may have been read after its job, and a job's statement may be reported after its effect.
    """
    attempt = yield from RepeatBeforeJob(alone.start, alone.writes[0], in_job)
    assert attempt.run is not None
    assert attempt.meanwhile is not None
    if _has_rows_or_amounts(known.relevance.of(attempt.meanwhile)):
        return None
    # A slow worker may still have a second job in its queue.
    twice = yield from AtRest(attempt.run)
    return replace(twice, statements=(yield from StatementsSoFar()))


def _has_rows_or_amounts(facts: Facts) -> bool:
    """Those of the job count too, because they may hide what a request has added."""
    return any(place.aspect is Aspect.REMOVED or amount_at(place, facts) for place in facts)


def _changes_of_job(alone: Run, tables: Collection[str]) -> set[str]:
    return {
        without_literals(each)
        for each in alone.statements
        if each.time > alone.answered and each.changes and mentions(each, tables)
    }


def _has_one_job(twice: Run, alone: Run, tables: Collection[str]) -> bool:
    """Two jobs leave the same tables as one if the second overwrites the first."""
    of_job = _changes_of_job(alone, tables)
    once, now = (
        Counter(without_literals(each) for each in run.statements if each.changes)
        for run in (alone, twice)
    )
    return bool(of_job) and all(0 < now[sql] <= once[sql] for sql in of_job)

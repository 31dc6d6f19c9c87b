"""The serial order in which a call is repeated before its job has ended.

A service may allow one export at a time, and answer the second request as it did the first.
The other serial runs await each job, so they would make that look like a lost update.
"""

import asyncio
from collections import Counter
from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace

from planc_runtime.interfaces.client import Reply
from planc_runtime.races.changes import (
    Aspect,
    Change,
    Facts,
    amount_at,
    change_between,
    parts_of,
    tables_at,
)
from planc_runtime.races.observer import LATE_WAIT
from planc_runtime.races.oracle import exceeds
from planc_runtime.races.points import Point, tables_of
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.sql_traces import mentions, without_literals


async def ignores_repetition(runner: Runner, alone: Run, apart: Run, in_job: Point | None) -> bool:
    """Return whether an early second request starts nothing. In `apart`, it followed the job."""
    entry, once = alone.writes[0].entry, runner.outcome(alone).facts
    doubled = {place for place in once if exceeds(place, runner.outcome(apart).facts, once)}
    adds_record = any(
        place.aspect is Aspect.ADDED for place in doubled & entry.at_response.facts.keys()
    )
    counters = tables_at(place for place in doubled if place.aspect is Aspect.CELL)
    sets_flag = bool(parts_of(entry.at_response.facts) & parts_of(entry.late.places))
    if not (entry.late.places and (adds_record or sets_flag)):
        return False
    # The second request is sent while the job is queued, and then while it is running.
    for point in dict.fromkeys([None, in_job]):
        twice = await _twice_in_series(runner, alone, point)
        if twice is not None and runner.outcome(twice).has_effect_of(runner.outcome(alone)):
            if adds_record and not counters:
                return True
            return _has_one_job(twice, alone, counters or tables_of(entry))
    return False


async def _twice_in_series(runner: Runner, alone: Run, in_job: Point | None) -> Run | None:
    """Return None unless the second request is seen to add nothing while the job is pending.

    Only the tables right before and after that request can show it. The first run of the write
    may have been read after its job, and a job's statement may be reported after its effect.
    """
    (write,), observer = alone.writes, runner.observer
    delay = write.entry.late.limit
    stage = await runner.session.stage(alone.stage.start)
    hold = await observer.watch.hold(in_job.matcher()) if observer.watch and in_job else None

    async def send_both() -> tuple[list[Reply], Change]:
        first = await runner.send(stage, write)
        if hold is not None:
            with suppress(TimeoutError):
                async with asyncio.timeout(delay):
                    await hold.reached()
        before = await observer.databases.read()
        second = await runner.send(stage, write)
        return [first, second], change_between(before, await observer.databases.read())

    sending = asyncio.create_task(send_both())
    try:
        # A request may wait for a lock of the held job.
        await asyncio.wait([sending], timeout=delay + LATE_WAIT)
    finally:
        if hold is not None:
            await hold.release()
    replies, meanwhile = await sending
    twice = await runner.conclude(stage, (write, write), replies, has_held_worker=bool(hold))
    if _has_rows_or_amounts(observer.relevance.of(meanwhile)):
        return None
    # A slow worker may still have a second job in its queue.
    return replace(await runner.later(twice), statements=tuple(observer.statements))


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

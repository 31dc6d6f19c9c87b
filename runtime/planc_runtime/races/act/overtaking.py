"""The overlaps in which a job or a read takes part, and the holds that only give evidence."""

import asyncio
from contextlib import suppress
from dataclasses import dataclass, replace

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.act.routine import Calls, Disturbance
from planc_runtime.races.judge.overtaking import may_be_timer, rest_of_job
from planc_runtime.races.record.calls import Start, Write
from planc_runtime.races.record.jobs import LATE_WAIT
from planc_runtime.races.record.points import Point
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.trials import Void
from planc_runtime.races.stack.observer import POLL, Observer
from planc_runtime.races.stack.stages import Stage, StagedRun
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.serial_runs import Runner

_EVICTION_TIME, _COMMIT_DELAY = 0.15, 0.6
"""Seconds after its last statement in which a write empties the cache, and its commit waits."""


@dataclass(frozen=True, slots=True)
class HeldJob(Disturbance):
    """The job of a write is held, while a call is sent that needs the response to that write."""

    point: Point
    alone: StagedRun
    in_series: Run

    async def apply(self, calls: Calls) -> None:
        runner, (write, later), matches = calls.runner, calls.writes, self.point.matcher()
        is_beside_timer = may_be_timer(self.point, runner.known)

        def is_wanted(statement: SqlStatement) -> bool:
            is_too_early = is_beside_timer and not (calls.sent and calls.sent[0].done())
            return not is_too_early and matches(statement)

        hold = await calls.hold(is_wanted)
        calls.note(held=await calls.send_until_held(0, hold, write.entry.late.limit))
        await asyncio.wait([first := calls.sent[0]], timeout=LATE_WAIT)
        if not (first.done() and write.entry.acknowledgement.matches(first.result())):
            raise Void
        at_hold = await runner.reread(replace(self.alone, stage=calls.stage))
        calls.note(at_hold=at_hold)
        await runner.session.bind_after(calls.stage, write.entry, first.result(), later.entry)
        await _await_end_or_lock(calls.observer, calls.send(1), self.in_series)
        if is_beside_timer and await self._ends_although_held(runner, at_hold):
            raise Void

    async def finish(self, calls: Calls) -> StagedRun:
        return await calls.conclude()

    async def _ends_although_held(self, runner: Runner, at_hold: StagedRun) -> bool:
        await asyncio.sleep(2 * self.alone.writes[0].entry.late.seconds)
        present = await runner.reread(at_hold)
        earlier, now = (rest_of_job(runner.known, each, self.alone) for each in (at_hold, present))
        return set(earlier).isdisjoint(now)


@dataclass(frozen=True, slots=True)
class HeldRead(Disturbance):
    """A read that saves a row is held before that, while a write is sent."""

    point: Point
    in_series: Run

    async def apply(self, calls: Calls) -> None:
        calls.note(held=await calls.send_until_held(0, await calls.hold(self.point.matcher()), 0.0))
        await _await_end_or_lock(calls.observer, calls.send(1), self.in_series)


@dataclass(frozen=True, slots=True)
class HeldCacheFill(Disturbance):
    """A write overtakes a read after its query, or the read comes before the write's commit."""

    point: Point
    first: int
    write: Write

    async def restore(self, runner: Runner, start: Start) -> Stage:
        await empty_cache(runner, start, self.write)
        return await runner.session.stage(start)

    async def apply(self, calls: Calls) -> None:
        hold = await calls.hold(self.point.matcher())
        calls.note(held=(held := await calls.send_until_held(self.first, hold, 0.0)))
        if calls.writes[self.first] == self.write and not held.is_embedded:
            await hold.release(delay=_COMMIT_DELAY)
            await asyncio.sleep(_EVICTION_TIME)
        await asyncio.wait([calls.send(1 - self.first)], timeout=LATE_WAIT)


@dataclass(frozen=True, slots=True)
class HoldWithoutRival(Disturbance):
    point: Point
    seconds: float

    async def apply(self, calls: Calls) -> None:
        await calls.send_until_held(0, await calls.hold(self.point.matcher()), 0.0)
        await asyncio.wait(calls.sent.values(), timeout=self.seconds)


@dataclass(frozen=True, slots=True)
class EarlyRepetition(Disturbance):
    """A write is sent again while its job is queued, or else held at a point."""

    in_job: Point | None

    async def apply(self, calls: Calls) -> None:
        databases, delay = calls.observer.databases, calls.writes[0].entry.late.limit
        hold = await calls.hold(self.in_job.matcher()) if self.in_job else None

        async def send_both() -> None:
            await calls.send(0)
            if hold is not None:
                with suppress(TimeoutError):
                    async with asyncio.timeout(delay):
                        await hold.reached()
            before = await databases.read()
            await calls.send(1, lane=0)
            calls.note(meanwhile=change_between(before, await databases.read()))

        sending = asyncio.create_task(send_both())
        calls.obstacles.callback(sending.cancel)
        # A request may wait for a lock of the held job.
        await asyncio.wait([sending], timeout=delay + LATE_WAIT)
        if hold is not None:
            await calls.release(hold)
        await sending

    async def finish(self, calls: Calls) -> StagedRun:
        return await calls.conclude(has_held_worker=self.in_job is not None)


async def empty_cache(runner: Runner, start: Start, write: Write) -> None:
    """See `EmptyCache`."""
    if not start.is_fresh:
        await runner.send(await runner.session.stage(start), write)


async def _await_end_or_lock(observer: Observer, call: asyncio.Task[Reply], usual: Run) -> None:
    """Wait for a call that was the last one of a serial run, unless it waits for the held one."""
    end = observer.now() + LATE_WAIT + 3 * usual.duration
    while observer.now() < end:
        await asyncio.wait([call], timeout=POLL)
        if call.done() or await observer.databases.has_lock_wait():
            return

"""The one routine of all trials: restore, send, disturb, release and read.

No call and no hold outlives it. A call that a disturbance has missed is sent afterwards, so that
the trial can be judged all the same.
"""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Callable, Collection, Sequence
from contextlib import AsyncExitStack
from dataclasses import replace
from math import inf
from typing import Any

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import AnswerHold, SqlStatement
from planc_runtime.races.act.attribution import Course, senders_of
from planc_runtime.races.record.attempts import Attempt, Miss
from planc_runtime.races.record.calls import Start, Write
from planc_runtime.races.record.trials import Void
from planc_runtime.races.stack.stages import Stage, StagedRun
from planc_runtime.races.study.serial_runs import Runner


class Disturbance(ABC):
    """What happens to the calls of a trial. Each kind is a frozen value."""

    async def restore(self, runner: Runner, start: Start) -> Stage:
        return await runner.session.stage(start)

    @abstractmethod
    async def apply(self, calls: Calls) -> None:
        """Send the calls, and disturb them. Raises Void if that does not come about."""

    async def finish(self, calls: Calls) -> StagedRun:
        """Read what the calls have left, once all that were sent have their replies."""
        await calls.send_the_rest()
        return await calls.conclude()


class Calls:
    """The calls of one attempt, each on a connection of its own, and what has been seen of them."""

    def __init__(self, runner: Runner, stage: Stage, writes: Sequence[Write]) -> None:
        self.runner, self.observer, self.stage, self.writes = runner, runner.observer, stage, writes
        self.sent: dict[int, asyncio.Task[Reply]] = {}
        self.courses: dict[int, Course] = {}
        self.obstacles = AsyncExitStack()
        """The holds and the locks, which end with the disturbance."""
        self.seen = Attempt(None)
        self.keeps_anonymous = False
        """Whether a call must not have the first cookie from the response that it overlaps."""

    def note(self, **observations: Any) -> None:
        """Set some fields of the `Attempt`."""
        self.seen = replace(self.seen, **observations)

    def send(self, index: int, *, lane: int | None = None) -> asyncio.Task[Reply]:
        write, now = self.writes[index], self.observer.now
        course = self.courses[index] = Course(now())
        if self.keeps_anonymous:
            self.runner.keep_anonymous(self.stage, write)

        async def send() -> Reply:
            reply = await self.runner.send(self.stage, write, index if lane is None else lane)
            course.answered = now()
            return reply

        self.sent[index] = asyncio.create_task(send())
        return self.sent[index]

    async def send_the_rest(self) -> None:
        for index in (each for each in range(len(self.writes)) if each not in self.sent):
            await self.send(index)

    async def hold(self, is_wanted: Callable[[SqlStatement], bool]) -> AnswerHold:
        """Hold the first statement that is wanted."""
        assert self.observer.watch is not None
        hold = await self.observer.watch.hold(is_wanted)
        self.obstacles.push_async_callback(self.release, hold)
        return hold

    async def release(self, hold: AnswerHold, *, lose: bool = False, delay: float = 0.0) -> None:
        self.end_waits()
        await hold.release(lose=lose, delay=delay)

    def end_waits(self) -> None:
        for course in self.courses.values():
            if course.stopped < inf:
                course.released = min(course.released, self.observer.now())

    async def send_until_held(self, index: int, hold: AnswerHold, grace: float) -> SqlStatement:
        """Start a call, and wait for the hold until `grace` seconds after its end. Raises Void."""
        reached = asyncio.ensure_future(hold.reached())
        try:
            await asyncio.wait([reached, self.send(index)], return_when=asyncio.FIRST_COMPLETED)
            await asyncio.wait([reached], timeout=grace)
            if not reached.done():
                raise Void
        finally:
            reached.cancel()
        course, held = self.courses[index], reached.result()
        course.held, course.stopped = held, held.time
        return held

    async def conclude(
        self, ended: Collection[str] = (), *, has_held_worker: bool = False
    ) -> StagedRun:
        """See `Runner.conclude`."""
        sent = sorted(self.sent)
        writes, replies = [self.writes[e] for e in sent], [self.sent[e].result() for e in sent]
        return await self.runner.conclude(
            self.stage, writes, replies, ended, has_held_worker=has_held_worker
        )


async def perform(
    runner: Runner, start: Start, writes: Sequence[Write], disturbance: Disturbance
) -> Attempt:
    """Raises NoFreshRecords or RestoreFailed."""
    calls, now = (
        Calls(runner, await disturbance.restore(runner, start), writes),
        runner.observer.now,
    )
    began = now()
    try:
        try:
            async with calls.obstacles:
                await disturbance.apply(calls)
        except Void as void:
            calls.note(miss=Miss.of(void))
        calls.note(held_for=now() - began)
        await asyncio.gather(*calls.sent.values())
        calls.note(answered=now())
        run = await disturbance.finish(calls)
    finally:
        for call in calls.sent.values():
            call.cancel()
    if len(calls.sent) > 1 and any(each.stopped < inf for each in calls.courses.values()):
        calls.note(senders=senders_of(run.statements, calls.courses, runner.known.needs_no_call))
    return replace(calls.seen, run=run)

"""The faults that hit one write at one of its statements, or at its request to a mock."""

import asyncio
from abc import ABC
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass

from planc_runtime.interfaces.sql_statements import AnswerHold, SqlStatement
from planc_runtime.races.act.injection import Incidents, start_exited
from planc_runtime.races.act.routine import Calls, Disturbance
from planc_runtime.races.record.calls import Start, StudiedCall, views_among
from planc_runtime.races.record.changes import Place
from planc_runtime.races.record.jobs import LATE_WAIT
from planc_runtime.races.record.points import Point
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.trials import Needless
from planc_runtime.races.stack.observer import POLL
from planc_runtime.races.stack.stages import Stage, StagedRun
from planc_runtime.races.study.serial_runs import Runner

_GRACE = 0.1
_SHORTEST_DELAY, _LONGEST_DELAY = 0.5, 3.0
_QUICK_JOB = 0.2

IsWorthwhile = Callable[[Stage], Awaitable[bool]]
"""Says whether a crash would leave something new in the tables as they are now."""


@dataclass(frozen=True, slots=True)
class Interruption(Disturbance, ABC):
    incidents: Incidents
    cached_reads: Sequence[StudiedCall]

    async def restore(self, runner: Runner, start: Start) -> Stage:
        stage = await runner.session.stage(start)
        if self.cached_reads:
            # Only a cache that has the old answer can keep it.
            await runner.read(stage, views_among(self.cached_reads))
            runner.observer.clear()
        return stage

    async def finish(self, calls: Calls) -> StagedRun:
        if (held := calls.seen.held) is None or calls.seen.miss:
            return await calls.conclude()
        await start_exited(calls.runner, self.incidents.services, [held.sender])
        return await calls.conclude([held.connection])

    async def crash(self, calls: Calls, at: SqlStatement, is_worthwhile: IsWorthwhile) -> None:
        """Raises Needless."""
        if not await is_worthwhile(calls.stage):
            raise Needless
        await self.incidents.crash([self.incidents.services.topology.node_on(at.sender)])
        calls.note(held=at, has_crashed=True)


async def _stop_at(calls: Calls, point: Point) -> tuple[AnswerHold, SqlStatement]:
    hold = await calls.hold(point.matcher())
    calls.note(held=(held := await calls.send_until_held(0, hold, _GRACE)))
    return hold, held


@dataclass(frozen=True, slots=True)
class LostAnswer(Interruption):
    point: Point

    async def apply(self, calls: Calls) -> None:
        hold, _ = await _stop_at(calls, self.point)
        await calls.release(hold, lose=True)


@dataclass(frozen=True, slots=True)
class SlowCommit(Interruption):
    point: Point

    async def apply(self, calls: Calls) -> None:
        hold, _ = await _stop_at(calls, self.point)
        delay = min(_SHORTEST_DELAY + 2 * calls.writes[0].entry.late.seconds, _LONGEST_DELAY)
        await calls.release(hold, delay=delay)
        # Some frameworks answer before they commit, and no run awaits a very quick job.
        await asyncio.sleep(delay + _QUICK_JOB)


@dataclass(frozen=True, slots=True)
class CrashAtStatement(Interruption):
    point: Point
    is_worthwhile: IsWorthwhile

    async def apply(self, calls: Calls) -> None:
        _, held = await _stop_at(calls, self.point)
        await self.crash(calls, held, self.is_worthwhile)


@dataclass(frozen=True, slots=True)
class CrashAtRequest(Interruption):
    """The mock never gets the request. The held statement is the write's last one before it.

    It shows a mail that is lost after the last commit. No statement follows that commit at which
    the write could be held, and SQLite has no answer that could be lost.
    """

    route: Place
    whole: Run
    is_worthwhile: IsWorthwhile

    async def apply(self, calls: Calls) -> None:
        """Raises Needless if the call answers meanwhile. It does not wait for that request."""
        call = calls.send(0)
        hold = calls.obstacles.enter_context(calls.observer.effects.holding(self.route))
        reached = asyncio.ensure_future(hold.reached.wait())
        calls.obstacles.callback(reached.cancel)
        await asyncio.wait([reached, call], return_when=asyncio.FIRST_COMPLETED)
        margin = LATE_WAIT if calls.runner.is_patient else POLL
        await asyncio.wait([call], timeout=2 * self.whole.duration + margin)
        workers = self.incidents.services.workers
        own = [each for each in calls.observer.statements if each.sender not in workers]
        if call.done() or not own:
            raise Needless
        await self.crash(calls, own[-1], self.is_worthwhile)
        hold.is_lost = True

"""The sending of all calls of a block, many times, while a dependency is away.

Each call has error paths of its own. One that leaks a connection there breaks the service only
after it has failed as often as the pool has connections.
"""

import asyncio
from collections.abc import Collection, Generator
from dataclasses import dataclass

from planc_runtime.interfaces.client import Reply
from planc_runtime.races.act.incidents import UnderIncident
from planc_runtime.races.act.routine import Calls
from planc_runtime.races.record.answers import is_broken, is_throttled
from planc_runtime.races.record.calls import StudiedCall, distinct
from planc_runtime.races.stack.stages import StagedRun
from planc_runtime.races.study.session import RaceSession
from planc_vocabulary.overlaps import Incident

WITH_WHOLE_SESSION = (Incident.RESTART, Incident.ISOLATE, Incident.PAUSE)
"""The incidents that last, beginning with the one in which a call fails the soonest."""
_ROUNDS = 24
"""Most pools have at most 20 connections."""
_ROUNDS_WITH_JOBS = 3
"""A backlog of jobs would delay the recovery."""
_LANES, _SECONDS = 8, 3.0
_STALL = 1.0
"""Seconds in which a crowd arrives. A longer stall would set off the service's own time limits."""


@dataclass(frozen=True, slots=True)
class SessionUnderIncident(UnderIncident):
    async def apply(self, calls: Calls) -> None:
        queue, sender = _rounds_of(calls.runner.session), calls.runner.sender

        async def send(lane: int) -> None:
            for entry in queue:
                if is_throttled(await sender.send(calls.stage.call_of(entry), lane)):
                    queue.close()

        calls.note(meets_fault=True)
        async with self.incidents.away(self.incident):
            calls.send(0)
            lanes = [asyncio.create_task(send(1 + each)) for each in range(_LANES)]
            for each in lanes:
                calls.obstacles.callback(each.cancel)
            await asyncio.wait(lanes, timeout=_SECONDS)
            queue.close()
        await asyncio.gather(*lanes)

    async def finish(self, calls: Calls) -> StagedRun:
        """An idle connection may occupy a thread of the service, and a job may disturb a trial."""
        await calls.runner.sender.close()
        run = await UnderIncident.finish(self, calls)
        await calls.observer.drain(max(each.late.seconds for each in calls.runner.session.writes))
        return run


@dataclass(frozen=True, slots=True)
class CrowdUnderIncident(SessionUnderIncident):
    """Many copies of the write wait together for a database, each with a connection of the pool."""

    async def apply(self, calls: Calls) -> None:
        calls.note(meets_fault=True)
        async with self.incidents.away(self.incident):
            crowd = [calls.send(0, lane=each) for each in range(_ROUNDS)]
            for each in crowd:
                calls.obstacles.callback(each.cancel)
            await asyncio.wait(crowd, timeout=_STALL)
        in_series = _ROUNDS * (self.whole.answered - self.whole.began)
        if starved := await first_starved(crowd, patience=max(_STALL, in_series)):
            calls.sent[0] = starved
            calls.note(has_starved=True)
        await asyncio.gather(*crowd)


async def first_starved(
    crowd: Collection[asyncio.Task[Reply]], patience: float
) -> asyncio.Task[Reply] | None:
    """Return the call that ends a long silence with an error, if no call has been served before.

    A service that sheds load answers at once, and a slow one serves some calls first.
    """
    answered, waiting = await asyncio.wait(crowd, timeout=patience)
    if not waiting:
        return None
    late, _ = await asyncio.wait(waiting, return_when=asyncio.FIRST_COMPLETED)
    return late.pop() if all(is_broken(each.result()) for each in answered | late) else None


def _rounds_of(session: RaceSession) -> Generator[StudiedCall]:
    """A write that no restore undoes would use up its stock."""
    writes = session.writes if session.may_restore else []
    for turn in range(_ROUNDS):
        yield from distinct(session.reads)
        yield from (each for each in writes if turn < _ROUNDS_WITH_JOBS or not each.late.places)

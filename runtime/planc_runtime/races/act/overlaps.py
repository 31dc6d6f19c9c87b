"""The overlap of two writes: one is held at a statement, or has a head start."""

import asyncio
from abc import ABC
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from planc_runtime.interfaces.sql_statements import AnswerHold, SqlStatement
from planc_runtime.races.act.routine import Calls, Disturbance
from planc_runtime.races.record.calls import Start
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.sql_traces import mentions
from planc_runtime.races.record.trials import Trial, Void
from planc_runtime.races.stack.observer import SHORT_POLL
from planc_runtime.races.stack.services import Services
from planc_runtime.races.stack.stages import Stage, StagedRun
from planc_runtime.races.study.serial_runs import Runner

_MIN_STALL, MAX_STALL = 0.3, 4.0
"""The bounds of the silence after which a call counts as waiting for the held one."""
_WORKER_TIME = 0.2


@dataclass(frozen=True, slots=True)
class Overlap(Disturbance, ABC):
    trial: Trial
    alone: Sequence[Run]
    """A run of each write by itself."""
    services: Services

    async def restore(self, runner: Runner, start: Start) -> Stage:
        stage = await runner.session.stage(start)
        if _may_lock_gaps(self.alone):
            await runner.observer.databases.await_purge()
        return stage

    def stall(self, index: int) -> float:
        return min(MAX_STALL, _MIN_STALL + 3 * self.alone[index].duration)

    async def require_free_worker(self, calls: Calls, is_silent: Callable[[], bool]) -> None:
        """Raises Void if the second call is silent because its service has a single worker."""
        call = calls.stage.call_of(calls.writes[1 - self.trial.first].entry)
        if is_silent() and not await self.services.has_free_worker(call) and is_silent():
            calls.note(single_worker=call.nodes[0].cluster)
            raise Void


@dataclass(frozen=True, slots=True)
class HeadStart(Overlap):
    async def apply(self, calls: Calls) -> None:
        first, calls.keeps_anonymous = self.trial.first, True
        calls.send(first)
        await asyncio.sleep(self.trial.head_start * self.alone[first].duration)
        calls.send(1 - first)


@dataclass(frozen=True, slots=True)
class HeldWrite(Overlap):
    async def apply(self, calls: Calls) -> None:
        trial, calls.keeps_anonymous = self.trial, True
        assert trial.point is not None
        hold = await calls.hold(trial.point.matcher())
        grace = calls.writes[trial.first].entry.late.limit if trial.is_late else 0.0
        held = await calls.send_until_held(trial.first, hold, grace)
        if trial.holds_request:
            await self._overtake_until_request(calls, hold)
        else:
            await self._overtake(calls, hold, held)
        calls.note(held=held)

    async def finish(self, calls: Calls) -> StagedRun:
        await calls.send_the_rest()
        return await calls.conclude(has_held_worker=self.trial.is_of_worker)

    async def _overtake(self, calls: Calls, hold: AnswerHold, held: SqlStatement) -> None:
        observer, first, second = calls.observer, self.trial.first, 1 - self.trial.first
        earlier, sent = list(observer.statements), observer.effects.count()
        call = calls.send(second)

        def is_silent() -> bool:
            senders = {each.sender for each in observer.statements[len(earlier) :]}
            return not call.done() and held.sender not in senders

        waits_for_lock = await self._await_end_or_lock(calls, second)
        if is_stalled := not waits_for_lock and is_silent():
            await self.require_free_worker(calls, is_silent)
        if calls.sent[first].done() and not self.trial.is_late:
            calls.note(has_passed_hold=True)
            raise Void
        calls.note(is_behind_mutex=is_stalled and is_silent())
        if self.trial.is_late or any(each.changes for each in earlier):
            await _await_workers(calls)
        calls.note(
            has_waited=not call.done(), has_reached_mock=bool(observer.effects.count() - sent)
        )
        if waits_for_lock and not held.is_embedded:
            # Only one call runs at a time, or the two would race again after the commit.
            await calls.hold(lambda each: each.connection != held.connection)
            await calls.release(hold)
            await self._await_end_or_lock(calls, first, parked_on=held.connection)

    async def _overtake_until_request(self, calls: Calls, hold: AnswerHold) -> None:
        """Raises Void if the second call does not reach a mock this time."""
        second = 1 - self.trial.first
        calls.send(second)
        request = calls.obstacles.enter_context(calls.observer.effects.holding())
        limit = calls.writes[second].entry.late.limit + 3 * self.alone[second].duration
        try:
            async with asyncio.timeout(limit):
                await request.reached.wait()
        except TimeoutError:
            raise Void from None
        await calls.release(hold)
        await self._await_end_or_lock(calls, self.trial.first)
        await _await_workers(calls)

    async def _await_end_or_lock(
        self, calls: Calls, index: int, parked_on: str | None = None
    ) -> bool:
        """Wait until a call ends or stalls, and return whether it waits for a database's lock."""
        observer, call, stall = calls.observer, calls.sent[index], self.stall(index)
        began = last = observer.now()
        count = start = len(observer.statements)
        while observer.now() < min(last, began + MAX_STALL) + stall:
            await asyncio.wait([call], timeout=SHORT_POLL + (observer.now() - began) / 4)
            if call.done():
                break
            # Until the other call is parked, it is the one that waits.
            others = (each.connection != parked_on for each in observer.statements[start:])
            if len(observer.statements) > count:
                count, last = len(observer.statements), observer.now()
            elif (parked_on is None or any(others)) and await observer.databases.has_lock_wait():
                return True
        return False


async def _await_workers(calls: Calls) -> None:
    """Keep the hold until a worker has had time to act on what is not committed yet."""
    entries = [each.entry for each in calls.writes]
    for entry in entries:
        connections = {each.connection for each in entry.statements if not each.is_embedded}
        if entry.late.tables or len(connections) > 1:
            await asyncio.sleep(_WORKER_TIME + max(each.late.seconds for each in entries))
            return


def _may_lock_gaps(alone: Sequence[Run]) -> bool:
    """Return whether two writes add rows to a table that they also search."""
    one, other = alone
    searches = (each for run in alone for each in run.trace if not each.label.startswith("INSERT"))
    tables = one.change.added.keys() & other.change.added.keys()
    return any(mentions(each, tables) for each in searches)

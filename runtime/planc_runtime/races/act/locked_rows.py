"""The trials for a race inside one statement, as in `UPDATE ... WHERE id = (SELECT ... LIMIT 1)`.

No hold fits between that read and that change. So planc locks the rows itself, and lets go once
both calls wait for them. By then, each statement has read what the other is about to change.
"""

import asyncio
from contextlib import suppress
from dataclasses import dataclass
from math import inf

from planc_runtime.databases.contents import DatabaseError
from planc_runtime.races.act.overlaps import MAX_STALL, Overlap
from planc_runtime.races.act.routine import Calls
from planc_runtime.races.judge.knowledge import Knowledge
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.sql_traces import mentions
from planc_runtime.races.record.trials import Needless, Void
from planc_runtime.races.stack.observer import SHORT_POLL
from planc_runtime.races.stack.stages import StagedRun
from planc_runtime.races.stack.table_comparison import rows_named


@dataclass(frozen=True, slots=True)
class LockedRows(Overlap):
    async def apply(self, calls: Calls) -> None:
        """Raises Needless unless both calls wait, or if the database has no such locks.

        One that does not may have seen planc's lock, as with `SKIP LOCKED`, and no serial run has.
        """
        calls.keeps_anonymous = True
        try:
            await self._lock(calls)
            for index in (self.trial.first, 1 - self.trial.first):
                await self._send_until_waiting(calls, index)
        except DatabaseError:
            raise Void from None
        if calls.sent[self.trial.first].done():
            raise Needless
        calls.note(has_waited=True)

    async def finish(self, calls: Calls) -> StagedRun:
        run, table = await calls.conclude(), self.trial.locked_table
        released = max((each.released for each in calls.courses.values()), default=inf)
        later = (each for each in run.statements if each.time >= released)
        calls.note(held=next((each for each in later if mentions(each, [table])), None))
        return run

    async def _lock(self, calls: Calls) -> None:
        databases, stage, table = calls.observer.databases, calls.stage, self.trial.locked_table
        names = {
            name for run in self.alone for name in changed_rows(calls.runner.known, run, table)
        }

        async def unlock() -> None:
            calls.end_waits()
            # After an error, the connection has been closed, which ends its locks too.
            with suppress(DatabaseError):
                await databases.unlock_rows()

        calls.obstacles.push_async_callback(unlock)
        if not await databases.lock_rows(
            table, rows_named(names, table, stage.contents, stage.fresh)
        ):
            raise Needless

    async def _send_until_waiting(self, calls: Calls, index: int) -> None:
        observer, is_first = calls.observer, index == self.trial.first
        waits, earlier = await observer.databases.lock_waits(), len(observer.statements)
        call, began = calls.send(index), observer.now()
        # The first call has no rival yet that could keep it from the rows.
        end = began + self.stall(index) + (MAX_STALL if is_first else 0.0)
        while not call.done() and observer.now() < end:
            await asyncio.wait([call], timeout=SHORT_POLL + (observer.now() - began) / 4)
            if await observer.databases.lock_waits() > waits and not call.done():
                calls.courses[index].stopped = observer.now()
                return
        senders = {each.sender for each in observer.statements[earlier:]}
        if not is_first and senders <= self.services.workers:
            await self.require_free_worker(calls, lambda: not call.done())
        raise Needless


def changed_rows(known: Knowledge, run: Run, table: str) -> set[str]:
    """Return the names of the earlier rows that a run has changed, unless they are bookkeeping."""
    return {place.row for place in known.outcome(run).facts if place.table == table and place.row}

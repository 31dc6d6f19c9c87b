"""The trials for a race inside one statement, as in `UPDATE ... WHERE id = (SELECT ... LIMIT 1)`.

No hold fits between that read and that change. So planc locks the rows itself, and lets go once
both calls wait for them. By then, each statement has read what the other is about to change.
"""

import asyncio
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import asynccontextmanager, suppress

from planc_runtime.databases.contents import DatabaseError, Databases, Row
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.changes import rows_named
from planc_runtime.races.observer import SHORT_POLL, Observer
from planc_runtime.races.points import Tier
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.sql_traces import mentions
from planc_runtime.races.stages import Stage
from planc_runtime.races.trials import Method, Needless, Rank, Round, Trial, Void


def lock_trials(runner: Runner, alone: Sequence[Run]) -> Iterator[Trial]:
    """Yield the trials of two writes, each of which has run `alone`.

    Each table is locked on its own. Otherwise the calls would wait at the first of them, and
    only chance would make them overlap in the next.
    """
    databases = runner.observer.databases
    if not (databases.servers and databases.is_disposable):
        return
    one, other = (run.writes[0].entry for run in alone)
    for turn, table in enumerate(sorted(one.at_response.tables & other.at_response.tables)):
        is_contested = all(_changed_rows(runner, run, table) for run in alone)
        if is_contested and (one is other or any(_has_subquery(run, table) for run in alone)):
            rank = Rank(Round.SECOND, Tier.AFTER_CONFLICT, turn)
            for first in range(1 if one is other else 2):
                yield Trial(Method.LOCKED_ROWS, rank, first=first, locked_table=table)


def rows_to_lock(runner: Runner, alone: Sequence[Run], stage: Stage, table: str) -> list[Row]:
    names = {name for run in alone for name in _changed_rows(runner, run, table)}
    return rows_named(names, table, stage.contents, stage.fresh)


def _changed_rows(runner: Runner, run: Run, table: str) -> set[str]:
    """Return the names of the earlier rows that a run has changed, unless they are bookkeeping."""
    return {place.row for place in runner.outcome(run).facts if place.table == table and place.row}


def _has_subquery(run: Run, table: str) -> bool:
    """Without one, the server checks a row again after a wait. A hidden text may have one."""
    changes = (each for each in run.trace if each.changes and mentions(each, [table]))
    return not run.trace or any(mentions(each, ["select"]) for each in changes)


def may_lock_gaps(alone: Sequence[Run]) -> bool:
    """Return whether two writes add rows to a table that they also search."""
    one, other = alone
    searches = (each for run in alone for each in run.trace if not each.label.startswith("INSERT"))
    tables = one.change.added.keys() & other.change.added.keys()
    return any(mentions(each, tables) for each in searches)


@asynccontextmanager
async def locked(databases: Databases, table: str, rows: Sequence[Row]) -> AsyncIterator[None]:
    """Raises Needless if the database has no such locks, and Void if it refuses them."""
    try:
        if not await databases.lock_rows(table, rows):
            raise Needless
        yield
    except DatabaseError:
        raise Void from None
    finally:
        # After an error, the connection has been closed, which ends its locks too.
        with suppress(DatabaseError):
            await databases.unlock_rows()


async def comes_to_wait(
    observer: Observer, call: asyncio.Task[Reply], earlier_waits: int, limit: float
) -> bool:
    """Return whether one more statement waits for a lock before a call ends or `limit` passes."""
    began = observer.now()
    while not call.done() and observer.now() < began + limit:
        await asyncio.wait([call], timeout=SHORT_POLL + (observer.now() - began) / 4)
        if await observer.databases.lock_waits() > earlier_waits:
            return not call.done()
    return False


def after_release(
    order: Sequence[tuple[int, SqlStatement]], later: Sequence[SqlStatement], first: int
) -> list[tuple[int, SqlStatement]]:
    """Tell the statements of the two calls apart. The call that has waited longer goes on first."""
    of_second = {each.connection for index, each in order if index != first}
    own = next((each.connection for each in later if each.connection not in of_second), None)
    return [(first if each.connection == own else 1 - first, each) for each in later]

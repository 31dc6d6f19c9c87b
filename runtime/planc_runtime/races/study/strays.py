"""What a late change may be that is neither a known job nor a known periodic write."""

from collections.abc import Sequence

from planc_runtime.races.judge.bookkeeping import Bookkeeping
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.cells import NOW
from planc_runtime.races.record.changes import Aspect, Change, Place
from planc_runtime.races.record.sql_traces import mentions
from planc_runtime.races.study.ledger import CommittedChange
from planc_runtime.races.study.periodic_writes import PeriodicWrites


def may_be_job(
    stray: CommittedChange,
    calls: Sequence[StudiedCall],
    periodic: PeriodicWrites,
    bookkeeping: Bookkeeping,
) -> bool:
    """Return False for a scheduler's upkeep, which has nothing to do with the calls."""
    part = stray.part
    if part.aspect is Aspect.SENT:
        return True
    if is_periodic(stray, periodic):
        return False
    # A job's new rows look like a log, because no call reads them.
    if part.aspect is not Aspect.ADDED and is_bookkeeping(stray, bookkeeping):
        return False
    return _is_used(part.table, calls) or _copies_from(stray, calls)


def is_periodic(stray: CommittedChange, periodic: PeriodicWrites) -> bool:
    """Return whether the idle system sends the same SQL, or renews the same time."""
    is_polled = bool(stray.kinds) and all(e.sql and e in periodic.idle for e in stray.kinds)
    return is_polled or (stray.part.table, stray.part.column) in periodic.renewed


def is_bookkeeping(committed: CommittedChange, bookkeeping: Bookkeeping) -> bool:
    change = committed.change
    return all(renews_time(e, change) or bookkeeping.covers(e, change) for e in committed.places)


def renews_time(place: Place, change: Change) -> bool:
    """A time in an empty cell, such as `shipped_at`, gives its record another state."""
    if not place.row or (place.table, place.column) not in change.stamped:
        return False
    before, _ = change.rows[place.table, place.row]
    return bool(before.get(place.column))


def _is_used(table: str, calls: Sequence[StudiedCall]) -> bool:
    return any(
        table in call.change.tables or any(mentions(each, [table]) for each in call.statements)
        for call in calls
    )


def _copies_from(committed: CommittedChange, calls: Sequence[StudiedCall]) -> bool:
    """Return whether a new row has the key or a text of a row that some call has added."""
    values: set[str] = set()
    for change in (call.change for call in calls):
        values.update(*change.new_ids.values())
        for row in (row for rows in change.added.values() for row in rows):
            values.update(cell for cell in row.values() if isinstance(cell, str))
    values -= {NOW, ""}
    rows = committed.change.added.get(committed.part.table, ())
    return any(str(cell) in values for row in rows for cell in row.values())

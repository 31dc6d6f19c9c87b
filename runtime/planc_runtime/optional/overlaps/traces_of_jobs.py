"""The choice of the late changes that concern a block's records, unlike a scheduler's upkeep."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from planc_runtime.optional.overlaps.bookkeeping import Bookkeeping
from planc_runtime.optional.overlaps.cell_values import NOW
from planc_runtime.optional.overlaps.changes import Aspect, Change, Place, tables_at
from planc_runtime.optional.overlaps.sql_traces import mentions
from planc_runtime.optional.overlaps.stages import Entry
from planc_runtime.optional.overlaps.timers import Pause


def traces_of_jobs(
    pause: Pause, calls: Sequence[Entry], bookkeeping: Bookkeeping
) -> Iterator[Place]:
    """Yield the requests to mocks, and the changes in tables that have a link to the calls."""
    yield from (place for place in pause.places if place.aspect is Aspect.SENT)
    linked = {
        table
        for table in tables_at(pause.places)
        if _is_used(table, calls) or _has_copy(table, pause, calls)
    }
    for change in pause.changes:
        for place in change.facts:
            # A job's new rows look like a log, because no call reads them.
            is_upkeep = place.aspect is not Aspect.ADDED and bookkeeping.covers(place, change)
            if place.table in linked and not (is_upkeep or renews_time(place, change)):
                yield place


def renews_time(place: Place, change: Change) -> bool:
    """A time in an empty cell, such as `shipped_at`, gives its record another state."""
    if not place.row or (place.table, place.column) not in change.stamped:
        return False
    before, _ = change.rows[place.table, place.row]
    return bool(before.get(place.column))


def _is_used(table: str, calls: Sequence[Entry]) -> bool:
    return any(
        table in call.change.tables or any(mentions(each, [table]) for each in call.statements)
        for call in calls
    )


def _has_copy(table: str, pause: Pause, calls: Sequence[Entry]) -> bool:
    """Return whether a new row has the key or a text of a row that some call has added."""
    values: set[str] = set()
    for change in (call.change for call in calls):
        values.update(*change.new_ids.values())
        for row in (row for rows in change.added.values() for row in rows):
            values.update(cell for cell in row.values() if isinstance(cell, str))
    values -= {NOW, ""}
    rows = (row for change in pause.changes for row in change.added.get(table, ()))
    return any(str(cell) in values for row in rows for cell in row.values())

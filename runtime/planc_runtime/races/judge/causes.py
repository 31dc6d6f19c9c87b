"""The statements that have caused an alarm, by which several calls are seen to have one race.

Statements are compared without their literals. Each cause is confirmed once, and is one finding.
"""

from collections.abc import Iterator
from typing import NamedTuple

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.record.answers import is_broken
from planc_runtime.races.record.changes import Aspect
from planc_runtime.races.record.sql_traces import mentions, named_in, without_literals
from planc_vocabulary.overlaps import Harm

Cause = frozenset[tuple[str, ...]]


class Overtaking(NamedTuple):
    """The positions in `Alarm.order` of three statements on one table."""

    read: int
    write: int
    """The change by the other call, after which that read is outdated."""
    late_write: int | None
    """The change by the call that has read, if it has made one."""


def cause_of(alarm: Alarm) -> Cause | None:
    """Return what the harms of one race have in common, or None if the SQL does not show that.

    For a server error, it is the statements that have failed. For any other harm of an overlap, it
    is each damaged table with its `Overtaking`. One cause may have several harms.
    """
    if not (isinstance(alarm.kind, Harm) and alarm.trial.method.is_overlap):
        return None

    def text(position: int | None) -> str:
        return "" if position is None else without_literals(alarm.order[position][1])

    if alarm.kind is Harm.SERVER_ERROR:
        broken = (lane for lane, reply in enumerate(alarm.run.replies) if is_broken(reply))
        failed = (at for lane in broken for at, each in in_lane(alarm, lane) if each.has_failed)
        return frozenset((each,) for each in map(text, failed) if each) or None
    places = (*alarm.places, *alarm.counterparts)
    damaged = {each.table for each in places if each.aspect is not Aspect.SENT}
    races = [(table, each) for table in damaged for each in overtakings(alarm, table)]
    if not damaged and alarm.held is not None:
        # Only a mock or a response shows the harm, so the held read says which table has raced.
        checked = named_in([alarm.held], alarm.run.change.tables)
        races = [(table, e) for table in checked for e in overtakings(alarm, table) if e.late_write]
    return frozenset((table, *map(text, each)) for table, each in races) or None


def overtakings(alarm: Alarm, table: str) -> Iterator[Overtaking]:
    """Yield the last read of a call after which the other one has changed a table first."""
    writes = [next(iter(changes_of(alarm, lane, table)), None) for lane in (0, 1)]
    for lane, (own, other) in enumerate((writes, writes[::-1])):
        if other is None or (own is not None and own < other):
            continue
        earlier = ((at, e) for at, e in in_lane(alarm, lane) if at < other and e.sql)
        reads = [
            at for at, e in earlier if not (e.changes or e.has_failed) and mentions(e, [table])
        ]
        if reads:
            yield Overtaking(reads[-1], other, own)


def changes_of(alarm: Alarm, lane: int, table: str) -> list[int]:
    """Return the positions of a call's changes of the damaged columns, or else of their table."""
    places = (*alarm.places, *alarm.counterparts)
    columns = [each.column for each in places if each.table == table and each.column]
    changes = {at: e for at, e in in_lane(alarm, lane) if e.changes and mentions(e, [table])}
    return [at for at, each in changes.items() if mentions(each, columns)] or list(changes)


def in_lane(alarm: Alarm, lane: int) -> Iterator[tuple[int, SqlStatement]]:
    """Yield the statements of one call, each with its position."""
    return ((at, each) for at, (index, each) in enumerate(alarm.order) if index == lane)

"""The statements at which a call is held, and the order in which they are tried."""

from collections.abc import Collection, Iterator, Sequence
from enum import IntEnum
from itertools import pairwise

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.record.calls import StudiedCall, tables_of
from planc_runtime.races.record.changes import Aspect
from planc_runtime.races.record.points import Point, Tier, points_of
from planc_runtime.races.record.sql_traces import mentions, named_in, queried_in


def holds(
    statements: Sequence[SqlStatement], own: StudiedCall, other: StudiedCall
) -> list[tuple[Tier, Point]]:
    """Return the points at which another call can interfere, the most promising first."""
    found = []
    # A worker's polls are mixed with the statements of the request.
    for sender in dict.fromkeys(each.sender for each in statements):
        points = [each for each in points_of(statements) if each.statement.sender == sender]
        found += _distinct_holds(points, own, other)
    return sorted(found, key=lambda each: each[0])


def reads_before_change(
    statements: Sequence[SqlStatement], own: StudiedCall, other: StudiedCall
) -> bool:
    """Return whether a hold follows a read that is known to use a table of the other call.

    A query that names no table does not count. It may only set up a new connection, which a call
    needs in one run and not in the next.
    """
    known = [each for each in statements if each.sql or each.changes or each.is_embedded]
    return any(tier <= Tier.AFTER_READ for tier, _ in holds(known, own, other))


def _distinct_holds(
    points: Sequence[Point], own: StudiedCall, other: StudiedCall
) -> list[tuple[Tier, Point]]:
    """Two holds are equivalent unless a conflicting statement or a commit lies between them."""
    changed, seen = tables_of(other), tables_seen(other, tables_of(own))
    # A table that looks like a log may be a lock, if one call queries the rows of the other.
    contested = changed | queried_in((each.statement for each in points), other.change.added)
    rewritten = _rewritten_tables([each.statement for each in points], own, other)
    last_change = max((e.statement.time for e in points if _stores(e.statement)), default=0.0)
    best: dict[int, tuple[Tier, Point]] = {}
    conflicts, committed, has_read = 0, 0, False
    for point, following in pairwise(points):
        this, coming = point.statement, following.statement
        is_conflict = mentions(this, contested | seen if this.changes else contested)
        conflicts += is_conflict or (this.commits and conflicts > committed)
        committed = conflicts if this.commits else committed
        has_read |= not (this.changes and this.sql) and mentions(this, contested)
        if this.is_embedded and this.commits:
            continue
        reads_again = conflicts and mentions(coming, changed) and coming.time < last_change
        if coming.changes and has_read and mentions(coming, tables_of(own) | (contested - changed)):
            tier = Tier.AFTER_READ
        elif coming.changes and has_read and named_in([coming], rewritten):
            tier = Tier.BEFORE_REWRITE
        elif conflicts and _stores(coming):
            tier = Tier.AFTER_CONFLICT
        elif reads_again or (coming.changes and mentions(coming, changed | seen)):
            tier = Tier.OTHER
        else:
            continue
        if conflicts not in best or tier <= best[conflicts][0]:
            best[conflicts] = tier, point
    return list(best.values())


def _rewritten_tables(
    statements: Sequence[SqlStatement], own: StudiedCall, other: StudiedCall
) -> set[str]:
    """Return the tables of another call that a call reads and writes without changing them.

    An ORM saves a whole row even if no column differs. In series that leaves no trace.
    """
    written = named_in((e for e in statements if e.changes), tables_of(other) - tables_of(own))
    return queried_in(statements, written)


class Distance(IntEnum):
    SAME_ROWS = 0
    SAME_TABLE = 1
    READS_TABLE = 2
    """Each reads a table that the other changes, or one reads a table from which rows go."""
    OTHER_RECORD = 3
    ONE_WAY = 4
    """Only one is known to read what the other changes, so it can mostly count as the first."""


def distance(one: StudiedCall, other: StudiedCall) -> Distance | None:
    """Return how closely two writes are tied, or None if they do not conflict."""
    if one is other or _rows_of(one) & _rows_of(other):
        return Distance.SAME_ROWS
    directions = (one, other), (other, one)
    is_rewritten = any(_rewritten_tables(a.trace, a, b) for a, b in directions)
    if is_rewritten or tables_of(one) & tables_of(other):
        return Distance.SAME_TABLE
    is_mutual = all(named_in(a.trace, tables_of(b)) for a, b in directions)
    if is_mutual or any(tables_seen(a, _tables_losing_rows(b)) for a, b in directions):
        return Distance.READS_TABLE
    return Distance.ONE_WAY if any(tables_seen(a, tables_of(b)) for a, b in directions) else None


def _tables_losing_rows(entry: StudiedCall) -> set[str]:
    """A foreign key ties such a table to others, which no statement of the write names."""
    return {place.table for place in entry.places if place.aspect is Aspect.REMOVED}


def _rows_of(entry: StudiedCall) -> set[tuple[str, str]]:
    return {(place.table, place.row) for place in entry.places if place.row}


def tables_seen(entry: StudiedCall, tables: Collection[str]) -> set[str]:
    """Return those of some tables that a call may read or write."""
    if not entry.trace:
        return set(tables)
    return {name for name in tables if any(mentions(e, [name]) for e in entry.trace)}


def _stores(statement: SqlStatement) -> bool:
    return statement.changes or statement.commits


def last_commit(statements: Sequence[SqlStatement]) -> list[Point]:
    """Return the last commit, if there is one whose answer can be held."""
    commits = (each for each in points_of(statements) if each.statement.commits)
    return [each for each in commits if not each.statement.is_embedded][-1:]


def before_commits(statements: Sequence[SqlStatement]) -> Iterator[Point]:
    """Yield the statement that precedes each commit on its connection."""
    latest: dict[str, Point] = {}
    for point in points_of(statements):
        connection = point.statement.connection
        if point.statement.commits and connection in latest:
            yield latest[connection]
        latest[connection] = point

"""The statements at which a call is held or stopped, and the order in which they are tried."""

from collections.abc import Callable, Collection, Iterator, Sequence
from enum import IntEnum
from itertools import pairwise
from typing import NamedTuple

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.commits import Commits
from planc_runtime.races.sql_traces import mentions, queried_in, words_in
from planc_runtime.races.stages import StudiedCall


class Point(NamedTuple):
    """The answer to a statement, named by how many like it have come before.

    A timer's statements must not count. Its queries have other words, but anyone may send a `SET`
    or a `COMMIT`. A statement without a table is therefore counted from the last one that has one.
    """

    statement: SqlStatement
    occurrence: int
    other_senders: frozenset[str]
    """A worker may send the same statement. Another replica may take the sender's place."""
    follows_commit: bool = False
    """Whether it is counted from the first commit of another sender."""
    after: Point | None = None
    """The statement from which it is counted instead. For a commit, it is in its transaction."""

    def of_job(self, trace: Sequence[SqlStatement]) -> Point:
        """Leave out the polls of a worker before its job is stored, because their number varies."""
        own = self.statement
        commits = (each for each in trace if each.commits and each.sender != own.sender)
        if (commit := next(commits, None)) is None or commit.time >= own.time:
            return self
        if self.after is not None and self.after.statement.time > commit.time:
            return self._replace(after=self.after.of_job(trace))
        alike = (each for each in trace if each.sender == own.sender and _is_like(each, own))
        occurrence = sum(commit.time <= each.time <= own.time for each in alike)
        return self._replace(occurrence=occurrence, follows_commit=True, after=None)

    def matcher(self) -> Callable[[SqlStatement], bool]:
        own, seen, is_counting = self.statement, 0, not self.follows_commit
        is_start = self.after.matcher() if self.after else None
        start: SqlStatement | None = None

        def is_wanted(statement: SqlStatement) -> bool:
            nonlocal seen, is_counting, start
            if is_start and start is None:
                start = statement if is_start(statement) else None
                return False
            # The request may have gone to another replica than in the first run.
            may_be_request = not is_counting and statement.sender != own.sender
            if statement.sender in self.other_senders or may_be_request:
                is_counting |= statement.commits
                return False
            if start and own.commits and statement.connection != start.connection:
                return False
            seen += is_counting and _is_like(statement, own)
            return seen == self.occurrence

        return is_wanted


def _is_like(statement: SqlStatement, wanted: SqlStatement) -> bool:
    """The order of a query's columns and the length of its lists may vary, but not its words."""
    if statement.label != wanted.label:
        return False
    is_query = wanted.label.startswith("SELECT") and bool(wanted.sql)
    return not is_query or words_in(statement) == words_in(wanted)


def points_of(statements: Sequence[SqlStatement]) -> Iterator[Point]:
    senders = frozenset(each.sender for each in statements)
    with_tables: list[tuple[int, Point]] = []
    for at, own in enumerate(statements):
        has_table = " " in own.label
        starts = (e for e in reversed(with_tables) if _is_in_scope(e[1].statement, own))
        first, after = (-1, None) if has_table else next(starts, (-1, None))
        earlier = (each for each in statements[first + 1 : at + 1] if each.sender == own.sender)
        count = sum(_is_like(e, own) and (not after or _is_in_scope(e, own)) for e in earlier)
        point = Point(own, count, senders - {own.sender}, after=after)
        if has_table:
            with_tables.append((at, point))
        yield point


def _is_in_scope(earlier: SqlStatement, statement: SqlStatement) -> bool:
    if statement.commits:
        return earlier.connection == statement.connection
    return earlier.sender == statement.sender


class Tier(IntEnum):
    """How likely a hold shows a race. Nearly all show between a read and a change."""

    AFTER_READ = 0
    AFTER_CONFLICT = 1
    OTHER = 2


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
    return any(tier is Tier.AFTER_READ for tier, _ in holds(known, own, other))


def _distinct_holds(
    points: Sequence[Point], own: StudiedCall, other: StudiedCall
) -> list[tuple[Tier, Point]]:
    """Two holds are equivalent unless a conflicting statement or a commit lies between them."""
    changed, seen = tables_of(other), tables_seen(other, tables_of(own))
    # A table that looks like a log may be a lock, if one call queries the rows of the other.
    contested = changed | queried_in((each.statement for each in points), other.change.added)
    last_change = max((e.statement.time for e in points if _stores(e.statement)), default=0.0)
    best: dict[int, tuple[Tier, Point]] = {}
    conflicts, committed, has_read = 0, 0, False
    for point, following in pairwise(points):
        this, coming = point.statement, following.statement
        is_conflict = mentions(this, contested | seen if this.changes else contested)
        conflicts += is_conflict or (this.commits and conflicts > committed)
        committed = conflicts if this.commits else committed
        has_read |= not (this.changes and this.sql) and mentions(this, changed)
        if this.is_embedded and this.commits:
            continue
        reads_again = conflicts and mentions(coming, changed) and coming.time < last_change
        if coming.changes and has_read and mentions(coming, tables_of(own)):
            tier = Tier.AFTER_READ
        elif conflicts and _stores(coming):
            tier = Tier.AFTER_CONFLICT
        elif reads_again or (coming.changes and mentions(coming, changed | seen)):
            tier = Tier.OTHER
        else:
            continue
        if conflicts not in best or tier <= best[conflicts][0]:
            best[conflicts] = tier, point
    return list(best.values())


def commits_of_records(points: Sequence[Point], entry: StudiedCall) -> Iterator[Point]:
    """Yield the commits that store more than bookkeeping."""
    commits = Commits()
    for point in points:
        if any(mentions(each, tables_of(entry)) for each in commits.made_by(point.statement)):
            yield point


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


def gaps_between_commits(points: Sequence[Point]) -> list[Point]:
    """Return a point after each commit but the last. A change without a text may be one."""
    statements = [each.statement for each in points]
    commits = [at for at, e in enumerate(statements) if e.commits or (e.changes and not e.sql)]
    # SQLite can be held only at the beginning of its next transaction.
    return [points[at + statements[at].is_embedded] for at in commits[:-1]]


class Distance(IntEnum):
    SAME_ROWS = 0
    SAME_TABLE = 1
    READS_TABLE = 2
    OTHER_RECORD = 3


def distance(one: StudiedCall, other: StudiedCall) -> Distance | None:
    """Return how closely two writes are tied, or None if they do not conflict."""
    if one is other or _rows_of(one) & _rows_of(other):
        return Distance.SAME_ROWS
    if tables_of(one) & tables_of(other):
        return Distance.SAME_TABLE
    is_tied = tables_seen(one, tables_of(other)) or tables_seen(other, tables_of(one))
    return Distance.READS_TABLE if is_tied else None


def _rows_of(entry: StudiedCall) -> set[tuple[str, str]]:
    return {(place.table, place.row) for place in entry.places if place.row}


def tables_of(entry: StudiedCall) -> set[str]:
    return {place.table for place in entry.places}


def tables_seen(entry: StudiedCall, tables: Collection[str]) -> set[str]:
    """Return those of some tables that a call may read or write."""
    if not entry.trace:
        return set(tables)
    return {name for name in tables if any(mentions(e, [name]) for e in entry.trace)}


def cached_reads(reads: Sequence[StudiedCall], write: StudiedCall) -> list[StudiedCall]:
    """Return the reads that keep in a cache what a write changes."""
    return [e for e in reads if e.is_cached and queried_in(e.statements, tables_of(write))]


def _stores(statement: SqlStatement) -> bool:
    return statement.changes or statement.commits

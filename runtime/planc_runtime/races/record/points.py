"""The statements at which a call is held or stopped."""

from collections.abc import Callable, Iterator, Sequence
from enum import IntEnum, auto
from typing import NamedTuple

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.record.calls import StudiedCall, tables_of
from planc_runtime.races.record.commits import Commits
from planc_runtime.races.record.sql_traces import mentions, words_in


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

    BEFORE_REWRITE = auto()
    """The call is about to store a row again as it has read it, which reverts any other change."""
    AFTER_READ = auto()
    AFTER_CONFLICT = auto()
    OTHER = auto()


def commits_of_records(points: Sequence[Point], entry: StudiedCall) -> Iterator[Point]:
    """Yield the commits that store more than bookkeeping."""
    commits = Commits()
    for point in points:
        if any(mentions(each, tables_of(entry)) for each in commits.made_by(point.statement)):
            yield point


def gaps_between_commits(points: Sequence[Point]) -> list[Point]:
    """Return a point after each commit but the last. A change without a text may be one."""
    statements = [each.statement for each in points]
    commits = [at for at, e in enumerate(statements) if e.commits or (e.changes and not e.sql)]
    # SQLite can be held only at the beginning of its next transaction.
    return [points[at + statements[at].is_embedded] for at in commits[:-1]]

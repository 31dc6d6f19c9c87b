"""The statements at which a call is held or stopped, and the order in which they are tried."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from planc_runtime.engine.overlaps.session import Entry
from planc_runtime.interfaces.sql_statements import SqlStatement


class Point(NamedTuple):
    """The answer to a statement. Pings shift positions, so it is named by label and occurrence."""

    statement: SqlStatement
    occurrence: int

    def matcher(self) -> Callable[[SqlStatement], bool]:
        seen = 0

        def is_wanted(statement: SqlStatement) -> bool:
            nonlocal seen
            seen += statement.label == self.statement.label
            return seen == self.occurrence

        return is_wanted


def points_of(statements: Sequence[SqlStatement]) -> Iterator[Point]:
    seen = Counter[str]()
    for each in statements:
        seen[each.label] += 1
        yield Point(each, seen[each.label])


def holds(statements: Sequence[SqlStatement], own: Entry, other: Entry) -> list[tuple[int, Point]]:
    """Return the points at which another call can interfere, each with its tier.

    Nearly every race shows between a read and a change, so those points have the tier 0.
    """
    changed, seen = tables_of(other), tables_seen(other, tables_of(own))
    found = []
    # A worker's polls are mixed with the statements of the request.
    for sender in dict.fromkeys(each.sender for each in statements):
        points = [each for each in points_of(statements) if each.statement.sender == sender]
        is_opaque = not any(each.changes for each in statements)
        last_change = max((e.statement.time for e in points if _stores(e.statement)), default=0.0)
        has_conflict = has_read = False
        for point, following in pairwise(points):
            this, coming = point.statement, following.statement
            has_conflict |= mentions(this, changed | seen if this.changes else changed)
            has_read |= not (this.changes and this.sql) and mentions(this, changed)
            if this.is_embedded and this.commits:
                continue
            if coming.changes or is_opaque:
                if has_read and (is_opaque or mentions(coming, tables_of(own))):
                    found.append((0, point))
                elif has_conflict or mentions(coming, changed | seen):
                    found.append((1 if has_conflict else 2, point))
            elif has_conflict and coming.commits:
                found.append((1, point))
            elif has_conflict and mentions(coming, changed) and coming.time < last_change:
                found.append((2, point))
    return sorted(found, key=lambda each: each[0])


def gaps_between_commits(statements: Sequence[SqlStatement]) -> list[Point]:
    """Return a point after each commit but the last."""
    points = list(points_of(statements))
    commits = [at for at, each in enumerate(statements) if each.commits]
    # SQLite can be held only at the beginning of its next transaction.
    return [points[at + statements[at].is_embedded] for at in commits[:-1]]


def distance(one: Entry, other: Entry) -> int | None:
    """Return 0 for writes to the same rows, more for looser ties, and None if there are none."""
    if one is other or _rows_of(one) & _rows_of(other):
        return 0
    if tables_of(one) & tables_of(other):
        return 1
    is_tied = tables_seen(one, tables_of(other)) or tables_seen(other, tables_of(one))
    return 2 if is_tied else None


def _rows_of(entry: Entry) -> set[tuple[str, str]]:
    return {(place.table, place.row) for place in entry.places if place.row}


def tables_of(entry: Entry) -> set[str]:
    return {place.table for place in entry.places}


def tables_seen(entry: Entry, tables: Collection[str]) -> set[str]:
    """Return those of some tables that a call may read or write."""
    if not any(each.changes for each in entry.statements):
        return set(tables)
    return {name for name in tables if any(mentions(e, [name]) for e in entry.statements)}


def mentions(statement: SqlStatement, tables: Collection[str]) -> bool:
    """Return whether a statement names one of some tables. One without a text may name any."""
    names = "|".join(re.escape(each.rpartition(".")[2]) for each in tables)
    pattern = rf"(?<!\w)({names})(?!\w)"
    return bool(names and (not statement.sql or re.search(pattern, statement.sql, re.IGNORECASE)))


def _stores(statement: SqlStatement) -> bool:
    return statement.changes or statement.commits

"""The choice of the facts of a change that the oracle compares.

Runs show what is random, and what changes without a write. They cannot show that a service may
drop a line of its log, or overwrite a session, so names decide about those.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Hashable, Sequence
from functools import lru_cache
from itertools import accumulate, pairwise
from typing import NamedTuple

from planc_runtime.databases.contents import Contents, TableRows
from planc_runtime.engine.overlaps.changes import Aspect, Change, Facts, Place

CHANGED = "<changed>"
"""The fact of a cell that gets another value in each run, such as a salted hash."""
_LOG = re.compile(
    r"\b(audits?|historical\w*|\w*logentry)\b"
    r"|\b(logs?|changelog|history|histories|journal|versions?|revisions?|activity|activities)$"
)
_SESSION = re.compile(r"\b(sessions?|tokens?|nonces?|otks|cache)$")
_SESSION_COLUMN = re.compile(r"expir|token|secret|session")
_INCIDENTAL_COLUMN = re.compile(r"\bhistory\b|\blast (login|seen|used|active|activity|access)")


class _Field(NamedTuple):
    table: str
    name: str
    """A column, or a path into its document, such as `acl.ann`."""


class Relevance:
    def __init__(self) -> None:
        self._incidental: set[str] = set()
        self._records: set[str] = set()
        self._unstable: set[Place] = set()
        self._random: set[Place] = set()
        self._random_keys: set[_Field] = set()
        """The objects in documents that get another key in each run, such as the id of a user."""
        self._repeated: set[_Field] = set()
        self.omitted: set[str] = set()
        """The tables and columns that have changed, and were not compared."""

    @property
    def random_columns(self) -> list[str]:
        places = (each for each in self._random if each.column and not self._omission(each))
        objects = (f"{table}.{name}.*" for table, name in self._random_keys)
        return sorted({f"{each.table}.{each.column}" for each in places}.union(objects))

    def of(self, change: Change) -> Facts:
        facts: dict[Place, Hashable] = {}
        counts = Counter[Place]()
        for place, fact in change.facts.items():
            if name := self._omission(place):
                self.omitted.add(name)
            elif name := self._object_with_random_key(place):
                # The number of entries still shows that one is lost.
                counts[place._replace(column=f"{name}.*")] += 1
            elif place not in self._random:
                facts[place] = fact
            elif place.aspect is Aspect.CELL:
                facts[place] = CHANGED
        return {**facts, **counts}

    def learn_tables(self, contents: Contents) -> None:
        self._incidental.update(
            name for name, rows in contents.items() if _has_sessions(name, rows)
        )

    def learn_write(self, change: Change) -> None:
        """Keep a table such as `food_logs`, if a write stores nothing else."""
        if all(map(self._omission, change.facts)):
            self._records.update(place.table for place in change.facts)

    def learn_read(self, change: Change) -> None:
        """Omit what a read changes, such as a counter of views."""
        self._unstable.update(each for each in change.facts if each.aspect is Aspect.CELL)

    def learn_counters(self, reads: Sequence[Change], writes: Sequence[Change]) -> None:
        """Omit a table of statistics, which reads change, and every write besides its record."""
        # A record may count its own views.
        written = {row for each in writes for row in each.rows}
        counted = {place.table for each in reads for place in each.facts}
        counted -= {row[0] for each in reads for row in each.rows if row in written}
        changed = [{place.table for place in self.of(each)} for each in writes]
        if len(changed) > 2 and all(each - counted for each in changed):
            self._incidental |= counted.intersection(*changed)

    def learn_repetition(self, first: Change, second: Change) -> None:
        """Take for random what has different values after two equal runs."""
        for place in first.facts.keys() & second.facts.keys():
            count = Place(Aspect.ADDED, place.table)
            has_same_rows = first.facts.get(count) == second.facts.get(count)
            is_value = place.aspect is Aspect.CELL or has_same_rows
            if is_value and first.facts[place] != second.facts[place]:
                self._random.add(place)
        self._repeated |= _fields(first) & _fields(second)
        self._random_keys |= _objects_with_more(first, second) & _objects_with_more(second, first)

    def _object_with_random_key(self, place: Place) -> str:
        """Return the object in which a key on the path to a place is random, or ""."""
        for parent, field in pairwise(_path(place)) if self._random_keys else ():
            if parent in self._random_keys and field not in self._repeated:
                return parent.name
        return ""

    def _omission(self, place: Place) -> str:
        # Nothing updates the rows of a log, so a changed cell is always data.
        is_log = place.aspect is not Aspect.CELL and _LOG.search(_words(place.table))
        if place.table in self._incidental or (is_log and place.table not in self._records):
            return place.table
        is_incidental = _INCIDENTAL_COLUMN.search(_words(place.column))
        if place in self._unstable or (is_incidental and place.table not in self._records):
            return f"{place.table}.{place.column.removesuffix('.length')}"
        return ""


def _path(place: Place) -> list[_Field]:
    """Return the fields from a place's column down to its cell: `acl`, `acl.ann`, `acl.ann.r`."""
    names = accumulate(place.column.split("."), "{}.{}".format)
    return [_Field(place.table, each) for each in names]


def _fields(change: Change) -> set[_Field]:
    return {field for place in change.facts for field in _path(place)}


def _objects_with_more(change: Change, other: Change) -> set[_Field]:
    """Return the objects that both changes touch, and in which only the first has some key."""
    known = _fields(other)
    links = (link for place in change.facts for link in pairwise(_path(place)))
    return {parent for parent, field in links if parent in known and field not in known}


def _has_sessions(name: str, table: TableRows) -> bool:
    """Tell the sessions of logins from records of that name, such as those of a conference."""
    if not (table.rows and _SESSION.search(_words(name))):
        return False
    row = table.rows[0]
    has_secret_key = any(isinstance(row[each], str) and "-" not in row[each] for each in table.key)
    columns = (each.lower() for each in row if each not in table.key)
    return not table.key or has_secret_key or any(map(_SESSION_COLUMN.search, columns))


@lru_cache(maxsize=4096)
def _words(name: str) -> str:
    return " ".join(re.findall(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])", name)).lower()

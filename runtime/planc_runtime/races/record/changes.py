"""The change between two contents of the databases, in a form that other runs can be compared with.

For example, a call that takes 30 grams from a jar and adds a vote has these facts:

    CELL    jars   (7,)  grams   -30
    ADDED   votes                1
    VALUES  votes        voter   ("guest",)
"""

from collections import Counter
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from decimal import Decimal
from enum import IntEnum
from typing import Any, NamedTuple

from planc_runtime.databases.contents import Row


class Aspect(IntEnum):
    """A finding is shown by the first of these that it has."""

    CELL = 1
    """A cell of an earlier row. Its fact is the new value, or the difference of two numbers."""
    REMOVED = 2
    ADDED = 3
    """The number of new rows. They have no identity, because their ids depend on the order."""
    VALUES = 4
    """The values of one column in all new rows."""
    SENT = 5
    """The effects at one route of a mock. Its place has the mock as the table."""


class Place(NamedTuple):
    """Something that a write can change, such as one cell, or the set of a table's rows."""

    aspect: Aspect
    table: str
    row: str = ""
    column: str = ""

    @property
    def part(self) -> Place:
        """The same place in any row: a column, or the new or the removed rows of a table."""
        if self.aspect is Aspect.VALUES:
            return Place(Aspect.ADDED, self.table)
        if self.aspect is Aspect.CELL:
            return Place(Aspect.CELL, self.table, column=self.column.partition(".")[0])
        return self._replace(row="")

    def is_within(self, places: Collection[Place]) -> bool:
        """Return whether some places or parts include it. A column includes its new rows."""
        if self.aspect is Aspect.VALUES and self._replace(aspect=Aspect.CELL).part in places:
            return True
        return self in places or self.part in places


Facts = Mapping[Place, Hashable]
CHANGED = "<changed>"
"""The fact of a cell that gets another value in each run, such as a salted hash."""


@dataclass(slots=True)
class Change:
    facts: dict[Place, Hashable] = field(default_factory=dict)
    rows: dict[tuple[str, str], tuple[Row, Row | None]] = field(default_factory=dict)
    """The cells of each earlier row that has changed, before and after, by table and name."""
    added: dict[str, list[Row]] = field(default_factory=dict)
    new_ids: dict[str, set[str]] = field(default_factory=dict)
    stamped: set[tuple[str, str]] = field(default_factory=set)
    """The columns of earlier rows that have got the present time, each with its table."""
    times: dict[Place, Hashable] = field(default_factory=dict)
    """The exact values of the places that have got a time near the present."""
    read_at: float = field(default=0.0, compare=False)
    shared: set[Place] = field(default_factory=set)
    """The places outside the fresh records, which begin each run with another value."""
    commits: Counter[str] = field(default_factory=Counter, compare=False)
    """The statements that have made it, without literals. Those of SQLite have no text."""

    @property
    def tables(self) -> set[str]:
        return {place.table for place in self.facts}

    @property
    def only_updates(self) -> bool:
        """Whether it neither adds nor removes a row."""
        return all(place.aspect is Aspect.CELL for place in self.facts)

    @property
    def is_repeatable(self) -> bool:
        """Whether it only sets cells other than numbers, as the renewal of a session does."""
        facts = self.facts.items()
        return all(at.aspect is Aspect.CELL and not isinstance(fact, Decimal) for at, fact in facts)

    def without(self, parts: Collection[Place]) -> Change:
        facts = {place: fact for place, fact in self.facts.items() if place.part not in parts}
        added = {
            table: rows for table, rows in self.added.items() if Place(Aspect.ADDED, table) in facts
        }
        times = {place: fact for place, fact in self.times.items() if place.part not in parts}
        return replace(self, facts=facts, added=added, times=times)

    def value_at(self, place: Place) -> Any:
        _, after = self.rows.get((place.table, place.row), (None, None))
        return after.get(place.column) if after else None


def parts_of(places: Iterable[Place]) -> set[Place]:
    return {place.part for place in places}


def tables_at(places: Iterable[Place]) -> frozenset[str]:
    return frozenset(place.table for place in places)


def amount_at(place: Place, facts: Facts) -> Decimal:
    """Return the number of new rows or the difference of a number, and 0 for any other fact."""
    fact = facts.get(place)
    is_counted = place.aspect is not Aspect.REMOVED
    return Decimal(fact) if is_counted and isinstance(fact, int | Decimal) else Decimal(0)


def is_amount(place: Place, facts: Facts) -> bool:
    """Return whether a number has changed as money does. A version or a serial number adds 1."""
    fact = facts.get(place)
    return isinstance(fact, Decimal) and fact != 1 and not place.column.endswith(".length")


def facts_of_new_rows(table: str, rows: Sequence[Row]) -> Iterator[tuple[Place, Hashable]]:
    if rows:
        yield Place(Aspect.ADDED, table), len(rows)
    for column in dict.fromkeys(column for row in rows for column in row):
        values = sorted(str(row.get(column)) for row in rows)
        yield Place(Aspect.VALUES, table, "", column), tuple(values)

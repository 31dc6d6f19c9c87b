"""The change between two contents of the databases, in a form that other runs can be compared with.

For example, a call that takes 30 grams from a jar and adds a vote has these facts:

    CELL    jars   (7,)  grams   -30
    ADDED   votes                1
    VALUES  votes        voter   ("guest",)
"""

import time
from collections import Counter, defaultdict
from collections.abc import Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from decimal import Decimal
from enum import IntEnum
from typing import Any, NamedTuple

from planc_runtime.databases.contents import Contents, Row, TableRows
from planc_runtime.races.cell_values import (
    NOW,
    WithPresentTime,
    cells_of,
    exact,
    is_generated,
)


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
RowNames = Mapping[tuple[str, str], str]
"""Names for fresh records by table and key, which are the same in each set of such records."""
CHANGED = "<changed>"
"""The fact of a cell that gets another value in each run, such as a salted hash."""
_EMPTY = TableRows((), ())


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
    read_at: float = field(default_factory=time.time, compare=False)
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


def change_between(before: Contents, after: Contents, fresh: RowNames | None = None) -> Change:
    change = Change()
    for table, rows in after.items():
        if rows is not (earlier := before.get(table, _EMPTY)):
            _compare(table, earlier, rows, fresh, change)
    return change


def names_of_new_rows(before: Contents, after: Contents) -> RowNames:
    """Number the rows that have been added to each table, in the order of their creation."""
    names: dict[tuple[str, str], str] = {}
    for table, rows in after.items():
        if rows is not (earlier := before.get(table, _EMPTY)):
            known = _by_key(earlier)
            new = {key: row for key, row in _by_key(rows).items() if key not in known}
            order = sorted(new, key=lambda key: _serial_number(new[key], rows.key))
            names |= {(table, key): f"fresh record {at + 1}" for at, key in enumerate(order)}
    return names


def rows_named(
    names: Collection[str], table: str, contents: Contents, fresh: RowNames | None
) -> list[Row]:
    """Return the rows of a table that places call by some names."""
    rows = _by_key(contents.get(table, _EMPTY)).items()
    return [row for key, row in rows if (fresh or {}).get((table, key), key) in names]


def _serial_number(row: Row, key: Sequence[str]) -> list[int]:
    return [row[each] for each in key if isinstance(row[each], int)]


def _by_key(table: TableRows) -> dict[str, Row]:
    if table.key:
        return {", ".join(f"{each} = {row[each]}" for each in table.key): row for row in table.rows}
    seen, found = Counter[str](), {}
    for row in table.rows:
        text = ", ".join(f"{column} = {value}" for column, value in row.items())
        seen[text] += 1
        found[text if seen[text] == 1 else f"{text}, copy {seen[text]}"] = row
    return found


def _without(table: TableRows, other: TableRows) -> TableRows:
    """Leave out the rows that are unchanged, which are the same objects in each read."""
    if not table.key:
        return table
    unchanged = set(map(id, other.rows))
    return TableRows(table.key, [row for row in table.rows if id(row) not in unchanged])


def _compare(
    table: str, before: TableRows, after: TableRows, fresh: RowNames | None, change: Change
) -> None:
    old, new = _by_key(_without(before, after)), _by_key(_without(after, before))
    went = {key: _cells(row, before) for key, row in old.items() if new.get(key) != row}
    came = {key: _cells(row, after) for key, row in new.items() if old.get(key) != row}
    if len(after.key) == 1:
        change.new_ids[table] = {str(new[key][after.key[0]]) for key in came if key not in old}
    for key in went.keys() & came.keys():
        stamps = (column for column, cell in came[key].items() if cell == NOW)
        change.stamped.update((table, e) for e in stamps if old[key].get(e) != new[key].get(e))
    _drop_rewritten(went, came, old, new)
    if not after.key:
        _match_keyless(went, came)
    for key, cells in went.items():
        name, now = (fresh or {}).get((table, key), key), came.pop(key, None)
        facts = dict(_row_facts(table, name, cells, now))
        change.rows[table, name] = cells, now
        change.facts |= facts
        if fresh is not None and (table, key) not in fresh:
            change.shared.update(facts)
        # Fresh records begin with the present time, so a coarse clock may not show a renewal.
        if fresh is None and now is not None:
            change.times.update(_new_times(table, name, cells, now))
    if added := list(came.values()):
        change.added[table] = added
        change.facts.update(facts_of_new_rows(table, added))
        change.times.update(_times_of_new_rows(table, added) if fresh is None else ())


def _new_times(table: str, name: str, before: Row, after: Row) -> Iterator[tuple[Place, Hashable]]:
    for column, cell in after.items():
        if isinstance(cell, WithPresentTime) and cell.exact != exact(before.get(column)):
            yield Place(Aspect.CELL, table, name, column), repr(cell.exact)


def _times_of_new_rows(table: str, rows: Sequence[Row]) -> Iterator[tuple[Place, Hashable]]:
    cells = (each for row in rows for each in row.items())
    for column in {column for column, cell in cells if isinstance(cell, WithPresentTime)}:
        values = sorted(exact(row.get(column)) for row in rows)
        yield Place(Aspect.VALUES, table, "", column), tuple(values)


def facts_of_new_rows(table: str, rows: Sequence[Row]) -> Iterator[tuple[Place, Hashable]]:
    if rows:
        yield Place(Aspect.ADDED, table), len(rows)
    for column in dict.fromkeys(column for row in rows for column in row):
        values = sorted(str(row.get(column)) for row in rows)
        yield Place(Aspect.VALUES, table, "", column), tuple(values)


def _cells(row: Row, table: TableRows) -> Row:
    if len(table.key) == 1 and len(row) > 1 and is_generated(row[table.key[0]]):
        return cells_of({name: value for name, value in row.items() if name != table.key[0]})
    return cells_of(row)


def _drop_rewritten(
    went: dict[str, Row], came: dict[str, Row], old: Mapping[str, Row], new: Mapping[str, Row]
) -> None:
    """Forget the rows that were deleted and inserted again, as many services save a list."""
    inserted = defaultdict(list)
    for key in (each for each in came if each not in old):
        inserted[frozenset(came[key].items())].append(key)
    for key in [each for each in went if each not in new]:
        if copies := inserted[frozenset(went[key].items())]:
            del went[key], came[copies.pop()]


def _match_keyless(went: Mapping[str, Row], came: dict[str, Row]) -> None:
    """Take one row that replaces another in a table without a key for an update."""
    if len(went) == len(came) == 1:
        came[next(iter(went))] = came.popitem()[1]


def _row_facts(
    table: str, name: str, before: Row, after: Row | None
) -> Iterator[tuple[Place, Hashable]]:
    if after is None:
        yield Place(Aspect.REMOVED, table, name), True
        return
    for column in {**before, **after}:
        old, new = before.get(column), after.get(column)
        if old != new:
            are_numbers = isinstance(old, Decimal) and isinstance(new, Decimal)
            fact = after[column] - before[column] if are_numbers else repr(new)
            yield Place(Aspect.CELL, table, name, column), fact

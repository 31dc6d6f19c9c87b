"""The recent rows of all databases at one moment, and the links between them.

A link is a foreign key, an equal long id, or a column such as `order_id`.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from planc.init.learning.stores.tables import Row, Table, name_of, words_of
from planc.init.recording.survey.request_templates import Place

MAX_HOPS = 3
_LONG_ID = re.compile(r"(?=.*\d)(?!\d{4}-\d\d-\d\d)[\w-]{15,64}")
_ID_WORDS = {"id", "uuid", "guid", "uid", "ulid", "key", "ref", "reference"}


@dataclass(frozen=True)
class Link:
    """A join from one table to another."""

    source: Table
    target: Table
    pairs: tuple[tuple[Place, Place], ...]
    """The places of the source and of the target that are equal."""
    is_to_parent: bool = field(default=False, compare=False)

    def reversed(self) -> Link:
        pairs = tuple((second, first) for first, second in self.pairs)
        return Link(self.target, self.source, pairs, not self.is_to_parent)


class Snapshot:
    """Two are equal if the rows with their numbers, and the rows linked to those, are."""

    def __init__(
        self, numbers: Collection[int], rows: Iterable[Row], answered: Mapping[int, bool]
    ) -> None:
        self.numbers = frozenset(numbers)
        self.read = frozenset(serial for serial, has_rows in answered.items() if has_rows)
        self.unread = frozenset(answered) - self.read
        """The databases that did not answer."""
        self.tables: dict[Table, list[Row]] = {}
        for row in rows:
            self.tables.setdefault(row.table, []).append(row)
        self._with: dict[int, list[Row]] = {}
        self._indexes: dict[tuple[Table, tuple[Place, ...]], dict[object, list[Row]]] = {}

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Snapshot) and self._relevant == other._relevant

    def __contains__(self, row: Row) -> bool:
        return row.identity in self._by_identity

    def rows_with(self, number: int) -> list[Row]:
        if number not in self._with:
            text = str(number)
            self._with[number] = [
                e for rows in self.tables.values() for e in rows if text in e.text
            ]
        return self._with[number]

    def follow(self, link: Link, row: Row) -> list[Row]:
        places = tuple(second for _, second in link.pairs)
        if (index := self._indexes.get((link.target, places))) is None:
            index = self._indexes[link.target, places] = defaultdict(list)
            for each in self.tables.get(link.target, ()):
                index[_join_key(each, places)].append(each)
        key = _join_key(row, [first for first, _ in link.pairs])
        return index.get(key, []) if key else []

    def links_of(self, row: Row) -> list[Link]:
        """Return the links that lead from a row to another table, with the declared ones first."""
        found = [link for link in self._table_links[row.table] if self.follow(link, row)]
        for place, value in _long_ids(row):
            found += (
                Link(row.table, table, ((place, other),), other == _key_of(table))
                for table, other in self._id_places[row.table.store, value]
                if _is_id(row.table, place) or _is_id(table, other)
            )
        return [each for each in dict.fromkeys(found) if each.target != row.table]

    def tables_elsewhere(self, row: Row) -> Iterator[Table]:
        """Yield the tables of other databases that mention the long id of a row."""
        ids = [value for place, value in _long_ids(row) if place == _key_of(row.table)]
        for table, rows in self.tables.items():
            if table.store != row.table.store and any(e in one.text for e in ids for one in rows):
                yield table

    @cached_property
    def _by_identity(self) -> dict[tuple[Table, str], Row]:
        return {row.identity: row for rows in self.tables.values() for row in rows}

    @cached_property
    def _id_places(self) -> dict[tuple[int, str], dict[tuple[Table, Place], None]]:
        found: dict[tuple[int, str], dict[tuple[Table, Place], None]] = defaultdict(dict)
        for table, rows in self.tables.items():
            for place, value in (each for row in rows for each in _long_ids(row)):
                found[table.store, value][table, place] = None
        return found

    @cached_property
    def _table_links(self) -> dict[Table, list[Link]]:
        found = defaultdict(list)
        for link in (*self._declared_links(), *self._named_links()):
            found[link.source].append(link)
            found[link.target].append(link.reversed())
        return found

    def _declared_links(self) -> Iterator[Link]:
        by_name = {(each.store, each.schema, each.name): each for each in self.tables}
        for table in self.tables:
            for key in table.foreign_keys:
                if parent := by_name.get((table.store, key.schema, key.table)):
                    pairs = key.targets.items()
                    yield Link(table, parent, tuple(((a,), (b,)) for a, b in pairs), True)

    def _named_links(self) -> Iterator[Link]:
        """Yield links such as that of `order_id` to `shop_orders`, because small ids collide."""
        parents = defaultdict(list)
        for table in filter(_key_of, self.tables):
            words = words_of(table.name)
            for start in range(len(words)):
                parents[table.store, "".join(words[start:]) + "id"].append(table)
        for table, rows in self.tables.items():
            declared = {(column,) for key in table.foreign_keys for column in key.targets}
            for place in rows[-1].cells:
                if place not in declared and isinstance(name := place[-1], str):
                    for parent in parents.get((table.store, "".join(words_of(name))), ()):
                        yield Link(table, parent, ((place, _key_of(parent)),), True)

    @cached_property
    def _relevant(self) -> tuple[object, ...]:
        found: set[Row] = set()
        reached = {number: set(self.rows_with(number)) for number in self.numbers}
        for _ in range(MAX_HOPS):
            found = found.union(*reached.values())
            reached = {number: self._neighbours(rows) - found for number, rows in reached.items()}
            # A row that several writes share, such as their user, may change at any time.
            shares = Counter(row for rows in reached.values() for row in rows)
            reached = {n: {e for e in rows if shares[e] == 1} for n, rows in reached.items()}
        rows = found.union(*reached.values())
        return self.unread, Counter(
            (e.table, e.text) for e in rows if not (e.table.passing or e.expires)
        )

    def _neighbours(self, rows: Iterable[Row]) -> set[Row]:
        return {*self.follow(link, row) for row in rows for link in self.links_of(row)}


def _join_key(row: Row, places: Iterable[Place]) -> tuple[str, ...] | None:
    values: list[Any] = [row.at(each) for each in places]
    return None if None in values else tuple(map(str, values))


def _key_of(table: Table) -> Place:
    return table.key if len(table.key) == 1 else ()


def _long_ids(row: Row) -> Iterator[tuple[Place, str]]:
    for place, value in row.cells.items():
        if isinstance(value, str | int) and _LONG_ID.fullmatch(text := str(value)):
            yield place, text


def _is_id(table: Table, place: Place) -> bool:
    return place == _key_of(table) or not _ID_WORDS.isdisjoint(words_of(name_of(place))[-1:])

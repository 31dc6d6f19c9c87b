"""The choice of the facts of a change that the oracle compares. Equal runs show what is random."""

import re
from collections import Counter
from collections.abc import Hashable, Sequence
from itertools import accumulate, pairwise
from typing import NamedTuple

from planc_runtime.races.judge.bookkeeping import Bookkeeping
from planc_runtime.races.judge.oracle import is_counter
from planc_runtime.races.record.changes import (
    CHANGED,
    Aspect,
    Change,
    Facts,
    Place,
    facts_of_new_rows,
)
from planc_runtime.races.record.facts import Timed
from planc_runtime.races.record.jobs import RowMarks

CLOCK_STEP = 1.05
"""The seconds between two equal runs that show whether a value follows a clock of whole seconds."""


class _Field(NamedTuple):
    table: str
    name: str
    """A column, or a path into its document, such as `acl.ann`."""


class Relevance:
    def __init__(self) -> None:
        self.bookkeeping = Bookkeeping()
        self._random: set[Place] = set()
        self._clocks: set[Place] = set()
        """The times that differ between equal runs. They only count as renewed or not."""
        self._steady_times: set[Place] = set()
        self._random_keys: set[_Field] = set()
        """The objects in documents that get another key in each run, such as the id of a user."""
        self._repeated: set[_Field] = set()
        self.timed: set[Place] = set()
        """The cells and parts that change while time passes, and thus more in a longer run."""
        self.timer_rows: dict[str, RowMarks] = {}
        """The tables to which both a timer and a write add rows."""
        self.periodic_routes: set[Place] = set()
        """The routes of mocks that get requests without a call."""
        self.omitted: set[str] = set()
        """The tables and columns that have changed, and count as bookkeeping."""

    @property
    def random_columns(self) -> list[str]:
        compared = (each for each in self._random if not each.is_within(self.timed))
        places = (each for each in compared if each.column and each.table not in self.omitted)
        objects = (f"{table}.{name}.*" for table, name in self._random_keys)
        return sorted({f"{each.table}.{each.column}" for each in places}.union(objects))

    def of(self, change: Change) -> Facts:
        """Return the facts about records."""
        facts = {}
        for place, fact in self.with_bookkeeping(change).items():
            # A time that is the same in each run is data, such as the end of what has been paid.
            is_data = place.aspect is Aspect.CELL and self._is_steady_time(place)
            if is_data or not self.bookkeeping.covers(place, change):
                facts[place] = fact
            elif place.aspect is Aspect.CELL:
                self.omitted.add(f"{place.table}.{place.column.removesuffix('.length')}")
            else:
                self.omitted.add(place.table)
        return facts

    def with_bookkeeping(self, change: Change) -> Facts:
        facts: dict[Place, Hashable] = {}
        counts = Counter[Place]()
        steady = {at: fact for at, fact in change.times.items() if self._is_steady_time(at)}
        for place, fact in {**self._without_timer_rows(change), **steady}.items():
            if self.timed and place.is_within(self.timed):
                continue
            if name := self._object_with_random_key(place):
                # The number of entries still shows that one is lost.
                counts[place._replace(column=f"{name}.*")] += 1
            elif place not in self._random:
                facts[place] = fact
            elif place.aspect is Aspect.CELL:
                facts[place] = CHANGED
        return {**facts, **counts}

    def renewals(self, change: Change) -> frozenset[Place]:
        """Return the cells of records that have got another time."""
        cells = (each for each in change.times if each.row and not each.is_within(self.timed))
        return frozenset(each for each in cells if not self.bookkeeping.covers(each, change))

    def has_unknown_time(self, change: Change) -> bool:
        """Return whether no equal runs have shown yet if some time follows the clock."""
        return bool(change.times.keys() - self._clocks - self._steady_times)

    def _is_steady_time(self, place: Place) -> bool:
        return place in self._steady_times and place.table not in self.timer_rows

    def _without_timer_rows(self, change: Change) -> Facts:
        facts = change.facts
        for table, marks in self.timer_rows.items():
            part = Place(Aspect.ADDED, table)
            rows = [row for row in change.added.get(table, ()) if not marks.match(row)]
            facts = {place: fact for place, fact in facts.items() if place.part != part}
            facts.update(facts_of_new_rows(table, rows))
        return facts

    def learn_timed(self, timed: Timed) -> None:
        routes = {each for each in timed.places if each.aspect is Aspect.SENT}
        self.periodic_routes |= routes
        self.timed |= set(timed.places) - routes
        self.timer_rows |= timed.rows

    def learn_repetition(self, first: Change, second: Change) -> None:
        """Take for random what has different values after two equal runs.

        A cell is not random if a statement has changed it in one run, and left it in the other.
        """
        in_one_run = (first.commits - second.commits) + (second.commits - first.commits)
        for place in first.facts.keys() & second.facts.keys():
            count = Place(Aspect.ADDED, place.table)
            has_same_rows = first.facts.get(count) == second.facts.get(count)
            is_value = place.aspect is Aspect.CELL or has_same_rows
            is_left = any(_may_update(sql, place) for sql in in_one_run)
            if is_value and first.facts[place] != second.facts[place] and not is_left:
                self._random.add(place)
        self._learn_times(first, second)
        self._repeated |= _fields(first) & _fields(second)
        self._random_keys |= _objects_with_more(first, second) & _objects_with_more(second, first)

    def _learn_times(self, first: Change, second: Change) -> None:
        places = first.times.keys() | second.times.keys()
        self._clocks |= {each for each in places if first.times.get(each) != second.times.get(each)}
        if abs(second.read_at - first.read_at) >= CLOCK_STEP:
            self._steady_times |= places
        self._steady_times -= self._clocks

    def learn_counters(self, serial: Sequence[Change]) -> None:
        """A number that adds up is not random. Late work of another run had only disturbed it."""
        facts = [change.facts for change in serial]
        self._random = {place for place in self._random if not is_counter(place, facts)}

    def _object_with_random_key(self, place: Place) -> str:
        """Return the object in which a key on the path to a place is random, or ""."""
        if self._random_keys:
            for parent, field in pairwise(_path(place)):
                if parent in self._random_keys and field not in self._repeated:
                    return parent.name
        return ""


def _may_update(sql: str, place: Place) -> bool:
    words = set(re.findall(r"\w+", sql.lower()))
    names = place.table.rpartition(".")[2], place.column.partition(".")[0], "update"
    return not sql or words.issuperset(name.lower() for name in names)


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

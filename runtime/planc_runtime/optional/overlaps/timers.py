"""Recognition of the places that a timer changes. A longer run has more of its ticks."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.optional.databases.contents import Contents
from planc_runtime.optional.overlaps.cell_values import masked
from planc_runtime.optional.overlaps.changes import (
    Aspect,
    Change,
    Place,
    change_between,
    parts_of,
    tables_at,
)
from planc_runtime.optional.overlaps.observer import LateWork, Observer
from planc_runtime.optional.overlaps.relevance import RowMarks
from planc_runtime.optional.overlaps.sql_traces import mentions, without_literals
from planc_runtime.optional.overlaps.stages import Entry

_POLL = 0.25
LONGEST_PERIOD = 10.5
"""Seconds. A slower timer rarely fires both in a trial and in its confirmation."""


@dataclass(slots=True)
class Pause:
    """What has happened while no call was running."""

    contents: Contents
    """The tables at its end."""
    places: set[Place] = field(default_factory=set)
    changes: list[Change] = field(default_factory=list)
    statements: Sequence[SqlStatement] = ()

    def traits_of(self, part: Place) -> dict[str, set[str]]:
        """Return the SQL that has updated a column, or the values in each column of new rows."""
        traits: dict[str, set[str]] = defaultdict(set)
        if part.aspect is Aspect.ADDED:
            for row in (row for each in self.changes for row in each.added.get(part.table, ())):
                for column, cell in row.items():
                    traits[column].add(masked(cell))
        elif part.aspect is Aspect.CELL:
            traits[part.column] = self.writes_of(part)
        return traits

    def writes_of(self, part: Place) -> set[str]:
        """Return the SQL that may have changed a part of a table, as far as it is known."""
        names = filter(None, (part.table, part.column))
        writes = [each for each in self.statements if each.changes and each.sql]
        for name in names:
            writes = [each for each in writes if mentions(each, [name])]
        return {without_literals(each.sql) for each in writes}

    def renews(self, part: Place) -> bool:
        """Return whether a column has got the present time, which is no change of a recent one."""
        return any((part.table, part.column) in each.stamped for each in self.changes)


@dataclass(frozen=True)
class Ticks:
    """What changes in two pauses in a row. The first may still get a last job."""

    first: Pause
    second: Pause

    @cached_property
    def parts(self) -> set[Place]:
        return parts_of(self.first.places) & parts_of(self.second.places)

    @cached_property
    def places(self) -> set[Place]:
        """The parts, with single cells instead of a column whose other rows are left alone."""
        places = set()
        for part in self.parts:
            earlier, cells = (_in_part(each.places, part) for each in (self.first, self.second))
            has_same_cells = part.aspect is Aspect.CELL and cells == earlier
            rows = {cell.row for cell in cells}
            if has_same_cells and len(rows) < len(self.second.contents[part.table].rows):
                places |= cells
            else:
                places.add(part)
        return places

    def store_again(self, part: Place, pause: Pause) -> bool:
        """Return whether each tick does all that another pause has done to a part.

        A timer that keeps a summary, or the time of its last run, changes nothing while idle.
        """
        if writes := pause.writes_of(part):
            return writes <= self.first.writes_of(part) & self.second.writes_of(part)
        return self.first.renews(part) and self.second.renews(part)

    def marks_of(self, part: Place, writes: Iterable[Entry]) -> RowMarks | None:
        """Return what tells the new rows of the ticks from those of each write, if anything."""
        marks = self._marks(part)
        of_writes = list(filter(None, (write.change.added.get(part.table) for write in writes)))
        differs = of_writes and not any(all(map(marks.match, rows)) for rows in of_writes)
        return marks if part.aspect is Aspect.ADDED and differs else None

    def _marks(self, part: Place) -> RowMarks:
        return RowMarks(self._steady_traits(part))

    def _steady_traits(self, part: Place) -> dict[str, set[str]]:
        first, second = self.first.traits_of(part), self.second.traits_of(part)
        columns = set(first)
        if part.aspect is Aspect.ADDED:
            # A row that the timer goes on to update may be first seen in any of its states.
            places = self.first.places | self.second.places
            columns -= {each.column for each in places if each.row and each.table == part.table}
        return {name: first[name] for name in columns if first[name] == second[name]}

    def unexplained(self, places: Iterable[Place], pause: Pause) -> set[Place]:
        """Return those of some places that no tick can have changed in another pause."""
        own_rows, beside_ticks = self._own_rows(pause), self._beside_ticks(pause)
        places = [
            place
            for place in places
            if not place.is_within(self.places) and (place.table, place.row) not in own_rows
        ]
        found: set[Place] = set()
        for part in parts_of(places):
            if not pause.writes_of(part):
                found |= _in_part(places, part) - beside_ticks
            elif not self.store_again(part, pause):
                found |= _in_part(places, part)
        return found

    def _own_rows(self, pause: Pause) -> set[tuple[str, str]]:
        """The later states of the rows that a timer adds may be too brief to show in each pause."""
        marks = {
            part.table: self._marks(part) for part in self.parts if part.aspect is Aspect.ADDED
        }
        return {
            (table, name)
            for change in pause.changes
            for (table, name), states in change.rows.items()
            if table in marks and any(map(marks[table].match, filter(None, states)))
        }

    def _beside_ticks(self, pause: Pause) -> set[Place]:
        """Return the places that have changed at the same time as a timed cell of their row."""
        places: set[Place] = set()
        for change in pause.changes:
            rows = {(each.table, each.row) for each in change.facts if each.is_within(self.places)}
            places.update(each for each in change.facts if (each.table, each.row) in rows)
        return places

    def shared_with_job(self, pause: Pause) -> set[Place]:
        """Return the timed parts that another pause has changed in a way that no tick does."""
        timed = {place for place in pause.places if place.is_within(self.places)}
        shared = set()
        for part in parts_of(timed):
            of_ticks = self._steady_traits(part)
            for column, traits in pause.traits_of(part).items():
                if of_ticks.get(column) and traits - of_ticks[column]:
                    shared.add(part)
        return shared


def _in_part(places: Iterable[Place], part: Place) -> set[Place]:
    return {place for place in places if place.part == part}


async def watch_ticks(observer: Observer, places: Collection[Place], seconds: float) -> Ticks:
    """Watch the idle system for as long as one of some places may be a timer's."""
    first = second = Pause({})
    if places:
        first = await watch_pause(observer, await observer.read(), seconds)
    parts = parts_of(places)
    is_stored = any(first.writes_of(part) or first.renews(part) for part in parts)
    if is_stored or parts & parts_of(first.places):
        second = await watch_pause(observer, first.contents, seconds)
        if any(_has_further_traits(first, second, part) for part in parts):
            first, second = second, await watch_pause(observer, second.contents, seconds)
    return Ticks(first, second)


def _has_further_traits(first: Pause, second: Pause, part: Place) -> bool:
    """A last job among the ticks would hide what they have in common."""
    traits = first.traits_of(part)
    return any(later and later < traits[name] for name, later in second.traits_of(part).items())


async def watch_pause(observer: Observer, contents: Contents, seconds: float) -> Pause:
    """One timer may delete what another has added, so the ends of the pause can look alike."""
    pause, sent = Pause(contents), observer.effects.count()
    end, count = observer.now() + seconds, len(observer.statements)
    while (left := end - observer.now()) > 0:
        await asyncio.sleep(min(_POLL, left))
        earlier, pause.contents = pause.contents, await observer.read()
        pause.changes.append(change := change_between(earlier, pause.contents))
        pause.places |= observer.changed(change, sent)
    pause.statements = observer.statements[count:]
    return pause


async def ignore_periodic_requests(observer: Observer, routes: Collection[Place]) -> None:
    """Stop comparing those routes of mocks that get requests without a call, such as metrics."""
    ticks = await watch_ticks(observer, routes, LONGEST_PERIOD)
    observer.effects.periodic.update(ticks.parts.intersection(routes))


def possibly_timed(
    observer: Observer, parts: set[Place], writes: Iterable[Entry], late: Iterable[Place]
) -> set[Place]:
    """Return those that have changed `late`, or that no write changes at once."""
    parts = {part for part in parts if part.aspect is not Aspect.SENT}
    restless = parts & parts_of(late)
    for write in writes:
        prompt_tables = (
            write.change.tables - write.late.tables - tables_at(observer.relevance.timed)
        )
        prompt_parts = parts_of(write.change.facts) - parts_of(write.late.places)
        parts = {part for part in parts - prompt_parts if part.table not in prompt_tables}
    return parts | restless


def ignore_ticks(observer: Observer, timed: Collection[Place], entries: Iterable[Entry]) -> None:
    """Stop comparing and awaiting some places, even if a tick happened to follow a call."""
    for place in timed:
        is_route = place.aspect is Aspect.SENT
        (observer.effects.periodic if is_route else observer.relevance.timed).add(place)
    for entry in entries:
        own = frozenset(each for each in entry.late.places if not each.is_within(timed))
        entry.late = LateWork(own, entry.late.seconds if own else 0.0)

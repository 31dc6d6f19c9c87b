"""The periodic writes of a system: what its timers change while no call is running."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.databases.contents import Contents, Row
from planc_runtime.engine.stopwatch import spends
from planc_runtime.races.judge.case import LONGEST_PERIOD
from planc_runtime.races.record.cells import without_ids
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.jobs import Kind, RowMarks
from planc_runtime.races.study.ledger import CommittedChange, Ledger
from planc_runtime.results.progress_messages import Phase

_SHORTEST_REPETITION = 1.1
"""Seconds. Within one second, a time would seem to be the same in each period."""


class Recurrence(NamedTuple):
    """How the idle system has changed one part, and how often."""

    kinds: frozenset[Kind] = frozenset()
    times: int = 0

    @classmethod
    def of(cls, changes: Sequence[CommittedChange]) -> Recurrence:
        return cls(frozenset(kind for each in changes for kind in each.kinds), len(changes))

    def includes(self, committed: CommittedChange) -> bool:
        """Without SQL, any of the senders of simultaneous commits may have made a change."""
        if not (self.kinds and committed.kinds):
            return bool(self.times)
        if all(kind.sql for kind in committed.kinds):
            return committed.kinds <= self.kinds
        return not committed.kinds.isdisjoint(self.kinds)


@dataclass(slots=True)
class PeriodicWrites:
    places: set[Place] = field(default_factory=set)
    """Their parts, with single cells instead of a column whose other rows are left alone."""
    marks: dict[str, RowMarks] = field(default_factory=dict)
    """The values that their new rows have in common, by table."""
    idle: set[Kind] = field(default_factory=set)
    """The statements that need no call, whether or not they change something."""
    renewed: set[tuple[str, str]] = field(default_factory=set)
    recurrences: dict[Place, Recurrence] = field(default_factory=dict)

    @spends(Phase.WATCH)
    async def watch(
        self,
        ledger: Ledger,
        period: float = LONGEST_PERIOD,
        quiet: float = 0.0,
        is_needless: Callable[[], bool] = lambda: False,
    ) -> list[CommittedChange]:
        """Learn from the idle system, and return the changes that did not recur.

        It finds each timer with at most some `period`. `quiet` is the time for which nothing has
        changed already.
        """
        recording = await ledger.from_now()
        await recording.follow(period - quiet, until=is_needless)
        if recording.changes:
            await recording.follow(quiet, until=is_needless)
        first = list(recording.changes)

        def later() -> list[CommittedChange]:
            return recording.changes[len(first) :]

        if first and not is_needless():
            await recording.follow(_SHORTEST_REPETITION)
            await recording.follow(
                LONGEST_PERIOD - _SHORTEST_REPETITION,
                until=lambda: len(_recurring(first, later())) == len(first) or is_needless(),
            )
        self._learn(_recurring(first, later()), _recurring(later(), first), recording.contents)
        self.idle |= recording.without_effect
        self.renewed |= recording.renewed
        return [each for each in recording.changes if not self.explain(each)]

    def explain(self, committed: CommittedChange) -> bool:
        """Return whether the idle system makes the same change in the same way."""
        part, marks = committed.part, self.marks.get(committed.part.table)
        if marks and marks.values and part.aspect in (Aspect.CELL, Aspect.REMOVED):
            # The later states of a timer's own rows may be too brief to show while idle.
            rows = [committed.change.rows[part.table, e.row][0] for e in committed.places if e.row]
            if rows and all(map(marks.match, rows)):
                return True
        if not self.recurrences.get(part, Recurrence()).includes(committed):
            return False
        if marks and part.aspect is Aspect.ADDED:
            return all(map(marks.match, committed.change.added[part.table]))
        return all(place.is_within(self.places) for place in committed.places)

    def expected_in(self, part: Place, seconds: float) -> float:
        """Return how many periodic writes change a part in some time, at most."""
        return self.recurrences.get(part, Recurrence()).times * seconds / LONGEST_PERIOD

    def _learn(
        self, first: Sequence[CommittedChange], later: Sequence[CommittedChange], tables: Contents
    ) -> None:
        for part in {each.part for each in first}:
            old, new = ([e for e in each if e.part == part] for each in (first, later))
            self.recurrences[part] = Recurrence.of(old + new)
            self.idle.update(kind for each in old + new for kind in each.kinds)
            cells = {place for each in old for place in each.places}
            has_same_cells = part.aspect is Aspect.CELL and all(e.places <= cells for e in new)
            if has_same_cells and len({cell.row for cell in cells}) < len(tables[part.table].rows):
                self.places |= cells
            else:
                self.places.add(part)
            if part.aspect is Aspect.ADDED:
                # A row that the timer goes on to update may be first seen in any of its states.
                updated = {each.part.column for each in first if each.part.table == part.table}
                self.marks[part.table] = _common_values(old, new, updated)


def _recurring(
    changes: Iterable[CommittedChange], others: Sequence[CommittedChange]
) -> list[CommittedChange]:
    by_part = defaultdict(list)
    for each in others:
        by_part[each.part].append(each)
    return [each for each in changes if Recurrence.of(by_part[each.part]).includes(each)]


def _common_values(
    first: Sequence[CommittedChange], later: Sequence[CommittedChange], left_out: set[str]
) -> RowMarks:
    old, new = (
        _values(row for e in each for row in e.change.added[e.part.table])
        for each in (first, later)
    )
    return RowMarks({name: old[name] for name in old.keys() - left_out if new[name] <= old[name]})


def _values(rows: Iterable[Row]) -> defaultdict[str, set[str]]:
    values = defaultdict(set)
    for row in rows:
        for column, cell in row.items():
            values[column].add(without_ids(cell))
    return values

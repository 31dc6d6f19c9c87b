"""The comparison of what the jobs of a run have done so far with what they did at first."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Decimal

from planc_runtime.optional.databases.contents import Contents
from planc_runtime.optional.overlaps.changes import (
    Aspect,
    Change,
    Place,
    amount_at,
    change_between,
    parts_of,
)
from planc_runtime.optional.overlaps.observer import Observer
from planc_runtime.optional.overlaps.stages import Entry, Stage


@dataclass(frozen=True, slots=True)
class JobProgress:
    change: Change
    sent: Counter[Place]

    @classmethod
    def since(cls, stage: Stage, contents: Contents, observer: Observer) -> JobProgress:
        return cls(change_between(stage.contents, contents), observer.effects.count() - stage.sent)

    def outstanding(self, write: Entry) -> set[Place]:
        """Return where a job has yet to call a mock, change a table, or complete the new rows."""
        whole, begun = write.change, self.change.tables
        missing_tables = whole.tables - begun
        missing_parts = parts_of(whole.facts) - parts_of(self.change.facts)
        cells = (each for each in write.late.places if each.aspect is Aspect.CELL)
        unfinished = {
            (table, column)
            for table, column in {(cell.table, cell.column) for cell in cells}
            if new_values(self.change, table, column) - new_values(whole, table, column)
        }

        def is_outstanding(place: Place) -> bool:
            if place.aspect is Aspect.SENT:
                return place not in self.sent
            if place.table not in begun:
                return place.table in missing_tables
            if place.aspect is not Aspect.CELL or (place.table, place.row) in whole.rows:
                return place.part in missing_parts
            return (place.table, place.column) in unfinished

        return set(filter(is_outstanding, write.late.places))

    def may_lack_a_job(self, writes: Sequence[Entry]) -> bool:
        """Return whether less has happened than the jobs of all writes do at a common place."""
        jobs = Counter(part for write in writes for part in parts_of(write.late.places))
        of_all = defaultdict[Place, Decimal](Decimal)
        for write in writes:
            for part, amount in _amounts(write.change, write.sent).items():
                of_all[part] += amount
        so_far = _amounts(self.change, self.sent)
        return any(count > 1 and so_far[part] < of_all[part] for part, count in jobs.items())

    def completed(self, write: Entry) -> set[Place]:
        """Return the parts that have changed as much as in the first run of a write."""
        whole, so_far = _amounts(write.change, write.sent), _amounts(self.change, self.sent)
        changed = parts_of([*self.change.facts, *self.sent])
        return {part for part in changed if so_far[part] >= whole[part]}


def _amounts(change: Change, sent: Counter[Place]) -> defaultdict[Place, Decimal]:
    """Return what adds up over several jobs: requests, new rows, and differences of numbers."""
    amounts = defaultdict[Place, Decimal](Decimal)
    facts = {**change.facts, **sent}
    for place in facts:
        # The debit and the credit of a transfer are in one column.
        amounts[place.part] += abs(amount_at(place, facts))
    return amounts


def new_values(change: Change, table: str, column: str) -> set[object]:
    return {row.get(column) for row in change.added.get(table, ())}

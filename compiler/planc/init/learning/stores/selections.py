"""A query in a form that every database can print, and that can be evaluated on a snapshot."""

import re
from dataclasses import dataclass
from typing import Any

from planc.init.binding.nouns import singular
from planc.init.learning.stores.snapshots import Link, Snapshot
from planc.init.learning.stores.tables import Row, Table, name_of, words_of
from planc.init.recording.survey.request_templates import NUMBER, Place
from planc_libraries.record_queries import text_of


@dataclass(frozen=True)
class Anchor:
    """The cell that has the number of a write."""

    table: Table
    place: Place
    template: str
    """The text of the cell, with `NUMBER`."""
    is_part: bool = False
    """Whether that is only a part of the cell, which `pattern` extracts."""

    @property
    def pattern(self) -> str:
        # A part consists of characters that have no meaning in a regular expression.
        return self.template.replace(NUMBER, "([0-9]+)")

    def rows(self, snapshot: Snapshot, number: int) -> list[Row]:
        """Return each row as often as a query would return the number for it."""
        rows = (each for each in snapshot.rows_with(number) if each.table == self.table)
        return [row for row in rows for _ in range(self._count(row.at(self.place), str(number)))]

    def _count(self, cell: Any, number: str) -> int:
        if self.is_part:
            return re.findall(self.pattern, text_of(cell)).count(number)
        return text_of(cell) == self.template.replace(NUMBER, number)


@dataclass(frozen=True)
class Condition:
    place: Place
    value: str | int | bool | None
    is_negated: bool = False

    def holds(self, row: Row) -> bool:
        return bool(row.at(self.place) == self.value) != self.is_negated

    def negated(self) -> Condition:
        return Condition(self.place, self.value, not self.is_negated)

    @property
    def phrase(self) -> str:
        value = repr(self.value) if isinstance(self.value, str) else text_of(self.value)
        return f"{name_of(self.place)} is {'not ' * self.is_negated}{value}"

    @property
    def adjective(self) -> str:
        """A word such as `shipped`, for the name of a query."""
        if isinstance(self.value, str) and self.value[:1].isalpha():
            return "not_" * self.is_negated + self.value
        name = re.sub(r"^is_|^is(?=[A-Z])|_at$|_on$|(?<=[a-z])At$", "", name_of(self.place))
        return "not_" * (bool(self.value) == self.is_negated) + name


@dataclass(frozen=True)
class Selection:
    """The rows that some links reach from an anchor. A query returns the anchor's cell for each."""

    anchor: Anchor
    links: tuple[Link, ...] = ()
    condition: Condition | None = None
    """It applies to the last table."""
    times: int = 1
    """The number of rows of one write, which the query returns as one."""

    @property
    def table(self) -> Table:
        return self.links[-1].target if self.links else self.anchor.table

    @property
    def tables(self) -> list[Table]:
        return [self.anchor.table, *(each.target for each in self.links)]

    @property
    def places(self) -> list[Place]:
        joined = (place for link in self.links for pair in link.pairs for place in pair)
        return [self.anchor.place, *joined, *([self.condition.place] if self.condition else [])]

    @property
    def name(self) -> str:
        words = [self.condition.adjective] if self.condition else []
        text = re.sub(r"(?<=[a-z])(?=[A-Z])", "_", "_".join([*words, self.table.name]))
        name = "_".join(re.findall(r"[a-z0-9]+", text.lower()))
        return name if name[:1].isalpha() and words_of(name) else f"rows_{name}".rstrip("_")

    @property
    def lookup_name(self) -> str:
        return f"has_{singular(self.name)}"

    def rows(self, snapshot: Snapshot, number: int) -> list[Row]:
        found = self.anchor.rows(snapshot, number)
        for link in self.links:
            found = [*snapshot.follow(link, row) for row in found]
        return [each for each in found if self.condition is None or self.condition.holds(each)]

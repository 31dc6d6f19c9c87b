"""The work that no request does: the job of a write, and the statements of timers."""

import re
from collections import Counter
from collections.abc import Hashable, Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.databases.contents import Row
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.record.cells import without_ids
from planc_runtime.races.record.changes import Change, Place, tables_at
from planc_runtime.races.record.sql_traces import without_literals

LATE_WAIT = 1.5
"""The least number of seconds for which a worker's known work is awaited."""
UNSTORED = {"is_stored": False}
"""Marks a field that only serves the wait for a job, so that the file of the record omits it."""
_LIST = re.compile(r"(\$?\?)(\s*,\s*\$?\?)+")


class Kind(NamedTuple):
    """What the repetitions of a statement have in common."""

    cluster: str
    sql: str
    """It has no literals, and is empty for SQLite."""

    @classmethod
    def of(cls, statement: SqlStatement, cluster: str) -> Kind:
        return cls(cluster, _LIST.sub(r"\1", without_literals(statement)))


class RowMarks(NamedTuple):
    """The values by which the rows of a timer are recognised, such as the name of its task."""

    values: Mapping[str, set[str]]

    def match(self, row: Row) -> bool:
        return all(without_ids(row.get(column)) in own for column, own in self.values.items())


class Effect(NamedTuple):
    """All that has happened since a state."""

    change: Change
    sent: Counter[Place]


@dataclass(frozen=True, slots=True)
class ExpectedCommits:
    places: frozenset[Place] = frozenset()
    seconds: float = 0.0
    """The longest time from a response to the end of the job."""
    declared: float = 0.0
    """The time of an `expect job` line."""
    commits: Counter[Kind] = field(default_factory=Counter)
    """How often the write sends each statement of its job."""
    kinds: Mapping[Place, frozenset[Kind]] = field(default_factory=dict, metadata=UNSTORED)
    """The statements by which each part is recognised, if it has any."""
    whole: Effect = field(default_factory=lambda: Effect(Change(), Counter()), metadata=UNSTORED)
    """What the request and its job leave together."""
    unfinished: frozenset[tuple[Place, Hashable]] = frozenset()
    """The cells that the new rows have only before their job."""
    periodic_rows: Mapping[str, RowMarks] = field(default_factory=dict, metadata=UNSTORED)
    """What the new rows of timers have in common, by table."""

    @property
    def tables(self) -> frozenset[str]:
        """The names of its tables and mocks."""
        return tables_at(self.places)

    @property
    def limit(self) -> float:
        """The seconds after which a run ends without it. A confirmation also awaits `declared`."""
        return max(LATE_WAIT, 2 * self.seconds)


def new_values(change: Change, table: str, column: str) -> set[object]:
    return {row.get(column) for row in change.added.get(table, ())}

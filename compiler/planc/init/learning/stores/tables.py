"""One form for the contents of all databases. A collection or a family of keys is a table too."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property, lru_cache
from typing import Any

from planc.init.binding.nouns import singular
from planc.init.learning.stores.doubts import Doubt
from planc.init.recording.survey.request_templates import Place, leaves

SMALL = 100
"""The rows of a table that is searched whole. Of a larger one, only the changed rows are."""
LARGE = 10_000
"""The rows of a table from which a plan's query selects only those with the text of its writes."""


class Kind(Enum):
    TEXT = auto()
    INTEGER = auto()
    JSON = auto()
    BINARY = auto()
    OTHER = auto()


@dataclass(frozen=True)
class Column:
    kind: Kind
    type: str = ""


@dataclass(frozen=True)
class ForeignKey:
    schema: str
    table: str
    targets: dict[str, str]
    """The column of that table to which each column of the key refers."""


@dataclass(frozen=True)
class Table:
    store: int
    """The serial number of its database."""
    schema: str
    name: str
    passing: Doubt | None = None
    """Why the database itself does not keep its rows."""
    columns: Mapping[str, Column] = field(default_factory=dict, compare=False)
    key: tuple[str, ...] = field(default=(), compare=False)
    foreign_keys: tuple[ForeignKey, ...] = field(default=(), compare=False)
    is_pattern: bool = field(default=False, compare=False)
    """Whether its name stands for many keys, as `order:*` does."""
    doubt: Doubt | None = field(default=None, compare=False)
    """Why it is left out if another table has the record."""


class Opaque(str):
    """An approximation of the text that a query returns, such as that of an array or a blob."""

    __slots__ = ()


@dataclass(frozen=True, eq=False)
class Row:
    table: Table
    values: Mapping[str, Any]
    """JSON values. A text that holds JSON is decoded if a query can descend into it."""
    expires: bool = False

    @cached_property
    def text(self) -> str:
        return repr(tuple(self.values.values()))

    @cached_property
    def identity(self) -> tuple[Table, str]:
        key = [self.values.get(each) for each in self.table.key]
        return self.table, repr(key) if key else self.text

    @cached_property
    def cells(self) -> dict[Place, Any]:
        """The values that have no parts."""
        return dict(leaves(self.values))

    def at(self, place: Place) -> Any:
        return self.values.get(str(place[0])) if len(place) == 1 else self.cells.get(place)


@lru_cache(4096)
def words_of(name: str) -> list[str]:
    """Split a name such as `OrderItems` or `order_items` into words in the singular."""
    return [singular(each.lower()) for each in re.findall(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])", name)]


def name_of(place: Place) -> str:
    """Return the innermost name of a place."""
    return next(each for each in reversed(place) if isinstance(each, str))

"""The description of a table, and the numbering of all rows that a scenario has seen."""

import json
from array import array
from collections.abc import Iterable
from dataclasses import dataclass, field
from decimal import Decimal
from enum import Enum
from typing import Any, NamedTuple

from planc_runtime.databases.contents import Row
from planc_runtime.databases.servers import LOGIN_FIX

MAX_ROWS, MAX_BYTES = 200_000, 128 << 20
"""The limits for one database. Its largest tables are left out until the others fit."""

Record = Any
"""A row in a hashable form from which its database can restore it exactly."""
Handle = Any
"""What a database calls one version of a row. It is cheaper to list than the record."""


class Omission(Enum):
    LARGE = f"the database exceeds {MAX_ROWS:,} rows or {MAX_BYTES >> 20} MiB", "seed fewer rows"
    FORBIDDEN = "the login may not read all rows", LOGIN_FIX
    OBJECTS = "large objects are stored outside the tables", "check them with `expect`"
    FOREIGN = "the rows are stored elsewhere", "check them with `expect`"
    MANAGED = "the server or an extension maintains the rows", "check them with `expect`"


class Column(NamedTuple):
    name: str
    type: str = ""
    is_generated: bool = False


class Table(NamedTuple):
    schema: str
    name: str
    columns: tuple[Column, ...]
    key: tuple[str, ...]
    omission: Omission | None = None
    part_of: str = ""
    """The virtual table whose data it holds, and under whose name it is reported."""

    @property
    def written(self) -> list[str]:
        return [each.name for each in self.columns if not each.is_generated]


class Change(NamedTuple):
    """What a restore does to one table."""

    table: Table
    removed: list[tuple[Handle, Record]]
    added: list[Record]


@dataclass
class RowPool:
    """Each distinct row once. The state of a table is a list of positions in the pool."""

    records: list[Record] = field(default_factory=list)
    rows: list[Row | None] = field(default_factory=list)
    """None stands for a row that is restored, but not shown."""

    def add(self, record: Record, row: Row | None) -> int:
        self.records.append(record)
        self.rows.append(row)
        return len(self.rows) - 1


def packed(positions: Iterable[int]) -> bytes:
    return array("I", sorted(positions)).tobytes()


def unpacked(state: bytes) -> Iterable[int]:
    return array("I", state)


def exact_number(text: str) -> float | str:
    """Return a decimal number as a float, unless that would hide a difference."""
    try:
        return float(text) if Decimal(repr(float(text))) == Decimal(text) else text
    except ArithmeticError:
        return text  # The type `json` accepts any exponent.


def exact_json(text: str) -> Any:
    """Parse JSON, and keep the text of each number that Python cannot represent or print."""
    return json.loads(text, parse_float=exact_number, parse_int=_exact_integer)


def _exact_integer(text: str) -> int | str:
    try:
        return int(text)
    except ValueError:
        return text  # Python limits the number of digits.


def quoted(name: str, quote: str = '"') -> str:
    return quote + name.replace(quote, quote * 2) + quote

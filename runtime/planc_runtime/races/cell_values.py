"""The cells of a row, in a form that can be compared between runs.

A time near the present is set aside as `NOW`, and keeps its exact value. Equal runs then show
whether it follows the clock, as `updated_at` does, or is data, as `paid_until` is.
"""

import json
import re
import time
from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import date
from decimal import Decimal
from typing import Any

from planc_runtime.databases.contents import Row

NOW = "<now>"
_DAY = 86_400
_MAX_DEPTH = 8
_TIME = re.compile(
    r"(?P<date>\d{4}-\d\d-\d\d)[T .]\d\d:\d\d[\d:.]*( ?(Z|[+-]\d\d(:?\d\d)?))?"
    r"|(?<![\d.])(?P<seconds>\d{10})(\d{3}){0,3}(\.\d+)?(?!\d)"
)
_ID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{24,}", re.IGNORECASE)
_DECIMAL = re.compile(r"-?(0|[1-9]\d{0,17})(\.\d{1,18})?")


class WithPresentTime(str):
    """A text in which each time near the present has been replaced with `NOW`."""

    __slots__ = ("exact",)
    exact: str


def exact(cell: Any) -> str:
    return cell.exact if isinstance(cell, WithPresentTime) else str(cell)


class _Unordered(str):
    """A list whose items have been sorted, because their order is not compared."""

    __slots__ = ("stored",)
    stored: str


def as_stored(cell: Any) -> str:
    """Return the value that the database holds. Evidence shows no other form."""
    return cell.stored if isinstance(cell, _Unordered) else exact(cell)


def cells_of(row: Row) -> Row:
    """Give each field of a JSON document a cell, as in `data.title`. Numbers become Decimal."""
    return {name: cell for column, value in row.items() for name, cell in _cells(column, value, 0)}


def masked(value: Any) -> str:
    """Return a text by which something can be recognised again. No comparison rests on it."""
    return _ID.sub("<id>", _without_now(text_of(value)))


def text_of(value: Any) -> str:
    # Sums of floating-point numbers depend on their order.
    return str(round(value, 9) if isinstance(value, float) else value)


def is_reference(column: str) -> bool:
    return column.endswith(("_id", ".id", "Id", "ID")) or column == "id"


def is_generated(key: Any) -> bool:
    """Return whether a key is a serial number or a random id, which says nothing about its row."""
    return isinstance(key, int) or bool(_ID.fullmatch(str(key)))


def _cells(name: str, value: Any, depth: int) -> Iterator[tuple[str, Any]]:
    stored = value
    if isinstance(value, str) and value.startswith(("{", "[")):
        with suppress(ValueError, RecursionError):
            value = json.loads(value)
    if isinstance(value, Mapping) and (depth == _MAX_DEPTH or any(map(_ID.search, value))):
        value = list(value.items())
    if isinstance(value, Mapping):
        for key, item in value.items():
            yield from _cells(f"{name}.{key}", item, depth + 1)
    elif isinstance(value, list):
        items = (json.dumps(each, sort_keys=True, ensure_ascii=False) for each in value)
        cell = _Unordered(f"[{', '.join(sorted(map(_without_now, items)))}]")
        cell.stored = stored if isinstance(stored, str) else json.dumps(stored, ensure_ascii=False)
        yield name, cell
        # The length shows a lost item even if the items differ in each run.
        yield f"{name}.length", Decimal(len(value))
    elif value is None or isinstance(value, bool):
        yield name, value
    else:
        text = _without_now(text_of(value))
        yield name, Decimal(text) if _DECIMAL.fullmatch(text) else text


def _without_now(text: str) -> str:
    """Set aside the times of today in any zone."""
    replaced = _TIME.sub(lambda found: NOW if _is_now(found) else found[0], text)
    if replaced == text:
        return text
    cell = WithPresentTime(replaced)
    cell.exact = text
    return cell


def _is_now(found: re.Match[str]) -> bool:
    if found["seconds"]:
        return abs(int(found["seconds"]) - time.time()) < _DAY
    with suppress(ValueError):
        return abs((date.fromisoformat(found["date"]) - date.fromtimestamp(time.time())).days) <= 1
    return False

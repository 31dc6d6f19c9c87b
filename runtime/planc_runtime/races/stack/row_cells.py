"""The conversion of a row into cells, at the time at which it is read."""

import json
import re
import time
from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import date
from decimal import Decimal
from typing import Any

from planc_runtime.databases.contents import Row
from planc_runtime.races.record.cells import (
    NOW,
    RANDOM_ID,
    RandomId,
    Unordered,
    WithPresentTime,
    text_of,
)

_DAY = 86_400
_MAX_DEPTH = 8
_TIME = re.compile(
    r"(?P<date>\d{4}-\d\d-\d\d)[T .]\d\d:\d\d[\d:.]*( ?(Z|[+-]\d\d(:?\d\d)?))?"
    r"|(?<![\d.])(?P<seconds>\d{10})(\d{3}){0,3}(\.\d+)?(?!\d)"
)
_DECIMAL = re.compile(r"-?(0|[1-9]\d{0,17})(\.\d{1,18})?")


def cells_of(row: Row) -> Row:
    """Give each field of a JSON document a cell, as in `data.title`. Numbers become Decimal."""
    return {name: cell for column, value in row.items() for name, cell in _cells(column, value, 0)}


def _cells(name: str, value: Any, depth: int) -> Iterator[tuple[str, Any]]:
    stored = value
    if isinstance(value, str) and value.startswith(("{", "[")):
        with suppress(ValueError, RecursionError):
            value = json.loads(value)
    if isinstance(value, Mapping) and (depth == _MAX_DEPTH or any(map(RANDOM_ID.search, value))):
        value = list(value.items())
    if isinstance(value, Mapping):
        for key, item in value.items():
            yield from _cells(f"{name}.{key}", item, depth + 1)
    elif isinstance(value, list):
        items = (json.dumps(each, sort_keys=True, ensure_ascii=False) for each in value)
        cell = Unordered(f"[{', '.join(sorted(map(without_now, items)))}]")
        cell.stored = stored if isinstance(stored, str) else json.dumps(stored, ensure_ascii=False)
        yield name, cell
        # The length shows a lost item even if the items differ in each run.
        yield f"{name}.length", Decimal(len(value))
    elif value is None or isinstance(value, bool):
        yield name, value
    else:
        text = without_now(text_of(value))
        if _DECIMAL.fullmatch(text):
            yield name, Decimal(text)
        else:
            yield name, RandomId(text) if RANDOM_ID.fullmatch(text) else text


def without_now(text: str) -> str:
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

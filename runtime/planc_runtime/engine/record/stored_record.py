"""The file of a record, which has one entry in each line. Its operations are in the history."""

import json
from collections.abc import Iterator
from dataclasses import fields, is_dataclass
from decimal import Decimal
from enum import Enum
from functools import cache
from itertools import chain
from math import isfinite
from pathlib import Path
from typing import Any, get_args

from pydantic import BaseModel, TypeAdapter

from planc_runtime.engine.record import facts
from planc_runtime.engine.record.claims import Look
from planc_runtime.engine.record.entries import Derived, Entry, Stated
from planc_runtime.engine.record.facts import Fact
from planc_runtime.engine.record.run_record import RunRecord
from planc_runtime.history import session_links
from planc_runtime.history.jsonl import SURROGATE_ERRORS, encode, of_row, plain_value
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Verdict
from planc_runtime.interfaces.exact_json import json_text, parse_json
from planc_runtime.results.redaction import RECORD, TRIALS
from planc_vocabulary.format_versions import RUN_RECORD, require_known

HISTORY = "history.jsonl"
COUNTED = {
    "lines": RECORD,
    "operations": HISTORY,
    "links": session_links.FILE_NAME,
    "trials": TRIALS,
}
"""The keys under which the first line of a record states the number of lines in each file."""
_OPERATION = "row-of-history"
_ACCOUNTS: dict[type, set[str]] = {
    Verdict: {"evidence", "examples", "further", "witness", "remarks"},
    Look: {"examples"},
}
"""The fields that only tell the story of a result, which the summary has."""


def write_record(record: RunRecord, folder: Path) -> None:
    """The history must have been written. Raises OSError."""
    lengths = {key: count_lines(folder / name) for key, name in COUNTED.items()}
    derived = {number for each in record.all(Derived) for number in range(each.first, each.end)}
    entries = [e for e in record.entries if not (isinstance(e, Stated) and e.number in derived)]
    header = {"version": RUN_RECORD, **lengths, "lines": 1 + len(entries)}
    rows = ({"type": _name_of(type(each)), **_plain(each)} for each in entries)
    with (folder / RECORD).open("w", encoding="utf-8", errors=SURROGATE_ERRORS) as file:
        for row in chain([header], rows):
            file.write(
                json_text(row, ensure_ascii=False, separators=(",", ":"), default=plain_value)
                + "\n"
            )


def read_entries(folder: Path) -> Iterator[Entry]:
    """Raises OSError, UnsupportedVersion, or ValueError with the number of a malformed line."""
    kinds = {_name_of(each): each for each in (*get_args(Entry), *_kinds_of_facts())}
    with (folder / RECORD).open(encoding="utf-8") as file:
        require_known(RECORD, json.loads(file.readline()), RUN_RECORD)
        for number, line in enumerate(file, start=2):
            try:
                row = _with_operations(parse_json(line))
                yield _adapter(kinds[row["type"]]).validate_python(row)
            except KeyError, TypeError, ValueError:
                raise ValueError(f"line {number} of {RECORD} is no entry of a record") from None


def count_lines(path: Path) -> int:
    """Count only whole lines. A missing file has none. Raises OSError."""
    if not path.exists():
        return 0
    with path.open("rb") as file:
        return sum(chunk.count(b"\n") for chunk in iter(lambda: file.read(1 << 20), b""))


def _name_of(kind: type) -> str:
    return kind.__name__.lower()


def _kinds_of_facts() -> Iterator[type]:
    # `__subclasses__` also has the classes that `slots=True` has replaced.
    return (getattr(facts, each.__name__) for each in Fact.__subclasses__())


@cache
def _adapter(kind: type) -> TypeAdapter[Entry]:
    return TypeAdapter(kind)


def _with_operations(value: Any) -> Any:
    if isinstance(value, list):
        return list(map(_with_operations, value))
    if not isinstance(value, dict):
        return value
    if value.keys() == {_OPERATION}:
        return of_row(value[_OPERATION])
    return {key: _with_operations(each) for key, each in value.items()}


def _plain(value: Any) -> Any:
    """Convert an entry for JSON. Building pydantic's serializers would slow every short run."""
    match value:
        case Enum():
            return value.value
        case None | str() | int() | Decimal():
            return value
        case float():
            return value if isfinite(value) else str(value)
        case list() | tuple():
            return list(map(_plain, value))
        case dict():
            return {str(key): _plain(each) for key, each in value.items()}
        case set() | frozenset():
            return sorted(map(_plain, value), key=repr)
        case Operation():
            return {_OPERATION: parse_json(encode(value))}
        case BaseModel():
            return _plain(dict(value))
    if not is_dataclass(value):
        return plain_value(value)
    omitted = _ACCOUNTS.get(type(value), ())
    return {e.name: _plain(getattr(value, e.name)) for e in fields(value) if e.name not in omitted}

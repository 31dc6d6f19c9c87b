"""Validating loader for history files that a user supplies.

The engine's own recordings are trusted and read without validation. A user's file may come from
another tool, an older release or an incomplete download. A string in place of a number would make a
checker crash or, worse, return a wrong verdict.
"""

import json
from collections.abc import Iterable, Iterator, Mapping
from math import isfinite
from pathlib import Path
from typing import Any, TextIO

from planc_host.text_files import SAVE_AS_UTF8, text_reader
from planc_runtime.history.history import History
from planc_runtime.history.importers import Import, events_in, history_of, is_importable
from planc_runtime.history.jsonl import of_line
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.interfaces.exact_json import parse_json
from planc_vocabulary.format_versions import HISTORY, PADDED, require_known
from planc_vocabulary.operation_semantics import parse_meaning

_FIELDS = ("index", "process", "f", "args", "intended", "invoked", "completed", "outcome", "value",
           "error", "workload", "node")  # fmt: skip
_HEAD = 1 << 16
"""The number of initial characters from which the format is detected."""
_NO_TEXT = f"it is not UTF-8 text; unpack it if it is compressed, or {SAVE_AS_UTF8}"
_OUTCOMES = ", ".join(outcome.value for outcome in Outcome)


def is_of_another_tool(path: Path) -> bool:
    """Return whether a history file comes from another tool. Raises OSError or ValueError."""
    with text_reader(path.open("rb")) as file:
        return _is_foreign(file)


def read_histories(
    path: Path, *, keyed: bool | None = None, importing: Import | None = None
) -> dict[str, History]:
    """Return a file's histories by scenario. A single scenario's file has the empty name.

    Files of other tools are imported, and `keyed` states whether their values are pairs of a key
    and a value. Raises OSError, or ValueError with the number of the first invalid line.
    """
    with text_reader(path.open("rb")) as file:
        if _is_foreign(file):
            events = events_in("".join(_texts(file)))
            return {"": history_of(events, keyed=keyed, importing=importing)}
        return _read_native(file)


def _is_foreign(file: TextIO) -> bool:
    try:
        return is_importable(file.read(_HEAD))
    except UnicodeDecodeError as error:
        raise ValueError(_NO_TEXT) from error
    finally:
        file.seek(0)


def _read_native(lines: Iterable[str]) -> dict[str, History]:
    parts: dict[str, list[Operation]] = {}
    seen: set[tuple[str, int]] = set()
    for number, line in enumerate(_texts(lines), start=1):
        if not line.strip():
            continue
        scenario, operation = _read(line, number)
        if (scenario, operation.index) in seen:
            raise ValueError(f"line {number} repeats the index {operation.index}")
        seen.add((scenario, operation.index))
        parts.setdefault(scenario, []).append(operation)
    if not parts:
        raise ValueError("it contains no operations")
    return {name: History(operations) for name, operations in parts.items()}


def _texts(lines: Iterable[str]) -> Iterator[str]:
    try:
        yield from lines
    except UnicodeDecodeError as error:
        raise ValueError(_NO_TEXT) from error


def _read(line: str, number: int) -> tuple[str, Operation]:
    try:
        row = parse_json(line)
    except (ValueError, RecursionError) as error:
        raise ValueError(f"line {number} is not JSON: {_error_text(error)}") from error
    if not isinstance(row, dict):
        raise ValueError(f"line {number} is not an operation: it is not a JSON object")
    require_known("the history", row, PADDED if "padding" in row else HISTORY)
    if reason := _row_error(row):
        raise ValueError(f"line {number} is not an operation: {reason}")
    try:
        return str(row.get("scenario", "")), of_line(line, row)
    except ValueError as error:
        raise ValueError(f"line {number} is not an operation: {error}") from error


def _error_text(error: Exception) -> str:
    if isinstance(error, json.JSONDecodeError):
        return f"{error.msg} (character {error.colno})"
    return "it is nested too deeply" if isinstance(error, RecursionError) else str(error)


def _row_error(row: Mapping[str, Any]) -> str:
    """Return why a row is not a valid operation, or an empty string."""
    missing = [name for name in _FIELDS if name not in row]
    if missing:
        return f"it has no {', '.join(f'`{name}`' for name in missing)}"
    for name in ("index", "process"):
        if type(row[name]) is not int:
            return f"its `{name}` is not an integer"
    for name in ("intended", "invoked", "completed"):
        if not _is_timestamp(row[name]) and (name != "completed" or row[name] is not None):
            return f"its `{name}` is not a time in seconds"
    if not isinstance(row["f"], str) or not isinstance(row["args"], list):
        return "its `f` is not a string, or its `args` is not a list"
    if row["outcome"] not in {outcome.value for outcome in Outcome}:
        return f"its `outcome` is not one of {_OUTCOMES}"
    if row["completed"] is not None and row["completed"] < row["invoked"]:
        return "it is `completed` before it was `invoked`"
    return _field_error(row)


def _field_error(row: Mapping[str, Any]) -> str:
    for name in ("error", "error_class", "node", "cluster"):
        if row.get(name) is not None and not isinstance(row[name], str):
            return f"its `{name}` is not a string"
    if not isinstance(row["workload"], str):
        return "its `workload` is not a string"
    for name in ("began", "ended"):
        if type(row.get(name, -1)) is not int:
            return f"its `{name}` is not an integer"
    if not isinstance(row.get("extra", {}), dict):
        return "its `extra` is not an object"
    return _meaning_error(row)


def _meaning_error(row: Mapping[str, Any]) -> str:
    if row.get("means") is None:
        return ""
    if not isinstance(row["means"], str):
        return "its `means` is not a string"
    try:
        meaning = parse_meaning(row["means"])
    except ValueError as error:
        return f"its `means` is invalid: {error}"
    if len(meaning.roles) != len(row["args"]):
        return f"its `means` declares {len(meaning.roles)} arguments, but it has {len(row['args'])}"
    return ""


def _is_timestamp(value: object) -> bool:
    return isinstance(value, (int, float)) and not isinstance(value, bool) and isfinite(value)

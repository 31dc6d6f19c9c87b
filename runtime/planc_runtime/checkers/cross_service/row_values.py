"""Normalization of values that two services return with different types.

JSON, SQL and Redis disagree about how a number, a boolean, a UUID or a time is written. A string is
read as a number or a boolean only in a field where a real one was seen, so that the versions "1.1"
and "1.10" stay different.
"""

import re
from collections.abc import Hashable, Iterable, Mapping
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any

from planc_runtime.interfaces.exact_json import parse_json
from planc_runtime.interfaces.sql_row import HexBytes

Path = tuple[str, ...]

_NUMBER = re.compile(r"-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]{1,3})?")
_UUID = re.compile(r"[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")
_TIME = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d{1,6}0*)?(Z|[-+]\d\d(:?\d\d)?)?")
_BOOLEANS = {"1": "true", "t": "true", "True": "true", "0": "false", "f": "false", "False": "false"}
_SHORTEST_TIME = len("2000-01-01 00:00:00")


class Normalizer:
    """Maps values to keys that are equal exactly if the values count as equal."""

    def __init__(self) -> None:
        self._numbers: set[Path] = set()
        self._booleans: set[Path] = set()

    def learn(self, values: Iterable[Any], path: Path = ()) -> None:
        """Record the fields that hold numbers or booleans. Both sides are learned before `key`."""
        for value in values:
            if type(value) is str:
                continue
            match value:
                case bool():
                    self._booleans.add(path)
                case int() | float() | Decimal():
                    self._numbers.add(path)
                case Mapping() | list() | tuple():
                    for name, item in _fields(value):
                        self.learn((item,), (*path, name))

    def key(self, value: Any, path: Path = ()) -> Hashable:
        if type(value) is not str:
            match value:
                case None:
                    return None
                case Mapping():
                    # Many encoders omit a field that is null.
                    return frozenset(
                        (name, self.key(item, (*path, name)))
                        for name, item in _fields(value)
                        if item is not None
                    )
                case list() | tuple():
                    return tuple(self.key(item, (*path, name)) for name, item in _fields(value))
            value = _scalar_text(value)
        if path in self._numbers and not value.isdigit() and _NUMBER.fullmatch(value):
            value = _plain_number(value)
        if path in self._booleans:
            value = _BOOLEANS.get(value, value)
        return value if len(value) < _SHORTEST_TIME else _standard_form(value)


def as_record(row: Any) -> Any:
    """Decode a string that holds a JSON record, as a cache or a queue stores it."""
    if isinstance(row, str) and row.startswith("{"):
        try:
            return parse_json(row)
        except ValueError, RecursionError:
            pass
    return row


def _fields(value: Any) -> Iterable[tuple[str, Any]]:
    if isinstance(value, Mapping):
        return ((str(name), item) for name, item in value.items())
    return (("[]", item) for item in value)


def _scalar_text(value: Any) -> str:
    match value:
        case bool():
            return "true" if value else "false"
        case HexBytes():
            return _bytes_text(bytes.fromhex(value))
        case bytes() | bytearray() | memoryview():
            return _bytes_text(bytes(value))
    return str(value)


def _bytes_text(value: bytes) -> str:
    """Return the text that bytes hold, or their hexadecimal digits if they hold none."""
    text = value.decode("utf-8", "surrogateescape")
    return text if "".join(text.split()).isprintable() else value.hex()


def _plain_number(text: str) -> str:
    digits = format(Decimal(text), "f")
    digits = digits.rstrip("0").rstrip(".") if "." in digits else digits
    return "0" if digits == "-0" else digits


def _standard_form(text: str) -> str:
    """Return one spelling for each UUID and for each time. A time without a zone is in UTC."""
    if _UUID.fullmatch(text):
        return text.replace("-", "").lower()
    if _TIME.fullmatch(text):
        try:
            moment = datetime.fromisoformat(text)
            return moment.replace(tzinfo=moment.tzinfo or UTC).astimezone(UTC).isoformat()
        except ValueError, OverflowError:
            pass
    return text

"""Reader of a JSON array of objects, or of JSON Lines, which keeps the line of each object."""

import json
import re
import sys
from collections.abc import Iterator
from functools import partial
from typing import Any

from planc_formats.case_files.records import (
    BadCaseFile,
    Record,
    Written,
    require_unique,
    variable_of,
    with_text,
)
from planc_vocabulary.decimals import parse_decimal

MAX_DEPTH = 20
_NEXT_ROW = re.compile(r"[^\s,\]]")
_SHAPE = 'write a list of objects, such as [{"item": "pen", "quantity": 1}]'


def json_records(text: str) -> Iterator[Record]:
    """Yield the objects of a file. Raises BadCaseFile."""
    line, start, end = 1, 0, 0
    try:
        if text.lstrip().startswith("["):
            json.loads(text)  # The loop does not check what separates the rows.
            end = text.index("[") + 1
        while found := _NEXT_ROW.search(text, end):
            line, start = line + text.count("\n", start, found.start()), found.start()
            decoder = json.JSONDecoder(
                object_pairs_hook=partial(_object, line), parse_float=_decimal
            )
            fields, end = decoder.raw_decode(text, start)
            if not isinstance(fields, dict):
                raise BadCaseFile(line, "the row is not an object", _SHAPE)
            _require_representable(fields, line)
            named = [(variable_of(key, line), value) for key, value in fields.items()]
            yield Record(line, _object(line, named))
    except json.JSONDecodeError as error:
        message = f"invalid JSON in column {error.colno}: {error.msg}"
        help = f"{_SHAPE}, without comments or trailing commas"
        raise BadCaseFile(error.lineno, message, help) from None
    except RecursionError, ValueError:
        message = "a value is nested too deeply, or a number is too long"
        raise BadCaseFile(line, message, "write it as a string") from None


def _decimal(text: str) -> Any:
    return with_text(parse_decimal(text), text)


def _object(line: int, pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    require_unique([name for name, _ in pairs], line)
    return dict(pairs)


def _require_representable(value: Any, line: int, depth: int = 0) -> None:
    if depth > MAX_DEPTH:
        message = f"a value is nested more than {MAX_DEPTH} levels deep"
        raise BadCaseFile(line, message, "write it as a string")
    match value:
        case dict() | list():
            for each in (*value, *value.values()) if isinstance(value, dict) else value:
                _require_representable(each, line, depth + 1)
        case Written():
            _require_representable(value.value, line)
        case int() | float() if not abs(value) <= sys.float_info.max:
            raise BadCaseFile(line, "a number is NaN or too large", "write it as a string")
        case str() if re.search("[\ud800-\udfff]", value):
            raise BadCaseFile(line, "a string has half of a surrogate pair", "write both halves")

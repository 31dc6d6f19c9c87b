"""JSON for the values of a plan and of a system, in which a number keeps every digit."""

import json
from decimal import Decimal
from typing import Any

from planc_vocabulary.decimals import LongNumber, parse_decimal, plain_number

DECODER = json.JSONDecoder(parse_float=parse_decimal)


def parse_json(text: str | bytes) -> Any:
    """Like `json.loads`. Raises ValueError and RecursionError."""
    if isinstance(text, str):
        return DECODER.decode(text)
    return json.loads(text, parse_float=parse_decimal)


def json_text(value: Any, **options: Any) -> str:
    """Like `json.dumps` without `indent`, which would write a long number as its float."""
    if LongNumber.exists and _has_long_number(value):
        return _in_parts(value, options)
    try:
        return json.dumps(value, **options)
    except TypeError:
        if not _has_long_number(value):
            raise
    return _in_parts(value, options)


def _has_long_number(value: Any) -> bool:
    if isinstance(value, dict | list | tuple):
        return any(map(_has_long_number, value.values() if isinstance(value, dict) else value))
    return isinstance(value, LongNumber | Decimal)


def _in_parts(value: Any, options: dict[str, Any]) -> str:
    comma, colon = options.get("separators", (", ", ": "))
    value = plain_number(value)
    if isinstance(value, LongNumber):
        return repr(value)
    if not _has_long_number(value):
        return json.dumps(value, **options)
    if not isinstance(value, dict):
        return f"[{comma.join(_in_parts(each, options) for each in value)}]"
    names = sorted(value) if options.get("sort_keys") else value
    fields = (f"{_name(each, options)}{colon}{_in_parts(value[each], options)}" for each in names)
    return f"{{{comma.join(fields)}}}"


def _name(name: Any, options: dict[str, Any]) -> str:
    return json.dumps(name if isinstance(name, str) else json.dumps(name), **options)

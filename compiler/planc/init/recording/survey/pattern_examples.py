"""Generator of short strings that are likely to match a regular expression."""

import re
import string
import warnings
from collections.abc import Iterator
from re import _compiler, _parser  # type: ignore[attr-defined]
from typing import Any

_ALPHABET = string.ascii_lowercase + "1234567890" + string.ascii_uppercase + string.punctuation
_MAX_LENGTH = 200


def matching_strings(pattern: str, shortest: int) -> Iterator[str]:
    """Yield candidates of increasing length. Lookarounds are ignored, so validate them."""
    try:
        with warnings.catch_warnings(action="ignore"):
            parsed = _parser.parse(pattern)
    except re.error, OverflowError, RecursionError:
        return
    for repeats in sorted({1, 3, 8, *range(max(shortest - 8, 1), shortest + 1)}):
        yield _text(parsed, repeats)
    # Rules for passwords are lookaheads that ask for each class of characters.
    yield "Example-1234!".ljust(shortest, "x")


def _text(parsed: Any, repeats: int) -> str:
    text = ""
    for operator, argument in parsed:
        match operator.name:
            case "LITERAL":
                text += chr(argument)
            case "IN" | "ANY" | "NOT_LITERAL":
                one = _compiler.compile(_parser.SubPattern(parsed.state, [(operator, argument)]))
                text += next(filter(one.match, f"{_ALPHABET} "), "")
            case "BRANCH":
                text += _text(argument[1][0], repeats)
            case "SUBPATTERN":
                text += _text(argument[-1], repeats)
            case "MAX_REPEAT" | "MIN_REPEAT":
                low, high, body = argument
                times = max(low, min(high, repeats) if low or repeats > 1 else 0)
                text += _text(body, repeats) * min(times, _MAX_LENGTH)
    return text[:_MAX_LENGTH]

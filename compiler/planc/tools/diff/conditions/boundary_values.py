"""Generator of boundary values on which `planc diff` evaluates two versions of a condition to find
which is stricter.

All values between two consecutive constants behave alike, so one of them represents the interval.
Likewise, `pattern_automata` provides one string for each combination of searches that succeed.
"""

import math
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import combinations, pairwise
from typing import Any

from planc.tools.diff.conditions import pattern_automata
from planc.tools.diff.normalization.canonical_form import Form
from planc_formats.json_schema.normal_form import is_number

UNKNOWN: Any = sentinel("UNKNOWN")
"""Represents a value that is only known at run time."""
MEASURED = "what is measured"
"""The head of the form that represents a measure of the run. The measure's type follows it."""
_MOST_PARTS = 10
"""A list can have any subset of the values that are sought in it."""
_TEXT_FUNCTIONS = ("lower", "upper", "text", "decode", "log", "file", "str", "url", "endpoint")


@dataclass
class Comparands:
    """The constants and patterns with which one subject is compared."""

    constants: list[Any] = field(default_factory=list)
    patterns: list[pattern_automata.Pattern] = field(default_factory=list)
    parts: list[Any] = field(default_factory=list)
    """The values that `in` or `contains` searches for in the subject."""


@dataclass(frozen=True)
class RandomRange:
    """A value that is drawn at random between two bounds each time."""

    low: float
    high: float


# --- constants ------------------------------------------------------------------------------------


def constant_of(form: Form) -> Any:
    """Return the value of a constant form, or UNKNOWN."""
    match form:
        case ("=", _, value):
            return value
        case ("Interval", *rows):
            return _random_range(
                *(constant_of(dict(rows)[name]) for name in ("low", "high")), spread=False
            )
        case ("Spread", *rows):
            return _random_range(
                *(constant_of(dict(rows)[name]) for name in ("center", "spread")), spread=True
            )
        case ("ListOf", *_):
            found = [constant_of(each) for each in items(form)]
            return UNKNOWN if any(each is UNKNOWN for each in found) else found
        case ("RecordOf", *rows):
            fields = {name: constant_of(value) for name, value in dict(rows)["fields"]}
            is_known = all(isinstance(k, str) and v is not UNKNOWN for k, v in fields.items())
            return fields if is_known else UNKNOWN
    return UNKNOWN


def _random_range(a: Any, b: Any, *, spread: bool) -> Any:
    if not is_number(a) or not is_number(b):
        return UNKNOWN
    return RandomRange(a - b, a + b) if spread else RandomRange(a, b)


def items(form: Form) -> tuple[Form, ...]:
    return tuple(dict(form[1:])["items"])


# --- boundary values ---


def boundary_values(form: Form, seen: Comparands) -> list[Any] | None:
    """Return values that stand for all values of a subject, or None if no short list does."""
    constants = [*_bounds(each) for each in seen.constants]
    numbers = {each for each in constants if is_number(each)}
    found: list[Any] = list(_numeric_boundaries(numbers, *_range(form))) if numbers else []
    others = [each for each in constants if not is_number(each)]
    words = [each for each in others if isinstance(each, str)]
    if seen.parts or seen.patterns:
        # A search also accepts a number or a record, whose text no other constant predicts.
        is_only_text = all(isinstance(each, str | None) for each in constants)
        if not is_only_text or (searched := _searched_values(form, seen, words)) is None:
            return None
        found += searched
    if words or None in others:
        found += [*words, "~" + max(words, key=len, default="")]
    found += [each for each in others if not isinstance(each, str)]
    if any(isinstance(each, list | dict) for each in others):
        found.append(others)  # It equals none of them, so `==` can be false.
    if any(isinstance(each, bool) for each in others):
        found += [True, False, *([] if _is_condition(form) else [None])]
    return list({(type(each), repr(each)): each for each in found}.values())


def _searched_values(form: Form, seen: Comparands, words: list[str]) -> list[Any] | None:
    """Return a value for each combination of searches that can succeed."""
    parts = list({repr(each): each for each in seen.parts}.values())
    may_be_list = bool(parts) and not _is_text(form)
    if may_be_list and (seen.patterns or len(parts) > _MOST_PARTS):
        return None
    literals = [re.escape(str(each)) for each in parts]
    literals += [rf"\A(?:{'|'.join(map(re.escape, words))})\Z"] if words else []
    texts = pattern_automata.witnesses([*seen.patterns, *((each, 0) for each in literals)])
    if texts is None or not may_be_list:
        return texts
    return [*texts, *(list(e) for size in range(len(parts) + 1) for e in combinations(parts, size))]


def _bounds(value: Any) -> tuple[Any, ...]:
    return (value.low, value.high) if isinstance(value, RandomRange) else (value,)


def _numeric_boundaries(
    numbers: set[float], low: float, high: float, is_integer: bool
) -> Iterator[float]:
    """Yield the numbers, one below, one above and one between each pair, within the valid range."""
    points = sorted(numbers)
    steps = [points[0] - 1, *points, points[-1] + 1]
    between = [(a + b) / 2 for a, b in pairwise(steps)]
    if is_integer:
        neighbours = {math.floor(each) + step for each in points for step in (-1, 0, 1, 2)}
        steps, between = sorted(neighbours), []
    yield from sorted({each for each in (*steps, *between, low, high)
                       if low <= each <= high and math.isfinite(each)})  # fmt: skip


def _range(form: Form) -> tuple[float, float, bool]:
    """Return the valid range of a subject, and whether it is an integer."""
    match form:
        case ("apart", *_):
            return (-1, 1, True)
        case ("apply", "count" | "len", *_):
            return (0, math.inf, True)
        case ("Member", *rows) if dict(rows).get("field") == "status":
            return (0, math.inf, True)
        case (str() as head, "percent", _) if head == MEASURED:
            return (0, 1, False)
        case (str() as head, "duration" | "rate", _) if head == MEASURED:
            return (0, math.inf, False)
    return (-math.inf, math.inf, False)


def _is_text(form: Form) -> bool:
    match form:
        case ("Member", *rows):
            return bool(dict(rows).get("field") == "text")
        case ("Element", *rows):
            owner = dict(rows)["value"]
            return owner[0] == "Member" and dict(owner[1:]).get("field") == "headers"
        case ("apply", function, *_):
            return function in _TEXT_FUNCTIONS
    return bool(form[0] in ("template", "line"))


def _is_condition(form: Form) -> bool:
    """Return whether a form represents an opaque condition."""
    return bool(form and form[0] in ("matches", "in"))

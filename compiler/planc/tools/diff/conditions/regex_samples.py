"""Generator of matching and nearly matching sample strings, with which `planc diff` compares two
regular expressions.

The comparison searches for a string on which two patterns disagree. Such a string proves a
difference, but its absence does not prove equivalence. A pattern that could backtrack for long on a
short string is not evaluated.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from importlib import import_module
from itertools import permutations
from typing import Any

LONGEST = 40
"""The maximum length of a sample."""
_MAX_PARSES = 20_000
"""The maximum number of ways in which a pattern may match a sample. More would take too long."""
_MAX_SAMPLES = 60
_MAX_CONCATENATED = 12
"""The number of samples that are concatenated pairwise."""
_ANY = "~"
_PLAIN = ("", _ANY, "a", "0")
"""Strings that few patterns treat specially."""
_VARIATIONS: tuple[Callable[[str], str], ...] = (
    lambda text: _ANY + text,
    lambda text: text + _ANY,
    lambda text: f"{_ANY}\n{text}",
    lambda text: f"{text}\n",
    lambda text: text + text,
    lambda text: f"{text}{_ANY}{text}",
    str.swapcase,
)
"""Variations of a matching string, which reveal anchors and case sensitivity."""
_CATEGORIES = {
    "CATEGORY_DIGIT": "07", "CATEGORY_NOT_DIGIT": "a~", "CATEGORY_SPACE": " ",
    "CATEGORY_NOT_SPACE": "a0~", "CATEGORY_WORD": "a0_", "CATEGORY_NOT_WORD": "~ ",
}  # fmt: skip


def matches(pattern: str, text: str, flags: int = 0) -> bool:
    """Return whether a pattern occurs in a string, like the `matches` operator of plans."""
    return re.search(pattern, text, flags) is not None


def examples(patterns: Iterable[str], words: Iterable[str] = ()) -> list[str]:
    """Return strings on which different patterns are likely to disagree, including `words`."""
    found = [*([word] for word in words), *map(samples, patterns)]
    first = list(dict.fromkeys(each[0] for each in found if each))
    mixed = ["".join(first), *("".join(first[:i] + first[i + 1 :]) for i in range(len(first)))]
    mixed += [one + other for one, other in permutations(first[:_MAX_CONCATENATED], 2)]
    bases = [*each[:8] for each in found]
    variations = [f(each) for each in bases for f in _VARIATIONS]
    texts = [*(text for each in found for text in each), *mixed, *variations, *_PLAIN]
    whole = {each[0] for each in found if each}
    return list(dict.fromkeys(text for text in texts if len(text) <= LONGEST or text in whole))


def samples(pattern: str) -> list[str]:
    """Return a string that matches a pattern, and variants that each differ from it in one
    position.
    """
    generated = _sequence(_parsed(pattern))
    return list(dict.fromkeys(generated))[:_MAX_SAMPLES]


def is_cheap(pattern: str) -> bool:
    """Return whether a pattern can be evaluated quickly on short strings."""
    try:
        return _count_parses(_parsed(pattern)) <= _MAX_PARSES
    except re.error, RecursionError, OverflowError:
        return False


def _parsed(pattern: str) -> Any:
    """Parse a pattern with Python's own regular expression parser."""
    return import_module("re._parser").parse(pattern)


# --- sample generation ---


def _sequence(items: Iterable[Any]) -> list[str]:
    """Vary one item at a time, so that long patterns also have few samples."""
    parts = [options for item in items if (options := _options(*item))]
    base = [options[0] for options in parts]
    generated = ["".join(base)]
    for i, options in enumerate(parts):
        generated += ["".join([*base[:i], each, *base[i + 1 :]]) for each in options[1:]]
    return generated


def _options(op: Any, argument: Any) -> list[str]:
    match str(op):
        case "LITERAL":
            return [chr(argument)]
        case "NOT_LITERAL":
            return [_ANY if argument != ord(_ANY) else "a"]
        case "ANY":
            return [_ANY, "a"]
        case "IN":
            return list(_members(argument))
        case "BRANCH":
            return [*_sequence(each) for each in argument[1]]
        case "SUBPATTERN":
            return _sequence(argument[-1])
        case "ATOMIC_GROUP":
            return _sequence(argument)
        case "MAX_REPEAT" | "MIN_REPEAT" | "POSSESSIVE_REPEAT":
            return _repeated(*argument)
    return []


def _repeated(min_count: int, max_count: int, inner: Any) -> list[str]:
    options = _sequence(inner)
    max_count = min(int(max_count), LONGEST)
    numbers = dict.fromkeys((min_count, min(min_count + 1, max_count), max_count))
    generated = [options[0] * number for number in numbers if number <= LONGEST]
    return [*generated, *(each * max(min_count, 1) for each in options[1:] if max_count)] or [""]


def _members(argument: Sequence[Any]) -> Iterator[str]:
    """Yield members of a character class: the bounds of its ranges, or some non-members if it is
    negated.
    """
    named = [*_class_members(str(op), value) for op, value in argument]
    if argument and str(argument[0][0]) == "NEGATE":
        yield from [each for each in (_ANY, "a", "0", " ", "Z") if each not in named] or [""]
        return
    yield from dict.fromkeys(named)


def _class_members(op: str, value: Any) -> Iterable[str]:
    match op:
        case "LITERAL":
            return (chr(value),)
        case "RANGE":
            return (chr(value[0]), chr((value[0] + value[1]) // 2), chr(value[1]))
        case "CATEGORY":
            return _CATEGORIES.get(str(value), "")
    return ()


# --- cost estimation ---


def _count_parses(items: Iterable[Any]) -> float:
    """Return an upper bound on the number of ways in which a pattern can match a sample."""
    number = 1.0
    for op, argument in items:
        match str(op):
            case "BRANCH":
                number *= sum(_count_parses(each) for each in argument[1])
            case "SUBPATTERN":
                number *= _count_parses(argument[-1])
            case "ATOMIC_GROUP":
                number *= _count_parses(argument)
            case "ASSERT" | "ASSERT_NOT":
                number *= _count_parses(argument[1])
            case "MAX_REPEAT" | "MIN_REPEAT" | "POSSESSIVE_REPEAT":
                min_count, max_count, inner = argument
                max_count = min(int(max_count), LONGEST)
                each = _count_parses(inner)
                fixed = min_count == max_count and each == 1
                number *= (
                    1
                    if fixed
                    else (max_count - min(min_count, max_count) + 1) * min(each, 1e9) ** max_count
                )
            case "GROUPREF_EXISTS" | "GROUPREF":
                number *= 2
    return number

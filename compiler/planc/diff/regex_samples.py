"""Texts that tell patterns apart: some that each pattern matches, and some that it nearly does.

Whether one pattern matches all that another does is looked for, not proven: a text on which they
disagree is a proof, and these texts are chosen to find one. A pattern of which a short text could
take long is not tried at all.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from importlib import import_module
from itertools import permutations
from typing import Any

LONGEST = 40
"""Characters of a text that is tried."""
_MAX_PARSES = 20_000
"""Ways to read a text that a pattern may have; more take too long to go through."""
_MAX_SAMPLES = 60
_MIXED = 12
"""Texts of which each is put before and behind each other one."""
_ANY = "~"
_PLAIN = ("", _ANY, "a", "0")
"""What hardly any pattern is about."""
_NEIGHBOURS: tuple[Callable[[str], str], ...] = (
    lambda text: _ANY + text,
    lambda text: text + _ANY,
    lambda text: f"{_ANY}\n{text}",
    lambda text: f"{text}\n",
    lambda text: text + text,
    lambda text: f"{text}{_ANY}{text}",
    str.swapcase,
)
"""Texts near one that matches: an anchor or the case may make them others."""
_CATEGORIES = {
    "CATEGORY_DIGIT": "07", "CATEGORY_NOT_DIGIT": "a~", "CATEGORY_SPACE": " ",
    "CATEGORY_NOT_SPACE": "a0~", "CATEGORY_WORD": "a0_", "CATEGORY_NOT_WORD": "~ ",
}  # fmt: skip


def matches(pattern: str, text: str, flags: int = 0) -> bool:
    """Say whether a pattern is found in a text, as `matches` of a plan looks for it."""
    return re.search(pattern, text, flags) is not None


def examples(patterns: Iterable[str], words: Iterable[str] = ()) -> list[str]:
    """Return texts on which different patterns are likely to disagree; `words` are among them."""
    found = [*([word] for word in words), *map(samples, patterns)]
    first = list(dict.fromkeys(each[0] for each in found if each))
    mixed = ["".join(first), *("".join(first[:i] + first[i + 1 :]) for i in range(len(first)))]
    mixed += [one + other for one, other in permutations(first[:_MIXED], 2)]
    bases = [text for each in found for text in each[:8]]
    around = [f(each) for each in bases for f in _NEIGHBOURS]
    texts = [*(text for each in found for text in each), *mixed, *around, *_PLAIN]
    whole = {each[0] for each in found if each}
    return list(dict.fromkeys(text for text in texts if len(text) <= LONGEST or text in whole))


def samples(pattern: str) -> list[str]:
    """Return texts that a pattern matches: one, and others that differ from it in one place."""
    made = _sequence(_parsed(pattern))
    return list(dict.fromkeys(made))[:_MAX_SAMPLES]


def is_cheap(pattern: str) -> bool:
    """Say whether a pattern can be tried on short texts without taking long."""
    try:
        return _count_parses(_parsed(pattern)) <= _MAX_PARSES
    except (re.error, RecursionError, OverflowError):
        return False


def _parsed(pattern: str) -> Any:
    """Return the tree that Python's own compiler of patterns makes of one."""
    return import_module("re._parser").parse(pattern)


# --- what a part can be ---------------------------------------------------------------------------


def _sequence(items: Iterable[Any]) -> list[str]:
    """Vary one part at a time, so that long patterns have few samples, too."""
    parts = [options for item in items if (options := _options(*item))]
    base = [options[0] for options in parts]
    made = ["".join(base)]
    for i, options in enumerate(parts):
        made += ["".join([*base[:i], each, *base[i + 1 :]]) for each in options[1:]]
    return made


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
            return [text for each in argument[1] for text in _sequence(each)]
        case "SUBPATTERN":
            return _sequence(argument[-1])
        case "ATOMIC_GROUP":
            return _sequence(argument)
        case "MAX_REPEAT" | "MIN_REPEAT" | "POSSESSIVE_REPEAT":
            return _repeated(*argument)
    return []


def _repeated(least: int, most: int, inner: Any) -> list[str]:
    options = _sequence(inner)
    most = min(int(most), LONGEST)
    numbers = dict.fromkeys((least, min(least + 1, most), most))
    made = [options[0] * number for number in numbers if number <= LONGEST]
    return [*made, *(each * max(least, 1) for each in options[1:] if most)] or [""]


def _members(argument: Sequence[Any]) -> Iterator[str]:
    """Yield characters of a class: the ends of its ranges, or some that a negated one leaves."""
    named = [text for op, value in argument for text in _of_class(str(op), value)]
    if argument and str(argument[0][0]) == "NEGATE":
        yield from [each for each in (_ANY, "a", "0", " ", "Z") if each not in named] or [""]
        return
    yield from dict.fromkeys(named)


def _of_class(op: str, value: Any) -> Iterable[str]:
    match op:
        case "LITERAL":
            return (chr(value),)
        case "RANGE":
            return (chr(value[0]), chr((value[0] + value[1]) // 2), chr(value[1]))
        case "CATEGORY":
            return _CATEGORIES.get(str(value), "")
    return ()


# --- what it may cost -----------------------------------------------------------------------------


def _count_parses(items: Iterable[Any]) -> float:
    """Return in how many ways a text of that length can be read, at most."""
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
                least, most, inner = argument
                most = min(int(most), LONGEST)
                each = _count_parses(inner)
                fixed = least == most and each == 1
                number *= 1 if fixed else (most - min(least, most) + 1) * min(each, 1e9) ** most
            case "GROUPREF_EXISTS" | "GROUPREF":
                number *= 2
    return number

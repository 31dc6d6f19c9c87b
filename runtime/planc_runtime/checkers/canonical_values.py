"""Normalization of values, so that checkers treat equivalent forms such as 7 and "7" as equal.

Values travel through protocols that may support only strings, so 7 and "7" are the same value to a
key-value store behind HTTP or Redis. Checkers therefore compare scalars by their string form and
other values by structure. This misses a store that confuses the two, but it avoids false alarms for
every store that keeps strings.
"""

from collections.abc import Hashable
from typing import Any

from planc_runtime.interfaces.text_conversion import bytes_text, scalar_text
from planc_vocabulary.decimals import plain_number


def canonical(value: Any) -> Hashable:
    """Return a hashable form in which values are equal exactly when a checker treats them as equal.

    None stays None. It is the value of a key that was never written or was deleted.
    """
    kind = value.__class__
    if kind is str or value is None:
        return value  # type: ignore[no-any-return]
    if kind is int:
        return str(value)
    match value := plain_number(value):
        case str():
            return value
        case bool() | int() | float():
            return scalar_text(value)
        case bytes():
            return bytes_text(value)
        case dict():
            items = ((str(key), canonical(item)) for key, item in value.items())
            return tuple(sorted(items, key=lambda item: item[0]))
        case set() | frozenset():
            return frozenset(canonical(item) for item in value)
        case list() | tuple():
            return tuple(canonical(item) for item in value)
        case _:
            return repr(value)

"""Vectorized conversion of a history's values to integer arrays, for the fast paths of the
linearizability checker. Clients often read integers back as strings.

All strings are joined and parsed as one array of digits. That is several times faster than looking
up each value in a dictionary.
"""

import struct
from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from planc_runtime.checkers.canonical_values import canonical

Numbers = NDArray[np.int64]
NOTHING = 0
"""The value ID of a key that was never written."""
BLANK = -(1 << 63)
"""The sentinel for None in an integer column."""
_DIGITS = 18
"""The number of decimal digits that always fit in 64 bits."""
_POWERS_OF_TEN = np.append(10 ** np.arange(_DIGITS, dtype=np.int64), 0)
"""The weight of each digit position. The last entry is the weight of the separating comma."""


class NotIntegers(Exception):
    """Some value is neither an integer nor the canonical decimal form of one."""


def column(numbers: Sequence[int]) -> Numbers:
    """Convert integers to a column, three times faster than numpy does. Raises struct.error."""
    return np.frombuffer(struct.pack(f"{len(numbers)}q", *numbers), np.int64)


def integers(values: Sequence[Any]) -> Numbers:
    """Return the values as integers, with BLANK for None.

    Raises NotIntegers if a value is not equal to any integer.
    """
    try:
        if values and type(values[0]) is int:
            return _from_integers(values)
        return _parse_digits(values)
    except TypeError, struct.error:
        pass
    try:
        return _parse_digits([canonical(value) for value in values])
    except TypeError:
        raise NotIntegers from None


def _from_integers(values: Sequence[Any]) -> Numbers:
    if set(map(type, values)) != {int}:
        raise TypeError
    numbers = column(values)
    if int(numbers.min()) == BLANK:
        raise NotIntegers
    return numbers


def _parse_digits(values: Sequence[Any]) -> Numbers:
    """Parse strings that are canonical decimal integers.

    Raises TypeError if a value is neither a string nor None.
    """
    if not values:
        return np.zeros(0, np.int64)
    joined = ",".join([value or "" for value in values]).encode(errors="replace") + b","
    digits = np.frombuffer(joined, np.uint8)
    ends = np.flatnonzero(digits == ord(","))
    starts = np.concatenate(([0], ends[:-1] + 1))
    lengths = ends - starts
    blank = lengths == 0
    if len(ends) != len(values) or any(
        values[row] is not None for row in np.flatnonzero(blank).tolist()
    ):
        raise NotIntegers
    digits = digits - np.uint8(ord("0"))
    leading = digits[starts[~blank]]
    zeros = (leading == 0) & (lengths[~blank] > 1)
    digits[ends] = 0
    if lengths.max() > _DIGITS or int(digits.max()) > 9 or bool(zeros.any()):
        raise NotIntegers
    # The position of each digit, counted from the end of its string. A comma has weight zero.
    places = np.repeat(ends, lengths + 1) - np.arange(len(digits)) - 1
    numbers = np.add.reduceat(digits * _POWERS_OF_TEN[places], starts)
    numbers[blank] = BLANK
    return numbers


def dense(columns: Sequence[Numbers]) -> tuple[list[Numbers], int]:
    """Map integers to compact IDs, and BLANK to NOTHING. Also return an upper bound on the IDs."""
    joined = np.concatenate(columns)
    blank = joined == BLANK
    known = joined[~blank]
    if not len(known):
        return [np.full(len(each), NOTHING, np.int64) for each in columns], NOTHING + 1
    least, most = int(known.min()), int(known.max())
    if most - least < 4 * len(known) + 1000:
        joined -= least - NOTHING - 1
        bound = most - least + NOTHING + 2
    else:
        found, numbers = np.unique(known, return_inverse=True)
        joined[~blank] = numbers + NOTHING + 1
        bound = len(found) + NOTHING + 1
    joined[blank] = NOTHING
    return np.split(joined, np.cumsum([len(each) for each in columns])[:-1]), bound

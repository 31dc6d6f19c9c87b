"""Values that are integers, as integers where they are written and often as text where they come
back.

Such texts are read all at once, as the digits of one long text, which is several times as fast as
looking up one value after the other.
"""

from __future__ import annotations

import struct
from collections.abc import Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from planc_runtime.checkers.values import canonical

Numbers = NDArray[np.int64]
NOTHING = 0
"""The number of the value of a key that was never written."""
BLANK = -(1 << 63)
"""Stands for nothing among integers."""
_DIGITS = 18
"""So many always fit in a column."""
_TENS = np.append(10 ** np.arange(_DIGITS, dtype=np.int64), 0)
"""What a digit is worth at each place; the last one is that of the comma behind a number."""


class NotIntegers(Exception):
    """Some values are neither integers nor written just as those are."""


def column(numbers: Sequence[int]) -> Numbers:
    """Return integers as a column, three times as fast as numpy does; raises struct.error."""
    return np.frombuffer(struct.pack(f"{len(numbers)}q", *numbers), np.int64)


def integers(values: Sequence[Any]) -> Numbers:
    """Return the integers that values stand for, and BLANK where there is none.

    Raises NotIntegers where a value differs from all integers.
    """
    try:
        if values and type(values[0]) is int:
            return _of_integers(values)
        return _of_digits(values)
    except (TypeError, struct.error):
        pass
    try:
        return _of_digits([canonical(value) for value in values])
    except TypeError:
        raise NotIntegers from None


def _of_integers(values: Sequence[Any]) -> Numbers:
    if set(map(type, values)) != {int}:
        raise TypeError
    numbers = column(values)
    if int(numbers.min()) == BLANK:
        raise NotIntegers
    return numbers


def _of_digits(values: Sequence[Any]) -> Numbers:
    """Return the integers that texts stand for; each must be written just as its integer is.

    Raises TypeError where there is anything but text and nothing.
    """
    if not values:
        return np.zeros(0, np.int64)
    together = ",".join([value or "" for value in values]).encode(errors="replace") + b","
    digits = np.frombuffer(together, np.uint8)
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
    # The place of each digit, counted from the end of its own text; a comma counts as nothing.
    places = np.repeat(ends, lengths + 1) - np.arange(len(digits)) - 1
    numbers = np.add.reduceat(digits * _TENS[places], starts)
    numbers[blank] = BLANK
    return numbers


def dense(columns: Sequence[Numbers]) -> tuple[list[Numbers], int]:
    """Return numbers that are no larger than they must be, NOTHING for BLANK, and a bound."""
    told = np.concatenate(columns)
    blank = told == BLANK
    known = told[~blank]
    if not len(known):
        return [np.full(len(each), NOTHING, np.int64) for each in columns], NOTHING + 1
    least, most = int(known.min()), int(known.max())
    if most - least < 4 * len(known) + 1000:
        told -= least - NOTHING - 1
        bound = most - least + NOTHING + 2
    else:
        found, numbers = np.unique(known, return_inverse=True)
        told[~blank] = numbers + NOTHING + 1
        bound = len(found) + NOTHING + 1
    told[blank] = NOTHING
    return np.split(told, np.cumsum([len(each) for each in columns])[:-1]), bound

"""The common prefix of two sequences. `os.path.commonprefix`, which found it, is deprecated."""

from collections.abc import Iterable
from itertools import takewhile
from operator import eq


def common_prefix_length(one: Iterable[object], other: Iterable[object]) -> int:
    """Return the number of leading items in which two sequences are equal."""
    return sum(takewhile(bool, map(eq, one, other, strict=False)))

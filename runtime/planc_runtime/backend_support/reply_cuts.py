"""Choice of the byte at which a reply is cut short, without knowledge of its protocol."""

from collections.abc import Iterable
from random import Random

GATHERING = 0.01
"""Seconds for which a reply is held back. Many servers write a head first and the body after it."""


def cut_position(segment_ends: Iterable[int], random: Random) -> int:
    """Return how many bytes arrive of a reply whose segments end at these offsets.

    Half of the cuts halve the last segment, since a short body would otherwise seldom be hit.
    """
    *_, start, end = sorted({0, *segment_ends})
    return (start + end) // 2 if end == 1 or random.random() < 0.5 else random.randrange(1, end)

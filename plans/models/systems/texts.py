"""A text generator for models of any size."""

from __future__ import annotations

from itertools import cycle, islice

WORDS = [
    "once",
    "upon",
    "a",
    "midnight",
    "dreary",
    "while",
    "I",
    "pondered",
    "weak",
    "and",
    "weary",
    "nevermore",
]


def poem(words: int) -> str:
    return " ".join(islice(cycle(WORDS), words))

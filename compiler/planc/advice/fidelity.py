"""Comparison of a suggestion with the line that it replaces."""

from __future__ import annotations

import re
from collections import Counter

from planc.diagnostics.spelling import distance

_TOKEN = re.compile(r"\d[\d_.]*\d|\d|[^\W\d]\w*|[<>!]")
_VALUE = re.compile(r"\bn\d+\b|(?<![\w.,])\d+(?:\.\d+)?(?=[a-zA-Z%/]{1,3}\b|%)")
_CONNECTIVES = frozenset(
    {"of", "on", "for", "by", "to", "is", "and", "the", "port", "links", "times", "expect",
     "assert", "let", "call", "http", "json", "scenario", "that", "be", "should"}
)  # fmt: skip


def keeps_values(line: str, suggestion: str) -> bool:
    """Return whether a suggestion still has the nodes and the amounts of a line."""
    return all(value in suggestion for value in _VALUE.findall(line))


def is_respelling(line: str, suggestion: str) -> bool:
    """Return whether the two differ only in punctuation, case, connectives or one wrong letter."""
    before, after = (
        Counter(word for word in _TOKEN.findall(each.lower()) if word not in _CONNECTIVES)
        for each in (line, suggestion)
    )
    removed, added = list((before - after).elements()), list((after - before).elements())
    if len(removed) == len(added) == 1:
        old, new = removed[0], added[0]
        return (old + new).isalpha() and len(old) > 4 and distance(old, new) == 1
    return not removed and not added

"""Sets of terminal names that the parser and the formatter share."""

from __future__ import annotations


def kinds(names: str) -> frozenset[str]:
    """Return the set of terminals in a space-separated list."""
    return frozenset(names.split())


SOFT_NAMES = kinds(
    "CALL HTTP EXEC PYTHON HISTORY NO SOME MEAN MAX MIN ERROR SEND SHARE MEMORY OPEN INCREASE RATE"
    " REACHED"
)
"""Keywords that start an expectation and are names elsewhere. See the rule `soft_name`."""

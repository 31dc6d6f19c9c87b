"""Enumeration of the outcomes of a client operation: ok, failed or unknown."""

from __future__ import annotations

from enum import StrEnum

UNCONFIRMED = frozenset({"202", "304"})
"""Errors of unknown operations that got a successful response: 202 does not say that the work is
done, and 304 does not carry the value."""


class Outcome(StrEnum):
    OK = "ok"
    FAIL = "fail"
    """The operation certainly did not happen."""
    UNKNOWN = "unknown"
    """The operation may have happened, or may still happen, at any time after its invocation."""

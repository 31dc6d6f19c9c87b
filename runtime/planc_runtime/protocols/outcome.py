"""How an operation ended, as far as its client can know."""

from __future__ import annotations

from enum import StrEnum

UNCONFIRMED = frozenset({"202", "304"})
"""Errors of unknown operations that got a successful response: 202 does not say that the work is
done, and 304 does not carry the value."""


class Outcome(StrEnum):
    OK = "ok"
    FAIL = "fail"
    """Certainly did not happen."""
    UNKNOWN = "unknown"
    """May have happened, or may still happen, at any time after its invocation."""

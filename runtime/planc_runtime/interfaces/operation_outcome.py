"""Enumeration of the outcomes of a client operation: ok, failed or unknown."""

from enum import StrEnum


class Outcome(StrEnum):
    OK = "ok"
    FAIL = "fail"
    """The operation certainly did not happen."""
    UNKNOWN = "unknown"
    """The operation may have happened, or may still happen, at any time after its invocation."""

"""A custom model of a semaphore for the linearizability checker."""

from __future__ import annotations

from typing import Any

PERMITS = 3


def semaphore(taken: int | None, operation: Any) -> Any:
    """Return the permits held after an operation, or NotImplemented if it is illegal."""
    taken = taken or 0
    if operation.f == "take":
        return taken + 1 if taken < PERMITS else NotImplemented
    return taken - 1 if taken > 0 else NotImplemented

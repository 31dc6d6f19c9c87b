"""A checker that compares the audit log with the client history."""

from __future__ import annotations

from typing import Any


def complete(history: Any, entries: list[dict[str, Any]]) -> bool:
    """Check that every completed request has an entry, and that entries are in real-time order."""
    number = {entry["request"]: entry["number"] for entry in entries}
    answered = [o for o in history if o.outcome == "ok" or o.error == "403"]
    assert answered, "nobody was answered"
    for operation in answered:
        assert operation.args[-1] in number, f"there is no entry for {operation}"
    last = 0.0
    # A request that began after another one ended must be logged after it.
    ended = sorted(answered, key=lambda o: number[o.args[-1]])
    for operation in ended:
        assert operation.completed > last, f"the entry of {operation} stands too late"
        last = max(last, operation.invoked)
    return True

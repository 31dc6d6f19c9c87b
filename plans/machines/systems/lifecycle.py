"""A model of the legal state transitions of a virtual machine, for the checker."""

from __future__ import annotations

from typing import Any

CHANGES = {
    ("created", "start"): "running",
    ("running", "pause"): "paused",
    ("paused", "resume"): "running",
    ("running", "stop"): "stopped",
    ("paused", "stop"): "stopped",
    ("stopped", "start"): "running",
}


def lifecycle(state: str | None, operation: Any) -> Any:
    """Return the state after a transition, or NotImplemented if it is illegal."""
    return CHANGES.get((state or "created", operation.f), NotImplemented)

"""A worker's object store: its copy of the history, and objects that cannot be sent to the
engine.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from planc_runtime.engine.workshop import wire
from planc_runtime.engine.workshop.references import (
    kept_again,
    node_again,
    operation_at,
    the_history,
)
from planc_runtime.engine.workshop.seen import Kept, NodeSeen
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.operation_outcome import Outcome

_LONGEST = 300


class Shelf:
    def __init__(self) -> None:
        self._history = History()
        self._kept: list[Any] = []
        self.names = {
            the_history.__name__: lambda: self._history,
            operation_at.__name__: self._history.operations.__getitem__,
            kept_again.__name__: self._kept.__getitem__,
        }

    def learn(self, operations: Sequence[tuple[Any, ...]]) -> None:
        """Add new operations to the history, and update those that have completed."""
        for fields in operations:
            operation = Operation(*fields)
            operation.outcome = Outcome(operation.outcome)
            if operation.index == len(self._history):
                self._history.operations.append(operation)
                continue
            # Update in place, so that existing references see the outcome.
            known = self._history[operation.index]
            for name in Operation.__slots__:
                setattr(known, name, getattr(operation, name))

    def reduce(self, thing: Any) -> Any:
        """Return how an object is pickled for the engine. See `Pickler.reducer_override`."""
        if thing is self._history:
            return the_history, ()
        match thing:
            case Operation() if self._is_ours(thing):
                return operation_at, (thing.index,)
            case NodeSeen():
                return node_again, (thing.machine,)
        if wire.is_data(thing):
            return wire.copied(thing)
        if (same := wire.plain(thing)) is not None:
            return same
        self._kept.append(thing)
        kind = type(thing).__name__
        return Kept, (len(self._kept) - 1, kind, _said(thing))

    def _is_ours(self, operation: Operation) -> bool:
        known = 0 <= operation.index < len(self._history)
        return known and self._history[operation.index] is operation


def _said(thing: Any) -> str:
    try:
        return repr(thing)[:_LONGEST]
    except Exception:
        return f"<{type(thing).__name__}>"

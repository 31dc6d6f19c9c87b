"""A Python process's object store: its copy of the history, and objects that cannot be sent to the
engine.
"""

from collections.abc import Sequence
from typing import Any

from planc_runtime.engine.nodes.picklable_snapshots import NodeSnapshot, RemoteObject
from planc_runtime.engine.usercode import serialization
from planc_runtime.engine.usercode.pickle_references import (
    history_ref,
    node_ref,
    object_ref,
    operation_ref,
)
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass

_MAX_REPR = 300


class ObjectStore:
    def __init__(self) -> None:
        self._history = History()
        self._objects: list[Any] = []
        self.names = {
            history_ref.__name__: lambda: self._history,
            operation_ref.__name__: self._history.operations.__getitem__,
            object_ref.__name__: self._objects.__getitem__,
        }

    def learn(self, operations: Sequence[tuple[Any, ...]]) -> None:
        """Add new operations to the history, and update those that have completed."""
        for fields in operations:
            operation = Operation(*fields)
            operation.outcome = Outcome(operation.outcome)
            operation.error_class = operation.error_class and ReplyClass(operation.error_class)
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
            return history_ref, ()
        match thing:
            case Operation() if self._is_in_history(thing):
                return operation_ref, (thing.index,)
            case NodeSnapshot():
                return node_ref, (thing.machine,)
        if serialization.is_data(thing):
            return NotImplemented
        if (reduction := serialization.reduce_to_builtin(thing)) is not None:
            return reduction
        self._objects.append(thing)
        kind = type(thing).__name__
        return RemoteObject, (len(self._objects) - 1, kind, _safe_repr(thing))

    def _is_in_history(self, operation: Operation) -> bool:
        known = 0 <= operation.index < len(self._history)
        return known and self._history[operation.index] is operation


def _safe_repr(thing: Any) -> str:
    try:
        return repr(thing)[:_MAX_REPR]
    except Exception:
        return f"<{type(thing).__name__}>"

"""Types for a workload's generated operations, and the interface of rules that rewrite them."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from planc_runtime.history.columnar_buffer import Invocation
from planc_runtime.interfaces.client import Reply
from planc_vocabulary.operation_semantics import Meaning


@dataclass(frozen=True, eq=False, slots=True)
class OperationKind:
    """The data that all operations of one name share."""

    name: str
    meaning: Meaning
    invocation: Invocation
    """The history's descriptor. It includes the meaning only if the name does not imply it."""
    arguments: Callable[[int], tuple[Any, ...]]
    """Generates the arguments of the next operation for a process."""


GeneratedOperation = tuple[OperationKind, tuple[Any, ...]]
"""An operation kind and its arguments."""

Substitute = Callable[[str, Any, int], GeneratedOperation]
"""Generates an operation of the mix by its verb, for a given key and process.

If the mix has none to spare, it returns the operation that the rule was given.
"""


class Rule:
    """Adjusts generated operations based on earlier responses. It uses no random numbers."""

    def adjust(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        """Return the operation to send instead of the generated one."""
        return op

    def adjust_rival(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        """Like `adjust`, for an operation that should keep the key of its clump."""
        return self.adjust(op, process)

    def adjust_volley(self, op: GeneratedOperation, process: int) -> GeneratedOperation:
        """Like `adjust`, for an operation that a fault is about to interrupt."""
        return self.adjust(op, process)

    def ended(self, op: GeneratedOperation, process: int, reply: Reply) -> None:
        """Record the response to an operation that `adjust` returned."""

    def replaced(self, process: int, successor: int) -> None:
        """Record that a client continues as a new process after an unknown outcome.

        Within a flow this happens while the operation is in flight, which then ends as `successor`.
        """


def key_of(op: GeneratedOperation) -> Any:
    """Return the key of an operation, or None if it has none."""
    place = op[0].meaning.key
    return None if place is None else op[1][place]


def with_key(op: GeneratedOperation, key: Any) -> GeneratedOperation:
    """Return the same operation on another key."""
    kind, args = op
    pairs = zip(kind.meaning.roles, args, strict=True)
    return kind, tuple(key if role in ("key", "part") else arg for role, arg in pairs)


def reversed_transfer(
    transfer: GeneratedOperation, other: GeneratedOperation
) -> GeneratedOperation:
    """Return a transfer in the opposite direction, which takes the same locks in another order."""
    roles = transfer[0].meaning.roles
    given = dict(zip(roles, transfer[1], strict=True))
    ends = {"key": given["target"], "target": given.get("key", given["target"])}
    return other[0], tuple(ends.get(role, arg) for role, arg in zip(roles, other[1], strict=True))


def keys_of(op: GeneratedOperation) -> list[str]:
    kind, args = op
    if kind.meaning.verb == "txn":
        return [key for _, key, _ in args[0]]
    pairs = zip(kind.meaning.roles, args, strict=True)
    return [arg for role, arg in pairs if role in ("key", "part")]

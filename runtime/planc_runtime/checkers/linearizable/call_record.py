"""Data type for one operation in the linearizability checker, with normalized values and ordered
times.
"""

from collections.abc import Hashable
from dataclasses import dataclass

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.realtime_order import Moment, completion, invocation
from planc_runtime.history.operation import Operation, Outcome


@dataclass(slots=True, eq=False)
class Call:
    operation: Operation
    f: str
    """The model's name for the operation."""
    args: tuple[Hashable, ...]
    """The canonical arguments, without the key."""
    value: Hashable
    """The result, if it is known."""
    answered: bool
    """Whether the result is known: if the call took effect, it returned `value`."""
    certain: bool
    """Whether the call took effect. An indeterminate call may take effect at any later time, or
    never.
    """
    start: Moment
    end: Moment
    """The time by which the call had taken effect. It is infinite for an indeterminate call."""
    synthetic: bool = False
    """Whether this is a synthetic call that sets up the object's initial state."""


def make_call(operation: Operation, f: str, args: tuple[object, ...]) -> Call:
    certain = operation.outcome is Outcome.OK
    return Call(
        operation=operation,
        f=f,
        args=tuple(canonical(argument) for argument in args),
        value=canonical(operation.value) if certain else None,
        answered=certain,
        certain=certain,
        start=invocation(operation),
        end=completion(operation),
    )

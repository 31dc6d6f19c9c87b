"""Truncation of an operation history at a point in time, with pending operations made
indeterminate.
"""

from collections.abc import Iterable
from dataclasses import replace

from planc_runtime.checkers.realtime_order import NEVER, Moment, invocation
from planc_runtime.history import Operation, Outcome
from planc_runtime.interfaces.reply_class import ReplyClass


def prefix_until(operations: Iterable[Operation], moment: Moment) -> list[Operation]:
    """Return the operations invoked up to a moment. Those still pending become indeterminate.

    A later response could depend on operations that the prefix omits.
    """
    return [
        operation if ended(operation) <= moment else _open(operation)
        for operation in operations
        if invocation(operation) <= moment
    ]


def ended(operation: Operation) -> Moment:
    """Return the moment of an operation's response, whatever its outcome."""
    return NEVER if operation.completed is None else (operation.completed, operation.ended)


def _open(operation: Operation) -> Operation:
    if operation.outcome is Outcome.UNKNOWN:
        return operation
    return replace(
        operation,
        outcome=Outcome.UNKNOWN,
        completed=None,
        ended=-1,
        value=None,
        error_class=ReplyClass.TIMEOUT,
    )

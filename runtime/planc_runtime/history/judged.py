"""The one form in which judges get a history, whatever a client calls its operations.

The judges' word in `f`, and the arguments in their order: (key, value), (key, old, new). What was
recorded stays as it is, and is what evidence speaks of.
"""

from __future__ import annotations

from planc_runtime.history.absent import with_absences
from planc_runtime.history.collected import ADDS, collected
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_vocabulary import verb_called


def judged_form(history: History) -> History:
    """Return a history in the form of the judges; the same one if it is in it already."""
    operations = with_absences(history.operations, as_data=True)
    # Two short loops over a million operations instead of a million calls.
    names = {operation.f for operation in operations}
    told = [operation for operation in operations if operation.means is not None]
    if told or any(verb_called(name) != name for name in names):
        operations = [judged_operation(operation) for operation in operations]
        names = {operation.f for operation in operations}
    if not names.isdisjoint(ADDS):
        operations = collected(operations)
    return history if operations is history.operations else History(operations)


def judged_operation(operation: Operation) -> Operation:
    """Return an operation in the form of the judges."""
    means = operation.means
    if means is None:
        verb = verb_called(operation.f)
        return operation if verb == operation.f else _said(operation, verb, operation.args)
    args = tuple(operation.args[place] for place in means.order)
    return _said(operation, means.verb, args)


def _said(own: Operation, verb: str, args: tuple[object, ...]) -> Operation:
    return Operation(
        index=own.index,
        process=own.process,
        f=verb,
        args=args,
        intended=own.intended,
        invoked=own.invoked,
        completed=own.completed,
        outcome=own.outcome,
        value=own.value,
        error=own.error,
        workload=own.workload,
        node=own.node,
        extra=own.extra,
        began=own.began,
        ended=own.ended,
        own=own,
    )

"""Normalization of a history into the operation names and argument order that checkers expect.

A normalized operation has the standard verb in `f` and its arguments in standard order, such as
(key, value) or (key, old, new). The recorded operation stays available in `own`, and evidence shows
that one.
"""

from planc_runtime.history.collection_type_inference import (
    ADDS,
    COUNTS,
    normalize_collections,
    normalize_unnamed_counter,
)
from planc_runtime.history.history import History
from planc_runtime.history.http_not_found import with_absences
from planc_runtime.history.operation import Operation, stored_args, stored_value
from planc_runtime.history.operation_kinds import checked_operations
from planc_vocabulary.operation_verbs import canonical_verb


def normalize_history(history: History) -> History:
    """Return a normalized history, or the same object if it is already normalized."""
    operations = with_absences(checked_operations(history.operations), as_data=True)
    # Two comprehensions are much faster than a function call per operation.
    names = {operation.f for operation in operations}
    declared = [operation for operation in operations if operation.means is not None]
    if declared or any(canonical_verb(name) != name for name in names):
        operations = [normalize_operation(operation) for operation in operations]
        names = {operation.f for operation in operations}
    if not names.isdisjoint(COUNTS):
        operations = normalize_unnamed_counter(operations)
    if not names.isdisjoint(ADDS):
        operations = normalize_collections(operations)
    return history if operations is history.operations else History(operations)


def normalize_operation(operation: Operation) -> Operation:
    """Return an operation in normalized form."""
    means, args = operation.means, stored_args(operation)
    if means is None:
        verb = canonical_verb(operation.f)
        return operation if verb == operation.f else _with_verb(operation, verb, args)
    # Most operations need only another name, and their copies can share the arguments.
    if (order := means.order) != tuple(range(len(args))):
        args = type(args)(args[each] for each in order)
    return _with_verb(operation, means.verb, args)


def _with_verb(own: Operation, verb: str, args: tuple[object, ...]) -> Operation:
    return type(own)(
        index=own.index,
        process=own.process,
        f=verb,
        args=args,
        intended=own.intended,
        invoked=own.invoked,
        completed=own.completed,
        outcome=own.outcome,
        value=stored_value(own),
        error=own.error,
        workload=own.workload,
        node=own.node,
        extra=own.extra,
        began=own.began,
        ended=own.ended,
        own=own,
        error_class=own.error_class,
        cluster=own.cluster,
        displays_cluster=own.displays_cluster,
    )

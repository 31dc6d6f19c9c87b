"""Detection of vacuous histories, which are linearizable whatever the system did.

A history of only writes is always linearizable, and so are reads of keys that were never written.
Such a history must not pass, because it tested nothing. It must not fail either: if no write was
acknowledged, a value that no client wrote may be the initial state.
"""

from collections.abc import Hashable, Iterable, Iterator, Mapping
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.operation_keys import key_of
from planc_runtime.checkers.realtime_order import (
    NEVER,
    Moment,
    changed_nothing,
    completion,
    invocation,
)
from planc_runtime.history import History, Operation, Outcome
from planc_vocabulary.operation_verbs import names_of

UNCHANGED = "no write was acknowledged, so no read had to observe one"
_BLIND_WRITES = names_of("write", "delete", "add", "remove", "append", "push") | {"enqueue"}
"""Operations whose result is the same in every state."""
_COUNTS = frozenset({"increment", "decrement"})
_TAKES = frozenset({"dequeue", "pop"})
"""Operations that change nothing when they return None."""
_CHANGES_NOTHING = names_of("read", "contains") | {"final_read"}


def vacuity_reason(history: History, options: Mapping[str, Any]) -> str:
    """Return why the history is vacuous, or an empty string if it could have been invalid.

    With a custom model every operation counts, because its semantics are unknown. With an initial
    value, reads alone can be invalid. An observed value counts whether or not its write was
    acknowledged.
    """
    if callable(options.get("model")):
        return ""
    informative, known = False, options.get("initial") is not None
    changed: dict[Hashable, Moment] = {}
    """The earliest completion of a write to each object."""
    for operation in history:
        if operation.outcome is not Outcome.OK:
            continue
        if _observes_state(operation):
            informative = True
            if known or changed.get(key_of(operation), NEVER) < invocation(operation):
                return ""
        if _changes(operation):
            key, completed = key_of(operation), completion(operation)
            changed[key] = min(completed, changed.get(key, completed))
    if not informative:
        return "no operation returned a result that depends on another operation"
    if _seen(history):
        return ""
    if not changed:
        return UNCHANGED
    return "no operation returned a result after a write to the same object"


def _seen(history: History) -> bool:
    """Return whether any operation observed a value that a client wrote to the same object."""
    put = {
        (key_of(o), canonical(o.args[-1]))
        for o in history
        if o.outcome is not Outcome.FAIL and _changes(o) and o.args
    }
    answers = (o for o in history if o.outcome is Outcome.OK and _observes_state(o))
    return any((key_of(o), value) in put for o in answers for value in _observed_values(o))


def without_initial_state_reads(
    history: History, rest: Iterable[Operation], options: Mapping[str, Any]
) -> Iterator[Operation]:
    """Yield the operations, except reads that may have observed an unknown initial state.

    If no write was acknowledged and no initial value is declared, those are the reads that return a
    value that no client tried to write.
    """
    informative = callable(options.get("model")) or options.get("initial") is not None
    if informative or any(o.outcome is Outcome.OK and _changes(o) for o in history):
        yield from rest
        return
    attempted = {canonical(o.args[-1]) for o in history if _changes(o) and o.args}
    attempted |= {None, "", "false"}
    if any(o.f in ("add", "append") for o in history):
        attempted.add(())
    counts = any(o.f in _COUNTS for o in history)
    for operation in rest:
        shown = operation.outcome is Outcome.OK and not _changes(operation)
        if not shown or (not counts and _observed_values(operation) <= attempted):
            yield operation


def _observed_values(operation: Operation) -> frozenset[Hashable]:
    """Return the values that a result shows to be present."""
    found = canonical(operation.value)
    if operation.f == "contains":
        shown = operation.args and found == "true"
        return frozenset({canonical(operation.args[-1])} if shown else ())
    if isinstance(found, (tuple, frozenset)) and found:
        return frozenset(found)
    return frozenset({found})


def _observes_state(operation: Operation) -> bool:
    if operation.f in _COUNTS:
        return operation.value is not None
    return operation.f not in _BLIND_WRITES


def _changes(operation: Operation) -> bool:
    if operation.f in _TAKES and operation.outcome is Outcome.OK:
        return operation.value is not None
    return operation.f not in _CHANGES_NOTHING and not changed_nothing(operation)

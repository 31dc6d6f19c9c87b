"""Choice of the operation that shows best when, and so by which fault, a harm was done."""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import islice
from math import ceil

from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.witness import Witness

_AFFECTED = 200
_EXAMINED = 50
"""Finding when a write was lost takes a pass over the reads of its key."""
_PENDING = 3.0
"""The seconds for which the effect of an operation may be pending after a later one is safe."""


def call_text(operation: Operation) -> str:
    return f"{operation.called}({', '.join(map(value_text, operation.args))})"


def outcome_text(operation: Operation) -> str:
    error = f" ({operation.error})" if operation.error else ""
    if operation.completed is None:
        return "still in flight"
    if operation.succeeded:
        return f"acknowledged{error}"
    return f"refused{error}" if operation.outcome is Outcome.FAIL else f"outcome unknown{error}"


def witness_of(operation: Operation, affected: Iterable[Operation] = ()) -> Witness:
    result = "" if operation.value is None else f" with {value_text(operation.value)}"
    return Witness(
        call=call_text(operation),
        node=operation.display_node or "",
        sent=operation.invoked,
        answered=operation.completed,
        outcome=outcome_text(operation) + result,
        affected=[each.invoked for each in islice(affected, _AFFECTED)],
        index=operation.index,
    )


def at_edge_of_loss(
    lost: Sequence[Operation], intact: Iterable[Operation], seen: float, pending: float = _PENDING
) -> tuple[Operation, Witness]:
    """Choose among the first lost operations that no intact one separates.

    The first of them shows when the harm began. But if nothing earlier is intact, all data may have
    been erased, and the last one is the nearest to that. `seen` is the time of the observation.
    """
    lost, times = sorted(lost, key=lambda each: each.invoked), [each.invoked for each in intact]
    first = lost[0]
    resumed = min((each for each in times if each > first.invoked), default=seen)
    last = next((each for each in reversed(lost) if each.invoked <= resumed), first)
    chosen = first if any(each < first.invoked for each in times) else last
    span, until = (first.invoked, last.invoked), min(seen, resumed + pending)
    since = last_known_good(times, chosen.invoked)
    witness = replace(witness_of(chosen, lost), span=span, since=since, until=until, is_loss=True)
    losses = [(each.invoked, seen) for each in spread(lost)]
    return chosen, replace(witness, losses=losses, lost=len(lost))


def spread(operations: Sequence[Operation]) -> Sequence[Operation]:
    """Return all of some operations, or as many as an account stores, evenly spaced."""
    return operations[:: ceil(len(operations) / _EXAMINED)]


def last_known_good(kept: Iterable[float], lost: float) -> float:
    """Return the time from which a fault may have caused a loss, given the operations' start times.

    An acknowledgement does not show that a write arrived everywhere, so that is the time of the
    last earlier one that did. If only later ones were kept, the data was erased after the lost one.
    If none was kept, any fault of the run may be the cause.
    """
    times = list(kept)
    return max((each for each in times if each < lost), default=lost if times else 0.0)

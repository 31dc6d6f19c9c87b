"""Formatting of operations and their faults for the evidence of an invariant across services."""

from collections.abc import Sequence

from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.checkers.witnesses import call_text, outcome_text
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import FaultWindow
from planc_vocabulary.phrases import first_few

_NAMED_FAULTS = 3


def tolerance(within: float) -> float:
    """Return how long after a deadline the read that begins at the deadline may complete."""
    return max(0.25, within / 10)


def operation_line(operation: Operation, faults: Sequence[FaultWindow]) -> str:
    """Describe an operation with its times, its outcome and the faults that were active."""
    call = call_text(operation)
    result = "" if operation.value is None else f" = {value_text(operation.value)}"
    node = f" to {operation.display_node}" if operation.display_node else ""
    end = operation.completed
    outcome = outcome_text(operation) + ("" if end is None else f" at {end:.3f} s")
    around = faults_around(operation.invoked, operation.invoked if end is None else end, faults)
    return f"{call}{result}, sent{node} at {operation.invoked:.3f} s, {outcome}; {around}"


def faults_around(start: float, end: float, faults: Sequence[FaultWindow]) -> str:
    """Name the faults that overlap an interval or, if there is none, the nearest ones."""
    active = [f for f in faults if f.start <= end and (f.end is None or start <= f.end)]
    if active:
        return f"during {first_few(map(_with_targets, active), _NAMED_FAULTS)}"
    # Work that a service does in the background is lost to a fault that follows the response.
    if later := [each for each in faults if each.start > end]:
        first = min(later, key=lambda each: each.start)
        delay = first.start - end
        return f"no fault was active, and {_with_targets(first)} began {delay:.3f} s later"
    if faults:
        last = max(faults, key=lambda each: each.end or 0.0)
        since = start - (last.end or 0.0)
        return f"no fault was active, and {_with_targets(last)} had ended {since:.3f} s before"
    return "no fault was active"


def _with_targets(fault: FaultWindow) -> str:
    """Quote a fault's statement, and add its nodes if it does not name them, as in a loop."""
    is_named = set(fault.targets) <= set(fault.name.split())
    return f"`{fault.name}`" + ("" if is_named else f" (on {', '.join(fault.targets)})")

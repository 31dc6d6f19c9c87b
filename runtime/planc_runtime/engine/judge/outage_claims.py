"""Recognition of a plan that expects errors after its faults, as opposed to tolerating them."""

from dataclasses import replace

from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.windows import Timeline


def as_if_recovered(history: History, timeline: Timeline) -> History | None:
    """Return a history in which everything after the last heal succeeds, if that is another one."""
    ends = [e.end for e in timeline.faults if e.end is not None and e.end < timeline.end]
    healed = max(ends, default=None)
    if healed is None or all(o.served or o.invoked < healed for o in history):
        return None
    return History([o if o.invoked < healed else _as_served(o, timeline.end) for o in history])


def _as_served(operation: Operation, end: float) -> Operation:
    """A timeout may outlast the load, and a measure needs a response inside its window."""
    completed = operation.completed
    if completed is not None:
        completed = max(operation.invoked, min(completed, end))
    return replace(operation, outcome=Outcome.OK, error=None, completed=completed)

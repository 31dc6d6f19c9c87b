"""A history in which only what was observed within a window can be wrong.

To cut a history would make a read of an earlier write one of a value that nobody wrote. So changes
from outside stay, and only what is known of them goes: their answers, their sessions, and whether
they happened. Each of these allows more, so what holds of a run holds of every window of it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable
from dataclasses import replace

from planc_runtime.checkers.order import changed_nothing
from planc_runtime.checkers.values import canonical
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.history.judged import judged_form, judged_operation
from planc_runtime.history.operation import READS
from planc_runtime.history.windows import Timeline, Window
from planc_vocabulary.windows import OF_SESSIONS

OUTSIDE = "outside the window"
_LOOKS = READS | {"contains", "read_all"}
_WRITES = {("write", 2), ("cas", 3)}
"""Of registers, with the number of their arguments."""


def windowed(
    history: History, timeline: Timeline, window: Window, prop: str, *, own_model: bool = False
) -> History:
    """Return what is to be judged, nothing for an empty window; raises KeyError for a mark."""
    whole = history if own_model else judged_form(history)
    within = timeline.select(whole, window)
    if not len(within):
        return within
    inside = {operation.index for operation in within}
    seen = {} if own_model else _first_seen(whole, within)
    starts = [start for start, _ in timeline.intervals(window).spans]
    process = max(operation.process for operation in whole)
    found = []
    for operation in whole:
        if operation.index in inside or operation.outcome is Outcome.FAIL:
            found.append(replace(operation))
            continue
        if judged_operation(operation).f in _LOOKS or changed_nothing(operation):
            continue
        process += 1
        change = replace(operation, process=process, value=None)
        found.append(change)
        if change.outcome is not Outcome.OK or change.completed is None:
            continue
        if not own_model and (version := _version(change)):
            # What a cas found there is an observation, too.
            change.f, change.args = "write", (change.key, change.args[-1])
            if prop in OF_SESSIONS:
                continue  # In a session of its own it obliges nobody.
            if version in seen:
                # It did happen, and had until the window began: it cannot overtake what came then.
                change.completed = max(
                    [change.completed, *(s for s in starts if s <= seen[version])]
                )
                continue
        change.outcome, change.error = Outcome.UNKNOWN, OUTSIDE
    judged = History(found)
    judged.renumber()
    return judged


def _version(operation: Operation) -> tuple[Hashable, Hashable] | None:
    if (operation.f, len(operation.args)) not in _WRITES:
        return None
    return canonical(operation.key), canonical(operation.args[-1])


def _first_seen(whole: History, within: History) -> dict[tuple[Hashable, Hashable], float]:
    """Return when a window first showed each value that was written only once."""
    written = Counter(_version(o) for o in whole if o.outcome is not Outcome.FAIL)
    seen: dict[tuple[Hashable, Hashable], float] = {}
    for o in within:
        swapped = o.f == "cas" and _version(o) and not changed_nothing(o)
        if o.outcome is Outcome.OK and o.completed is not None and (swapped or o.f in READS):
            version = canonical(o.key), canonical(o.args[1] if swapped else o.value)
            if written[version] == 1 and version[1] is not None:
                seen.setdefault(version, o.completed)
    return seen

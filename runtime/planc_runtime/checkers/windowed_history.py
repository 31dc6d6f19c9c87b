"""Restriction of a history to a window, so that only observations inside the window can be invalid.

Simply cutting a history would turn a read of an earlier write into a read of a value that was never
written. Writes outside the window are therefore kept, but their results, sessions and outcomes are
discarded. Each of these changes only permits more, so a property that holds for a run holds for
every window of it.
"""

from collections import Counter
from collections.abc import Hashable
from dataclasses import replace

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.realtime_order import changed_nothing
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.history.normalize import normalize_history, normalize_operation
from planc_runtime.history.operation import READS
from planc_runtime.history.windows import Timeline, Window
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.windowed_properties import SESSION_PROPERTIES

OUTSIDE = "outside the window"
_READ_VERBS = READS | {"contains", "read_all"}
_WRITES = {("write", 2), ("cas", 3)}
"""Register writes, with their argument counts."""


def windowed(
    history: History, timeline: Timeline, window: Window, prop: str, *, own_model: bool = False
) -> History:
    """Return the history to check, which is empty for an empty window. Raises KeyError for an unset
    mark.
    """
    whole = history if own_model else normalize_history(history)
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
        if normalize_operation(operation).f in _READ_VERBS or changed_nothing(operation):
            continue
        process += 1
        change = replace(operation, process=process, value=None)
        found.append(change)
        if change.outcome is not Outcome.OK or change.completed is None:
            continue
        if not own_model and (version := _version(change)):
            # The expected value of a cas is an observation too.
            change.f, change.args = "write", (change.key, change.args[-1])
            if prop in SESSION_PROPERTIES:
                continue  # In a session of its own, the write constrains no read.
            if version in seen:
                # The write took effect before the window began, so it cannot follow writes inside
                # it.
                change.completed = max(
                    [change.completed, *(s for s in starts if s <= seen[version])]
                )
                continue
        change.outcome, change.error = Outcome.UNKNOWN, OUTSIDE
        change.error_class = ReplyClass.ERROR
    restricted = History(found)
    restricted.renumber()
    return restricted


def _version(operation: Operation) -> tuple[Hashable, Hashable] | None:
    if (operation.f, len(operation.args)) not in _WRITES:
        return None
    return canonical(operation.key), canonical(operation.args[-1])


def _first_seen(whole: History, within: History) -> dict[tuple[Hashable, Hashable], float]:
    """Return when each uniquely written value was first observed inside the window."""
    written = Counter(_version(o) for o in whole if o.outcome is not Outcome.FAIL)
    seen: dict[tuple[Hashable, Hashable], float] = {}
    for o in within:
        swapped = o.f == "cas" and _version(o) and not changed_nothing(o)
        if o.outcome is Outcome.OK and o.completed is not None and (swapped or o.f in READS):
            version = canonical(o.key), canonical(o.args[1] if swapped else o.value)
            if written[version] == 1 and version[1] is not None:
                seen.setdefault(version, o.completed)
    return seen

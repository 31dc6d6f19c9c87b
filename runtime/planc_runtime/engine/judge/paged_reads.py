"""Review of a failed check of the history whose reads may have returned only a page of a list."""

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.durability_coverage_check import Fault, stored
from planc_runtime.checkers.paged_lists import ListRead, Page, Write, find_page
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.operation import READS, Operation, Outcome
from planc_runtime.history.verdict import FaultWindow, Result, Verdict

_OF_MEMBERS = frozenset(
    {"no-acknowledged-write-lost", "set-total", "at-least-once", "exactly-once"}
)
"""The properties that ask which elements a list has, but not in which order."""


def fault_times(faults: Iterable[Fault | FaultWindow]) -> list[float]:
    """Return the times at which a fault may have changed what a service stores."""
    times = []
    for each in faults:
        times += [each.start] if each.end is None else [each.start, each.end]
        # A node may serve just after the start of its restart, and just before the end.
        if each.restarts and each.end is not None:
            times.append((each.start + each.end) / 2)
    return times


@dataclass(slots=True)
class _Collection:
    adds: list[Operation] = field(default_factory=list)
    removed: set[Hashable] = field(default_factory=set)
    reads: list[Operation] = field(default_factory=list)
    is_replaced: bool = False

    def kept(self) -> dict[Hashable, Operation]:
        """Return the acknowledged additions by the element that a read shows for each."""
        seen = {canonical(row) for read in self.reads for row in read.value}
        found = {}
        for add in self.adds:
            if self.removed.isdisjoint(values := stored(add)):
                found[next((each for each in values if each in seen), values[-1])] = add
        return found

    def page(self, times: Sequence[float], *, is_api: bool) -> Page | None:
        if self.is_replaced or not self.adds:
            return None
        writes = {row: Write(add.invoked, _end(add)) for row, add in self.kept().items()}
        reads = [
            ListRead(o.invoked, _end(o), list(map(canonical, o.value)), o.display_node or "")
            for o in self.reads
        ]
        return find_page(writes, reads, times, is_api=is_api)

    def completed(self, read: Operation, kept: dict[Hashable, Operation]) -> list[Any]:
        """Return the rows of a read, and those that further pages would have had."""
        rows = set(map(canonical, read.value))
        hidden = (row for row, add in kept.items() if _end(add) <= read.invoked)
        return [*read.value, *(row for row in hidden if row not in rows)]


def unless_paged(
    prop: str,
    failure: Verdict,
    history: History,
    check: Callable[[History], Verdict],
    faults: Sequence[Fault],
    *,
    is_api: bool,
) -> Verdict:
    """Return what remains of a failure if no list is blamed for rows beyond its page."""
    times = fault_times(faults)
    found = [(e, page) for e in _collections(history) if (page := e.page(times, is_api=is_api))]
    if not found:
        return failure
    whole: dict[int, list[Any] | None] = {}
    for collection, page in found:
        kept = collection.kept()
        if not page.objection:
            for read in collection.reads:
                if len(read.value) == page.size:
                    is_needed = prop in _OF_MEMBERS
                    whole[read.index] = collection.completed(read, kept) if is_needed else None
    if whole:
        operations = (
            replace(o, value=whole[o.index]) if o.index in whole else o
            for o in history
            if whole.get(o.index, ()) is not None
        )
        if (rest := check(History(list(operations)))).result is not Result.FAILED:
            page = next(page for _, page in found if not page.objection)
            return page.applied_to(failure, "the read")
        failure = rest
    lossy = next((page for _, page in found if page.objection), None)
    return lossy.applied_to(failure, "the read") if lossy else failure


def _collections(history: History) -> Iterable[_Collection]:
    found: dict[Hashable, _Collection] = defaultdict(_Collection)
    for o in normalize_history(history):
        if o.outcome is Outcome.FAIL:
            continue
        is_element = o.f in ("add", "append", "enqueue", "remove") and bool(o.args)
        collection = found[canonical(o.key) if len(o.args) > is_element else None]
        if o.f in READS:
            if o.outcome is Outcome.OK and isinstance(o.value, list | tuple):
                collection.reads.append(o)
        elif o.f == "remove":
            collection.removed.update(stored(o))
        elif is_element and o.outcome is Outcome.OK:
            collection.adds.append(o)
        elif o.f in ("write", "cas", "delete", "dequeue"):
            collection.is_replaced = True
    return found.values()


def _end(operation: Operation) -> float:
    return operation.invoked if operation.completed is None else operation.completed

"""Expansion of Jepsen's `:drain`, which empties a queue, into individual dequeues.

A drain that ran alone dequeued its elements one after the other. One that overlapped other
operations did so at unknown moments, so each of its dequeues spans the whole drain.
"""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf
from typing import Any

from planc_runtime.history.importers.edn import EdnSet
from planc_runtime.history.operation import Operation, Outcome
from planc_vocabulary.operation_semantics import Meaning
from planc_vocabulary.operation_verbs import canonical_verb

DRAIN = "drain"
_NOTHING = (None, "exhausted", "empty")
"""Results of a drain that found nothing, or that recorded its dequeues by itself."""


def with_drains_expanded(operations: list[Operation]) -> list[Operation]:
    """Return a history without drains; raises ValueError for a drain that returned no list."""
    drains = [each for each in operations if each.f == DRAIN]
    if not drains:
        return operations
    unseen, queues = _unseen(operations), _Queues(operations)
    counts = {each.index: _count(each, unseen) for each in drains}
    # Event numbers are spread out to make room for the dequeues.
    spacing = 2 * max(counts.values())
    expanded: list[Operation] = []
    for each in operations:
        spread = replace(each, began=each.began * spacing, ended=max(-1, each.ended * spacing))
        if each.f == DRAIN:
            in_order = queues.ran_alone(each) and not isinstance(each.value, EdnSet)
            expanded += _dequeues(spread, counts[each.index], in_order=in_order)
        else:
            expanded.append(spread)
    expanded.sort(key=lambda each: each.began)
    return [replace(each, index=index) for index, each in enumerate(expanded)]


def _elements(drain: Operation) -> list[Any]:
    if isinstance(drain.value, list):
        return drain.value
    if drain.value not in _NOTHING:
        raise ValueError(f"a drain returned {drain.value!r} instead of a list of elements")
    return []


def _queue(operation: Operation) -> str:
    payloads = canonical_verb(operation.f) == "enqueue"
    return repr(operation.args[: len(operation.args) - payloads])


def _unseen(operations: Sequence[Operation]) -> Counter[str]:
    """Return for each queue how many elements may have gone in and were never seen again."""
    queued: dict[str, Counter[str]] = defaultdict(Counter)
    for each in operations:
        verb = canonical_verb(each.f)
        if verb == "enqueue" and each.args and each.outcome is not Outcome.FAIL:
            queued[_queue(each)][repr(each.args[-1])] += 1
        elif verb in ("dequeue", DRAIN) and isinstance(each.value, list):
            queued[_queue(each)].subtract(map(repr, each.value))
        elif verb == "dequeue":
            queued[_queue(each)][repr(each.value)] -= 1
    return Counter({queue: (+elements).total() for queue, elements in queued.items()})


def _count(drain: Operation, unseen: Counter[str]) -> int:
    """Return the number of dequeues that represent a drain."""
    if drain.outcome is Outcome.OK:
        return len(_elements(drain)) + 1  # The last one finds the queue empty.
    if drain.outcome is Outcome.FAIL:
        return 1
    # A crashed drain may have removed every unseen element. The first one accounts for them all.
    return max(1, unseen.pop(_queue(drain), 0))


def _dequeues(drain: Operation, count: int, *, in_order: bool) -> Iterator[Operation]:
    template = replace(drain, means=Meaning("dequeue", ("key",) * len(drain.args)), value=None)
    values = [*_elements(drain), None] if drain.outcome is Outcome.OK else [None] * count
    for position, value in enumerate(values):
        if in_order:
            began = drain.began + 2 * position
            last = position == count - 1
            ended, completed = (
                (drain.ended, drain.completed) if last else (began + 1, drain.invoked)
            )
            yield replace(template, value=value, began=began, ended=ended, completed=completed)
        else:
            ended = drain.ended + position if drain.ended >= 0 else -1
            yield replace(template, value=value, began=drain.began + position, ended=ended)


class _Queues:
    """The start and end times of the operations on each queue."""

    def __init__(self, operations: Sequence[Operation]) -> None:
        self._began: dict[str, list[float]] = defaultdict(list)
        self._ended: dict[str, list[float]] = defaultdict(list)
        for each in operations:
            if each.outcome is not Outcome.FAIL:
                self._began[_queue(each)].append(each.began)
                self._ended[_queue(each)].append(each.ended if each.outcome is Outcome.OK else inf)
        for moments in (*self._began.values(), *self._ended.values()):
            moments.sort()

    def ran_alone(self, drain: Operation) -> bool:
        """Return whether a drain succeeded and no other operation can have overlapped it."""
        started_count = bisect_left(self._began[_queue(drain)], drain.ended)
        finished_count = bisect_left(self._ended[_queue(drain)], drain.began)
        return drain.outcome is Outcome.OK and started_count - finished_count == 1

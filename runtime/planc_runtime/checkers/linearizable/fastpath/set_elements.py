"""Fast path that proves individual set elements linearizable in one pass.

It applies the rules of `unique_values.set_element` to a few timestamps per element and allocates
nothing per operation. Elements that it cannot prove are checked call by call.
"""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass, field
from math import inf

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.fastpath.opcodes import NotApplicable, attempted
from planc_runtime.checkers.linearizable.fastpath.queues_and_stacks import key_of, moments
from planc_runtime.checkers.linearizable.fastpath.result import FastPathResult, build_result
from planc_runtime.history import Operation

_VERBS = frozenset({"add", "remove", "contains"})


@dataclass(slots=True)
class _Element:
    adds: int = 0
    add_start: float = inf
    """The earliest invocation of an add."""
    shown: float = inf
    """The time by which the element was present: the earliest completion of an add or a true
    contains.
    """
    removes: int = 0
    remove_start: float = inf
    remove_end: float = inf
    found_end: float = inf
    """The earliest completion of a contains that returned true."""
    found_start: float = -inf
    """The latest invocation of a contains that returned true."""
    missed: list[tuple[float, float]] = field(default_factory=list)
    certain: int = 0

    def add(self, start: float, end: float) -> None:
        self.adds += 1
        self.add_start = min(self.add_start, start)
        self.shown = min(self.shown, end)

    def find(self, start: float, end: float) -> None:
        self.shown = min(self.shown, end)
        self.found_end = min(self.found_end, end)
        self.found_start = max(self.found_start, start)


def elements_in_order(operations: Sequence[Operation]) -> FastPathResult:
    """Determine which elements, keyed by (set, element), are provably linearizable.

    Raises NotApplicable for any operation other than add, remove and contains.
    """
    possible = attempted(operations, _VERBS)
    elements: dict[Hashable, _Element] = {}
    starts, ends = moments(possible)
    # This is the hot loop, so it avoids function calls.
    for operation, start, end in zip(possible, starts, ends, strict=True):
        f, args = operation.f, operation.args
        if f not in _VERBS or not 1 <= len(args) <= 2:
            raise NotApplicable
        if end == inf and f == "contains":
            continue
        name = args[0] if len(args) == 2 else None
        value = args[-1]
        if value.__class__ is not str:
            value = canonical(value)
        key = (name if name.__class__ is str else key_of(args, True), value)
        element = elements.get(key)
        if element is None:
            element = elements[key] = _Element()
        if end < inf:
            element.certain += 1
        if f == "add":
            element.add(start, end)
        elif f == "remove":
            element.removes += 1
            element.remove_start, element.remove_end = start, end
        elif operation.value is True or canonical(operation.value) == "true":
            element.find(start, end)
        else:
            element.missed.append((start, end))
    counts = {key: element.certain for key, element in elements.items()}
    proven = {key for key, element in elements.items() if _in_order(element)}
    return build_result(operations, counts, proven, element_of)


def element_of(operation: Operation) -> Hashable:
    return key_of(operation.args, True), canonical(operation.args[-1])


def _in_order(element: _Element) -> bool:
    if element.removes and (element.removes > 1 or element.adds > 1):
        return False
    shown = element.shown
    if element.found_end < element.add_start:
        return False
    missed = [(start, end) for start, end in element.missed if start > shown]
    if not missed and (element.remove_end == inf or element.remove_start <= shown):
        return True
    if not element.removes or element.found_start > element.remove_end:
        return False
    if element.add_start > element.remove_end:
        return not missed
    removed = max(element.remove_start, element.found_start)
    return not any(end < removed for _, end in missed)

"""Dispatcher that picks and runs the single-pass linearizability proof that fits a history's data
type.

Most histories use one kind of object, and most of those objects are linearizable. A fast path
proves that without creating Call objects, and only the other objects are checked call by call.
"""

from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from planc_runtime.checkers.linearizable.fastpath.opcodes import CODES, NotApplicable
from planc_runtime.checkers.linearizable.fastpath.registers import in_order
from planc_runtime.checkers.linearizable.fastpath.result import FastPathResult
from planc_runtime.history import History, Operation
lazy from planc_runtime.checkers.linearizable.fastpath.queues_and_stacks import takes_in_order
lazy from planc_runtime.checkers.linearizable.fastpath.set_elements import elements_in_order


@dataclass(frozen=True, slots=True)
class _Pass:
    """A fast path for one kind of object. It raises NotApplicable for any other kind."""

    kind: str
    check: Callable[[Sequence[Operation]], FastPathResult]


def _check_elements(operations: Sequence[Operation]) -> FastPathResult:
    return elements_in_order(operations)


def _check_takes(operations: Sequence[Operation], kind: str) -> FastPathResult:
    return takes_in_order(operations, kind=kind)


_REGISTERS = _Pass("register", in_order)
_ELEMENTS = _Pass("set", _check_elements)
_QUEUES = _Pass("queue", partial(_check_takes, kind="queue"))
_STACKS = _Pass("stack", partial(_check_takes, kind="stack"))
_PASSES: dict[str, _Pass] = {
    **dict.fromkeys(CODES, _REGISTERS),
    **dict.fromkeys(("add", "remove", "contains"), _ELEMENTS),
    **dict.fromkeys(("enqueue", "dequeue"), _QUEUES),
    **dict.fromkeys(("push", "pop"), _STACKS),
}
_KINDS = {"key-value": "register"}


@dataclass(frozen=True, slots=True)
class ProvenObjects:
    """The objects that a fast path has proven, and the history of the remaining ones."""

    rest: History
    kind: str = ""
    counts: Mapping[Hashable, int] = field(default_factory=dict)
    """The number of ok operations on each proven object."""


def run_fast_path(history: History, options: Mapping[str, Any]) -> ProvenObjects:
    """Prove as many objects linearizable as possible, if all objects are of one kind.

    As in the exact check, a register without an ok operation is not counted.
    """
    operations = history.operations
    chosen = _PASSES.get(operations[0].f) if operations else None
    if chosen is None:
        return ProvenObjects(history)
    model_name = options.get("model", chosen.kind)
    if not isinstance(model_name, str) or _KINDS.get(model_name, model_name) != chosen.kind:
        return ProvenObjects(history)
    try:
        result = chosen.check(operations)
    except NotApplicable:
        return ProvenObjects(history)
    counts = {key: count for key, count in result.counts.items() if key in result.good}
    return ProvenObjects(History(result.rest), chosen.kind, counts)

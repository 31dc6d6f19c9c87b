"""What reads tell of what is added to: a set, a list, or a number.

A protocol of lines knows text alone, and returns a set as `1 2 3`; a service may call it `add` when
it counts. Taken for an empty set, either would accuse a healthy system of losing everything.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.history.operation import READS, Operation, Outcome
from planc_runtime.interfaces.text_conversion import scalar_text

ADDS = frozenset({"add", "append"})
_BETWEEN = re.compile(r"[\s,;\[\]{}()\"']+")
"""What stands between elements, however a service writes a collection."""

_COUNTED = "counter"
"""The name of the only counter there is: an amount comes second."""


def collected(operations: list[Operation]) -> list[Operation]:
    """Return the same operations, where what is read of a collection is a list.

    Where it is a number instead, `add` counts. A text that is appended to stays one text, unless it
    is a list of what was appended.
    """
    elements: dict[str, set[str]] = defaultdict(set)
    for operation in operations:
        if operation.f in ADDS and operation.args:
            elements[_name(operation, 1)].add(_text(operation.args[-1]))
    told = [o for o in operations if _is_answered(o) and _name(o, 0) in elements]
    found = [operation.value for operation in told if operation.value is not None]
    if any(isinstance(value, list | tuple | set | frozenset) for value in found):
        return operations
    if found and all(type(value) in (int, float) for value in found):
        return [_counting(operation) for operation in operations]
    if any(o.f == "append" for o in operations) and not _are_lists(told, elements):
        return operations
    places = {id(operation) for operation in told if isinstance(operation.value, str)}
    return [_listing(o) if id(o) in places else o for o in operations]


def _is_answered(operation: Operation) -> bool:
    return operation.f in READS and operation.outcome is Outcome.OK


def _name(operation: Operation, payloads: int) -> str:
    """Return what is added to, or read; empty where there is only one."""
    return _text(operation.args[0]) if len(operation.args) > payloads else ""


def _are_lists(reads: Sequence[Operation], elements: Mapping[str, set[str]]) -> bool:
    """Say whether texts are lists of what was appended: several in one, and most of them known."""
    known = [(parts(o.value), elements[_name(o, 0)]) for o in reads if isinstance(o.value, str)]
    count = sum(len(each) for each, _ in known)
    several = any(len(each) > 1 for each, _ in known)
    return several and 2 * sum(part in of for each, of in known for part in each) > count


def parts(text: str) -> list[str]:
    return [part for part in _BETWEEN.split(text) if part]


def _counting(operation: Operation) -> Operation:
    args = operation.args
    if operation.f == "add":
        named = args if len(args) > 1 else (_COUNTED, *args)
        return _changed(operation, f="increment", args=named)
    return _changed(operation, args=(_COUNTED,)) if operation.f in READS and not args else operation


def _listing(operation: Operation) -> Operation:
    return _changed(operation, value=parts(operation.value))


def _changed(operation: Operation, **fields: Any) -> Operation:
    return replace(operation, own=operation.own or operation, **fields)


def _text(value: Any) -> str:
    return scalar_text(value) if isinstance(value, int | float) else str(value)

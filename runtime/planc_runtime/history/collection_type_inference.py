"""Inference from read results of whether `add` and `append` act on a set, list or counter.

A line protocol returns a set as the string `1 2 3`, and a service may call its increment `add`.
Treating either result as an empty set would falsely report that a healthy system lost everything.
"""

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.history.operation import READS, Operation, Outcome
from planc_runtime.interfaces.text_conversion import scalar_text

ADDS = frozenset({"add", "append"})
COUNTS = frozenset({"increment", "decrement"})
_SEPARATORS = re.compile(r"[\s,;\[\]{}()\"']+")
"""The separators between elements in the common formats of a collection."""

_COUNTER_KEY = "counter"
"""The key of an unnamed counter, which is needed because the amount is the second argument."""


def normalize_collections(operations: list[Operation]) -> list[Operation]:
    """Return the operations with the results of collection reads converted to lists.

    If the reads return numbers, `add` becomes an increment. A string that is appended to stays a
    string, unless it is a list of the appended elements.
    """
    elements: dict[str, set[str]] = defaultdict(set)
    for operation in operations:
        if operation.f in ADDS and operation.args:
            elements[_name(operation, 1)].add(_text(operation.args[-1]))
    reads = [o for o in operations if _is_answered(o) and _name(o, 0) in elements]
    read_values = [operation.value for operation in reads if operation.value is not None]
    if any(isinstance(value, list | tuple | set | frozenset) for value in read_values):
        return operations
    if read_values and all(type(value) in (int, float) for value in read_values):
        return [_as_counter_operation(operation) for operation in operations]
    if any(o.f == "append" for o in operations) and not _are_lists(reads, elements):
        return operations
    string_read_ids = {id(operation) for operation in reads if isinstance(operation.value, str)}
    return [_with_list_value(o) if id(o) in string_read_ids else o for o in operations]


def normalize_unnamed_counter(operations: list[Operation]) -> list[Operation]:
    """Return the operations with a key for the counter of `increment(amount)` and `read()`.

    If no read names a key, a number that is the only argument of a change is its amount.
    """
    arguments = [o.args for o in operations if o.f in COUNTS and o.args]
    has_amounts = all(len(args) == 1 and type(args[0]) in (int, float) for args in arguments)
    reads = [operation for operation in operations if operation.f in READS]
    if not (arguments and has_amounts and reads) or any(read.args for read in reads):
        return operations
    return [
        _changed(o, args=(_COUNTER_KEY, *o.args)) if o.f in COUNTS or o.f in READS else o
        for o in operations
    ]


def _is_answered(operation: Operation) -> bool:
    return operation.f in READS and operation.outcome is Outcome.OK


def _name(operation: Operation, payloads: int) -> str:
    """Return the key of the collection, or an empty string if it is unnamed."""
    return _text(operation.args[0]) if len(operation.args) > payloads else ""


def _are_lists(reads: Sequence[Operation], elements: Mapping[str, set[str]]) -> bool:
    """Return whether the strings are lists: one has several parts, and most parts were appended."""
    known = [(parts(o.value), elements[_name(o, 0)]) for o in reads if isinstance(o.value, str)]
    count = sum(len(each) for each, _ in known)
    several = any(len(each) > 1 for each, _ in known)
    return several and 2 * sum(part in of for each, of in known for part in each) > count


def parts(text: str) -> list[str]:
    return [part for part in _SEPARATORS.split(text) if part]


def _as_counter_operation(operation: Operation) -> Operation:
    args = operation.args
    if operation.f == "add":
        named = args if len(args) > 1 else (_COUNTER_KEY, *args)
        return _changed(operation, f="increment", args=named)
    return (
        _changed(operation, args=(_COUNTER_KEY,))
        if operation.f in READS and not args
        else operation
    )


def _with_list_value(operation: Operation) -> Operation:
    return _changed(operation, value=parts(operation.value))


def _changed(operation: Operation, **fields: Any) -> Operation:
    return replace(operation, own=operation.own or operation, **fields)


def _text(value: Any) -> str:
    return scalar_text(value) if isinstance(value, int | float) else str(value)

"""Conversion of a register history to numpy columns for the vectorized linearizability checks.

Each operation refers to about six Python objects, so memory latency dominates the run time. The
history is therefore read in blocks that stay in the CPU cache while one attribute after another is
extracted. The module is imported only for histories long enough to repay the import of numpy.
"""

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass, replace
from itertools import chain, compress
from typing import Any

import numpy as np
from numpy.typing import NDArray

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.fastpath.integer_parsing import (
    NotIntegers,
    Numbers,
    column,
)
from planc_runtime.checkers.linearizable.fastpath.opcodes import (
    CAS,
    CODES,
    READ,
    REFUSED,
    WRITE,
    NotApplicable,
    attempted,
)
from planc_runtime.checkers.linearizable.fastpath.value_ids import (
    Integers,
    Names,
    Numbering,
    Values,
)
from planc_runtime.history import Operation, Outcome

NEVER = 1 << 60
"""The end time of an operation that may still take effect at any later time."""
BLOCK = 4096
"""The number of operations per block, chosen so that their objects fit in a cache of 1 to 2 MB."""


@dataclass(frozen=True, slots=True)
class Columns:
    """One row per ok operation or indeterminate write, in order of invocation."""

    kind: NDArray[np.int8]
    key: Numbers
    """The index of the key in `keys`."""
    old: Numbers
    """The ID of the value that a cas expects."""
    value: Numbers
    """The ID of the value that was read or written. Equal values have equal IDs."""
    start: Numbers
    end: Numbers
    """Event ordinals or time ranks. Only their order is meaningful."""
    certain: NDArray[np.bool_]
    values: int
    """An exclusive upper bound on value IDs."""
    keys: list[Hashable]
    operations: list[Operation]
    """The operations in history order."""
    place: Numbers
    """The index in `operations` of each row."""
    unknown_reads: list[Operation]
    """Indeterminate reads, which constrain nothing and have no row."""

    def on_keys(self, chosen: NDArray[np.bool_]) -> list[Operation]:
        """Return the operations on the chosen keys, in history order."""
        places = np.sort(self.place[chosen[self.key]])
        return [self.operations[place] for place in places.tolist()]


def columns_of(operations: Sequence[Operation]) -> Columns:
    """Convert a history to columns. Raises NotApplicable unless it contains only keyed
    registers.
    """
    try:
        return _columns(operations, Integers())
    except NotIntegers:
        return _columns(operations, Names())


def _columns(operations: Sequence[Operation], values: Values) -> Columns:
    keys = Numbering()
    blocks = [
        _Block.read(operations[first : first + BLOCK], keys, values)
        for first in range(0, len(operations) or 1, BLOCK)
    ]
    kind, certain = (np.concatenate([getattr(b, c) for b in blocks]) for c in ("kind", "certain"))
    key, old, value, start, end = (
        np.concatenate([getattr(block, name) for block in blocks])
        for name in ("key", "old", "value", "start", "end")
    )
    if bool((kind == CAS).any()) or bool((kind == REFUSED).any()):
        (old, value), bound = values.settle([old, value])
    else:
        (value,), bound = values.settle([value])
    items = list(chain.from_iterable(block.operations for block in blocks))
    if len(start) and start.max() < 0:
        start, end = _ranks(items, certain)
    elif len(start) and (start.min() < 0 or bool((end[certain] < 0).any())):
        raise NotApplicable
    else:
        end[~certain] = NEVER
    place = np.arange(len(items))
    unknown_reads = list(chain.from_iterable(block.unknown_reads for block in blocks))
    unsorted = Columns(
        kind,
        key,
        old,
        value,
        start,
        end,
        certain,
        bound,
        list(keys.numbers),
        items,
        place,
        unknown_reads,
    )
    return unsorted if bool((start[1:] >= start[:-1]).all()) else _in_order_of_invocation(unsorted)


@dataclass(frozen=True, slots=True)
class _Block:
    """The columns of one block of operations, with provisional value IDs."""

    operations: Sequence[Operation]
    kind: NDArray[np.int8]
    key: Numbers
    old: Numbers
    value: Numbers
    start: Numbers
    end: Numbers
    certain: NDArray[np.bool_]
    unknown_reads: Sequence[Operation]
    """Indeterminate reads."""

    @classmethod
    def read(cls, operations: Sequence[Operation], keys: Numbering, values: Values) -> _Block:
        """Convert a block of operations, omitting those that failed."""
        outcomes = [operation.outcome for operation in operations]
        certain = np.ones(len(operations), np.bool_)
        if outcomes.count(Outcome.OK) != len(outcomes):
            operations = attempted(operations, CODES)
            certain = np.array([o.outcome is Outcome.OK for o in operations], np.bool_)
        kind = _kinds(operations)
        unknown_reads: Sequence[Operation] = ()
        informative = certain | (kind != READ)
        if not informative.all():
            unknown_reads = list(compress(operations, (~informative).tolist()))
            if any(len(operation.args) != 1 for operation in unknown_reads):
                raise NotApplicable
            operations = list(compress(operations, informative.tolist()))
            kind, certain = kind[informative], certain[informative]
        key, old, value = _arguments(operations, kind, keys, values)
        start = column([operation.began for operation in operations])
        end = column([operation.ended for operation in operations])
        return cls(operations, kind, key, old, value, start, end, certain, unknown_reads)


def _kinds(operations: Sequence[Operation]) -> NDArray[np.int8]:
    try:
        codes = bytearray([CODES[operation.f] for operation in operations])
    except KeyError:
        raise NotApplicable from None
    return np.frombuffer(codes, np.int8)


def _arguments(
    operations: Sequence[Operation], kind: NDArray[np.int8], keys: Numbering, values: Values
) -> tuple[Numbers, Numbers, Numbers]:
    """Return the IDs of each operation's key, expected value, and read or written value.

    Mismatched cas calls are marked REFUSED in `kind`. Unpacking the arguments verifies their count.
    """
    key = np.zeros(len(operations), np.int64)
    old, value = (np.full(len(operations), values.nothing) for _ in range(2))
    try:
        for code in np.flatnonzero(np.bincount(kind)).tolist():
            rows = kind == code
            chosen = list(compress(operations, rows.tolist()))
            arguments: list[Any] = [operation.args for operation in chosen]
            if code == WRITE:
                names = [name for name, _ in arguments]
                value[rows] = values.of([new for _, new in arguments])
            elif code == CAS:
                names = [name for name, _, _ in arguments]
                old[rows] = values.of([found for _, found, _ in arguments])
                value[rows] = values.of([new for _, _, new in arguments])
                kind[rows] = _refused(chosen)
            else:
                names = [name for (name,) in arguments]
            if code == READ:
                value[rows] = values.of([operation.value for operation in chosen])
            key[rows] = keys.of_names(names)
    except ValueError, TypeError:
        raise NotApplicable from None
    return key, old, value


def _refused(tries: Iterable[Operation]) -> list[int]:
    """Return REFUSED for each cas that reported a mismatch, and CAS for the others."""
    results = [operation.value if operation.outcome is Outcome.OK else None for operation in tries]
    # The common results are recognized without a conversion to a string.
    return [
        CAS if value is None or value is True or canonical(value) != "false" else REFUSED
        for value in results
    ]


def _ranks(operations: Sequence[Operation], certain: NDArray[np.bool_]) -> tuple[Numbers, Numbers]:
    """Rank the times of a history that has no event ordinals. Equal times get equal ranks."""
    size = len(operations)
    ends = [
        operation.completed if is_ok and operation.completed is not None else float("inf")
        for operation, is_ok in zip(operations, certain.tolist(), strict=True)
    ]
    times = np.fromiter([o.invoked for o in operations] + ends, np.float64, 2 * size)
    rank = np.unique(times, return_inverse=True)[1].astype(np.int64)
    start, end = rank[:size], rank[size:]
    end[np.isinf(times[size:])] = NEVER
    return start, end


def _in_order_of_invocation(columns: Columns) -> Columns:
    order = np.argsort(columns.start, kind="stable")
    items = ("kind", "key", "old", "value", "start", "end", "certain", "place")
    return replace(columns, **{name: getattr(columns, name)[order] for name in items})

"""Fast path that proves registers linearizable in one pass.

Most keys have only reads and writes, unique values and no violation. For those, the zone test of
Gibbons and Korach (see `unique_values.register`) needs a few numbers per value and no object per
operation. Keys that it cannot prove go to the exact algorithms, which also produce the
counterexample. A million operations take about one second.
"""

import sys
from collections.abc import Collection, Hashable, Iterable, Sequence
from dataclasses import dataclass
from itertools import pairwise
from math import inf
from operator import itemgetter
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.fastpath.opcodes import (
    ARGUMENTS,
    CAS,
    CODES,
    DELETE,
    READ,
    REFUSED,
    WRITE,
    NotApplicable,
)
from planc_runtime.checkers.linearizable.fastpath.result import FastPathResult, build_result
from planc_runtime.history import Operation, Outcome
lazy from planc_runtime.checkers.linearizable.fastpath.quiescence import Step, walks_through

END, START, WROTE = range(3)
"""The fields of a cluster: its earliest end, its latest start, and the start of its write, which is
None until a write is seen. An indeterminate write that was never read has no end and constrains
nothing.
"""

_Cluster = list[Any]


@dataclass(slots=True)
class _Register:
    clusters: dict[Hashable, _Cluster] | None
    """The cluster of each value, or None if the zones cannot prove this register."""
    count: int = 0
    """The number of its ok operations."""


LARGE = 100_000
"""The history size from which importing numpy pays off."""
SMALL = 3_000
"""The history size below which columns are no faster, even if numpy is already imported."""


def in_order(operations: Sequence[Operation]) -> FastPathResult:
    """Determine which registers are provably linearizable.

    Raises NotApplicable for any operation other than a keyed read, write, cas or delete.
    """
    if len(operations) >= (SMALL if "numpy" in sys.modules else LARGE):
        found = with_numpy(operations)
        if found is not None:
            return found
    return in_python(operations)


def register_of(operation: Operation) -> Hashable:
    """Return an operation's key. Raises NotApplicable if it has none.

    The passes skip indeterminate reads, so the key of such a read has not been validated yet.
    """
    args = operation.args
    if not args or args[0].__class__ not in (str, int):
        raise NotApplicable
    key: Hashable = args[0]
    return key


def with_numpy(operations: Sequence[Operation]) -> FastPathResult | None:
    """Run the fast path with numpy. Return None if numpy (the `fast` extra) is not installed."""
    try:
        # These fail without numpy, which is optional.
        from planc_runtime.checkers.linearizable.fastpath.register_columns import columns_of  # noqa: PLC0415
        from planc_runtime.checkers.linearizable.fastpath.zones_numpy import (  # noqa: PLC0415
            certain_per_key,
            zones_in_order,
        )
    except ImportError:
        return None
    columns = columns_of(operations)
    is_proven = zones_in_order(columns)
    counts = dict(zip(columns.keys, certain_per_key(columns), strict=True))
    proven = {key for key, ok in zip(columns.keys, is_proven.tolist(), strict=True) if ok}
    if len(proven) == len(counts):
        return FastPathResult(counts, proven, [])
    unknown_reads = [
        operation for operation in columns.unknown_reads if register_of(operation) not in proven
    ]
    return FastPathResult(counts, proven, columns.on_keys(~is_proven) + unknown_reads)


def in_python(operations: Sequence[Operation]) -> FastPathResult:
    """Run the fast path in plain Python."""
    registers: dict[Hashable, _Register] = {}
    certain, failed, code_of = Outcome.OK, Outcome.FAIL, CODES.get
    recorded: bool | None = None
    # This is the hot loop, so it avoids function calls.
    for operation in operations:
        outcome, args, kind = operation.outcome, operation.args, code_of(operation.f)
        if kind is None:
            raise NotApplicable
        if outcome is failed:
            continue
        if len(args) != ARGUMENTS[kind]:
            raise NotApplicable
        if outcome is not certain and kind == READ:
            continue
        key = args[0]
        if type(key) is not str and type(key) is not int:
            raise NotApplicable
        try:
            register = registers[key]
        except KeyError:
            register = registers[key] = _Register({None: [-inf, -inf, -inf]})
            recorded = operation.began >= 0 if recorded is None else recorded
        start: float = operation.began
        if recorded:
            end: float = operation.ended if outcome is certain else inf
            if start < 0 or end < 0:
                raise NotApplicable
        else:
            if start >= 0:
                raise NotApplicable
            start, completed = operation.invoked, operation.completed
            end = completed if outcome is certain and completed is not None else inf
        if outcome is certain:
            register.count += 1
        if (clusters := register.clusters) is None:
            continue
        if kind == READ:
            value, write_start = operation.value, None
        elif kind == WRITE:
            value, write_start = args[1], start
        else:
            register.clusters = None
            continue
        if type(value) is not str:
            value = f"{value}" if type(value) is int else canonical(value)
        if value not in clusters:
            clusters[value] = [end, start, write_start]
            continue
        cluster = clusters[value]
        if end < cluster[END]:
            cluster[END] = end
        if start > cluster[START]:
            cluster[START] = start
        if write_start is not None:
            if cluster[WROTE] is not None:
                register.clusters = None
            cluster[WROTE] = write_start
    proven = {
        key
        for key, each in registers.items()
        if each.clusters is not None and _zones_are_ordered(each.clusters.values())
    }
    unproven = {key for key, each in registers.items() if each.clusters is None}
    proven |= _walked(operations, unproven, bool(recorded))
    counts = {key: each.count for key, each in registers.items()}
    return build_result(operations, counts, proven, register_of)


def _walked(
    operations: Iterable[Operation], keys: Collection[Hashable], numbered: bool
) -> set[Hashable]:
    """Return those of the keys that the quiescence walk proves linearizable."""
    if not keys:
        return set()
    steps: dict[Hashable, list[Step]] = {key: [] for key in keys}
    certain, failed = Outcome.OK, Outcome.FAIL
    if steps:
        for operation in operations:
            outcome = operation.outcome
            if outcome is failed:
                continue
            args, kind = operation.args, CODES[operation.f]
            if outcome is not certain:
                if kind != READ:
                    steps.pop(args[0], None)
            elif (found := steps.get(args[0])) is not None:
                found.append(_step(operation, kind, args, numbered))
    proven: set[Hashable] = set()
    for key, found in steps.items():
        found.sort(key=itemgetter(3))
        if walks_through(found, [*(step[3] for step in found[1:]), inf], None):
            proven.add(key)
    return proven


def _step(operation: Operation, kind: int, args: tuple[Any, ...], numbered: bool) -> Step:
    old: Hashable = None
    value = operation.value if kind == READ else args[-1] if kind != DELETE else None
    if value.__class__ is not str:
        value = canonical(value)
    if kind == CAS:
        old = canonical(args[1])
        if operation.value is not True and canonical(operation.value) == "false":
            kind = REFUSED
    if numbered:
        return kind, old, value, operation.began, operation.ended
    completed = operation.completed
    return kind, old, value, operation.invoked, inf if completed is None else completed


def _zones_are_ordered(clusters: Iterable[_Cluster]) -> bool:
    """Return whether no two zones must each precede the other."""
    forward: list[tuple[float, float]] = []
    backward: list[tuple[float, float]] = []
    for end, start, write_start in clusters:
        if write_start is None or end < write_start:
            return False
        if end < start:
            forward.append((end, start))
        else:
            backward.append((end, start))
    forward.sort()
    for (_, start), (end, _) in pairwise(forward):
        if end < start:
            return False
    return _all_outside(forward, backward)


def _all_outside(forward: list[tuple[float, float]], backward: list[tuple[float, float]]) -> bool:
    """Return whether no backward zone is contained in a forward zone.

    The forward zones must be sorted and disjoint.
    """
    backward.sort(key=itemgetter(1))
    place, count = 0, len(forward)
    for end, start in backward:
        while place < count and forward[place][0] < start:
            place += 1
        if place and end < forward[place - 1][1]:
            return False
    return True

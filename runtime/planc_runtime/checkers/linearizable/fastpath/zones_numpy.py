"""Vectorized Gibbons-Korach zone test, which proves registers with unique written values
linearizable.

Its results are the same as those of `registers`.
"""

from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from planc_runtime.checkers.linearizable.fastpath.integer_parsing import NOTHING, Numbers
from planc_runtime.checkers.linearizable.fastpath.opcodes import WRITE
from planc_runtime.checkers.linearizable.fastpath.quiescence_numpy import prove_by_quiescence
from planc_runtime.checkers.linearizable.fastpath.register_columns import NEVER, Columns

_UNSET = -2
_INITIAL_TIME = -1


@dataclass(slots=True)
class Zones:
    """One row per value of each key."""

    key: Numbers
    wrote: Numbers
    """The start of the value's write, or _UNSET if it was never written."""
    end: Numbers
    """The earliest end of an operation on the value."""
    start: Numbers
    """The latest start of an operation on the value."""


def zones_in_order(columns: Columns) -> NDArray[np.bool_]:
    """Return for each key whether its register is provably linearizable."""
    proven = np.ones(len(columns.keys), np.bool_)
    cluster, size = _clusters(columns)
    writes = columns.kind == WRITE
    duplicated = np.bincount(cluster[writes], minlength=size) > 1
    writes_none = writes & (columns.value == NOTHING)
    proven[columns.key[duplicated[cluster] | writes_none | (columns.kind > WRITE)]] = False
    repeated = np.flatnonzero(~proven)
    zones = _zones(columns, cluster, writes, size)
    proven[zones.key[(zones.wrote == _UNSET) | (zones.end < zones.wrote)]] = False
    _compare(zones, proven)
    _walk(columns, repeated, proven)
    return proven


def _walk(columns: Columns, keys: Numbers, proven: NDArray[np.bool_]) -> None:
    """Set `proven` for those of the keys that the quiescence walk proves linearizable."""
    if not len(keys):
        return
    chosen = np.zeros(len(proven), np.bool_)
    chosen[keys] = True
    chosen[columns.key[~columns.certain]] = False
    rows = np.flatnonzero(chosen[columns.key])
    prove_by_quiescence(columns, rows[_by_key(columns.key[rows], len(proven))], proven)


def certain_per_key(columns: Columns) -> list[int]:
    """Return the number of ok operations on each key."""
    counts = np.bincount(columns.key[columns.certain], minlength=len(columns.keys))
    found: list[int] = counts.tolist()
    return found


def _clusters(columns: Columns) -> tuple[Numbers, int]:
    """Return each operation's cluster, which is its pair of key and value, and the cluster count.

    Value IDs are global. If each value belongs to one key, its ID serves as the cluster. All keys
    share the value None, which gets one additional cluster per key.
    """
    cluster = np.where(columns.value == NOTHING, columns.values + columns.key, columns.value)
    size = columns.values + len(columns.keys)
    owner = np.zeros(size, np.int64)
    owner[cluster] = columns.key
    if bool((owner[cluster] == columns.key).all()):
        return cluster, size
    pairs = columns.key * columns.values + columns.value
    size = len(columns.keys) * columns.values
    if size <= 2 * len(pairs):
        return pairs, size
    found, cluster = np.unique(pairs, return_inverse=True)
    return cluster.astype(np.int64), len(found)


def _zones(columns: Columns, cluster: Numbers, writes: NDArray[np.bool_], size: int) -> Zones:
    first = np.zeros(size, np.bool_)
    first[cluster[columns.value == NOTHING]] = True
    wrote = np.full(size, _UNSET, np.int64)
    wrote[first] = _INITIAL_TIME
    wrote[cluster[writes]] = columns.start[writes]
    end = np.full(size, NEVER, np.int64)
    end[first] = _INITIAL_TIME
    np.minimum.at(end, cluster, columns.end)
    start = np.full(size, _UNSET, np.int64)
    # The last assignment to an index wins, and the rows are sorted by start.
    start[cluster] = columns.start
    key = np.zeros(size, np.int64)
    key[cluster] = columns.key
    used = start != _UNSET
    return Zones(key[used], wrote[used], end[used], start[used])


def _compare(zones: Zones, proven: NDArray[np.bool_]) -> None:
    """Clear `proven` for each key in which two zones must each precede the other.

    The keys are placed one after another on one axis. The starts and ends of forward zones are
    sorted independently. If no zones overlap, they still pair up. If two overlap, the k-th start
    comes before the (k - 1)-th end.
    """
    width = int(zones.start.max(initial=0)) + 3
    first, last = zones.key * width + zones.end + 1, zones.key * width + zones.start + 1
    forward = zones.end < zones.start
    begin, until = np.sort(first[forward]), np.sort(last[forward])
    proven[begin[1:][begin[1:] < until[:-1]] // width] = False
    if not len(begin):
        return
    bounded = np.flatnonzero(~forward & (zones.end < NEVER))
    # Searching key by key keeps the data in the CPU cache.
    bounded = bounded[_by_key(zones.key[bounded], len(proven))]
    place = np.searchsorted(begin, last[bounded]) - 1
    inside = (place >= 0) & (first[bounded] < until[place])
    proven[zones.key[bounded[inside]]] = False


def _by_key(keys: Numbers, count: int) -> NDArray[np.signedinteger]:
    """Return the permutation that stably sorts rows by key."""
    # Numpy uses radix sort for 16-bit integers, which is much faster.
    return np.argsort(keys.astype(np.uint16) if count <= 1 << 16 else keys, kind="stable")

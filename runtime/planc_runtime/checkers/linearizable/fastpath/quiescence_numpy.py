"""Vectorized linearizability proof for registers with repeated values, which splits the history at
quiescent points.

An operation that overlaps no other on its key usually determines the register's value, whatever
came before: it is the value that was written or read. Such an operation is an *anchor*. The
operations between two anchors of a key depend only on the first anchor, so these pieces are checked
independently. A piece without overlapping operations needs one column comparison. Only the other
pieces are enumerated.
"""

from collections.abc import Hashable, Iterator
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from planc_runtime.checkers.linearizable.fastpath.integer_parsing import NOTHING, Numbers
from planc_runtime.checkers.linearizable.fastpath.opcodes import CAS, READ, REFUSED
from planc_runtime.checkers.linearizable.fastpath.quiescence import MAX_CONCURRENT, Step, outcomes
from planc_runtime.checkers.linearizable.fastpath.register_columns import Columns

_Rows = NDArray[np.bool_]


@dataclass(frozen=True, slots=True)
class _Walk:
    """The ok operations, sorted by key and then by invocation."""

    key: Numbers
    kind: NDArray[np.int8]
    old: Numbers
    value: Numbers
    start: Numbers
    end: Numbers
    group: Numbers
    """The concurrency group of each operation. The key is never quiescent within a group."""
    alone: _Rows
    piece: Numbers
    """The piece of each operation. A piece ends with an anchor and never spans two keys."""
    before: Numbers
    """The value that the anchor before the piece left."""

    @classmethod
    def along(cls, columns: Columns, rows: Numbers) -> _Walk:
        """Build the layout for rows that are sorted by key."""
        key, start, end = columns.key[rows], columns.start[rows], columns.end[rows]
        kind, value = columns.kind[rows], columns.value[rows]
        opening = _opening(key, start, end)
        group = np.cumsum(opening, dtype=np.int64)
        alone: _Rows = opening & np.append(opening[1:], True)
        first = np.append(True, key[1:] != key[:-1])
        behind_anchor = np.append(False, (alone & (kind != REFUSED))[:-1])
        begins = first | behind_anchor
        at = np.flatnonzero(begins)
        piece = np.cumsum(begins, dtype=np.int64) - 1
        before = np.where(first[at], NOTHING, value[at - 1])[piece]
        old = columns.old[rows]
        return cls(key, kind, old, value, start, end, group, alone, piece, before)


def prove_by_quiescence(columns: Columns, rows: Numbers, fine: NDArray[np.bool_]) -> None:
    """Set `fine` for each key whose operations are provably linearizable.

    The rows must be ok operations, sorted by key and then by invocation.
    """
    if not len(rows):
        return
    walk = _Walk.along(columns, rows)
    fine[walk.key] = True
    group_sizes = np.bincount(walk.group)
    fine[walk.key[group_sizes[walk.group] > MAX_CONCURRENT]] = False
    pieces = np.ones(int(walk.piece.max()) + 1, np.bool_)
    pieces[walk.piece[~walk.alone]] = False
    simple = pieces[walk.piece]
    fine[walk.key[simple & ~_allowed(walk)]] = False
    left = np.flatnonzero(~simple & fine[walk.key])
    if len(left):
        fine[list(_failing_keys(walk, left))] = False


def _opening(key: Numbers, start: Numbers, end: Numbers) -> _Rows:
    """Return for each operation whether all earlier operations on its key had completed."""
    width = int(start.max()) + 2
    # Place the keys one after another on one axis. An end after all starts can be clamped.
    shift = np.cumsum(np.append(0, key[1:] != key[:-1])) * width
    latest = np.maximum.accumulate(np.minimum(end, width - 1) + shift)
    quiet: _Rows = (start + shift)[1:] > latest[:-1]
    return np.append(True, quiet)


def _allowed(walk: _Walk) -> _Rows:
    """Return for each operation whether it is valid in the state that the preceding anchor left."""
    kind = walk.kind
    illegal = (kind == READ) & (walk.value != walk.before)
    illegal |= (kind == CAS) & (walk.old != walk.before)
    illegal |= (kind == REFUSED) & (walk.old == walk.before)
    allowed: _Rows = ~illegal
    return allowed


def _failing_keys(walk: _Walk, rows: Numbers) -> Iterator[int]:
    """Yield the keys of the pieces that cannot be linearized. `rows` must cover whole pieces."""
    fields = (walk.kind, walk.old, walk.value, walk.start, walk.end)
    steps: list[Step] = list(zip(*(column[rows].tolist() for column in fields), strict=True))
    first = np.flatnonzero(np.diff(walk.group[rows], prepend=-1))
    last = np.append(first[1:], len(rows))
    first_values = (column[rows[first]] for column in (walk.piece, walk.before, walk.key))
    bounds = (column.tolist() for column in (first, last, *first_values))
    current, states = -1, set[Hashable]()
    for begin, end, piece, before, key in zip(*bounds, strict=True):
        if piece != current:
            current, states = piece, {before}
        if states:
            states = outcomes(steps[begin:end], states)
            if not states:
                yield key

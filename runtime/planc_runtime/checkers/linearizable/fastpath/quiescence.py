"""Fast linearizability proof for registers with repeated values, which splits the history at
quiescent points.

An operation that overlaps no other on its key must see the state that its predecessor left, so it
needs no search. A group of overlapping operations is tried in every order, which yields all
possible resulting states. This is exact for small groups. Any key that it cannot prove goes to the
general search.
"""

from collections.abc import Hashable, Iterable, Iterator, Sequence
from math import inf

from planc_runtime.checkers.linearizable.fastpath.opcodes import CAS, READ, REFUSED

MAX_CONCURRENT = 8
"""The maximum size of a group of overlapping operations."""
_IMPOSSIBLE = sentinel("_IMPOSSIBLE")


Step = tuple[int, Hashable, Hashable, float, float]
"""An ok operation: its opcode, the expected value of a cas, the value read or written, its start
and its end.
"""


def walks_through(steps: Iterable[Step], following: Iterable[float], nothing: Hashable) -> bool:
    """Return whether the operations on one key are provably linearizable.

    `steps` is sorted by start. `following` gives the start of each step's successor, and for the
    last step a time after all ends.
    """
    state: Hashable = nothing
    states: set[Hashable] | None = None
    latest = -inf
    group: list[Step] = []
    for step, next_start in zip(steps, following, strict=True):
        kind, old, value, start, end = step
        if states is None and start > latest and end < next_start:
            latest = end
            if kind == READ:
                if state != value:
                    return False
            elif kind == CAS:
                if state != old:
                    return False
                state = value
            elif kind == REFUSED:
                if state == old:
                    return False
            else:
                state = value
            continue
        group.append(step)
        latest = max(latest, end)
        if latest < next_start:
            states = outcomes(group, {state} if states is None else states)
            group = []
            if len(states) == 1:
                (state,) = states
                states = None
            elif not states:
                return False
        elif len(group) == MAX_CONCURRENT:
            return False
    return not group


def outcomes(steps: Sequence[Step], states: set[Hashable]) -> set[Hashable]:
    """Return the states in which a group of overlapping operations can leave a register."""
    if len(steps) <= 2:
        found = _after_pair(steps[0], steps[-1], states)
        found.discard(_IMPOSSIBLE)
        return found
    reached = {(0, state) for state in states}
    for _ in steps:
        reached = {
            (done | 1 << place, after)
            for done, state in reached
            for place in _next(steps, done)
            if (after := _after(steps[place], state)) is not _IMPOSSIBLE
        }
    return {state for _, state in reached}


def _after_pair(one: Step, other: Step, states: Iterable[Hashable]) -> set[Hashable]:
    """Return the states after two operations in either order, or after one if both are the same."""
    if one is other:
        return {_after(one, state) for state in states}
    found: set[Hashable] = set()
    for state in states:
        found.add(_after(other, _after(one, state)))
        found.add(_after(one, _after(other, state)))
    return found


def _next(steps: Sequence[Step], done: int) -> Iterator[int]:
    """Yield the indices of the remaining operations that no other remaining one must precede."""
    left = [place for place in range(len(steps)) if not done >> place & 1]
    first_end = min(steps[place][4] for place in left)
    for place in left:
        if steps[place][3] <= first_end:
            yield place


def _after(step: Step, state: Hashable) -> Hashable:
    """Return the state after an operation, or _IMPOSSIBLE if the operation or the state is
    invalid.
    """
    kind, old, value, _, _ = step
    if state is _IMPOSSIBLE:
        return state
    if kind == READ:
        return state if state == value else _IMPOSSIBLE
    if kind == CAS:
        return value if state == old else _IMPOSSIBLE
    if kind == REFUSED:
        return state if state != old else _IMPOSSIBLE
    return value

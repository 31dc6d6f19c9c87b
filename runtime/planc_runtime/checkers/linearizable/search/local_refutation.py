"""Shortcut that proves a history non-linearizable from only the operations near where the search
got stuck.

At any time a register or a lock is in one of a few states. If the calls after that time cannot be
linearized from any state, the whole history cannot be either. That proof needs a few dozen calls
instead of a million, and it is easier to read.

Calls that were pending at that time become indeterminate, and earlier indeterminate calls remain
possible. An excerpt never needs more indeterminate calls of one kind than it has ok calls, because
no state has to repeat between two ok calls.
"""

from collections import Counter
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from math import inf

from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.container_models import Lock
from planc_runtime.checkers.linearizable.lease_model import Lease
from planc_runtime.checkers.linearizable.models import Model, Register
from planc_runtime.checkers.realtime_order import NEVER, Moment

_LENGTHS = (16, 64, 512, 4096)
"""The excerpt lengths to try, counted in ok calls."""
_LOCK_LENGTHS = (1, 2, 3, 4, 8, *_LENGTHS)
"""The last few calls determine who holds a lock, so shorter excerpts are tried first."""
_OTHER_STATE = sentinel("_OTHER_STATE")
"""A state that no call in the history observes."""


class RegisterInAnyState(Register):
    """A register with an unknown initial value."""

    def __init__(self, calls: Sequence[Call]) -> None:
        observed = {call.value for call in calls if call.f == "read" and call.answered}
        observed |= {call.args[0] for call in calls if call.f == "cas"}
        self.initials: tuple[Hashable, ...] = (
            None,
            _OTHER_STATE,
            *sorted(observed - {None}, key=repr),
        )


class LockInAnyState(Lock):
    """A lock with an unknown initial owner."""

    def __init__(self, calls: Sequence[Call]) -> None:
        self.initials: tuple[Hashable, ...] = (None, *_owners(calls))


class LeaseInAnyState(Lease):
    """A lease with an unknown initial owner, whose time to live has already expired."""

    def __init__(self, calls: Sequence[Call]) -> None:
        self.initials: tuple[Hashable, ...] = tuple(
            (owner, -inf, -inf) for owner in (None, *_owners(calls))
        )


InAnyState = RegisterInAnyState | LockInAnyState | LeaseInAnyState


def _owners(calls: Sequence[Call]) -> list[Hashable]:
    return sorted({call.args[0] for call in calls}, key=repr)


def in_any_state(model: Model, calls: Sequence[Call]) -> InAnyState | None:
    """Return a variant of the model with an unknown initial state, or None if it has no such
    variant.
    """
    match model:
        case RegisterInAnyState() | LockInAnyState() | LeaseInAnyState():
            return None
        case Register():
            return RegisterInAnyState(calls)
        case Lock():
            return LockInAnyState(calls)
        case Lease():
            return LeaseInAnyState(calls)
    return None


def excerpts(model: Model, calls: Sequence[Call], stuck: Call) -> Iterator[list[Call]]:
    """Yield ever longer excerpts of an object's history that end when `stuck` completes."""
    ends = sorted(call.end for call in calls if call.certain and call.end <= stuck.end)
    short = isinstance(model, (Lock, Lease))
    for length in _LOCK_LENGTHS if short else _LENGTHS:
        if (length if short else 2 * length) < len(ends):
            yield _excerpt(model, calls, ends[-length - 1], stuck.end)


def _excerpt(model: Model, calls: Sequence[Call], since: Moment, until: Moment) -> list[Call]:
    within: list[Call] = []
    possible: list[Call] = []
    for call in calls:
        if call.start > until or call.end <= since:
            continue
        if not call.certain:
            possible.append(call)
        elif since < call.start and call.end <= until:
            within.append(call)
        elif not model.pure(call):
            possible.append(replace(call, certain=False, end=NEVER))
    return within + list(_useful(possible, len(within) + 1))


def _useful(possible: list[Call], limit: int) -> Iterator[Call]:
    """Yield the first `limit` calls of each kind."""
    seen: Counter[Hashable] = Counter()
    for call in sorted(possible, key=lambda call: call.start):
        kind = call.f, call.args, call.answered, call.value
        seen[kind] += 1
        if seen[kind] <= limit:
            yield call

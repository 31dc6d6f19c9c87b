"""Check that a lock was held across a restart, so that `mutually-exclusive` could see its loss."""

from collections import defaultdict
from collections.abc import Hashable
from math import inf

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.checkers.mutual_exclusion import (
    ACQUIRE,
    Holding,
    holdings_by_lock,
    is_granted,
    lifetime,
    owner_of,
)
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.interfaces.reply_class import UNANSWERED, ReplyClass

_BLOCKED = 0.5
"""Seconds from which an acquire counts as waiting for the lock, and not merely on its way."""
_TIME_TO_ASK = 1.0
"""Seconds by which a lease must outlast an outage, so that another owner can ask for it."""


class HeldLocks:
    """The locks of a normalized history, and the attempts of other owners to get them."""

    def __init__(self, history: History) -> None:
        self._holdings = [*own for own in holdings_by_lock(history).values()]
        self._attempts: dict[Hashable, list[Operation]] = defaultdict(list)
        for each in history:
            if each.f in ACQUIRE:
                self._attempts[canonical(each.key)].append(each)
        self._answered = [each for each in history if _is_answered(each)]

    def threatens(self, restart: Fault) -> bool:
        return bool(self._before(restart))

    def spans(self, restart: Fault) -> bool:
        """Return whether a lock from before a restart kept an acquire out after it."""
        back = self._first_answer_after(restart)
        latest = {canonical(held.acquire.key): held for held in self._before(restart)}
        serving = {each.node for each in self._answered if _end(each) >= back}
        for lock, held in latest.items():
            later = [each for each in self._attempts[lock] if _end(each) >= back]
            # A follower may turn every request away with an error whose outcome is unknown.
            later = [e for e in later if e.node in serving or e.reply_class in UNANSWERED]
            # Any new grant hides a loss, even one to the holder itself.
            grants = [each for each in later if _may_be_granted(each)]
            retaken = min((each.invoked for each in grants), default=inf)
            refusals = (e for e in later if _is_answered(e) and not _may_be_granted(e))
            if any(each.invoked >= restart.start and _end(each) < retaken for each in refusals):
                return True
            if grants and _was_blocked(grants[0], held, back):
                return True
        return False

    def may_expire_in(self, restart: Fault) -> bool:
        """Return whether leases are too short to be sure of outlasting a restart."""
        grants, back = [e.acquire for e in self._before(restart)], self._first_answer_after(restart)
        shortest = min(lifetime(each) for each in grants)
        return back < inf and max(each.invoked for each in grants) + shortest < back + _TIME_TO_ASK

    def _before(self, restart: Fault) -> list[Holding]:
        return [each for each in self._holdings if each.start[0] <= restart.start]

    def _first_answer_after(self, restart: Fault) -> float:
        """A node that is being stopped may still answer from its memory, which does not count."""
        times = (
            each.completed
            for each in self._answered
            if each.completed is not None and each.invoked >= restart.start
            if each.display_node not in restart.targets or each.completed >= (restart.end or inf)
        )
        return min(times, default=inf)


def _is_answered(operation: Operation) -> bool:
    return operation.served and operation.reply_class is not ReplyClass.REDIRECTED


def _end(operation: Operation) -> float:
    return inf if operation.completed is None else operation.completed


def _may_be_granted(attempt: Operation) -> bool:
    return is_granted(attempt) or attempt.outcome not in (Outcome.OK, Outcome.FAIL)


def _was_blocked(attempt: Operation, held: Holding, back: float) -> bool:
    """Return whether an acquire waited for the holder, as some do instead of refusing."""
    if attempt.invoked < back or owner_of(attempt) == held.owner:
        return False
    has_waited = min(_end(attempt), held.end[0]) >= attempt.invoked + _BLOCKED
    return has_waited and (is_granted(attempt) or attempt.reply_class is ReplyClass.TIMEOUT)

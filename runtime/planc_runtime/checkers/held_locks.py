"""Check that a lock was held across a restart, so that `mutually-exclusive` could see its loss."""

from __future__ import annotations

from math import inf

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.durability_coverage_check import Fault
from planc_runtime.checkers.mutual_exclusion import (
    ACQUIRE,
    Holding,
    holdings_by_lock,
    lifetime,
    owner_of,
)
from planc_runtime.history import History, Operation
from planc_runtime.interfaces.reply_class import ReplyClass

_TIME_TO_ASK = 1.0
"""Seconds by which a lease must outlast an outage, so that another owner can ask for it."""


class HeldLocks:
    """The locks of a normalized history, and the attempts of other owners to get them."""

    def __init__(self, history: History) -> None:
        self._holdings = [held for own in holdings_by_lock(history).values() for held in own]
        self._attempts = [each for each in history if each.f in ACQUIRE]
        self._answered = [each for each in history if _is_answered(each)]

    def threatens(self, restart: Fault) -> bool:
        return bool(self._before(restart))

    def spans(self, restart: Fault) -> bool:
        """Return whether an owner asked after a restart for a lock that another had kept."""
        back = self._first_answer_after(restart)
        return any(
            _challenges(attempt, held, back)
            for held in self._before(restart)
            if held.end[0] >= back
            for attempt in self._attempts
            if attempt.invoked >= restart.start
        )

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


def _challenges(attempt: Operation, held: Holding, back: float) -> bool:
    is_rival = canonical(attempt.key) == canonical(held.acquire.key)
    if not is_rival or owner_of(attempt) == held.owner or attempt.invoked >= held.end[0]:
        return False
    if attempt.reply_class is ReplyClass.TIMEOUT:
        return attempt.invoked >= back  # An acquire may block instead of refusing.
    return _is_answered(attempt) and (attempt.completed or 0.0) >= back

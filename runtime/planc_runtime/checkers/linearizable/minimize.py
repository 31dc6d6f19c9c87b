"""Shrinking of a non-linearizable history to a minimal counterexample.

Every reduction keeps a valid history valid, so the result still proves that the whole history is
invalid. There are four reductions:

- Calls invoked after the failing call completed are cut off.
- Read-only calls are removed.
- A register write is removed once no remaining call observed its value.
- Any other call is made indeterminate, so that it may take effect at any time or never.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.linearizable.answer import Violation
from planc_runtime.checkers.linearizable.blame import blamed, held_twice, to_blame, weaken
from planc_runtime.checkers.linearizable.call import Call
from planc_runtime.checkers.linearizable.containers import Lock
from planc_runtime.checkers.linearizable.leases import Lease
from planc_runtime.checkers.linearizable.models import Model, Register, leaves, refused
from planc_runtime.checkers.linearizable.search.search import Stuck, search, shown_nearby
from planc_runtime.checkers.order import NEVER
from planc_runtime.checkers.words import action, seconds

_STATES = 300_000
"""The state budget for all shrinking trials together."""
_SHARE = 8
"""One trial may spend the remaining budget divided by this number."""
_LONG = 200
"""The number of calls above which a history is too long to shrink call by call, or to display."""


def violation_of(
    model: Model, calls: Sequence[Call], stuck: Stuck, budget: Budget | None = None
) -> Violation:
    """Return the clearest counterexample for a failed search, within the remaining time budget.

    For a lock, or for a register with a long history, the last few calls are invalid from any
    starting state. Earlier writes of the values involved are included if there are few of them. The
    counterexample then holds without any assumption about the omitted calls.
    """
    budget = budget or Budget()
    lock = isinstance(model, (Lock, Lease))
    if stuck.calls is calls and (lock or len(calls) > _LONG):
        stuck = shown_nearby(model, calls, stuck.call, budget.aside(_STATES)) or stuck
    if stuck.model is model:
        return smallest_violation(model, calls, stuck.call, budget)
    kept = spare(stuck.model, cut_after(stuck.model, stuck.calls, stuck.call), budget)
    if lock:
        return held_twice(kept) or _explained(stuck.model, kept, budget)
    last = max((call for call in kept if call.certain), key=lambda call: call.end)
    whole = _with_writers(calls, kept, last)
    if len(whole) <= _LONG:
        return smallest_violation(model, whole, last, budget)
    since = min(call.start for call in kept if call.certain)
    given = f", whatever the state was at {seconds(since[0])} s"
    return _explained(stuck.model, kept, budget, given)


def _with_writers(calls: Sequence[Call], kept: Sequence[Call], last: Call) -> list[Call]:
    """Return `kept` and all earlier register calls that may have written the values it observed."""
    shown = {id(call.operation) for call in kept}
    begun = [call for call in calls if call.start <= last.end]
    while True:
        chosen = [call for call in begun if id(call.operation) in shown]
        seen = _seen(chosen)
        left = [c for c in begun if c.f != "read" and (seen is None or leaves(c) in seen)]
        if len(chosen) > _LONG or all(id(call.operation) in shown for call in left):
            return chosen
        shown.update(id(call.operation) for call in left)


def smallest_violation(
    model: Model, calls: Sequence[Call], stuck: Call, budget: Budget | None = None
) -> Violation:
    """Return a violation from which no call can be removed, as far as the budget allows."""
    budget = budget or Budget()
    return _explained(model, spare(model, cut_after(model, calls, stuck), budget), budget)


def _explained(model: Model, kept: Sequence[Call], budget: Budget, given: str = "") -> Violation:
    culprit = to_blame(model, kept, budget)
    assert culprit is not None, "a history with only indeterminate calls is linearizable"
    who = f"client {culprit.operation.process} {action(culprit.operation)}"
    reason = (
        f"no order of the other operations explains that {who} by {seconds(culprit.end[0])} "
        f"s{given}"
    )
    proof = [call for call in kept if call.answered or isinstance(model, Register)]
    return blamed(model, Violation(reason, proof, culprit), budget)


def spare(model: Model, kept: list[Call], budget: Budget | None = None) -> list[Call]:
    """Remove ever smaller chunks of an invalid history while it stays invalid.

    If the budget runs out, the result is still a counterexample, but it may not be minimal.
    """
    try:
        for lesser in _reductions(model, kept, (budget or Budget()).aside(_STATES)):
            kept = lesser
    except OutOfBudget:
        pass
    return kept


def _reductions(model: Model, kept: list[Call], budget: Budget) -> Iterator[list[Call]]:
    """Yield successively smaller subsets of an invalid history that are still invalid."""
    chunk = max(1, len(kept) // 2)
    while True:
        reduced = False
        position = 0
        while position < len(kept):
            lesser = _without(model, kept, kept[position : position + chunk])
            if lesser is None or not _violated(model, lesser, budget):
                position += chunk
                continue
            position += chunk if len(lesser) == len(kept) else 0
            kept, reduced = lesser, True
            yield kept
        if chunk == 1 and not reduced:
            return
        chunk = max(1, chunk // 2)


def _violated(model: Model, calls: Sequence[Call], budget: Budget) -> bool:
    """Return whether the calls are provably invalid. Raises OutOfBudget when shrinking must
    stop.
    """
    budget.look_at_clock()
    trial = budget.part((budget.states - budget.spent) // _SHARE)
    try:
        return search(model, calls, trial) is not None
    except OutOfBudget:
        return False
    finally:
        budget.spend(trial.spent)


def cut_after(model: Model, calls: Sequence[Call], stuck: Call) -> list[Call]:
    """Return the calls invoked before `stuck` completed. Those still pending become
    indeterminate.
    """
    begun = [call for call in calls if call.start <= stuck.end]
    return [
        call if call.end <= stuck.end else replace(call, certain=False, end=NEVER)
        for call in begun
        if call.end <= stuck.end or not model.pure(call)
    ]


def _without(model: Model, kept: Sequence[Call], dropped: Sequence[Call]) -> list[Call] | None:
    """Return the history without some calls, or None if that reduction would be unsound."""
    gone = {id(call) for call in dropped}
    if isinstance(model, Register):
        return _without_unseen(kept, gone)
    if not any(call.answered for call in dropped):
        return None
    return [
        weaken(call) if id(call) in gone and call.answered else call
        for call in kept
        if id(call) not in gone or not model.pure(call)
    ]


def _without_unseen(kept: Sequence[Call], gone: set[int]) -> list[Call] | None:
    """Remove the given reads, and those given writes whose value no remaining call observed.

    A failed cas observed some other value. While one remains, every write must stay.
    """
    while True:
        rest = [call for call in kept if id(call) not in gone]
        needed = _seen(rest)
        missed = {
            id(call)
            for call in kept
            if id(call) in gone and call.f != "read" and not refused(call)
            if needed is None or leaves(call) in needed
        }
        if not missed:
            return rest if len(rest) < len(kept) else None
        gone = gone - missed


def _seen(calls: Sequence[Call]) -> set[Hashable] | None:
    """Return the values that the calls observed, or None if a call may have observed any value."""
    if any(refused(call) for call in calls):
        return None
    seen = {call.value for call in calls if call.f == "read" and call.certain}
    return seen | {call.args[0] for call in calls if call.f == "cas"}

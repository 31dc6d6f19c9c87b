"""Shrinking of a non-linearizable history to a minimal counterexample.

Every reduction keeps a valid history valid, so the result still proves that the whole history is
invalid. There are four reductions:

- Calls invoked after the failing call completed are cut off.
- Read-only calls are removed.
- A register write is removed once no remaining call observed its value.
- Any other call is made indeterminate, so that it may take effect at any time or never.
"""

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.container_models import Lock
from planc_runtime.checkers.linearizable.lease_model import Lease
from planc_runtime.checkers.linearizable.models import Model, Register, refused, written_value
from planc_runtime.checkers.linearizable.result import Violation
from planc_runtime.checkers.linearizable.search.search import Refutation, refute_locally, search
from planc_runtime.checkers.operation_formatting import action, seconds, value_text
from planc_runtime.checkers.realtime_order import NEVER
from planc_runtime.history import Outcome

_STATES = 300_000
"""The state budget for all shrinking trials together."""
_BUDGET_DIVISOR = 8
"""One trial may spend the remaining budget divided by this number."""
_LONG = 200
"""The number of calls above which a history is too long to shrink call by call, or to display."""


def violation_of(
    model: Model, calls: Sequence[Call], stuck: Refutation, budget: Budget | None = None
) -> Violation:
    """Return the clearest counterexample for a failed search, within the remaining time budget.

    For a lock, or for a register with a long history, the last few calls are invalid from any
    starting state. Earlier writes of the values involved are included if there are few of them. The
    counterexample then holds without any assumption about the omitted calls.
    """
    budget = budget or Budget()
    lock = isinstance(model, (Lock, Lease))
    if stuck.calls is calls and (lock or len(calls) > _LONG):
        stuck = refute_locally(model, calls, stuck.call, budget.aside(_STATES)) or stuck
    if stuck.model is model:
        return smallest_violation(model, calls, stuck.call, budget)
    remaining = shrink(stuck.model, cut_after(stuck.model, stuck.calls, stuck.call), budget)
    if lock:
        return _held_twice(remaining) or _explained(stuck.model, remaining)
    last = max((call for call in remaining if call.certain), key=lambda call: call.end)
    whole = _with_writers(calls, remaining, last)
    if len(whole) <= _LONG:
        return smallest_violation(model, whole, last, budget)
    since = min(call.start for call in remaining if call.certain)
    suffix = f", whatever the state was at {seconds(since[0])} s"
    return _explained(stuck.model, remaining, suffix)


def _with_writers(calls: Sequence[Call], remaining: Sequence[Call], last: Call) -> list[Call]:
    """Return `remaining` and all earlier register calls that may have written its values."""
    shown = {id(call.operation) for call in remaining}
    invoked = [call for call in calls if call.start <= last.end]
    while True:
        chosen = [call for call in invoked if id(call.operation) in shown]
        seen = _seen(chosen)
        left = [c for c in invoked if c.f != "read" and (seen is None or written_value(c) in seen)]
        if len(chosen) > _LONG or all(id(call.operation) in shown for call in left):
            return chosen
        shown.update(id(call.operation) for call in left)


def smallest_violation(
    model: Model, calls: Sequence[Call], stuck: Call, budget: Budget | None = None
) -> Violation:
    """Return a violation from which no call can be removed, as far as the budget allows."""
    budget = budget or Budget()
    return _explained(model, shrink(model, cut_after(model, calls, stuck), budget))


def _explained(model: Model, remaining: Sequence[Call], suffix: str = "") -> Violation:
    # The calls are cut off after the one at which the search got stuck.
    culprit = max((call for call in remaining if call.certain), key=lambda call: call.end)
    subject = f"client {culprit.operation.process} {action(culprit.operation)}"
    reason = (
        f"no order of the other operations explains that {subject} by {seconds(culprit.end[0])} "
        f"s{suffix}"
    )
    proof = [call for call in remaining if call.answered or isinstance(model, Register)]
    return Violation(reason, proof, culprit, premises=remaining)


def weaken(call: Call) -> Call:
    """Return an indeterminate copy of a call: it may not have taken effect, and has no result."""
    indeterminate = replace(call.operation, outcome=Outcome.UNKNOWN, value=None)
    return replace(
        call, operation=indeterminate, certain=False, answered=False, end=NEVER, value=None
    )


def _held_twice(calls: Sequence[Call]) -> Violation | None:
    """Return the violation for a lock that was granted twice, or None if the calls show another."""
    shown = sorted((call for call in calls if call.answered), key=lambda call: call.end)
    if [call.f for call in shown] != ["acquire", "acquire"]:
        return None
    first, second = (call.operation for call in shown)
    lock = value_text(first.args[0]) if first.args else "the lock"
    reason = (
        f"client {second.process} acquired {lock} by {seconds(shown[1].end[0])} s, although "
        f"client {first.process} had held it since {seconds(shown[0].end[0])} s at the latest"
    )
    return Violation(reason, shown, shown[1])


def shrink(model: Model, remaining: list[Call], budget: Budget | None = None) -> list[Call]:
    """Remove ever smaller chunks of an invalid history while it stays invalid.

    If the budget runs out, the result is still a counterexample, but it may not be minimal.
    """
    try:
        for smaller in _reductions(model, remaining, (budget or Budget()).aside(_STATES)):
            remaining = smaller
    except OutOfBudget:
        pass
    return remaining


def _reductions(model: Model, remaining: list[Call], budget: Budget) -> Iterator[list[Call]]:
    """Yield successively smaller subsets of an invalid history that are still invalid."""
    chunk = max(1, len(remaining) // 2)
    while True:
        reduced = False
        position = 0
        while position < len(remaining):
            smaller = _without(model, remaining, remaining[position : position + chunk])
            if smaller is None or not _violated(model, smaller, budget):
                position += chunk
                continue
            position += chunk if len(smaller) == len(remaining) else 0
            remaining, reduced = smaller, True
            yield remaining
        if chunk == 1 and not reduced:
            return
        chunk = max(1, chunk // 2)


def _violated(model: Model, calls: Sequence[Call], budget: Budget) -> bool:
    """Return whether the calls are provably invalid. Raises OutOfBudget when shrinking must
    stop.
    """
    budget.check_deadline()
    trial = budget.part((budget.states - budget.spent) // _BUDGET_DIVISOR)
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
    invoked = [call for call in calls if call.start <= stuck.end]
    return [
        call if call.end <= stuck.end else replace(call, certain=False, end=NEVER)
        for call in invoked
        if call.end <= stuck.end or not model.pure(call)
    ]


def _without(model: Model, remaining: Sequence[Call], dropped: Sequence[Call]) -> list[Call] | None:
    """Return the history without some calls, or None if that reduction would be unsound."""
    removed_ids = {id(call) for call in dropped}
    if isinstance(model, Register):
        return _without_unobserved(remaining, removed_ids)
    if not any(call.answered for call in dropped):
        return None
    return [
        weaken(call) if id(call) in removed_ids and call.answered else call
        for call in remaining
        if id(call) not in removed_ids or not model.pure(call)
    ]


def _without_unobserved(remaining: Sequence[Call], removed_ids: set[int]) -> list[Call] | None:
    """Remove the given reads, and those given writes whose value no remaining call observed.

    A failed cas observed some other value. While one remains, every write must stay.
    """
    while True:
        rest = [call for call in remaining if id(call) not in removed_ids]
        needed = _seen(rest)
        missed = {
            id(call)
            for call in remaining
            if id(call) in removed_ids and call.f != "read" and not refused(call)
            if needed is None or written_value(call) in needed
        }
        if not missed:
            return rest if len(rest) < len(remaining) else None
        removed_ids = removed_ids - missed


def _seen(calls: Sequence[Call]) -> set[Hashable] | None:
    """Return the values that the calls observed, or None if a call may have observed any value."""
    if any(refused(call) for call in calls):
        return None
    seen = {call.value for call in calls if call.f == "read" and call.certain}
    return seen | {call.args[0] for call in calls if call.f == "cas"}

"""Selection and explanation of the operation to blame in a linearizability counterexample.

A counterexample is a set of operations that cannot all be correct, and logically none of them is
more at fault than another. Readers, however, trust acknowledged writes and suspect reads. So among
the operations whose removal makes the rest linearizable, the culprit is a read. Among several reads
it is one that returned a value before it was written, or else the one that was invoked last.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Sequence
from dataclasses import replace

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.models import Model, Register, refused, written_value
from planc_runtime.checkers.linearizable.result import Violation
from planc_runtime.checkers.linearizable.search.search import search
from planc_runtime.checkers.operation_formatting import action, duration, seconds, value_text
from planc_runtime.checkers.realtime_order import NEVER
from planc_runtime.history import Outcome

MAX_CANDIDATES = 60
"""The largest counterexample in which each operation is tried as the culprit."""
_STATES = 20_000
"""The search budget for each candidate."""


def with_culprit(model: Model, found: Violation, budget: Budget | None = None) -> Violation:
    """Return the violation with its culprit and, for a register, the call that contradicts it."""
    culprit = found.culprit or find_culprit(model, found.calls, budget)
    against = None
    if isinstance(model, Register) and culprit is not None and culprit.f == "read":
        against = _future_write(culprit, found.calls) or _overwriting_call(culprit, found.calls)
    if culprit is None or against is None:
        return replace(found, culprit=culprit)
    return Violation(explain_invalid_read(culprit, against), found.calls, culprit, against)


def find_culprit(model: Model, calls: Sequence[Call], budget: Budget | None = None) -> Call | None:
    """Return a call whose removal makes the others linearizable, preferring a read."""
    budget = budget or Budget()
    certain = [call for call in calls if call.certain and not call.synthetic]
    if not certain or len(calls) > MAX_CANDIDATES:
        return max(certain, key=lambda call: call.end, default=None)
    pure = [call for call in certain if model.pure(call)]
    candidates = [call for call in pure if _can_be_ordered_without(model, calls, call, budget)]
    if not candidates:
        rest = [call for call in certain if not model.pure(call)]
        candidates = [
            call for call in rest if _can_be_ordered_without(model, calls, call, budget)
        ] or certain
    reads = [call for call in candidates if model.pure(call)]
    if not reads:
        return max(candidates, key=lambda call: call.end)
    early = [
        c for c in reads if isinstance(model, Register) and _future_write(c, calls) is not None
    ]
    return max(early or reads, key=lambda call: (call.start, call.end))


def _can_be_ordered_without(
    model: Model, calls: Sequence[Call], call: Call, budget: Budget
) -> bool:
    """Return whether the calls are linearizable once one call is made indeterminate."""
    rest = [weaken(each) if each is call else each for each in calls]
    if model.pure(call):
        rest = [each for each in calls if each is not call]
    try:
        return search(model, rest, budget.aside(_STATES)) is None
    except OutOfBudget:
        return False


def weaken(call: Call) -> Call:
    """Return an indeterminate copy of a call: it may not have taken effect, and has no result."""
    indeterminate = replace(call.operation, outcome=Outcome.UNKNOWN, value=None)
    return replace(
        call, operation=indeterminate, certain=False, answered=False, end=NEVER, value=None
    )


def held_twice(calls: Sequence[Call]) -> Violation | None:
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


# --- explanations ---


def explain_invalid_read(read: Call, newer: Call) -> str:
    """Explain in one sentence why a read of a register is invalid."""
    subject = f"client {read.operation.process} {action(read.operation)}"
    other = f"client {newer.operation.process}"
    if read.end < newer.start:
        before = duration(newer.start[0] - read.end[0])
        return f"{subject}, which completed {before} before {other} began to write that value"
    if newer.synthetic:
        return f"{subject} although{_key(newer) or ' it'} was initially {value_text(newer.args[0])}"
    before = duration(read.start[0] - newer.end[0])
    key = _key(newer)
    value = f"{key} =" if key else ""
    match newer.f:
        case "read":
            seen = f"{other} had already read the newer{value} {value_text(newer.value)}"
            return f"{subject} although {seen}, which completed {before} before this read began"
        case "delete":
            done = f"deleted{key}"
        case "cas":
            done = f"changed{key} from {value_text(newer.args[0])} to {value_text(newer.args[1])}"
        case _:
            done = f"written{value} {value_text(newer.args[0])}"
    return f"{subject} although {other} had {done}, acknowledged {before} before the read began"


def _key(call: Call) -> str:
    """Return " x" for a call on key x, or an empty string if the register has no key."""
    named = len(call.operation.args) > len(call.args)
    return f" {value_text(call.operation.args[0])}" if named else ""


def _future_write(read: Call, calls: Iterable[Call]) -> Call | None:
    """Return the first write of a read's value, if that write began after the read completed."""
    writers = _writers(read.value, calls)
    if read.f != "read" or read.value is None or not writers:
        return None
    first = min(writers, key=lambda call: call.start)
    return first if read.end < first.start else None


def _overwriting_call(read: Call, calls: Sequence[Call]) -> Call | None:
    """Return a call that proves that a read's value was overwritten before the read began."""
    proofs = [
        call
        for call in calls
        if call.certain
        and not refused(call)
        and call.end < read.start
        and _value(call) != read.value
        and _replaced(read.value, call, calls)
    ]
    return min(proofs, key=lambda call: (call.f == "read", call.end), default=None)


def _replaced(old: Hashable, by: Call, calls: Sequence[Call]) -> bool:
    """Return whether the value of `by` was written after `old`, so that `old` cannot reappear.

    This holds if all writes of the old value completed before `by` began. If each value was written
    once, it also holds if some call on the old value completed before some call on the new one
    began.
    """
    writers = _writers(old, calls)
    if all(call.end < by.start for call in writers):
        return True
    new = _value(by)
    if len(writers) > 1 or len(_writers(new, calls)) > 1:
        return False
    done = min((c.end for c in calls if c.certain and _value(c) == old), default=None)
    observed = max((c.start for c in calls if _value(c) == new), default=None)
    return done is not None and observed is not None and done < observed


def _writers(value: Hashable, calls: Iterable[Call]) -> list[Call]:
    return [c for c in calls if c.f != "read" and not refused(c) and written_value(c) == value]


def _value(call: Call) -> Hashable:
    """Return the register's value after a call."""
    return call.value if call.f == "read" else written_value(call)

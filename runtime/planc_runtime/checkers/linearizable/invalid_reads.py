"""Explanation of an invalid read of a register by the one call that contradicts it."""

from collections.abc import Hashable, Iterable, Sequence

from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.models import refused, written_value
from planc_runtime.checkers.linearizable.result import Violation
from planc_runtime.checkers.operation_formatting import action, duration, value_text


def with_contradiction(found: Violation, calls: Sequence[Call]) -> Violation:
    """Name the call that contradicts an invalid read. `calls` are all those of the register."""
    read, proof = found.culprit, found.calls
    if read is None or read.f != "read":
        return found
    against = _future_write(read, proof) or _overwriting_call(read, proof)
    if against is None:
        return found
    if read.value is None and not _writers(None, calls):
        # Every earlier write refutes an empty register. The last one is the nearest to the loss.
        writes = (c for c in calls if c.f == "write" and c.certain and c.end < read.start)
        if last := max(writes, key=lambda call: call.end, default=None):
            against, proof = last, [last, read]
    return Violation(_explain(read, against), proof, read, against)


def _explain(read: Call, newer: Call) -> str:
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

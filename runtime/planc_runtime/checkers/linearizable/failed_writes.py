"""Search for the write behind a value that no call has written: a failed or a damaged one.

The checker ignores failed operations and compares whole values, so its counterexample would lack
the likely cause.
"""

from dataclasses import replace

from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.models import Model, refused
from planc_runtime.checkers.linearizable.result import Violation
from planc_runtime.checkers.linearizable.unique_values.dispatch import object_name
from planc_runtime.checkers.operation_formatting import looks_alike, value_text
from planc_runtime.history import History, Outcome
from planc_vocabulary.operation_verbs import PUBLISHING_VERBS


def with_likely_write(model: Model, found: Violation, history: History) -> Violation:
    """Name the last failed write of the unwritten value, or else one that looks the same."""
    observer = model.call(found.calls[0].operation)
    if observer is None:
        return found
    observed_by = min(call.end for call in found.calls)
    writes = [
        call
        for key, call in filter(None, map(model.call, history))
        if key == observer[0] and call.f in PUBLISHING_VERBS and call.args
        if call.start < observed_by
    ]
    writes.sort(key=lambda call: call.start)
    if failed := [
        each for each in writes if _has_failed(each) and each.args[-1] == found.unwritten
    ]:
        return _with_failed_write(found, failed[-1])
    for write in reversed(writes):
        if difference := _hidden_difference(write.args[-1], found.unwritten):
            return replace(found, reason=f"{found.reason}; {difference}")
    return found


def _with_failed_write(found: Violation, write: Call) -> Violation:
    reason = (
        f"{object_name(found.calls)} held {value_text(found.unwritten)}, "
        f"although its {write.f} was reported as failed"
    )
    return replace(found, reason=reason, calls=[write, *found.calls], against=write)


def _has_failed(call: Call) -> bool:
    return call.operation.outcome is Outcome.FAIL or refused(call)


def _hidden_difference(written: object, seen: object) -> str:
    """Say where two long strings differ if a message shows only the start that they share."""
    if not (isinstance(written, str) and isinstance(seen, str)):
        return ""
    if written == seen or not looks_alike(written, seen):
        return ""
    pairs = enumerate(zip(written, seen, strict=False))
    shared = next((at for at, (a, b) in pairs if a != b), min(len(written), len(seen)))
    return (
        f"its {len(seen):,} characters share only the first {shared:,} "
        f"with the {len(written):,} of the written {value_text(written)}"
    )

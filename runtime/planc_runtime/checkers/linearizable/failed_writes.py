"""Search for the failed write behind a value that no other call has written.

The checker ignores failed operations, so its counterexample would lack the likely cause.
"""

from __future__ import annotations

from dataclasses import replace

from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.models import Model, refused
from planc_runtime.checkers.linearizable.result import Violation
from planc_runtime.checkers.linearizable.unique_values.dispatch import object_name
from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.history import History, Outcome
from planc_vocabulary.operation_verbs import PUBLISHING_VERBS


def with_failed_write(model: Model, found: Violation, history: History) -> Violation:
    """Add the last failed write of the unwritten value that began before it was observed."""
    observer = model.call(found.calls[0].operation)
    if observer is None:
        return found
    observed_by = min(call.end for call in found.calls)
    writes = [
        call
        for key, call in filter(None, map(model.call, history))
        if key == observer[0] and _is_failed_write(call)
        if call.args[-1] == found.unwritten and call.start < observed_by
    ]
    if not writes:
        return found
    write = max(writes, key=lambda call: call.start)
    reason = (
        f"{object_name(found.calls)} held {value_text(found.unwritten)}, "
        f"although its {write.f} was reported as failed"
    )
    return replace(found, reason=reason, calls=[write, *found.calls], against=write)


def _is_failed_write(call: Call) -> bool:
    return call.f in PUBLISHING_VERBS and (call.operation.outcome is Outcome.FAIL or refused(call))

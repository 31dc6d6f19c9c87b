"""Capture of a call's success or failure, for conditions such as `expect call ... fails`."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

from planc_runtime.clients.error_hints import suggest_fix
from planc_runtime.clients.outcome import DeclaredReply
from planc_runtime.clients.sql import is_syntax_error
from planc_runtime.engine.calls.executor import CallExecutor, NoResponse
from planc_runtime.engine.calls.unsent_call_detection import NOT_FOUND, why_unsent
from planc_runtime.engine.clients.not_found_tracker import is_not_found
from planc_runtime.engine.state.fault_periods import fault_periods, overlaps_any
from planc_runtime.errors import StepFailed
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import LATE, ReplyClass
from planc_runtime.plan.actions import Step
from planc_runtime.plan.call_conditions import CallOutcome
from planc_runtime.plan.requests import NOTHING

_SYNTAX_HELP = "a syntax error is not a rejection: fix the query, or expect the error with `has`"
_SILENT = "it timed out although no fault was active; write `times out` if you expect that"
_CLOSED = "its stream ended without an error status; check `error` with `has` if you expect that"
_ACCEPTED = (
    "the service reported success, and only its response could not be read; "
    "use `fails when` if such a response is a rejection"
)


async def ending_of(steps: CallExecutor, step: Step, faults: ActiveFaults) -> CallOutcome:
    """Make a call and return its outcome. A call that cannot be sent has an outcome too."""
    first, *rest = step.arguments
    began = steps.now()

    def without_fault(reason: str) -> str:
        return "" if overlaps_any(began, steps.now(), fault_periods(faults)) else reason

    try:
        match step.kind:
            case "call":
                operation, *arguments = rest
                reply = await steps.reply(
                    first, operation, arguments, step.options["on"], step.options.get("origin")
                )
                if why := why_unsent(first, reply, faults):
                    return replace(_of_client(reply), unsent=why)
                if first.over == "sql" and is_syntax_error(reply):
                    return replace(_of_client(reply), invalid_request=True, help=_SYNTAX_HELP)
                if is_not_found(first, operation, reply):
                    assume = partial(steps.assume_absent, first, operation, reply)
                    return replace(_of_client(reply), assume_absent=assume)
                if reply.reply_class is ReplyClass.TIMEOUT:
                    return replace(_of_client(reply), not_rejected=without_fault(_SILENT))
                if first.over == "sse" and reply.reply_class is ReplyClass.CONNECTION_LOST:
                    return replace(_of_client(reply), not_rejected=without_fault(_CLOSED))
                if _is_unreadable_success(reply):
                    return replace(_of_client(reply), not_rejected=_ACCEPTED)
                return _of_client(reply)
            case "http":
                return await _of_request(steps, first, rest[0], step.options)
        result = await steps.exec(first, step.options["on"], must=False)
        outcome = CallOutcome(result["exit"] == 0, f"ended with {result['exit']}", names=result)
        if result["exit"] == NOT_FOUND:
            return replace(outcome, unsent="its program was not found")
        return outcome
    except StepFailed as error:
        late = isinstance(error, NoResponse) and error.late
        sent = isinstance(error, NoResponse) and not error.unsent
        unsent = "" if sent else error.message
        outcome = CallOutcome(False, error.message, late, help=error.help, unsent=unsent)
        return replace(outcome, not_rejected=without_fault(_SILENT)) if late else outcome


def _is_unreadable_success(reply: Reply) -> bool:
    """Return whether the service accepted a request, and only the plan could not use the result."""
    status = reply.fields.get("status")
    accepted = status == "OK" or (isinstance(status, int) and 200 <= status < 300)
    unknown = reply.outcome is Outcome.UNKNOWN and not isinstance(reply, DeclaredReply)
    return (accepted and unknown) or reply.reply_class is ReplyClass.MISSING_COLUMN


def _of_client(reply: Reply) -> CallOutcome:
    ok = reply.succeeded
    names = {**reply.fields, "outcome": reply.outcome.value, "error": reply.error}
    if reply.outcome is Outcome.OK or (ok and reply.value is not None):
        names["value"] = reply.value
    text = f"ended {reply.outcome.value}" + (f": {reply.error}" if reply.error else "")
    return CallOutcome(ok, text, reply.reply_class in LATE, names, suggest_fix(reply.error))


async def _of_request(steps: CallExecutor, method: Any, url: Any, options: Any) -> CallOutcome:
    given = {"headers": None, "json": NOTHING, "body": None, "timeout": None, **options}
    fields = await steps.http(method, url, must=False, **given)
    return CallOutcome(fields["status"] < 400, f"answered {fields['status']}", names=fields)

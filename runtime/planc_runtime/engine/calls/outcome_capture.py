"""Capture of a call's success or failure, for conditions such as `expect call ... fails`."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from planc_runtime.clients.exchange_text import exchange_of
from planc_runtime.engine.calls.executor import CallExecutor, NoResponse
from planc_runtime.engine.clients.not_found_tracker import is_not_found
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.errors import StepFailed
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import LATE, ReplyClass
from planc_runtime.plan.declarations.requests import NOTHING
from planc_runtime.plan.expressions.call_conditions import CallOutcome
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.values.value_formatting import show
lazy from planc_runtime.clients.error_hints import suggest_fix
lazy from planc_runtime.clients.sql.transport import is_syntax_error
lazy from planc_runtime.engine.calls.rejection_evidence import RejectionEvidence
lazy from planc_runtime.engine.calls.unsent_call_detection import NOT_FOUND, why_unsent

_SYNTAX_HELP = "a syntax error is not a rejection: fix the query, or expect the error with `has`"


async def ending_of(
    steps: CallExecutor,
    step: Step,
    topology: Topology,
    faults: ActiveFaults,
    *,
    mortal: bool = False,
) -> CallOutcome:
    """Make a call and return its outcome. A call that cannot be sent has an outcome too."""
    first, *rest = step.arguments
    origin = step.options.get("origin")
    evidence = RejectionEvidence(topology, faults, steps.now(), origin is not None)

    async def settle(ending: ReplyClass) -> None:
        if ending is ReplyClass.CONNECTION_LOST and (
            mortal
            or any(each.service.mortal for each in topology.nodes())
            # A fault at a step is recorded only when its injection has ended.
            or any(each.has_fired for each in faults.armed.all)
        ):
            await evidence.wait_for_exit()

    try:
        match step.kind:
            case "call":
                operation, *arguments = rest
                reply = await steps.reply(first, operation, arguments, step.options["on"], origin)
                if why := why_unsent(first, reply, faults):
                    is_unbuilt = reply.reply_class is ReplyClass.NOT_SENT
                    return replace(outcome_of_reply(reply), unsent=why, is_unbuilt=is_unbuilt)
                if first.over == "sql" and is_syntax_error(reply):
                    return replace(outcome_of_reply(reply), invalid_request=True, help=_SYNTAX_HELP)
                if is_not_found(first, operation, reply):
                    assume = partial(steps.assume_absent, first, operation, reply)
                    return replace(outcome_of_reply(reply), assume_absent=assume)
                await settle(reply.reply_class)
                doubt = evidence.doubt_of_reply(first, reply)
                return replace(outcome_of_reply(reply), not_rejected=doubt)
            case "python":
                return await _of_function(steps, first, rest)
            case "http":
                outcome = await _of_request(steps, first, rest[0], step.options)
                doubt = evidence.doubt_of_status(outcome.names["status"])
                return replace(outcome, not_rejected=doubt)
        result, latency, quote = await steps.exec(first, step.options["on"], must=False)
        names = {**result, "latency": latency}
        outcome = CallOutcome(
            result["exit"] == 0, f"ended with {result['exit']}", names=names, quote=quote
        )
        if result["exit"] == NOT_FOUND:
            return replace(outcome, unsent="its program was not found")
        return outcome
    except NoResponse as error:
        await settle(error.ending)
        return CallOutcome(
            False,
            error.message,
            error.ending is ReplyClass.TIMEOUT,
            {"error": error.error, "latency": error.latency},
            error.help,
            unsent=error.message if error.ending is ReplyClass.NOT_SENT else "",
            is_unbuilt=error.ending is ReplyClass.NOT_SENT,
            not_rejected=evidence.doubt_of_silence(error.ending, error.error),
        )
    except StepFailed as error:
        return CallOutcome(False, error.message, help=error.help, unsent=error.message)


def outcome_of_reply(reply: Reply) -> CallOutcome:
    ok = reply.succeeded
    names = reply.call_fields
    if reply.outcome is Outcome.OK or (ok and reply.value is not None):
        names["value"] = reply.value
    text = f"ended {reply.outcome.value}" + (f": {reply.error}" if reply.error else "")
    return CallOutcome(
        ok,
        text,
        reply.reply_class in LATE,
        names,
        suggest_fix(reply.error),
        quote=partial(exchange_of, reply),
    )


async def _of_function(steps: CallExecutor, reference: str, args: Sequence[Any]) -> CallOutcome:
    began = steps.now()
    try:
        value = await steps.python(reference, args)
    except StepFailed as error:
        names: dict[str, Any] = {"error": error.message, "latency": steps.now() - began}
        doubt = "it raised an exception, which may be its own bug; check `error` with `has`"
        return CallOutcome(False, error.message, names=names, not_rejected=doubt)
    names = {"value": value, "error": None, "latency": steps.now() - began}
    return CallOutcome(bool(value), f"returned {show(value)}", names=names)


async def _of_request(steps: CallExecutor, method: Any, url: Any, options: Any) -> CallOutcome:
    given = {"headers": None, "json": NOTHING, "body": None, "timeout": None, **options}
    fields, quote = await steps.http(method, url, must=False, **given)
    status = fields["status"]
    names = {**fields, "error": str(status) if status >= 400 else None}
    return CallOutcome(status < 400, f"answered {status}", names=names, quote=quote)

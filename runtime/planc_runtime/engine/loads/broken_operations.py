"""The account of an operation that never worked: its request, the answer and the line to fix."""

import re
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from planc_runtime.clients.connect import connect
from planc_runtime.clients.error_hints import suggest_fix
from planc_runtime.clients.exchange_text import content_of, exchange_of
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.loads.unproven_operations import Unproven
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.errors import PlancError
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.exchange import Exchange, NeverWorked
from planc_runtime.interfaces.reply_class import UNANSWERED, ReplyClass
from planc_runtime.plan.sourcemap import PlanLine
from planc_runtime.plan.values.excerpts import excerpt
from planc_runtime.plan.values.value_formatting import show
from planc_runtime.results.fault_summary import FaultSummary
from planc_vocabulary.additions import Added

_SERVER_ERROR = re.compile(r"5\d\d\b")
_NOT_FOUND = re.compile(r"40[45]\b")
_UNAUTHORIZED = re.compile(r"^401\b|\b(UNAUTHENTICATED|NOAUTH|WRONGPASS|28P01|28000|1045)\b")
"""These only choose the advice. Such errors have no class of their own."""
_SET_UP = "that `after ready` creates what it needs"
_CONNECTION = "check the client's port, protocol and login, and the address of the server"
_OF_THE_CLIENT = {
    ReplyClass.CONNECTION_REFUSED: _CONNECTION,
    ReplyClass.UNREACHABLE: _CONNECTION,
    ReplyClass.CONNECTION_LOST: _CONNECTION,
    ReplyClass.LOGIN_FAILED: "check the client's credentials",
    ReplyClass.TIMEOUT: "check the client's port, and raise its `timeout` if a login or a request "
    "takes longer; if the cluster starts slowly, wait for it in `after ready`",
}
_OF_THE_OPERATION = {
    ReplyClass.OK: "check the field in its `returns`, and that it asks where `write` stores",
    ReplyClass.NOT_FOUND: f"check its path, and {_SET_UP}",
    ReplyClass.MISSING_COLUMN: "check the column in its `returns`",
    ReplyClass.NOT_SENT: "check its arguments and the client's settings",
}
_PYTHON = f"the client's class, the port and the credentials that it uses, and {_SET_UP}"
_OTHERWISE = f"check its request and its `returns`, the client's credentials, and {_SET_UP}"


async def as_error(
    broken: Sequence[Unproven],
    config: ScenarioConfig,
    clients: ClientFactory,
    set_up: Sequence[FaultSummary],
) -> NeverWorked:
    """`set_up` has the faults that were over before the first load."""
    first = _most_telling(broken)
    exchange, (line, advice) = _exchange(first, config, clients), _fix(first, config)
    if (request := _typical(first)).succeeded and (whole := await _read_again(first, clients)):
        value = excerpt(show(request.value))
        exchange = replace(exchange, response=f"{whole} (the plan reads {value} from it)")
    fault = "further fault" if set_up else "fault"
    return NeverWorked(
        f"{_headline(first, broken)}, so no {fault} was injected and nothing was tested",
        lambda: exchange,
        help=f"{_side(first, set_up)}: {advice}\n{line}  {line.text}",
        summary=f"`{first.name}` never worked (see {line})",
    )


def in_one_line(
    broken: Sequence[Unproven],
    config: ScenarioConfig,
    clients: ClientFactory,
    set_up: Sequence[FaultSummary],
) -> str:
    first = _most_telling(broken)
    exchange, (line, advice) = _exchange(first, config, clients), _fix(first, config)
    answer = f"`{exchange.request}` got {exchange.response}"
    when = f"after {_named(set_up)}" if set_up else "even without a fault"
    return f"{_headline(first, broken)}, {when}: {answer}; at {line}, {advice}"


async def _read_again(broken: Unproven, clients: ClientFactory) -> str:
    """Return the whole response to a read, of which a load keeps only the value, or else ""."""
    request, client, context = _typical(broken), broken.workload.client, clients.context
    with suppress(PlancError):
        endpoints = clients.endpoints_of(client, broken.workload.on.name)
        asked = [each for each in endpoints if each.node == request.node] or endpoints
        spec = replace(clients.client_spec(client), errors=None)
        connection = connect(spec, asked, clock=context.now, rng=context.rng("read again"))
        clients.config.added[Added.PROBE_READ] += 1
        try:
            reply = await connection.invoke(request.f, request.args)
        finally:
            await connection.close()
        if reply.succeeded and reply.value == request.value and content_of(reply.fields):
            return exchange_of(reply).response
    return ""


def _named(faults: Sequence[FaultSummary]) -> str:
    return ", ".join(dict.fromkeys(f"`{each.label}`" for each in faults))


def _most_telling(broken: Sequence[Unproven]) -> Unproven:
    """A read may fail only because no write works."""
    return min(broken, key=lambda e: e.workload.client.operations[e.name].meaning.verb != "write")


def _headline(first: Unproven, broken: Sequence[Unproven]) -> str:
    others = ", ".join(f"`{each.name}`" for each in broken if each is not first)
    return (
        f"`{first.name}` of the workload {first.workload.name} never worked "
        f"in {len(first.failures):,} requests" + (others and f" (nor did {others})")
    )


def _side(broken: Unproven, set_up: Sequence[FaultSummary]) -> str:
    request = _typical(broken)
    if set_up:
        return f"the plan is the likely cause, unless {_named(set_up)} has broken the system"
    if request.succeeded:
        return "the plan is the likely cause, unless the system stores nothing at all"
    if _SERVER_ERROR.match(request.error or ""):
        return "either the plan is wrong, or the system cannot serve this request at all"
    return "the plan is the likely cause"


def _typical(broken: Unproven) -> Operation:
    [(usual, _)] = Counter(each.reply_class for each in broken.failures).most_common(1)
    return next(each for each in reversed(broken.failures) if each.reply_class is usual)


def _exchange(broken: Unproven, config: ScenarioConfig, clients: ClientFactory) -> Exchange:
    request = _typical(broken)
    text = clients.request_text(broken.workload.client, request.f, request.args)
    response = request.error or f"{excerpt(show(request.value))}, which no request has written"
    if samples := config.errors.of_operations([request], 0.0):
        text, quoted = samples[0].request or text, samples[0].response
        # The error says what the plan could not read in a response that looks fine.
        is_evident = request.reply_class is not ReplyClass.ERROR or response in quoted
        response = quoted if is_evident else f"{quoted} ({response})"
    return Exchange(text or f"{request.f}(...)", response, request.display_node or "")


def _fix(broken: Unproven, config: ScenarioConfig) -> tuple[PlanLine, str]:
    request, workload = _typical(broken), broken.workload
    found, location = request.reply_class, workload.client.location
    hint = suggest_fix(request.error)
    if _UNAUTHORIZED.search(request.error or ""):
        found = ReplyClass.LOGIN_FAILED
    if found is ReplyClass.TIMEOUT:
        return config.line_within(location, r"timeout\s"), _OF_THE_CLIENT[found]
    if found is ReplyClass.LOGIN_FAILED:
        login = config.line_within(location, r"(auth|connect|header)\s")
        return login, hint or _OF_THE_CLIENT[found]
    if hint or found in _OF_THE_CLIENT:
        return config.line(location), hint or _OF_THE_CLIENT[found]
    if workload.client.over == "python":
        # The line of an operation has only its name, and the client's line names the code.
        return config.line(location), f"check `{broken.name}` in {_PYTHON}"
    if _NOT_FOUND.match(request.error or ""):
        found = ReplyClass.NOT_FOUND
    advice = _OF_THE_OPERATION.get(found, _OTHERWISE)
    if found not in UNANSWERED and found is not ReplyClass.OK:
        advice += f"; if it is meant to fail, `expect error rate of {broken.name} == 100%`"
    return config.line_within(location, rf"{re.escape(broken.name)}\s*\("), advice

"""Binding of a flow's expressions to the plain functions that a client runs."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from math import inf
from random import Random
from typing import Any

from planc_runtime.clients import spec as clients
from planc_runtime.clients.flows.flow_results import READ_ONLY, ResultUse
from planc_runtime.clients.spec import (
    BoundStep,
    CallStep,
    CheckStep,
    DuringStep,
    EndStep,
    FlowSpec,
    ForStep,
    LetStep,
    PauseStep,
    Poll,
    Seconds,
    UntilStep,
    WhenStep,
    WithinStep,
)
from planc_runtime.engine.clients.flow_remainder import checkpoints_of
from planc_runtime.faults.target_resolver import drawn
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.declarations.flows import (
    POLL_INTERVAL,
    Flow,
    FlowCall,
    FlowDuring,
    FlowEnd,
    FlowExpect,
    FlowFor,
    FlowLet,
    FlowPick,
    FlowStep,
    FlowUntil,
    FlowWait,
    FlowWhen,
    FlowWithin,
)
from planc_runtime.plan.expressions.compiled_expr import compile_expr
from planc_runtime.plan.expressions.expr import (
    Expr,
    Var,
    cell_texts_of,
    describe,
    subexpressions,
    value_of,
)
from planc_runtime.plan.expressions.loop_items import loop_items
from planc_runtime.plan.expressions.status_code_extraction import awaited_statuses
from planc_runtime.plan.expressions.truth import is_true
from planc_runtime.plan.values.cell_texts import CELL_TEXTS, with_argument_texts
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.protocols import get_protocol
lazy from planc_runtime.engine.clients.needed_values import needed_as_text
lazy from planc_runtime.plan.expressions.empty_lists import has_quantifier, vacuous_part
lazy from planc_runtime.plan.expressions.value_diff import evidence_lines


def with_flows(
    client: Client, operations: Mapping[str, clients.OperationSpec], scope: Scope, rng: Random
) -> dict[str, clients.OperationSpec]:
    """Return a client's operations with its flows bound. `rng` makes their random choices."""
    bound = dict(operations)
    for name, operation in client.operations.items():
        if not isinstance(operation.action, Flow):
            continue
        steps = _steps(client, operation.action, scope, rng)
        flow = FlowSpec(steps, "202" in client.ok_on, checkpoints_of(client, operation.action))
        bound[name] = replace(bound[name], flow=flow)
        for step in operation.action.steps:
            if (
                isinstance(step, FlowCall)
                and (used := bound[step.operation].used_names) is not None
            ):
                used |= _response_fields(client, step)
                bound[step.operation] = replace(bound[step.operation], used_names=used)
    return bound


def _response_fields(client: Client, step: FlowCall) -> frozenset[str]:
    of_until = (part.name for part in subexpressions(step.until) if isinstance(part, Var))
    names = frozenset((*of_until, *step.fields))
    return names.intersection(get_protocol(client.over, client.program).answer)


def _steps(client: Client, flow: Flow, scope: Scope, rng: Random) -> tuple[BoundStep, ...]:
    values = {
        at: each.condition if isinstance(each, FlowExpect) else each.value
        for at, each in enumerate(flow.steps)
        if isinstance(each, FlowExpect | FlowLet)
    }
    steps = [_step(client, flow, each, scope, rng) for each in flow.steps]
    for at in values if any(map(has_quantifier, values.values())) else ():
        step = steps[at]
        assert isinstance(step, CheckStep | LetStep)
        steps[at] = replace(step, vacuous_part=partial(_vacuous_part, values[at], scope))
    for at, step in enumerate(steps):
        if isinstance(step, ForStep):
            steps[at] = replace(step, checks=flow.checks_of_loop(at))
    return tuple(steps)


def _vacuous_part(value: Any, scope: Scope, names: clients.Scope) -> str:
    return vacuous_part(value, _strict(names, scope))


def _step(client: Client, flow: Flow, step: FlowStep, scope: Scope, rng: Random) -> BoundStep:
    match step:
        case FlowCall():
            return _call(client, flow, step, scope)
        case FlowWait():
            return PauseStep(describe(step.seconds), _seconds(step.seconds, scope, rng))
        case FlowExpect():
            return CheckStep(describe(step.condition), _violation(step.condition, scope))
        case FlowEnd():
            return EndStep(step.next, step.names)
        case FlowDuring():
            seconds = _seconds(step.value, scope)
            return DuringStep(describe(step.value), seconds, POLL_INTERVAL, step.exit)
        case FlowWithin():
            return WithinStep(describe(step.value), _seconds(step.value, scope), step.exit)
        case FlowPick():
            return ForStep("pick", step.name, partial(_picked, step, scope, rng), step.exit)
    assert isinstance(step, FlowLet | FlowWhen | FlowFor | FlowUntil)
    return _computing_step(step, scope)


def _seconds(duration: Any, scope: Scope, rng: Random | None = None) -> Seconds:
    """With `rng`, the duration can be a range."""
    if isinstance(duration, int | float):
        fixed = float(duration)
        return lambda names: fixed

    def seconds(names: clients.Scope) -> float:
        found = value_of(duration, _strict(names, scope))
        found = drawn(found, rng) if rng else found
        if type(found) is bool or not isinstance(found, int | float) or not 0 <= found < inf:
            raise ValueError(f"{found!r} is not a duration")
        return float(found)

    return seconds


def _picked(pick: FlowPick, scope: Scope, rng: Random, names: clients.Scope) -> list[int]:
    inner = _strict(names, scope)
    left = {position: value_of(each, inner) for position, each in enumerate(pick.weights)}
    picked: list[int] = []
    for _ in range(min(int(value_of(pick.value, inner)), len(left))):
        picked += rng.choices(list(left), list(left.values()))
        del left[picked[-1]]
    return picked


def _computing_step(step: FlowLet | FlowWhen | FlowFor | FlowUntil, scope: Scope) -> BoundStep:
    def value(names: clients.Scope) -> Any:
        return value_of(step.value, _strict(names, scope))

    def holds(names: clients.Scope) -> bool:
        return is_true(step.value, _strict(names, scope))

    def texts(names: clients.Scope) -> Any:
        return cell_texts_of(step.value, _strict(names, scope))

    text = describe(step.value)
    match step:
        case FlowLet():
            return LetStep(text, step.name, value, texts)
        case FlowWhen():
            return WhenStep(text, holds, step.exit)
        case FlowUntil():
            return UntilStep(text, holds, _seconds(step.within, scope), step.exit)
        case FlowFor() if step.name is None:
            return ForStep(
                text, None, lambda names: loop_items(Range(1, int(value(names)))), step.exit
            )
        case FlowFor():
            return ForStep(
                text, step.name, lambda names: loop_items(value(names)), step.exit, texts
            )


def _strict(names: clients.Scope, scope: Scope) -> Scope:
    """Return the scope of an expression on which a verdict can depend."""
    return Scope(names, scope.view, strict_types=True, warn=scope.warn)


def _call(client: Client, flow: Flow, step: FlowCall, scope: Scope) -> CallStep:
    poll = None
    if step.until is not None:
        until, statuses = compile_expr(step.until, scope.view)[0], awaited_statuses(step.until)
        poll = Poll(until, statuses, _seconds(step.every, scope), _seconds(step.within, scope))
    arguments = _arguments(step.arguments, scope)
    if needed := needed_as_text(client, flow, step):
        arguments = _unless_none(arguments, needed, scope)
    verb = client.operations[step.operation].meaning.verb
    return CallStep(
        step.operation,
        arguments,
        step.name,
        verb not in READ_ONLY,
        poll,
        bool(_response_fields(client, step)),
        bool(step.arguments),
        use=ResultUse(step.fields, step.accepts, step.is_checked, is_read=verb == "read"),
    )


def _arguments(given: Sequence[Any], scope: Scope) -> Callable[[clients.Scope], clients.Arguments]:
    functions = [compile_expr(each, scope.view)[0] for each in given]

    def arguments(names: clients.Scope) -> clients.Arguments:
        values = [function(names) for function in functions]
        if CELL_TEXTS not in names:
            return tuple(values)
        inner = Scope(names, scope.view)
        return with_argument_texts(values, [cell_texts_of(each, inner) for each in given])

    return arguments


def _unless_none(
    arguments: Callable[[clients.Scope], clients.Arguments], needed: list[Expr], scope: Scope
) -> Callable[[clients.Scope], clients.Arguments]:
    values = [(each.describe(), compile_expr(each, scope.view)[0]) for each in needed]

    def checked(names: clients.Scope) -> clients.Arguments:
        for text, value in values:
            if value(names) is None:
                raise Missing(f"`{text}` is none")
        return arguments(names)

    return checked


def _violation(condition: Any, scope: Scope) -> Callable[[clients.Scope], str | None]:
    def violation(names: clients.Scope) -> str | None:
        try:
            if is_true(condition, _strict(names, scope)):
                return None
        except Missing as missing:
            return missing.message
        if not isinstance(condition, Expr):
            return "false"
        return ", ".join(evidence_lines(condition, Scope(names, scope.view)))

    return violation

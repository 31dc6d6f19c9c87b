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
from planc_runtime.errors import CannotRun, Inconclusive, PlancError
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
    NamedValue,
    Var,
    cell_texts_of,
    describe,
    held_of,
    subexpressions,
    value_of,
)
from planc_runtime.plan.expressions.loop_items import loop_items
from planc_runtime.plan.expressions.status_code_extraction import awaited_statuses
from planc_runtime.plan.expressions.truth import is_true
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.values.cell_texts import CELL_TEXTS, with_argument_texts
from planc_runtime.plan.values.evaluation_errors import Missing, WrongItems, WrongType
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.protocols import get_protocol
from planc_vocabulary.scenario_facts import LATENCY_FIELD
lazy from planc_runtime.clients.flows.flow_names import LoopValues
lazy from planc_runtime.engine.clients.needed_values import needed_as_text
lazy from planc_runtime.plan.expressions.empty_lists import (
    QuantifiedValue,
    has_quantifier,
    vacuous_part,
)
lazy from planc_runtime.plan.expressions.named_values import with_origin
lazy from planc_runtime.plan.expressions.type_errors import source_of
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
                used |= _response_fields(client, operation.action, step)
                bound[step.operation] = replace(bound[step.operation], used_names=used)
    return bound


def _response_fields(client: Client, flow: Flow, step: FlowCall) -> frozenset[str]:
    of_until = (part.name for part in subexpressions(step.until) if isinstance(part, Var))
    names = frozenset((*of_until, *step.fields, *flow.fields_read_of(step)))
    return names.intersection(get_protocol(client.over, client.program).answer)


def _steps(client: Client, flow: Flow, scope: Scope, rng: Random) -> tuple[BoundStep, ...]:
    steps = [_step(client, flow, each, scope, rng) for each in flow.steps]
    may_be_vacuous = any(map(has_quantifier, flow.expressions()))
    for at, (declared, step) in enumerate(zip(flow.steps, steps, strict=True)):
        if isinstance(step, ForStep):
            steps[at] = replace(step, checks=flow.checks_of_loop(at))
        elif may_be_vacuous and isinstance(declared, FlowExpect) and isinstance(step, CheckStep):
            part = _evaluator(partial(vacuous_part, declared.condition), scope)
            steps[at] = replace(step, vacuous_part=part)
    return tuple(steps)


def _step(client: Client, flow: Flow, step: FlowStep, scope: Scope, rng: Random) -> BoundStep:
    match step:
        case FlowCall():
            return _call(client, flow, step, scope)
        case FlowWait():
            return PauseStep(describe(step.seconds), _seconds(step.seconds, scope, rng))
        case FlowExpect():
            return CheckStep(
                describe(step.condition),
                _evaluator(partial(_violation, step.condition), scope, step.location),
            )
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
    return _computing_step(flow, step, scope)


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


def _picked(pick: FlowPick, scope: Scope, rng: Random, names: clients.Scope) -> LoopValues:
    inner = _strict(names, scope)
    left = {position: value_of(each, inner) for position, each in enumerate(pick.weights)}
    picked: list[int] = []
    for _ in range(min(int(value_of(pick.value, inner)), len(left))):
        picked += rng.choices(list(left), list(left.values()))
        del left[picked[-1]]
    return LoopValues(picked)


def _computing_step(
    flow: Flow, step: FlowLet | FlowWhen | FlowFor | FlowUntil, scope: Scope
) -> BoundStep:
    text, holds = describe(step.value), _evaluator(partial(is_true, step.value), scope)
    match step:
        case FlowLet():
            may_be_vacuous = any(map(has_quantifier, flow.expressions()))
            named = partial(_named, step, may_be_vacuous=may_be_vacuous)
            return LetStep(text, step.name, _evaluator(named, scope))
        case FlowWhen():
            return WhenStep(text, holds, step.exit)
        case FlowUntil():
            holds = _evaluator(partial(is_true, step.value), scope, step.location)
            return UntilStep(text, holds, _seconds(step.within, scope), step.exit)
        case FlowFor():
            values = _evaluator(partial(_loop_values, step), scope)
            return ForStep(text, step.name, values, step.exit)


def _named(step: FlowLet, scope: Scope, *, may_be_vacuous: bool) -> NamedValue:
    found = held_of(step.value, scope)
    # In a scenario, an expression shows whether the names in it stand for an `all` or an `any`.
    if may_be_vacuous and isinstance(found, bool) and (part := vacuous_part(step.value, scope)):
        return QuantifiedValue(found, step.name, vacuous_part=part)
    return with_origin(found, step.name, step.value, scope, ())


def _loop_values(step: FlowFor, scope: Scope) -> LoopValues:
    found = value_of(step.value, scope)
    if step.name is None:
        return LoopValues(loop_items(Range(1, int(found))))
    source, texts = source_of(step.value, scope), cell_texts_of(step.value, scope)
    return LoopValues(loop_items(found), source, texts)


def _evaluator[T](
    evaluate: Callable[[Scope], T], scope: Scope, location: SourceLocation | None = None
) -> Callable[[clients.Scope], T]:
    """Return a function of a flow's names. A mistake of the plan ends the scenario.

    If it only stopped the flow, it would count against the system as an error.
    """

    def of_names(names: clients.Scope) -> T:
        error: PlancError
        try:
            return evaluate(_strict(names, scope))
        except WrongType as mistake:
            error = Inconclusive(f"the plan has a mistake in a flow: {mistake.message}")
        except WrongItems as mistake:
            error = CannotRun(mistake.as_error_of_plan, help=mistake.help)
        error.location = location
        raise error

    return of_names


def _strict(names: clients.Scope, scope: Scope) -> Scope:
    """Return the scope of an expression on which a verdict can depend."""
    return Scope(names, scope.view, strict_types=True, warn=scope.warn)


def _call(client: Client, flow: Flow, step: FlowCall, scope: Scope) -> CallStep:
    poll = None
    if step.until is not None:
        until = _evaluator(partial(is_true, step.until), scope, step.location)
        statuses = awaited_statuses(step.until)
        poll = Poll(until, statuses, _seconds(step.every, scope), _seconds(step.within, scope))
    arguments = _arguments(step.arguments, scope)
    if needed := needed_as_text(client, flow, step):
        arguments = _unless_none(arguments, needed, scope)
    verb = client.operations[step.operation].meaning.verb
    known = {*get_protocol(client.over, client.program).answer, LATENCY_FIELD}
    fields = tuple(dict.fromkeys((*step.fields, *sorted(flow.fields_read_of(step) & known))))
    return CallStep(
        step.operation,
        arguments,
        step.name,
        verb not in READ_ONLY,
        poll,
        bool(_response_fields(client, flow, step)),
        bool(step.arguments),
        use=ResultUse(fields, step.accepts, step.is_checked, is_read=verb == "read"),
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


def _violation(condition: Any, scope: Scope) -> str | None:
    try:
        if is_true(condition, scope):
            return None
    except WrongType, WrongItems:
        raise
    except Missing as missing:
        return missing.message
    if not isinstance(condition, Expr):
        return "false"
    return ", ".join(evidence_lines(condition, Scope(scope.names, scope.view)))

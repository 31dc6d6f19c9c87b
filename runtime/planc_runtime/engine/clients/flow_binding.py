"""Binding of a flow to its client, which prepares the calls. Its other steps run as declared."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from random import Random
from typing import Any

from planc_runtime.clients import spec as clients
from planc_runtime.clients.flows.flow_results import READ_ONLY, ResultUse
from planc_runtime.clients.spec import CallStep, FlowSpec, Poll
from planc_runtime.engine.clients.flow_remainder import checkpoints_of
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.declarations.flows import Flow, FlowCall
from planc_runtime.plan.expressions.compiled_expr import compile_expr
from planc_runtime.plan.expressions.expr import Expr, Var, cell_texts_of, subexpressions
from planc_runtime.plan.expressions.status_code_extraction import awaited_statuses
from planc_runtime.plan.values.cell_texts import CELL_TEXTS, with_argument_texts
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.protocols import get_protocol
from planc_vocabulary.scenario_facts import LATENCY_FIELD
lazy from planc_runtime.engine.clients.needed_values import needed_as_text
lazy from planc_runtime.plan.expressions.empty_lists import has_quantifier


def with_flows(
    client: Client, operations: Mapping[str, clients.OperationSpec], scope: Scope, rng: Random
) -> dict[str, clients.OperationSpec]:
    """Return a client's operations with its flows bound. `rng` makes their random choices."""
    bound = dict(operations)
    for name, operation in client.operations.items():
        if not isinstance(operation.action, Flow):
            continue
        bound[name] = replace(bound[name], flow=_flow(client, operation.action, scope, rng))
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


def _flow(client: Client, flow: Flow, scope: Scope, rng: Random) -> FlowSpec:
    calls = {
        position: _call(client, flow, step, scope)
        for position, step in enumerate(flow.steps)
        if isinstance(step, FlowCall)
    }
    return FlowSpec(
        flow,
        calls,
        scope,
        rng,
        accepts_202="202" in client.ok_on,
        checkpoints=checkpoints_of(client, flow),
        has_quantifier=any(map(has_quantifier, flow.expressions())),
    )


def _call(client: Client, flow: Flow, step: FlowCall, scope: Scope) -> CallStep:
    poll = None
    if step.until is not None:
        needs_items = flow.is_eventually(step) and has_quantifier(step.until)
        poll = Poll(step.until, awaited_statuses(step.until), step.every, step.within, needs_items)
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

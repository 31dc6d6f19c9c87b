"""The values of a flow that must not be none, because a later request would send that word.

A step has no value if a field is null, or if it got a redirect. A plan that expects this says so
with `or none`, or reads a key, which may be absent.
"""

from collections.abc import Iterable
from typing import Any

from planc_runtime.clients.flows.flow_results import READ_ONLY
from planc_runtime.plan.declarations.entities import Client, Operation
from planc_runtime.plan.declarations.flows import Flow, FlowCall, FlowLet
from planc_runtime.plan.declarations.requests import Http
from planc_runtime.plan.expressions.compound_expr import OrNone, Text
from planc_runtime.plan.expressions.expr import Expr, Field, Var, subexpressions


def needed_as_text(client: Client, flow: Flow, step: FlowCall) -> list[Expr]:
    """Return the expressions over earlier responses that a step puts into a string."""
    called = client.operations[step.operation]
    if not isinstance(request := called.action, Http):
        return []
    texts = _interpolated([request.path, request.json, request.body, *request.headers.values()])
    arguments = dict(zip(called.parameters, step.arguments, strict=True))
    passed = [_with_argument(each, arguments) for each in texts]
    bound = _names_with_values(client, flow)
    return [
        each
        for each in (*passed, *_interpolated(step.arguments))
        if each is not None and isinstance(root := _root(each), Var) and root.name in bound
    ]


def _names_with_values(client: Client, flow: Flow) -> set[str | None]:
    """Return the names that only ever stand for a response that has a value, or a field of one."""
    has_value: dict[str | None, bool] = {}
    for step in flow.steps:
        if isinstance(step, FlowCall):
            is_needed = not _may_be_none(client.operations[step.operation])
        elif isinstance(step, FlowLet):
            root = _root(step.value)
            is_needed = isinstance(root, Var) and has_value.get(root.name, False)
        else:
            continue
        has_value[step.name] = has_value.get(step.name, True) and is_needed
    return {name for name in has_value if has_value[name]}


def _interpolated(things: Iterable[Any]) -> list[Expr]:
    parts = (part for thing in things for part in subexpressions(thing))
    return [*part.parts() for part in parts if isinstance(part, Text)]


def _with_argument(value: Expr, arguments: dict[str, Any]) -> Expr | None:
    """Restate a parameter, or a field of one, in the names of the flow."""
    if isinstance(value, Field) and not isinstance(value.key, Expr):
        owner = _with_argument(value.owner, arguments)
        return None if owner is None else Field(owner, value.key)
    argument = arguments.get(value.name) if isinstance(value, Var) else None
    return argument if isinstance(argument, Expr) else None


def _root(value: Expr) -> Expr:
    return _root(value.owner) if isinstance(value, Field) else value


def _may_be_none(operation: Operation) -> bool:
    is_optional = any(type(each) is OrNone for each in subexpressions(operation.returns))
    return is_optional or operation.meaning.verb in READ_ONLY

"""Semantic analysis of conditions on a call's result, such as `call kv.read("a") has value ==
1`.
"""

from __future__ import annotations

from planc import model as m
from planc.analysis.call_resolver import (
    EXEC_RESULT,
    EXEC_TYPES,
    HTTP_RESULT,
    HTTP_TYPES,
    CallResolver,
)
from planc.analysis.operator_type_rules import condition
from planc.analysis.scope import Local, Scope
from planc.syntax import nodes as n
from planc_vocabulary.protocols import get_protocol

_OUTCOME_FIELDS = ("outcome", "error")


def resolve_condition(
    calls: CallResolver, node: n.Expr | n.CallOutcome, scope: Scope, what: str
) -> m.Condition:
    """Resolve an awaited or expected condition, which is an expression or a call outcome."""
    if not isinstance(node, n.CallOutcome):
        return condition(calls.resolver, node, scope, what)
    resolved = calls.call(node.call, scope)
    if resolved is None:
        return calls.resolver.placeholder(node.span)
    if isinstance(resolved, m.ExecCall) and node.form == "late":
        calls.problems.report(
            "never-late",
            node.span,
            "a command cannot time out, because planc waits until it exits",
            help='put the timeout in the command: exec "timeout 2 COMMAND" on NODE fails',
        )
    has = None
    if node.has is not None:
        has = condition(
            calls.resolver,
            node.has,
            scope.inner(_response_fields(calls, resolved)),
            "the condition after `has`",
        )
    return m.CallOutcome(span=node.span, call=resolved, form=node.form, has=has)


def _response_fields(calls: CallResolver, resolved: m.Call) -> dict[str, Local]:
    """Return the fields of a call's response."""
    types: dict[str, str] = {}
    names: tuple[str, ...] = ()
    match resolved:
        case m.HttpCall():
            names, types = (*HTTP_RESULT, "code", "error"), HTTP_TYPES
        case m.ExecCall():
            names, types = EXEC_RESULT, EXEC_TYPES
        case m.ClientCall():
            client = calls.resolver.names.model(resolved.client.key)
            protocol_fields = (
                get_protocol(client.over, client.program).answer
                if isinstance(client, m.Client)
                else ()
            )
            value = () if calls.returns_nothing(resolved) else ("value",)
            names = (*value, *_OUTCOME_FIELDS, *protocol_fields)
    return {name: Local("word", types.get(name, "any")) for name in names}

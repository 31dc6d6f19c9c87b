"""Semantic analysis of conditions on a call's result, such as `call kv.read("a") has value ==
1`.
"""

from planc import model as m
from planc.analysis.calls.call_resolver import (
    EXEC_RESULT,
    HTTP_RESULT,
    RESPONSE_FIELD_TYPES,
    CallResolver,
    visible_fields,
    with_http_status,
)
from planc.analysis.expressions.operator_type_rules import condition
from planc.analysis.names.hidden_field_checks import FieldScope, check_reads_response
from planc.analysis.names.scope import Local, Scope
from planc.syntax import nodes as n
from planc_vocabulary.scenario_facts import LATENCY_FIELD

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
    if node.form == "late":
        _check_can_time_out(calls, resolved)
    has = None
    if node.has is not None:
        has = resolve_has(calls, node.has, response_scope(calls, resolved, scope, is_timed=True))
    return m.CallOutcome(span=node.span, call=resolved, form=node.form, has=has)


def _check_can_time_out(calls: CallResolver, call: m.Call) -> None:
    if isinstance(call, m.ExecCall) and call.timeout is None:
        message = "without a `timeout`, planc waits until a command exits"
        help = 'add one: exec "COMMAND" on NODE timeout 2s times out'
        calls.problems.report("never-late", call.span, message, help=help)
    elif isinstance(call, m.PythonCall):
        message = "a Python function cannot time out, because planc cannot interrupt it"
        help = "give the function a deadline of its own, and check what it returns"
        calls.problems.report("never-late", call.span, message, help=help)


def resolve_has(calls: CallResolver, node: n.Expr, scope: FieldScope) -> m.Expression:
    """Resolve the condition after `has`."""
    has = condition(calls.resolver, node, scope, "the condition after `has`")
    # An invalid part has been replaced, and may be the one that reads the response.
    if not any(isinstance(each, m.Constant) and each.type == "any" for each in m.walk(has)):
        check_reads_response(calls.problems, has, scope)
    return has


def response_scope(
    calls: CallResolver, resolved: m.Call, scope: Scope, *, is_timed: bool = False
) -> FieldScope:
    """Add the fields of a call's response to a scope. The call of a probe is not timed."""
    types: dict[str, str] = {}
    names: tuple[str, ...] = ()
    match resolved:
        case m.HttpCall():
            names, types = (*HTTP_RESULT, "error"), RESPONSE_FIELD_TYPES
        case m.ExecCall():
            names, types = EXEC_RESULT, RESPONSE_FIELD_TYPES
        case m.PythonCall():
            names = ("value", "error", LATENCY_FIELD)
        case m.ClientCall():
            value = () if calls.returns_nothing(resolved) else ("value",)
            names = (*value, *_OUTCOME_FIELDS, *calls.response_fields(resolved))
            names += (LATENCY_FIELD,) if is_timed else ()
    visible = visible_fields(scope, names) if isinstance(resolved, m.ClientCall) else names
    fields = {name: Local("word", types.get(name, "any")) for name in visible}
    if not isinstance(resolved, m.HttpCall) and scope.declares(LATENCY_FIELD):
        fields.pop(LATENCY_FIELD, None)
    if calls.is_http(resolved):
        fields = with_http_status(fields, scope)
    return FieldScope(scope.file, fields, scope, fields=names)

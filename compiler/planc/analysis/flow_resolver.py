"""Semantic analysis of flows, the operations that call other operations of their client."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace

from planc import model as m
from planc.analysis.call_resolver import with_words
from planc.analysis.flow_result_uses import OUTCOME_FIELDS, result_use
from planc.analysis.hidden_field_checks import FieldScope
from planc.analysis.known_bug_resolver import with_mark
from planc.analysis.loop_resolver import check_unpacking, loop_names, loop_values
from planc.analysis.named_arguments import arity_problem
from planc.analysis.operator_type_rules import condition
from planc.analysis.parameter_defaults import call_arguments, defaults_of
from planc.analysis.scope import Local, Means, Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc_vocabulary.flow_errors import SUCCEEDED_FIELD, TIMED_OUT_FIELD, AcceptedErrors
from planc_vocabulary.protocols import Protocol
from planc_vocabulary.scenario_facts import LATENCY_FIELD, VALUE_FIELD

_AS_SETUP = " as setup"
_EXPECTED_ENDINGS: Mapping[str, tuple[str, m.Scalar, AcceptedErrors]] = {
    "ok": (SUCCEEDED_FIELD, True, "response"),
    "fails": ("outcome", "fail", "rejection"),
    "late": (TIMED_OUT_FIELD, True, "response or timeout"),
}
"""For `expect call` without `has`: a field of the response, its value, and the errors to judge."""


@dataclass(frozen=True, slots=True)
class _Flow:
    client: SettingsBlock
    client_name: str
    protocol: Protocol
    node: n.Flow

    def has_value(self, call: n.FlowCall) -> bool:
        """Return whether a call's operation returns something, or is unknown."""
        lines = (each for each in self.client.every(n.Operation) if each.name == call.operation)
        return not self.protocol.answers or all(each.returns is not None for each in lines)


def flow(
    client: SettingsBlock, name: str, protocol: Protocol, node: n.Flow, outer: Scope
) -> tuple[m.Flow, Scope]:
    """Resolve a flow. Return it with the scope after its last step, in which `returns` is read."""
    scope = outer.inner()
    resolved = m.Flow(
        span=node.span, steps=_steps(_Flow(client, name, protocol, node), node.steps, scope)
    )
    if not resolved.calls and not any(isinstance(each, n.Broken) for each in walk(node)):
        help = "add a step such as `call login(user)`"
        client.problems.report("bad-flow", node.span, "the flow calls no operation", help=help)
    return resolved, scope


def with_setup_copies(operations: tuple[m.Operation, ...]) -> tuple[m.Operation, ...]:
    """Add the operations that flows call `as setup`, under names that no check can select."""
    called = {name for each in operations for name in each.calls}
    copies = (each.changed(name=each.name + _AS_SETUP) for each in operations)
    return (*operations, *(each for each in copies if each.name in called))


def _steps(flow: _Flow, nodes: tuple[n.FlowStep, ...], scope: Scope) -> tuple[m.FlowStep, ...]:
    """Resolve the steps of one block, and add its names to `scope`."""
    client, resolver = flow.client, flow.client.resolver
    scope.incomplete = any(isinstance(step, n.Broken) for step in nodes)
    steps: list[m.FlowStep] = []
    for step in nodes:
        if isinstance(step, n.FlowCall):
            steps.append(_call(flow, step, scope))
        elif isinstance(step, n.FlowLet):
            value = resolver.analyse(step.value, scope)
            (_check_update if step.is_update else _define)(client, step.name, scope)
            steps.append(m.FlowLet(span=step.span, name=step.name.id, value=value))
        elif isinstance(step, n.FlowExpect):
            holds = condition(resolver, step.condition, scope, "the condition after `expect`")
            steps.append(with_mark(resolver, step, m.FlowExpect(span=step.span, condition=holds)))
        elif isinstance(step, n.FlowExpectCall):
            steps += _expect_call(flow, step, scope)
        elif isinstance(step, n.FlowWait):
            seconds = _duration(client, step.duration, scope, "the pause")
            steps.append(m.FlowWait(span=step.span, seconds=seconds or 0.0))
        elif isinstance(step, n.FlowBlock):
            steps.append(_block(flow, step, scope))
    return tuple(steps)


def _block(flow: _Flow, node: n.FlowBlock, outer: Scope) -> m.FlowBlock:
    client = flow.client
    resolver, span, scope = client.resolver, node.span, outer.inner()
    if isinstance(node, n.FlowFor):
        _define(client, node.name, scope, "loop")
    body = _steps(flow, node.body, scope)
    match node:
        case n.FlowWhen():
            holds = condition(resolver, node.condition, outer, "the condition after `when`")
            otherwise = _steps(flow, node.otherwise or (), outer.inner())
            return m.FlowWhen(span=span, condition=holds, body=body, otherwise=otherwise)
        case n.FlowFor():
            values = loop_values(resolver, node.values, outer)
            check_unpacking(resolver, node.name, values)
            return m.FlowFor(span=span, name=node.name.id, values=values, body=body)
        case n.FlowRepeat():
            times = resolver.amount(
                node.times, outer, "number", "the number of repetitions", least=1
            )
            return m.FlowRepeat(span=span, times=times, body=body)
        case n.FlowRepeatUntil():
            holds = condition(resolver, node.condition, outer, "the condition after `until`")
            within = _duration(client, node.within, outer, "the deadline") or 0.0
            return m.FlowRepeatUntil(span=span, condition=holds, within=within, body=body)


def _define(client: SettingsBlock, name: n.Name, scope: Scope, means: Means = "word") -> None:
    if (earlier := scope.find(name.id)) and earlier.span is not None:
        message, help = f"the flow already has the name `{name.id}`", "choose another name"
        if earlier.means == means == "word":
            help += f", or update it with `set {name.id} = ...`"
        client.problems.report("duplicate-name", name.span, message, first=earlier.span, help=help)
    scope.names |= loop_names(name, Local(means, "any", name.span))


def _check_update(client: SettingsBlock, name: n.Name, scope: Scope) -> None:
    found = scope.find(name.id)
    is_variable = found is not None and found.means == "word" and found.span is not None
    if not is_variable and not scope.is_incomplete():
        message = f"`{name.id}` cannot be set, because no `let` of this flow defines it here"
        help = f"write `let {name.id} = ...` earlier, in this block or in one around it"
        if found is not None:
            help = f"copy it with `let current = {name.id}`, and set the copy"
        client.problems.report("bad-flow", name.span, message, help=help)


def _call(flow: _Flow, node: n.FlowCall, scope: Scope) -> m.FlowCall:
    client, resolver = flow.client, flow.client.resolver
    line = next((e for e in client.every(n.Operation) if e.name == node.operation), None)
    parameters = [each.id for each in line.parameters] if line else None
    defaults = defaults_of(resolver, line, scope) if line else ()
    arguments = call_arguments(resolver, node, parameters, defaults, scope)
    fields: tuple[str, ...] = ()
    accepts: AcceptedErrors = "none"
    if node.name is not None:
        has_value = flow.has_value(node)
        fields, accepts = result_use(flow.node, node.name, flow.protocol, has_returns=has_value)
    reads_response = accepts != "none" or bool(set(fields) - {VALUE_FIELD})
    needs_value = flow.protocol.answers and not reads_response
    _check_operation(flow, node, len(arguments), needs_value=needs_value)
    every = _duration(client, node.every, scope, "the interval")
    within = _duration(client, node.within, scope, "the deadline")
    if node.name is not None:
        (_check_update if node.is_update else _define)(client, node.name, scope)
        if not node.is_update:
            scope.names[node.name.id] = replace(scope.names[node.name.id], is_call_result=True)
    until = None
    if node.until is not None:
        inner = _response_scope(flow, node, flow.protocol.answer, scope)
        until = condition(resolver, node.until, inner, "the condition after `until`")
    return m.FlowCall(
        span=node.span,
        operation=node.operation.id + _AS_SETUP * node.is_setup,
        arguments=arguments,
        name=node.name.id if node.name else None,
        until=until,
        every=every,
        within=within,
        is_update=node.is_update,
        response_fields=fields,
        accepts=accepts if until is None else "none",
    )


def _response_scope(
    flow: _Flow, call: n.FlowCall, words: tuple[str, ...], scope: Scope
) -> FieldScope:
    """Add `value` and some fields of a response to a scope. The names of the flow hide them."""
    if flow.has_value(call):
        words = (VALUE_FIELD, *words)
    hidden = [word for word in words if scope.find(word)]
    hidden += [VALUE_FIELD] if scope.declares(VALUE_FIELD) else []
    protocol = flow.protocol
    is_http = protocol.name == "http"
    return with_words(scope, words, protocol.text_fields, is_http=is_http, hidden=hidden)


def _expect_call(flow: _Flow, node: n.FlowExpectCall, scope: Scope) -> tuple[m.FlowStep, ...]:
    """Resolve `expect call` to a call that names its response, and an `expect` on that name."""
    resolver, span = flow.client.resolver, node.span
    call = _call(flow, node.call, scope)
    name = f"{call.operation}({'...' if call.arguments else ''})"
    accepts: AcceptedErrors = "response"
    if node.has is not None:
        words = (*flow.protocol.answer, *OUTCOME_FIELDS, LATENCY_FIELD)
        inner = _response_scope(flow, node.call, words, scope)
        inner.names = {word: replace(each, field_of=name) for word, each in inner.names.items()}
        holds = condition(resolver, node.has, inner, "the condition after `has`")
    else:
        field, value, accepts = _EXPECTED_ENDINGS[node.form]
        response = m.Reference(span=span, type="any", name=name, means="word")
        operands = (
            m.Member(span=span, type="any", value=response, field=field),
            m.Constant(span=span, type="bool" if value is True else "text", value=value),
        )
        holds = m.Operator(span=span, type="bool", op="==", operands=operands)
    members = (each for each in m.walk(holds) if isinstance(each, m.Member))
    read = {
        e.field: None for e in members if isinstance(e.value, m.Reference) and e.value.name == name
    }
    if not read and not any(isinstance(e, m.Constant) and e.type == "any" for e in m.walk(holds)):
        message = "this condition reads nothing of the response"
        help = "use one of its fields, which no name of the plan may hide, as in `has code == 200`"
        resolver.problems.report("response-not-read", holds.span, message, help=help)
    call = call.changed(name=name, response_fields=tuple(read), accepts=accepts, is_checked=True)
    return call, with_mark(resolver, node, m.FlowExpect(span=span, condition=holds))


def _duration(client: SettingsBlock, node: n.Expr | None, scope: Scope, what: str) -> float | None:
    if node is None:
        return None
    return client.resolver.number(node, scope, "duration", what, positive=True)


def _check_operation(flow: _Flow, node: n.FlowCall, given: int, *, needs_value: bool) -> None:
    client = flow.client
    name, report = node.operation, client.problems.report
    lines = {line.name.id: line for line in client.every(n.Operation)}
    if node.client is not None and node.client.id != flow.client_name:
        message = f"a flow calls only operations of its own client, not of `{node.client.id}`"
        report("bad-flow", node.client.span, message, help=f"declare `{name.id}` in {client.what}")
    elif (line := lines.get(name.id)) is None:
        if not client.broken:
            message = f"{client.what} has no operation `{name.id}`"
            client.problems.unknown("unknown-operation", name.span, message, name.id, lines)
    elif isinstance(line.action, n.Flow):
        message = f"`{name.id}` is a flow, and a flow cannot call a flow"
        report("bad-flow", name.span, message, help=f"write the steps of `{name.id}` here")
    elif problem := arity_problem(name.id, len(line.parameters), len(line.defaults), given):
        report(
            "wrong-arity",
            name.span,
            problem,
            help=f"write {name.id}({', '.join(each.id for each in line.parameters)})",
        )
    elif node.name and needs_value and line.returns is None:
        message = f"`{name.id}` returns no value to name `{node.name.id}`"
        help = f"add a `returns` clause to `{name.id}`, such as `returns json.id`"
        report("bad-flow", node.name.span, message, help=help)

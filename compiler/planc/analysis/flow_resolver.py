"""Semantic analysis of flows, the operations that call other operations of their client."""

from __future__ import annotations

from planc import model as m
from planc.analysis.call_resolver import with_words
from planc.analysis.known_bug_resolver import with_mark
from planc.analysis.operator_type_rules import condition
from planc.analysis.scope import Local, Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc_vocabulary.protocols import Protocol

_AS_SETUP = " as setup"


def flow(
    client: SettingsBlock, protocol: Protocol, node: n.Flow, outer: Scope
) -> tuple[m.Flow, Scope]:
    """Resolve a flow. Return it with the scope after its last step, in which `returns` is read."""
    resolver, scope = client.resolver, outer.inner()
    scope.incomplete = any(isinstance(step, n.Broken) for step in node.steps)
    steps: list[m.FlowCall | m.FlowExpect | m.FlowWait] = []
    for step in node.steps:
        if isinstance(step, n.FlowCall):
            steps.append(_call(client, protocol, step, scope))
        elif isinstance(step, n.FlowExpect):
            holds = condition(resolver, step.condition, scope, "the condition after `expect`")
            steps.append(with_mark(resolver, step, m.FlowExpect(span=step.span, condition=holds)))
        elif isinstance(step, n.FlowWait):
            seconds = _duration(client, step.duration, outer, "the pause")
            steps.append(m.FlowWait(span=step.span, seconds=seconds or 0.0))
    if not scope.incomplete and not any(isinstance(step, m.FlowCall) for step in steps):
        help = "add a step such as `call login(user)`"
        client.problems.report("bad-flow", node.span, "the flow calls no operation", help=help)
    return m.Flow(span=node.span, steps=tuple(steps)), scope


def with_setup_copies(operations: tuple[m.Operation, ...]) -> tuple[m.Operation, ...]:
    """Add the operations that flows call `as setup`, under names that no check can select."""
    called = {name for each in operations for name in each.calls}
    copies = (each.changed(name=each.name + _AS_SETUP) for each in operations)
    return (*operations, *(each for each in copies if each.name in called))


def _call(client: SettingsBlock, protocol: Protocol, node: n.FlowCall, scope: Scope) -> m.FlowCall:
    resolver = client.resolver
    arguments = tuple(resolver.analyse(each, scope) for each in node.arguments)
    _check_operation(client, node, needs_value=protocol.answers)
    if node.name and (earlier := scope.find(node.name.id)) and earlier.span is not None:
        message = f"the flow already has the name `{node.name.id}`"
        client.problems.report("duplicate-name", node.name.span, message, first=earlier.span)
    every = _duration(client, node.every, scope, "the interval")
    within = _duration(client, node.within, scope, "the deadline")
    # The names of the flow hide the fields of the response.
    fields = tuple(word for word in protocol.answer if scope.find(word) is None)
    if node.name is not None:
        scope.names[node.name.id] = Local("word", "any", node.name.span)
        fields = tuple(word for word in fields if word != node.name.id)
    until = None
    if node.until is not None:
        inner = with_words(scope, fields, protocol.text_fields, is_http=protocol.name == "http")
        until = condition(resolver, node.until, inner, "the condition after `until`")
    return m.FlowCall(
        span=node.span,
        operation=node.operation.id + _AS_SETUP * node.is_setup,
        arguments=arguments,
        name=node.name.id if node.name else None,
        until=until,
        every=every,
        within=within,
    )


def _duration(client: SettingsBlock, node: n.Expr | None, scope: Scope, what: str) -> float | None:
    if node is None:
        return None
    return client.resolver.number(node, scope, "duration", what, positive=True)


def _check_operation(client: SettingsBlock, node: n.FlowCall, *, needs_value: bool) -> None:
    name, report = node.operation, client.problems.report
    lines = {line.name.id: line for line in client.every(n.Operation)}
    if (line := lines.get(name.id)) is None:
        if not client.broken:
            message = f"{client.what} has no operation `{name.id}`"
            client.problems.unknown("unknown-operation", name.span, message, name.id, lines)
    elif isinstance(line.action, n.Flow):
        message = f"`{name.id}` is a flow, and a flow cannot call a flow"
        report("bad-flow", name.span, message, help=f"write the steps of `{name.id}` here")
    elif (wanted := len(line.parameters)) != len(node.arguments):
        report(
            "wrong-arity",
            name.span,
            f"`{name.id}` takes {wanted} argument{'s' * (wanted != 1)}, not {len(node.arguments)}",
            help=f"write {name.id}({', '.join(each.id for each in line.parameters)})",
        )
    elif node.name and needs_value and line.returns is None:
        message = f"`{name.id}` returns no value to name `{node.name.id}`"
        help = f"add a `returns` clause to `{name.id}`, such as `returns json.id`"
        report("bad-flow", node.name.span, message, help=help)

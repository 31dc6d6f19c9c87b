"""Semantic analysis of flows, the operations that call other operations of their client."""

from __future__ import annotations

from planc import model as m
from planc.analysis.call_resolver import with_words
from planc.analysis.known_bug_resolver import with_mark
from planc.analysis.loop_resolver import loop_values
from planc.analysis.operator_type_rules import condition
from planc.analysis.scope import Local, Means, Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc_vocabulary.protocols import Protocol

_AS_SETUP = " as setup"


def flow(
    client: SettingsBlock, protocol: Protocol, node: n.Flow, outer: Scope
) -> tuple[m.Flow, Scope]:
    """Resolve a flow. Return it with the scope after its last step, in which `returns` is read."""
    scope = outer.inner()
    resolved = m.Flow(span=node.span, steps=_steps(client, protocol, node.steps, scope))
    if not resolved.calls and not any(isinstance(each, n.Broken) for each in walk(node)):
        help = "add a step such as `call login(user)`"
        client.problems.report("bad-flow", node.span, "the flow calls no operation", help=help)
    return resolved, scope


def with_setup_copies(operations: tuple[m.Operation, ...]) -> tuple[m.Operation, ...]:
    """Add the operations that flows call `as setup`, under names that no check can select."""
    called = {name for each in operations for name in each.calls}
    copies = (each.changed(name=each.name + _AS_SETUP) for each in operations)
    return (*operations, *(each for each in copies if each.name in called))


def _steps(
    client: SettingsBlock, protocol: Protocol, nodes: tuple[n.FlowStep, ...], scope: Scope
) -> tuple[m.FlowStep, ...]:
    """Resolve the steps of one block, and add its names to `scope`."""
    resolver = client.resolver
    scope.incomplete = any(isinstance(step, n.Broken) for step in nodes)
    steps: list[m.FlowStep] = []
    for step in nodes:
        if isinstance(step, n.FlowCall):
            steps.append(_call(client, protocol, step, scope))
        elif isinstance(step, n.FlowLet):
            value = resolver.analyse(step.value, scope)
            (_check_update if step.is_update else _define)(client, step.name, scope)
            steps.append(m.FlowLet(span=step.span, name=step.name.id, value=value))
        elif isinstance(step, n.FlowExpect):
            holds = condition(resolver, step.condition, scope, "the condition after `expect`")
            steps.append(with_mark(resolver, step, m.FlowExpect(span=step.span, condition=holds)))
        elif isinstance(step, n.FlowWait):
            seconds = _duration(client, step.duration, scope, "the pause")
            steps.append(m.FlowWait(span=step.span, seconds=seconds or 0.0))
        elif isinstance(step, n.FlowBlock):
            steps.append(_block(client, protocol, step, scope))
    return tuple(steps)


def _block(
    client: SettingsBlock, protocol: Protocol, node: n.FlowBlock, outer: Scope
) -> m.FlowBlock:
    resolver, span, scope = client.resolver, node.span, outer.inner()
    if isinstance(node, n.FlowFor):
        _define(client, node.name, scope, "loop")
    body = _steps(client, protocol, node.body, scope)
    match node:
        case n.FlowWhen():
            holds = condition(resolver, node.condition, outer, "the condition after `when`")
            otherwise = _steps(client, protocol, node.otherwise or (), outer.inner())
            return m.FlowWhen(span=span, condition=holds, body=body, otherwise=otherwise)
        case n.FlowFor():
            values = loop_values(resolver, node.values, outer)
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
    scope.names[name.id] = Local(means, "any", name.span)


def _check_update(client: SettingsBlock, name: n.Name, scope: Scope) -> None:
    found = scope.find(name.id)
    is_variable = found is not None and found.means == "word" and found.span is not None
    if not is_variable and not scope.is_incomplete():
        message = f"`{name.id}` cannot be set, because no `let` of this flow defines it here"
        help = f"write `let {name.id} = ...` earlier, in this block or in one around it"
        if found is not None:
            help = f"copy it with `let current = {name.id}`, and set the copy"
        client.problems.report("bad-flow", name.span, message, help=help)


def _call(client: SettingsBlock, protocol: Protocol, node: n.FlowCall, scope: Scope) -> m.FlowCall:
    resolver = client.resolver
    arguments = tuple(resolver.analyse(each, scope) for each in node.arguments)
    _check_operation(client, node, needs_value=protocol.answers)
    every = _duration(client, node.every, scope, "the interval")
    within = _duration(client, node.within, scope, "the deadline")
    if node.name is not None:
        (_check_update if node.is_update else _define)(client, node.name, scope)
    until = None
    if node.until is not None:
        # The names of the flow hide the fields of the response.
        hidden = [word for word in protocol.answer if scope.find(word)]
        is_http = protocol.name == "http"
        inner = with_words(
            scope, protocol.answer, protocol.text_fields, is_http=is_http, hidden=hidden
        )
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

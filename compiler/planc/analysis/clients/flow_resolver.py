"""Semantic analysis of flows, the operations that call other operations of their client.

A flow has the statements of a scenario. Only its calls differ, and its names share one record at
run time, so that none can hide another.
"""

from collections.abc import Mapping
from typing import Any

from planc import model as m
from planc.analysis.clients.flow_call_resolver import AS_SETUP, FlowCallResolver
from planc.analysis.names.scope import Local, Means, Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.analysis.statements.statement_placement_rules import StatementContext
from planc.analysis.statements.statement_resolver import Body, StatementResolver
from planc.analysis.statements.variable_resolver import VariableResolver
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc.syntax.variables import bound_names
from planc_vocabulary.protocols import Protocol
lazy from planc.analysis.clients.flow_placement_rules import refusal
lazy from planc.analysis.names.named_arguments import arity_problem, by_position, value_of

_CONTEXT = StatementContext("action", block="flow")


def flow(
    client: SettingsBlock, name: str, protocol: Protocol, node: n.Flow, outer: Scope
) -> tuple[m.Flow, Scope]:
    """Resolve a flow. Return it with the scope after its last step, in which `returns` is read."""
    scope = outer.inner()
    resolver = _FlowResolver(FlowCallResolver(client, name, protocol, outer), node)
    resolved = m.Flow(span=node.span, steps=resolver.statements(node.body, scope, _CONTEXT))
    is_whole = resolver.is_whole and not any(isinstance(each, n.Broken) for each in walk(node))
    if is_whole and not resolved.calls:
        help = "add a step such as `call login(user)`"
        client.problems.report("bad-flow", node.span, "the flow calls no operation", help=help)
    return resolved, scope


def with_setup_copies(operations: tuple[m.Operation, ...]) -> tuple[m.Operation, ...]:
    """Add the operations that flows call `as setup`, under names that no check can select."""
    called = {*each.calls for each in operations}
    copies = (each.changed(name=each.name + AS_SETUP) for each in operations)
    return (*operations, *(each for each in copies if each.name in called))


class _FlowVariables(VariableResolver):
    means: Means = "word"

    def check_hiding(self, name: n.Name, scope: Scope) -> None:
        for each in bound_names(name):
            if (earlier := scope.find(each.id)) and earlier.span is not None:
                message, help = f"the flow already has the name `{each.id}`", "choose another name"
                if earlier.means == self.means:
                    help += f", or update it with `set {each.id} = ...`"
                self.problems.report(
                    "duplicate-name", each.span, message, first=earlier.span, help=help
                )


class _FlowResolver(StatementResolver):
    calls: FlowCallResolver

    def __init__(self, calls: FlowCallResolver, node: n.Flow) -> None:
        super().__init__(calls.resolver)
        self.calls = calls
        self.variables = _FlowVariables(calls.resolver, calls)
        self.is_whole = True
        """False once a statement has been refused."""
        self._owners: list[n.Node] = [node]
        """The flow, and the `steps` whose lines are being resolved in it."""

    def statement(
        self, node: n.Node, scope: Scope, context: StatementContext
    ) -> m.Statement | None:
        if (refused := refusal(node)) is None:
            return super().statement(node, scope, context)
        reason, help = refused
        message = f"a flow cannot have this statement, because {reason}"
        self.problems.report("bad-flow", node.span, message, help=help)
        self.is_whole, scope.incomplete = False, True
        return None

    def unmarked(self, node: n.Node, scope: Scope, context: StatementContext) -> m.Statement | None:
        match node:
            case n.Expect(expectation=n.ExpectCondition(condition=n.CallOutcome() as outcome)):
                checked = self.calls.outcome(outcome, scope)
                wanted = m.ExpectCondition(span=outcome.span, condition=checked)
                return m.Expect(span=node.span, expectation=wanted)
            case n.FaultCall():
                steps = self._shared_steps(node, scope)
                self.is_whole &= steps is not None
                once = m.Constant(span=node.span, type="number", value=1)
                return m.RepeatTimes(span=node.span, times=once, body=steps) if steps else None
        return super().unmarked(node, scope, context)

    def repeated_condition(self, node: n.Expr | n.CallOutcome, scope: Scope) -> m.Condition:
        if isinstance(node, n.CallOutcome):
            return self.calls.outcome(node, scope)
        return super().repeated_condition(node, scope)

    def poll_scope(self, call: m.Call, scope: Scope) -> Scope:
        assert isinstance(call, m.FlowCall)
        return self.calls.response_scope(call, scope)

    def bind(self, node: n.Let | n.Assign, scope: Scope) -> m.Bind | None:
        bind = super().bind(node, scope)
        if bind is None or not isinstance(bind.call, m.FlowCall):
            return bind
        call = self.calls.named(bind.call, node.name, self._owners[-1])
        if bind.poll is None:
            return bind.changed(call=call)
        call = call.changed(accepts="none")
        poll = bind.poll.changed(condition=bind.poll.condition.changed(call=call))
        return bind.changed(call=call, poll=poll)

    def _shared_steps(self, node: n.FaultCall, scope: Scope) -> Body | None:
        """Resolve the lines of `steps` as lines of the flow, after a `let` for each argument.

        Their own model cannot serve, because it needs that of the client.
        """
        if (symbol := self.resolver.names.symbol(node.name, scope, "fault")) is None:
            return None
        steps = symbol.node
        if not isinstance(steps, n.FaultDeclaration):
            message = f"`{symbol.name}` is a {symbol.kind}, not a block of `steps`"
            self.problems.report("wrong-kind", node.name.span, message)
            return None
        if steps in self._owners:
            return None  # The analysis of the block itself reports that it uses itself.
        if (given := self._arguments(node, steps, scope)) is None:
            return None
        names = {each.id: Local("parameter", "any", each.span) for each in steps.parameters}
        self._owners.append(steps)
        body = self.block(steps.body, Scope(symbol.file, names), _CONTEXT)
        self._owners.pop()
        own = {*given, *(e.name for e in m.walk(body) if isinstance(e, m.Bind | m.For))}
        renamed = _distinct_names(own, scope)
        lets = (
            m.Bind(span=node.span, name=renamed[name], value=value) for name, value in given.items()
        )
        return (*lets, *_with_names(body, renamed))

    def _arguments(
        self, node: n.FaultCall, steps: n.FaultDeclaration, scope: Scope
    ) -> dict[str, m.Expression] | None:
        """Return the argument of each parameter that the flow does not have under that name."""
        name, parameters = steps.name.id, [each.id for each in steps.parameters]
        if (placed := by_position(self.problems, name, node.arguments, parameters)) is None:
            return None
        if problem := arity_problem(name, len(parameters), 0, len(placed)):
            help = f"write {name}({', '.join(parameters)})"
            self.problems.report("wrong-arity", node.span, problem, help=help)
            return None
        return {
            parameter: self.resolver.analyse(value_of(each), scope)
            for parameter, each in zip(parameters, placed, strict=True)
            if each is not None
            if not (isinstance(each, n.Name) and each.id == parameter and scope.find(parameter))
        }


def _distinct_names(own: set[str], scope: Scope) -> dict[str, str]:
    """Return a name for each of `own` that the scope lacks, such as `reply'` for `reply`."""
    renamed = {name: name for name in sorted(own)}
    for name in filter(scope.find, renamed):
        new = name
        while new in renamed.values() or scope.find(new):
            new += "'"
        renamed[name] = new
    return renamed


def _with_names(part: Any, renamed: Mapping[str, str]) -> Any:
    if type(part) is tuple:
        return tuple(_with_names(each, renamed) for each in part)
    if not isinstance(part, m.Part):
        return part
    fields = {key: _with_names(value, renamed) for key, value in part.__dict__.items()}
    is_use = isinstance(part, m.Reference) and not part.key and part.means != "item"
    if is_use or isinstance(part, m.Bind | m.For):
        fields["name"] = renamed.get(fields["name"], fields["name"])
    return part.changed(**fields)

"""Semantic analysis of `machine` declarations, which specify the valid state transitions of a
node.
"""

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.calls.parameter_defaults import check_generated
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Local, Scope
from planc.analysis.names.symbol_tables import Symbol
from planc.analysis.settings_reader import SettingsBlock
from planc.source.span import Span
from planc.syntax import nodes as n


def machine(resolver: ExpressionResolver, symbol: Symbol) -> m.StateMachine | None:
    """Resolve a state machine. Return None if its subject or its client is unknown."""
    assert isinstance(symbol.node, n.Machine)
    return _StateMachineResolver(resolver, symbol, symbol.node).model()


class _StateMachineResolver:
    def __init__(self, resolver: ExpressionResolver, symbol: Symbol, node: n.Machine) -> None:
        self.resolver = resolver
        self.problems = resolver.problems
        self.symbol = symbol
        self.node = node
        self.body = SettingsBlock(resolver, f"the state machine `{symbol.name}`", node.body)
        self.scope = Scope(
            symbol.file,
            {"status": Local("word"), "node": Local("word")},
            incomplete=self.body.broken,
        )
        self.lines = self.body.every(n.Transition)

    def model(self) -> m.StateMachine | None:
        kind = "cluster" if self.node.on_cluster else "service"
        subject = self.resolver.names.declared(self.node.of, self.scope, kind)
        client = self.client()
        self.check_transitions()
        state, initial = self.body.setting("state"), self.initial()
        expression = self.resolver.analyse(state, self.scope) if state else None
        if subject is None or client is None:
            return None
        return m.StateMachine(
            span=self.node.span,
            key=self.symbol.key,
            name=self.symbol.name,
            service=subject if kind == "service" else None,
            cluster=subject if kind == "cluster" else None,
            client=client,
            state=expression,
            initial=initial,
            transitions=tuple(
                m.Transition(
                    span=line.span,
                    sources=tuple(source.id for source in line.sources),
                    target=line.target.id,
                    event=line.event.id,
                )
                for line in self.lines
            ),
        )

    def client(self) -> m.Reference | None:
        node = self.body.setting("client")
        if node is None:
            self.body.missing(
                "machine-without-client",
                self.node.name.span,
                f"{self.body.what} does not name the client that sends its events",
                "add `client NAME`",
            )
        if not isinstance(node, n.Name | n.Attribute):
            return None
        reference = self.resolver.names.declared(node, self.scope, "client")
        model = self.resolver.names.model(reference.key) if reference else None
        if isinstance(model, m.Client):
            for line in self.lines:
                CallResolver(self.resolver).check_operation(model, line.event, None)
                self.check_event(model, line.event)
        return reference

    def check_event(self, client: m.Client, event: n.Name) -> None:
        """Check that an event's operation takes at most one parameter, the node's name."""
        operation = client.operation(event.id)
        check_generated(self.problems, operation, event.span)
        total = len(operation.parameters) if operation else 0
        if total > 1:
            self.problems.report(
                "wrong-arity",
                event.span,
                f"`{event.id}` takes {total} arguments, but an event passes only the name of its "
                "node",
                help=f"declare it in the client `{client.name}` with one parameter, or none: "
                f"{event.id}(node)",
            )

    def states(self) -> dict[str, Span]:
        found: dict[str, Span] = {}
        for line in self.lines:
            for state in (*line.sources, line.target):
                found.setdefault(state.id, state.span)
        return found

    def initial(self) -> str | None:
        node = self.body.setting("initial")
        if not isinstance(node, n.Name):
            return None
        if node.id not in self.states():
            self.problems.unknown(
                "unknown-state",
                node.span,
                f"no transition names the state `{node.id}`",
                node.id,
                self.states(),
            )
        return node.id

    def check_transitions(self) -> None:
        """Check that there are transitions, and that they are deterministic."""
        if not self.lines:
            self.body.missing(
                "no-transitions",
                self.node.name.span,
                f"{self.body.what} has no transitions",
                "add `STATE -> STATE by EVENT`",
            )
        seen: dict[tuple[str, str], Span] = {}
        for line in self.lines:
            for source in line.sources:
                step = (source.id, line.event.id)
                if step in seen:
                    self.problems.report(
                        "ambiguous-transition",
                        line.span,
                        f"`{line.event.id}` has two transitions from `{source.id}`",
                        first=seen[step],
                    )
                seen.setdefault(step, line.span)

"""Workloads and clients that a scenario adjusts.

An adjustment is a declaration of its own. It has the lines of the original, apart from those that
it replaces, and goes through the same resolver.
"""

from collections.abc import Iterator, Sequence
from functools import partial

from planc import model as m
from planc.analysis.clients.client_resolver import client
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Scope
from planc.analysis.names.symbol_tables import FileSymbols, Symbol, shared_label
from planc.analysis.workloads.adjustment_merging import merged
from planc.analysis.workloads.workload_resolver import workload
from planc.model.base import Part
from planc.model.rewriting import rewritten
from planc.source.span import Span
from planc.syntax import nodes as n

_FOLLOWERS = (m.Workload, m.Client, m.FaultDeclaration, m.StateMachine)
"""The declarations that use a scenario's adjustments. Those of nodes keep the originals."""


def declare_in_scenario(
    resolver: ExpressionResolver,
    line: n.Workload | n.Client,
    files: tuple[FileSymbols, FileSymbols],
    position: int,
) -> tuple[Symbol, Symbol | None]:
    """Return the symbol of a scenario's line, and the plan's symbol that it replaces.

    `files` has the names of the plan, and those that the line can use.
    """
    plan, visible = files
    name, kind = line.name.id, "workload" if isinstance(line, n.Workload) else "client"
    if (other := plan.rival(name, kind)) is not None and other.kind != kind:
        message = f"`{name}` is already the name of a {other.kind}"
        resolver.problems.report("duplicate-name", line.name.span, message, first=other.span)
    names = (name, *(f"{alias}.{name}" for alias in plan.aliases))
    original = next(filter(None, (plan.exactly(each, kind) for each in names)), None)

    def analyse(symbol: Symbol) -> m.Declaration | None:
        if original is not None and original.model is None:
            return None
        if original is not None and not _has_other_protocol(line, original.node):
            symbol.node, scope = merged(resolver, original, line, Scope(visible))
            symbol.file = scope.file
        found = workload(resolver, symbol) if kind == "workload" else client(resolver, symbol)
        return found and found.changed(adjusts=original.key if original else "", is_own=True)

    label = f"{position}/{shared_label(name, kind)}"
    return Symbol(name, line, visible, resolver.problems, analyse, label, owner=plan), original


def _has_other_protocol(line: n.Node, original: n.Node) -> bool:
    if isinstance(line, n.Client) and isinstance(original, n.Client):
        return line.has_over and line.protocol != original.protocol
    return False


def case_parameters(
    resolver: ExpressionResolver, scope: Scope, columns: Sequence[str], position: int
) -> Iterator[Symbol]:
    """Yield a `let` for each parameter of a scenario, with which its declarations read it."""

    def of_case(part: Part) -> Part:
        if isinstance(part, m.Reference) and not part.key and part.name in columns:
            index = m.Constant(span=part.span, type="number", value=columns.index(part.name))
            return m.Apply(
                span=part.span, type=part.type, function="case_value", arguments=(index,)
            )
        return part

    def analyse(symbol: Symbol) -> m.Let:
        value = resolver.names.name(symbol.node.name, scope)
        found = m.Let(span=symbol.span, key=symbol.key, name=symbol.name, value=value, is_own=True)
        return rewritten(found, of_case)

    for name, local in scope.names.items():
        if local.span is not None:
            node = n.Name(local.span, name)
            let, label = n.Let(local.span, node, node), f"{position}/{name}"
            yield Symbol(name, let, scope.file, resolver.problems, analyse, label)


class Redirection:
    """Makes a scenario use its adjustments, also through the workloads and steps that it uses."""

    def __init__(
        self, resolver: ExpressionResolver, file: FileSymbols, keys: dict[str, str], position: int
    ) -> None:
        self.registry, self.file, self.position = resolver.names.registry, file, position
        self.adjusted = keys
        """The key of each adjustment, by that of its original."""
        self.copies: dict[str, str] = {}

    def of(self, scenario: m.Scenario) -> m.Scenario:
        return rewritten(scenario, partial(self.redirect, scenario.span))

    def redirect(self, span: Span, part: Part) -> Part:
        if isinstance(part, m.Reference | m.FaultUse) and part.key in self.registry:
            return part.changed(key=self.key_for(self.adjusted.get(part.key, part.key), span))
        return part

    def key_for(self, key: str, span: Span) -> str:
        if key not in self.copies:
            self.copies[key] = key
            symbol = self.registry[key]
            if isinstance(model := symbol.model, _FOLLOWERS):
                changed = rewritten(model, partial(self.redirect, span))
                if changed != model:
                    self.copies[key] = self.declare(symbol, changed, span)
        return self.copies[key]

    def declare(self, original: Symbol, model: m.Declaration, span: Span) -> str:
        def analyse(symbol: Symbol) -> m.Declaration:
            adjusts = model.adjusts or ("" if model.is_own else model.key)
            # The span decides which module defines it.
            place = model.span if model.span.path == span.path else span
            return model.changed(key=symbol.key, span=place, adjusts=adjusts, is_own=True)

        label = f"{self.position}/{original.name}"
        while self.file.key_of(label) in self.registry:
            label += "_"
        symbol = Symbol(original.name, original.node, self.file, original.problems, analyse, label)
        self.registry[symbol.key] = symbol
        return symbol.key

"""Workloads and clients that a scenario or a `run` adjusts.

An adjustment is a declaration of its own. It has the lines of the original, apart from those that
it replaces, and goes through the same resolver.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial

from planc import model as m
from planc.analysis import constant_folding
from planc.analysis.client_resolver import client
from planc.analysis.expression_resolver import ExpressionResolver
from planc.analysis.scope import Scope
from planc.analysis.symbol_tables import SHARING_KINDS, FileSymbols, Symbol, shared_label
from planc.analysis.workload_resolver import workload
from planc.model.base import Part
from planc.model.rewriting import rewritten
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import walk, with_fields, written_name

_SAME_SETTING = {"think": "Rate", "command": "client", "auth": "ClientToken"}
"""Settings that exclude each other, so that one replaces the other."""
_FOLLOWERS = (m.Workload, m.Client, m.FaultDeclaration, m.StateMachine)
"""The declarations that use a scenario's adjustments. Those of nodes keep the originals."""


# --- a scenario's declarations ------------------------------------------------------------------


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
            symbol.node, scope = _merged(resolver, original, line, Scope(visible))
            symbol.file = scope.file
        found = workload(resolver, symbol) if kind == "workload" else _client(resolver, symbol)
        return found and found.changed(adjusts=original.key if original else "", is_own=True)

    label = f"{position}/{shared_label(name, kind)}"
    return Symbol(name, line, visible, resolver.problems, analyse, label, owner=plan), original


def _has_other_protocol(line: n.Node, original: n.Node) -> bool:
    if isinstance(line, n.Client) and isinstance(original, n.Client):
        return line.has_over and line.protocol != original.protocol
    return False


def _client(resolver: ExpressionResolver, symbol: Symbol) -> m.Client:
    """Resolve a client, whose timeout may differ from case to case."""
    node = symbol.node
    assert isinstance(node, n.Client)
    lines = [e for e in node.body if isinstance(e, n.Setting) and e.word == "timeout"]
    if len(lines) == 1:
        value, scope = lines[0].arguments[0], Scope(symbol.file)
        limit = resolver.amount(value, scope, "duration", "the timeout", positive=True)
        if not constant_folding.known(limit):
            symbol.node = with_fields(node, body=tuple(e for e in node.body if e not in lines))
            return client(resolver, symbol).changed(timeout_of_case=limit)
    return client(resolver, symbol)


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


# --- the settings of a run ----------------------------------------------------------------------


def adjusted_by_run(
    resolver: ExpressionResolver, run: n.Run, load: m.Reference, scope: Scope
) -> m.Reference:
    """Return a workload with the settings of a `run`, which can use the variables of its block."""
    names, lines, cluster = resolver.names, [], None
    for line in run.settings:
        if _setting_of(line) == "nodes" and (named := _cluster_in(line, scope)) and not cluster:
            cluster = named
        else:
            lines.append(line)
    if run.rate and any(isinstance(e, n.Setting) and e.word == "think" for e in lines):
        lines.append(n.Rate(run.rate.span, run.rate))  # The resolver reports the two together.

    def constant(part: Part) -> Part:
        """Show `lint` and `diff` the value of a variable, which they cannot look up from here."""
        if isinstance(part, m.Reference) and not part.key:
            return value if constant_folding.known(value := names.value_of(part)) else part
        return part

    def analyse(symbol: Symbol) -> m.Declaration | None:
        found = workload(resolver, symbol, inner)
        changed = found and found.changed(adjusts=load.key, is_own=True, is_inline=True)
        return changed and rewritten(changed, constant)

    original = names.registry[load.key]
    given = n.Workload(load.span.to(run.settings[-1].span), original.node.name, cluster, (*lines,))
    node, inner = _merged(resolver, original, given, scope)
    label = f"{load.span.start}/{original.name}"
    symbol = Symbol(
        original.name, node, inner.file, resolver.problems, analyse, label, owner=scope.file
    )
    names.registry[symbol.key] = symbol
    return load.changed(key=symbol.key) if symbol.model else load


def _cluster_in(line: n.Node, scope: Scope) -> n.Name | n.Attribute | None:
    value = line.arguments[0] if isinstance(line, n.Setting) else None
    if isinstance(value, n.Name | n.Attribute) and not scope.find(name := written_name(value)):
        return value if scope.file.exactly(name, "cluster") else None
    return None


# --- merging ------------------------------------------------------------------------------------


def _merged(
    resolver: ExpressionResolver, original: Symbol, given: n.Workload | n.Client, scope: Scope
) -> tuple[n.Workload | n.Client, Scope]:
    """Return the whole declaration, and a scope in which each line means what it does at home."""
    base = original.node
    assert isinstance(base, n.Workload | n.Client)
    replaced = set(map(_setting_of, given.body))
    if "client" in replaced:
        replaced |= {"Mix", "Subscribers", "TransactionSteps"}  # They name the old operations.
    head: dict[str, n.Node] = {}
    if isinstance(given, n.Workload) and isinstance(base, n.Workload) and given.cluster:
        head["cluster"] = given.cluster
        replaced |= {"nodes"} if given.cluster != base.cluster else set()
    elif isinstance(given, n.Client):
        head = {k: v for k, v in (("port", given.port), ("reference", given.reference)) if v}
    kept = tuple(each for each in base.body if _setting_of(each) not in replaced)
    node = with_fields(base, span=given.span, body=(*kept, *given.body), **head)
    return node, _scope_of(resolver, original, kept, (*head.values(), *given.body), scope)


def _setting_of(line: n.Node) -> object:
    """Return what two lines have in common if one replaces the other."""
    match line:
        case n.Operation(name=name):
            return "operation", name.id
        case n.Setting(word="env", arguments=(n.Name(id=variable), *_)):
            return "env", variable
        case n.Setting(word="header", arguments=(n.Text(parts=parts), *_)):
            return "header", tuple(e.lower() if isinstance(e, str) else e for e in parts)
        case n.Setting(word=word) | n.Ids(word=word):
            return _SAME_SETTING.get(word, word)
    return type(line).__name__


def _scope_of(
    resolver: ExpressionResolver,
    original: Symbol,
    kept: Iterable[n.Node],
    given: Iterable[n.Node],
    scope: Scope,
) -> Scope:
    home = original.file
    file = replace(home, symbols=dict(home.symbols), aliases=dict(home.aliases))
    file.incomplete |= scope.file.incomplete
    old = {each.id for each in walk(tuple(kept)) if isinstance(each, n.Name)}
    inner = Scope(file, incomplete=scope.is_incomplete())
    for name in (each for each in walk(tuple(given)) if isinstance(each, n.Name)):
        word = name.id.partition(".")[0]
        local, theirs = scope.find(word), home.find(word)
        ours = None if local else scope.file.find(word)
        if (
            word in old
            and theirs
            and theirs.kind == "let"
            and (local or ours) not in (None, theirs)
        ):
            message = f"`{original.name}` already uses another `{word}`"
            resolver.problems.report(
                "name-clash", name.span, message, first=theirs.span, help="rename one of the two"
            )
        if local:
            inner.names[word] = local
            if local.part_of and (whole := scope.find(local.part_of.id)):
                inner.names[local.part_of.id] = whole
        elif word in scope.file.aliases:
            file.aliases[word] = scope.file.aliases[word]
        elif ours and ours.kind in SHARING_KINDS:
            # A workload cannot name a workload, so these leave out the adjustment itself.
            for symbol in filter(
                None, (scope.file.exactly(word, k) for k in ("cluster", "client"))
            ):
                file.symbols[file.label_for(word, symbol.kind)] = symbol
        elif ours:
            file.symbols[word] = ours
    return inner

"""Merging of the lines of an adjustment into the declaration of a workload or a client."""

from collections.abc import Iterable
from dataclasses import replace

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Scope
from planc.analysis.names.symbol_tables import SHARING_KINDS, FileSymbols, Symbol
from planc.syntax import nodes as n
from planc.syntax.traversal import walk, with_fields, written_name

_SAME_SETTING = {"think": "Rate", "command": "client", "auth": "ClientToken"}
"""Settings that exclude each other, so that one replaces the other."""
_OF_OPERATIONS = frozenset({"Mix", "Subscribers", "TransactionSteps"})
"""The settings of a workload that name operations of its client."""


def merged(
    resolver: ExpressionResolver, original: Symbol, given: n.Workload | n.Client, scope: Scope
) -> tuple[n.Workload | n.Client, Scope]:
    """Return the whole declaration, and a scope in which each line means what it does at home."""
    base = original.node
    assert isinstance(base, n.Workload | n.Client)
    replaced = set(map(setting_of, given.body))
    if "client" in replaced:
        replaced |= _OF_OPERATIONS
    head: dict[str, n.Node] = {}
    if isinstance(given, n.Workload) and isinstance(base, n.Workload) and given.cluster:
        head["cluster"] = given.cluster
        replaced |= {"nodes"} if given.cluster != base.cluster else set()
    elif isinstance(given, n.Client):
        head = {k: v for k, v in (("port", given.port), ("reference", given.reference)) if v}
    kept = tuple(each for each in base.body if setting_of(each) not in replaced)
    node = with_fields(base, span=given.span, body=(*kept, *given.body), **head)
    inner = _scope_of(resolver, original, kept, (*head.values(), *given.body), scope)
    if not _OF_OPERATIONS.isdisjoint(map(setting_of, given.body)):
        _use_adjusted_client(kept, inner.file, scope.file)
    return node, inner


def _use_adjusted_client(kept: Iterable[n.Node], home: FileSymbols, scenario: FileSymbols) -> None:
    """Let a workload's new lines name the operations that its scenario has added to the client."""
    adjusted = {
        each.model.adjusts: each
        for each in scenario.symbols.values()
        if each.kind == "client" and isinstance(each.model, m.Client)
    }
    for line in kept:
        if isinstance(line, n.Setting) and line.word == "client":
            name = written_name(line.arguments[0])
            if (original := home.exactly(name, "client")) and original.key in adjusted:
                home.symbols[home.label_for(name, "client")] = adjusted[original.key]


def setting_of(line: n.Node) -> object:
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
    file.scenario_lets = scope.file.scenario_lets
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

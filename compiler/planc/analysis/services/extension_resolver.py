"""Semantic analysis of `extend`, which changes the service of a cluster that is declared elsewhere.

An extension declares a new version of the cluster and of its service. The new cluster has the same
name, and it replaces the older versions in the scenarios of this file and of the files that use it.
"""

from functools import partial
from typing import Any

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.implied_declarations import ports_in, ports_of
from planc.analysis.names.scope import Scope
from planc.analysis.names.symbol_tables import FileSymbols, Symbol
from planc.analysis.services.service_resolver import service
from planc.analysis.services.target_resolver import with_target
from planc.analysis.settings_reader import SettingsBlock
from planc.model.base import Part, fields
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import written_name
from planc_vocabulary.limits import LOCAL_NODES

_BORROWED = ("ports", "params", "status", "metrics", "roles", "hooks")
"""The settings that `like` takes from another service. None of them runs the program."""


def declare_extension(resolver: ExpressionResolver, file: FileSymbols, node: n.Extend) -> None:
    names, problems = resolver.names, resolver.problems
    base = names.symbol(node.target, Scope(file), "cluster")
    if base is None:
        return
    if base.kind != "cluster":
        problems.report(
            "wrong-kind",
            node.target.span,
            f"`{base.name}` is a {base.kind}, not a cluster or a Compose service",
            help="extend the cluster that runs it" if base.kind == "service" else "",
        )
        return
    name, target = n.Name(node.target.span, base.name), node.target
    qualifier = getattr(target.value, "id", "") if isinstance(target, n.Attribute) else ""
    label = base.label if base.file is file else f"{qualifier}.{base.name}".lstrip(".")
    if base.file is not file:
        label = file.label_for(label, "cluster")
    like = file.exactly(written_name(node.like), "service") if node.like else None
    extension = _Extension(resolver, node, base)
    new_service = Symbol(
        base.name,
        n.Service(node.span, name, node.body),
        file,
        problems,
        extension.service,
        label=f"{label or base.name}.service",
    )
    group = Symbol(
        base.name,
        n.Cluster(node.span, name, ()),
        file,
        problems,
        partial(extension.cluster, new_service),
        label=label,
        group=base.origin,
        stack=base.stack,
        hosts=base.hosts,
        parent=base,
        ports=base.ports | (ports_of(like) if like else {}) | ports_in(node.body),
    )
    # In the file of the older version, the new symbols take over its keys.
    extension.replaced = names.registry.get(new_service.key)
    names.registry |= {new_service.key: new_service, group.key: group}
    file.groups |= {origin: group for origin, each in file.groups.items() if each is base}
    file.groups[group.origin] = group
    file.extension_services.append(new_service)


class _Extension:
    def __init__(self, resolver: ExpressionResolver, node: n.Extend, base: Symbol) -> None:
        self.resolver = resolver
        self.node = node
        self.base = base
        self.body = SettingsBlock(resolver, f"the extension of `{base.name}`", node.body)
        self.replaced: Symbol | None = None

    def base_service(self) -> m.Service | None:
        cluster = self.base.model
        if not isinstance(cluster, m.Cluster) or not cluster.members:
            return None
        key, *others = dict.fromkeys(each.service.key for each in cluster.members)
        if others:
            self.resolver.problems.report(
                "bad-extension",
                self.node.target.span,
                f"`{cluster.name}` runs several services, so it cannot be extended",
                help="declare one cluster for each service",
            )
            return None
        is_replaced = self.replaced is not None and self.replaced.key == key
        found = (
            self.replaced.model if self.replaced and is_replaced else self.resolver.names.model(key)
        )
        return found if isinstance(found, m.Service) else None

    def service(self, symbol: Symbol) -> m.Service | None:
        base, names = self.base_service(), self.resolver.names
        if base is None:
            return None
        like = self.node.like and names.declared(self.node.like, Scope(symbol.file), "service")
        if like and isinstance(other := names.model(like.key), m.Service):
            base = _overlay(base, {name: getattr(other, name) for name in _BORROWED})
        own = service(self.resolver, symbol, base)
        assert own is not None
        # The base's folder stays, because its paths and Python references start there.
        merged = _overlay(base, {**own.__dict__, "folder": base.folder, "name": base.name})
        if base.compose is not None:
            fixed = base.compose.fixed_replicas or bool(self.body.settings("replicas"))
            compose = base.compose.changed(fixed_replicas=fixed)
            merged = merged.changed(compose=compose, folder=own.folder)
        return merged

    def cluster(self, new_service: Symbol, symbol: Symbol) -> m.Cluster | None:
        base = self.base.model
        if not isinstance(base, m.Cluster):
            return None
        reference = reference_to(new_service, self.node.span)
        members = tuple(each.changed(service=reference) for each in base.members)
        names = base.node_names
        if count := self.replicas(base, Scope(symbol.file)):
            value = int(constant_folding.number_of(count) or 1)
            members = (members[0].changed(count=count),)
            label = members[0].label
            names = node_names(label, value) if label else tuple(f"n{i + 1}" for i in range(value))
        cluster = base.changed(
            span=self.node.span,
            key=symbol.key,
            is_implied=False,
            members=members,
            node_names=names,
            node_services=(new_service.key,) * len(names),
        )
        return with_target(cluster, self.body, Scope(symbol.file))

    def replicas(self, base: m.Cluster, scope: Scope) -> m.Expression | None:
        node, problems = self.body.setting("replicas"), self.resolver.problems
        if node is None:
            return None
        what, known = "the number of replicas", problems.total
        count = self.resolver.amount(node, scope, "number", what, least=1, most=LOCAL_NODES.most)
        value = constant_folding.number_of(count)
        if problems.total > known:
            return None
        if value is None:
            problems.report("not-constant", node.span, f"{what} must be known at compile time")
        elif value != int(value):
            problems.report("not-whole", node.span, f"{what} must be a whole number")
        elif len(base.members) != 1:
            message = f"`{base.name}` has several `nodes` lines, so `replicas` is ambiguous"
            problems.report("bad-extension", node.span, message, help="declare another cluster")
        else:
            return count
        return None


def _overlay(base: m.Service, settings: dict[str, Any]) -> m.Service:
    """Apply the settings that are set. Named entries, such as variables, are merged by name."""
    changes = {}
    for name, default in fields(m.Service):
        old, new = getattr(base, name), settings.get(name, default)
        if name not in settings or new == default:
            continue
        # `setup_reuse` has one word for each line of `setup`, and is replaced with it.
        if type(new) is tuple and name != "setup_reuse":
            new = tuple({_name_of(each): each for each in (*old, *new)}.values())
        elif isinstance(new, m.AfterReady) and old is not None:
            new = new.changed(body=(*old.body, *new.body))
        changes[name] = new
    return base.changed(**changes)


def _name_of(entry: Any) -> object:
    if isinstance(entry, Part):
        return getattr(entry, "name", id(entry))
    return entry[0] if isinstance(entry, tuple) else entry


def node_names(label: str, count: int) -> tuple[str, ...]:
    return (label,) if count == 1 else tuple(f"{label}{index + 1}" for index in range(count))


def reference_to(symbol: Symbol, span: Span) -> m.Reference:
    """Return a reference without resolving the declaration, which may refer back."""
    kind: m.ReferenceKind = "service" if symbol.kind == "service" else "cluster"
    return m.Reference(span=span, type=kind, name=symbol.name, means=kind, key=symbol.key)

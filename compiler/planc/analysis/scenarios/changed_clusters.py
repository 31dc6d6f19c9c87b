"""Semantic analysis of a scenario's cluster that only sets parameters of the plan's cluster."""

from collections.abc import Mapping, Sequence

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scenario_dependencies import dependencies_of
from planc.analysis.names.scope import Scope
from planc.analysis.names.symbol_tables import FileSymbols, Symbol
from planc.analysis.services.cluster_resolver import settings
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
lazy from planc.analysis.services.extension_resolver import reference_to


def original_of(node: n.Cluster, file: FileSymbols) -> Symbol | None:
    """Return the plan's cluster that a scenario's cluster without `nodes` changes."""
    if any(isinstance(line, n.Nodes) for line in node.body):
        return None
    names = (node.name.id, *(f"{alias}.{node.name.id}" for alias in file.aliases))
    return next(filter(None, (file.exactly(name, "cluster") for name in names)), None)


def changed_cluster(
    resolver: ExpressionResolver, node: n.Cluster, key: str, scope: Scope, original: Symbol
) -> m.Cluster | None:
    """Return a copy of the plan's cluster with the parameters that the scenario sets."""
    base, name = original.model, node.name.id
    if not isinstance(base, m.Cluster):
        return None
    body = SettingsBlock(resolver, f"the cluster `{name}`", node.body)
    if base.stack:
        resolver.problems.report(
            "bad-extension",
            node.name.span,
            f"`{name}` starts with its Compose file, so one scenario cannot change it",
            help=f"write `extend {name} {{ param NAME = VALUE }}` at the top of a plan of its own",
        )
    for line in node.body:
        if not isinstance(line, n.Broken) and line not in body.settings("set"):
            resolver.problems.report(
                "bad-extension",
                line.span,
                f"without `nodes`, a scenario can only `set` the parameters of `{name}`",
                help="add the cluster's `nodes` lines, which makes it a cluster of its own",
            )
    values = dict(base.settings) | dict(settings(body, scope, base.members, is_complete=True))
    return base.changed(
        span=node.span,
        key=key,
        is_implied=False,
        stack="",
        settings=tuple(values.items()),
        original=reference_to(original, node.name.span),
    )


def with_dependents(
    own: Sequence[m.Cluster], started: Sequence[m.Cluster], registry: Mapping[str, Symbol]
) -> tuple[m.Cluster, ...]:
    """Return a scenario's clusters in their start order, with those that need a changed one.

    The plan's clusters start before the scenario's. One that depends on a changed cluster must wait
    for it, so the scenario gets a copy of that too.
    """
    changed = {each.name: each for each in own if each.original is not None}
    if not changed:
        return tuple(own)
    by_name = {each.name: each for each in own}

    def needs(cluster: m.Cluster) -> list[str]:
        found = dependencies_of(m.references(cluster), registry)
        return [e.name for e in found if isinstance(e, m.Cluster) and e.name != cluster.name]

    for cluster in started:
        needed = next((changed[name] for name in needs(cluster) if name in changed), None)
        if needed is not None and cluster.name not in by_name and not cluster.stack:
            by_name[cluster.name] = cluster.changed(
                key=f"{needed.key}/{cluster.name}",
                is_implied=False,
                original=reference_to(registry[cluster.key], needed.span),
            )
    ordered: dict[str, m.Cluster] = {}
    for cluster in by_name.values():
        for name in (*needs(cluster), cluster.name):
            if name in by_name:
                ordered.setdefault(name, by_name[name])
    return tuple(ordered.values())

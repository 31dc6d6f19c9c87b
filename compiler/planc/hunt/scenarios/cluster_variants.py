"""Generator of scenario variants for `planc hunt` that run the same workload on other cluster
configurations of the same services.

The same load finds different bugs on a small cluster, or on one with a short log.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace

from planc import model as m
from planc.analysis.services.target_resolver import POD_KINDS
from planc.hunt.plans.syntax_node_helpers import duration, name, names_in, words_in
from planc.hunt.scenarios.base_scenario import BaseScenario, Step
from planc.syntax import nodes as n
from planc.syntax.printer.node_printer import Sources, SyntaxPrinter
from planc.syntax.traversal import walk, with_fields

_MIN_NODES = 3
"""The smallest cluster that shows most bugs in the interaction between nodes."""
_SETUP_TIMEOUT = duration(60_000)
"""Replaces the timeout of `wait until`, which was chosen for the original cluster."""


@dataclass(frozen=True)
class ClusterVariant:
    """A cluster declaration that can replace another one with the same services."""

    services: frozenset[str]
    nodes: tuple[str, ...]
    declaration: n.Cluster
    source: str
    """The text of the file that declares it."""


def collect_cluster_variants(
    plans: Iterable[m.Plan], trees: Mapping[str, n.File], sources: Sources
) -> list[ClusterVariant]:
    printer = SyntaxPrinter(sources)
    variants: dict[tuple[frozenset[str], str], ClusterVariant] = {}
    for plan in plans:
        declarations = {
            node.name.id: node
            for node in trees[plan.path].declarations
            if isinstance(node, n.Cluster)
        }
        for cluster in plan.declarations:
            if (
                isinstance(cluster, m.Cluster)
                and cluster.span.path == plan.path
                and cluster.name in declarations  # An extension is not a complete declaration.
                and _differs_only_in_amounts(cluster)
            ):
                node, services = declarations[cluster.name], frozenset(cluster.node_services)
                # Duplicates are identified by their text, including comments. Merging more of them
                # would change the schedules that existing seeds generate.
                text = printer.one_line(with_fields(node, name=name("_")))
                variant = ClusterVariant(services, cluster.node_names, node, sources[plan.path])
                variants.setdefault((services, text), variant)
    return list(variants.values())


def _differs_only_in_amounts(cluster: m.Cluster) -> bool:
    """Return whether a cluster sets nothing but its size and numeric parameters.

    A string or Boolean parameter may select a different system with different guarantees.
    """
    return (
        cluster.counted
        and not (cluster.pods or cluster.addresses)
        and not any(each.spare or each.zone or each.label for each in cluster.members)
        and all(
            isinstance(value, m.Constant) and type(value.value) in (int, float)
            for _, value in cluster.settings
        )
    )


def apply_cluster_variants(
    base: BaseScenario, variants: Iterable[ClusterVariant]
) -> Iterator[BaseScenario]:
    """Yield the base scenario on each other cluster that its load can run on."""
    if len(base.fault_models) != 1 or (base.actions and not base.acts_in_every_trial):
        return
    [model] = base.fault_models
    clusters = (each for each in base.declarations if isinstance(each, n.Cluster))
    original = next((each for each in clusters if each.name.id == model.cluster), None)
    if original is None or any(map(_names_target, original.body)):
        return
    index = base.declarations.index(original)
    actions = tuple(each for each in base.own_schedule if each.is_operator_action)
    referrers = (*base.step_nodes(), *base.declarations[:index], *(e.statements for e in actions))
    uses_zones = any(isinstance(node, n.ZoneOf) for node in walk(referrers))
    if uses_zones or words_in(referrers) & {*model.nodes, "spares", "zone"}:
        return
    service_names = {each.service for each in original.body if isinstance(each, n.Nodes)}
    for variant in variants:
        cluster = with_fields(variant.declaration, name=name(model.cluster))
        sources = {**base.sources, cluster.span.path: variant.source}
        printer = SyntaxPrinter(sources)
        if (
            variant.services == base.services
            and _service_names(cluster) <= service_names
            and _free_names(cluster) <= _free_names(original)
            and len(variant.nodes) >= min(_MIN_NODES, len(model.nodes))
            and printer.one_line(cluster) != printer.one_line(original)
        ):
            yield replace(
                base,
                steps=tuple(map(_with_setup_timeout, base.steps)),
                declarations=(*base.declarations[:index], cluster, *base.declarations[index + 1 :]),
                own_schedule=actions,
                fault_models=(replace(model, nodes=variant.nodes),),
                sources=sources,
            )


def _free_names(cluster: n.Cluster) -> set[str]:
    """Return the names that the cluster's own plan must provide."""
    values = (e.arguments[-1:] if isinstance(e, n.Setting) else e for e in cluster.body)
    return set(names_in(tuple(values)))


def _names_target(line: n.Node) -> bool:
    """Return whether a line attaches a cluster to pods or servers, whose number is fixed."""
    return isinstance(line, n.Setting) and line.word in (*POD_KINDS, "addresses")


def _service_names(cluster: n.Cluster) -> set[n.Name | n.Attribute]:
    """Return the names, as written, of the services that have a literal number of nodes."""
    members = (each for each in cluster.body if isinstance(each, n.Nodes))
    return {each.service for each in members if isinstance(each.count, n.Number)}


def _with_setup_timeout(step: Step) -> Step:
    match step:
        case n.WaitUntil(within=n.Name() | n.Quantity(value=int())):
            return with_fields(step, within=_SETUP_TIMEOUT)
    return step

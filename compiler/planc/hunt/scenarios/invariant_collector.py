"""Collector of the `always` and `never` invariants in a project's plans, so that `planc hunt` can
check them on every cluster of the same services.

An `always` or `never` is a service invariant if it is declared or its scenario has faults,
and it refers to nothing but one cluster. A hunt checks it on every cluster of the same services.
For example, a load that was written to detect lost writes then also detects two leaders in a term.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping

from planc import model as m
from planc.hunt.plans.syntax_node_helpers import dotted, name
from planc.hunt.scenarios.fault_model import clusters_of, faults_of
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import substitute, walk

_CLUSTER = name("<cluster>")
"""The placeholder for the cluster in a stored invariant."""


class ServiceInvariants:
    def __init__(self, plans: Iterable[m.Plan], trees: Mapping[str, n.File]) -> None:
        self._by_services: dict[frozenset[str], dict[n.Node, None]] = defaultdict(dict)
        for plan in plans:
            statements = {
                node.span: node
                for node in walk(trees[plan.path])
                if isinstance(node, n.Always | n.Never)
            }
            for scenario in plan.scenarios:
                has_faults = bool(faults_of(plan, scenario))
                clusters = {cluster.key: cluster for cluster in clusters_of(plan, scenario)}
                for key, span, references in _single_cluster_invariants(scenario):
                    if key in clusters and (has_faults or statements[span].invariant):
                        template = _with_placeholder(statements[span], references)
                        self._by_services[frozenset(clusters[key].node_services)][template] = None

    def for_clusters(
        self, clusters: Iterable[m.Cluster], names: Mapping[str, str]
    ) -> tuple[n.Node, ...]:
        """Return the invariants of the clusters' services, applied to these clusters."""
        return tuple(
            dict.fromkeys(
                _with_cluster(template, names[cluster.name])
                for cluster in clusters
                for template in self._by_services.get(frozenset(cluster.node_services), ())
            )
        )


def _single_cluster_invariants(scenario: m.Scenario) -> Iterator[tuple[str, Span, set[Span]]]:
    """Yield the cluster's key, the statement's span and the spans of its cluster references."""
    blocks = tuple(each for each in m.walk(scenario) if isinstance(each, m.At | m.When | m.Pick))
    # The plan expects these only from some time on, or under a condition.
    limited = set(map(id, m.walk(blocks)))
    for statement in m.walk(scenario):
        if isinstance(statement, m.Always | m.Never) and id(statement) not in limited:
            parts = list(m.walk(statement.condition))
            references = [p for p in parts if isinstance(p, m.Reference) and p.means != "word"]
            keys = {each.key for each in references}
            if (
                len(keys) == 1
                and all(each.means == "cluster" for each in references)
                and not any(
                    isinstance(part, m.NodeReference | m.Measure | m.CallOutcome) for part in parts
                )
            ):
                yield keys.pop(), statement.span, {each.span for each in references}


def _with_placeholder(statement: n.Node, references: set[Span]) -> n.Node:
    return substitute(statement, lambda node: _CLUSTER if node.span in references else None)


def _with_cluster(template: n.Node, cluster: str) -> n.Node:
    return substitute(template, lambda node: dotted(cluster) if node == _CLUSTER else None)

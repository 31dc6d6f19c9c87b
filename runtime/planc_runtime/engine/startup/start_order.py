"""Analysis of the dependencies between clusters, which determine their start order."""

from collections.abc import Iterator, Mapping, Sequence, Set
from typing import Any

from planc_runtime.errors import CannotRun
from planc_runtime.plan.declarations.entities import Cluster, Forwarding, Mock
from planc_runtime.plan.declarations.lifecycle_settings import Dependency
from planc_runtime.plan.expressions.expr import Expr


def clusters_in(thing: Any) -> frozenset[str]:
    """Return the names of all clusters that a value of the plan refers to."""
    return frozenset(_clusters_in(thing))


def _clusters_in(thing: Any) -> Iterator[str]:
    match thing:
        case Cluster():
            yield thing.name
        case Mock():
            statuses = [reply.status for route in thing.routes for reply in route.replies]
            for each in (*statuses, thing.fallback):
                if isinstance(each, Forwarding):
                    yield each.cluster.name
        case Expr():
            for part in thing.parts():
                yield from _clusters_in(part)
        case Mapping():
            for item in thing.values():
                yield from _clusters_in(item)
        case list() | tuple():
            for item in thing:
                yield from _clusters_in(item)


def dependencies_of(clusters: Sequence[Cluster]) -> dict[str, list[Dependency]]:
    """Return what each cluster waits for: its `depends on`, and the clusters that `set` names.

    Raises CannotRun for a cycle of `depends on`, which the compiler rejects in a plan.
    """
    references = {cluster.name: clusters_in(cluster.settings) for cluster in clusters}
    found = {}
    for cluster in clusters:
        declared = {each.cluster for each in cluster.depends}
        implied = [name for name in prerequisites(cluster.name, references) if name not in declared]
        found[cluster.name] = [*cluster.depends, *map(Dependency, implied)]
    waits = {name: {each.cluster for each in depends} for name, depends in found.items()}
    for name, others in waits.items():
        if any(name in _reachable(other, waits) for other in others):
            raise CannotRun(f"the cluster {name} cannot start, because it depends on itself")
    return found


def prerequisites(name: str, references: Mapping[str, Set[str]]) -> list[str]:
    """Return the clusters that must be ready before this one starts.

    The mapping gives the clusters that each cluster refers to. Clusters in a cycle start together.
    """
    return [
        other for other in sorted(references[name]) if name not in _reachable(other, references)
    ]


def _reachable(name: str, references: Mapping[str, Set[str]]) -> set[str]:
    """Return a cluster and all clusters that it refers to, directly or indirectly."""
    visited, pending = set[str](), [name]
    while pending:
        if (current := pending.pop()) not in visited:
            visited.add(current)
            pending += references.get(current, ())
    return visited

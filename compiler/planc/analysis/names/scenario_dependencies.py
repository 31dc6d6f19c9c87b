"""Dependency analysis: the clusters, mocks and declarations that a scenario needs."""

from collections.abc import Iterable, Iterator, Mapping

from planc import model as m
from planc.analysis.names.symbol_tables import FileSymbols, Symbol
from planc.syntax import nodes as n
from planc.syntax.traversal import walk

OTHERS = "others"


def mentioned_clusters(node: n.Node, file: FileSymbols) -> list[str]:
    """Return the keys of the clusters that a scenario or fault mentions.

    A workload or state machine counts as a mention of its cluster. The nodes of these clusters can
    be referred to by bare names such as `n1`.
    """
    found: dict[str, None] = {}
    for name, kind in _used_names(node, file):
        if symbol := file.find(name, kind):
            # Beside declared clusters, a service's name may mean the service, as after `upgrade`.
            if symbol.kind == "cluster" and (not symbol.is_implied or symbol in file.clusters):
                found.setdefault(symbol.key)
            elif symbol.kind in ("workload", "machine"):
                model = symbol.model
                if isinstance(model, m.Workload | m.Suite | m.StateMachine) and model.cluster:
                    found.setdefault(model.cluster.key)
    if not found and len(file.clusters) == 1:
        return [file.clusters[0].key]
    # An extension replaces the cluster that a library's workload refers to.
    replaced = {old.key: each.key for each in file.groups.values() for old in each.versions()}
    replaced |= {origin: each.key for origin, each in file.groups.items()}
    stacks = [each.key for each in file.clusters if each.stack]
    return list(dict.fromkeys((*(replaced.get(key, key) for key in found), *stacks)))


def has_sides(fault: n.Fault) -> bool:
    """Return whether a fault has several sides, so that `others` can be one of them."""
    return len(fault.targets) > 1 or bool(fault.links and fault.links.b)


def _used_names(node: n.Node, file: FileSymbols) -> Iterator[tuple[str, str]]:
    """Yield the names in a subtree with their kinds, and `others` where it is not the keyword."""
    workload_ids: set[int] = set()
    keyword_node_ids: set[int] = set()
    declared = file.find(OTHERS) is not None
    for part in walk(node):
        if isinstance(part, n.Name):
            yield part.id, "workload" if id(part) in workload_ids else ""
        elif isinstance(part, n.Run):
            workload_ids.update(map(id, part.workloads))
        elif declared and isinstance(part, n.Fault) and has_sides(part):
            keyword_node_ids.update(map(id, walk(part)))
        elif declared and isinstance(part, n.Others) and id(part) not in keyword_node_ids:
            yield OTHERS, ""


def bare_nodes(
    direct: Iterable[str], file: FileSymbols, registry: Mapping[str, Symbol]
) -> dict[str, list[str]]:
    """Return the nodes that can be named without their cluster, each with the keys of its clusters.

    These are the nodes of the `direct` clusters, and, unless the name is taken, the nodes of the
    clusters that start because one of those needs them.
    """
    keys = list(direct)
    direct_nodes: dict[str, list[str]] = {}
    indirect_nodes: dict[str, list[str]] = {}
    for cluster in dependencies_of(keys, registry):
        if isinstance(cluster, m.Cluster):
            for name in cluster.node_names:
                (direct_nodes if cluster.key in keys else indirect_nodes).setdefault(
                    name, []
                ).append(cluster.key)
    for owners in direct_nodes.values():
        owners.sort(key=keys.index)
    return {
        name: owners for name, owners in indirect_nodes.items() if file.is_free_for_node(name)
    } | direct_nodes


def dependencies_of(keys: Iterable[str], registry: Mapping[str, Symbol]) -> list[m.Declaration]:
    """Return the transitive dependencies of `keys`, including those keys, in dependency order."""
    done: dict[str, m.Declaration] = {}
    seen: set[str] = set()
    pending = list(keys)[::-1]
    while pending:
        key = pending.pop()
        symbol = registry.get(key)
        if symbol is None or symbol.model is None or key in done:
            continue
        dependencies = () if key in seen else symbol.links
        seen.add(key)
        missing = [link for link in dependencies if link not in seen]
        if missing:
            pending += [key, *reversed(missing)]
        else:
            done[key] = symbol.model
    return list(done.values())

"""Static evaluation for lint rules: numbers, target nodes and structural equality."""

from collections.abc import Iterator, Mapping
from typing import Any

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc_vocabulary.limits import share_of

number = constant_folding.number_of
Declarations = Mapping[str, m.Declaration]
Node = tuple[str, str]
"""The key of a cluster and the name of a node."""


def lowest(value: m.Expression | None) -> float | None:
    """Return a known number, or the low end of a known range."""
    return number(value.low) if isinstance(value, m.Interval) else number(value)


def shape(part: Any) -> Any:
    """Return a comparable form of a model node that ignores locations and spelling."""
    if isinstance(part, m.Constant):
        return ("constant", part.type, type(part.value).__name__, part.value, part.cell_text)
    if isinstance(part, m.Item):
        fields = tuple(
            (name, shape(value))
            for name, value in part.__dict__.items()
            if name not in ("span", "written")
        )
        return (type(part).__name__, fields)
    if isinstance(part, tuple):
        return tuple(map(shape, part))
    return part


def cluster_of(target: m.Expression, known: Declarations) -> m.Cluster | None:
    """Return the cluster that a target refers to, if there is exactly one."""
    keys = {each.key for each in m.walk(target)
            if isinstance(each, m.Reference) and each.means == "cluster"}  # fmt: skip
    found = known.get(keys.pop()) if len(keys) == 1 else None
    return found if isinstance(found, m.Cluster) else None


def nodes_of(target: m.Expression | None, known: Declarations) -> frozenset[Node] | None:
    """Return the nodes that a target selects, or None if that is decided at run time."""
    match target:
        case m.NodeReference(cluster=cluster, name=name):
            return frozenset({(cluster.key, name)})
        case m.Reference(means="cluster", key=key):
            found = known.get(key)
            if not isinstance(found, m.Cluster) or not found.counted:
                return None
            return frozenset((key, name) for name in found.node_names)
        case m.Apply(function="all_of" | "each" | "nodes", arguments=(inner,)):
            return nodes_of(inner, known)
        case m.Apply(function="leaving_out", arguments=(removed, whole)):
            kept, gone = nodes_of(whole, known), nodes_of(removed, known)
            return None if kept is None or gone is None else kept - gone
        case m.Reference(means="let", key=key) if isinstance(let := known.get(key), m.Let):
            return nodes_of(let.value, known)
        case m.Apply(function="group" | "joined", arguments=inner) | m.ListOf(items=inner):
            found_each = [nodes_of(each, known) for each in inner]
            if any(each is None for each in found_each):
                return None
            return frozenset(node for each in found_each if each for node in each)
    return None


def min_selected(target: m.Expression, known: Declarations) -> int | None:
    """Return the minimum number of nodes that a target selects, or None if it is unknown."""
    named = nodes_of(target, known)
    if named is not None:
        return len(named)
    match target:
        case m.Apply(function="any_of", arguments=(count, population)):
            requested, nodes = number(count), nodes_of(population, known)
            if requested is not None and count.type == "percent":
                return None if nodes is None else share_of(float(requested), len(nodes))
            return int(requested) if requested is not None else None
        case m.Apply(function="majority" | "minority" as selector, arguments=(inner,)):
            nodes = nodes_of(inner, known)
            if nodes is None:
                return None
            return len(nodes) // 2 + 1 if selector == "majority" else (len(nodes) - 1) // 2
        case m.Apply(function="leader"):
            return 1
    return None


def written(plan_text: str) -> str:
    """Collapse source text to one line."""
    return " ".join(plan_text.split())


def constants(part: Any) -> Iterator[m.Constant]:
    """Yield every literal in a subtree."""
    return (each for each in m.walk(part) if isinstance(each, m.Constant))

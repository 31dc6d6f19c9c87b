"""Target expressions, which select nodes at the time when a statement executes."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.plan.ambiguous_names import AMBIGUOUS_NAMES
from planc_runtime.plan.expr import Expr, describe, only_expressions, value_of
from planc_runtime.plan.nodeset import NodeSet, NodeView
from planc_runtime.plan.scope import Missing, NotObserved, Scope
from planc_vocabulary.cluster_tag import ClusterTag
from planc_vocabulary.port_selection import declares


def nodes_in(thing: Any, scope: Scope) -> NodeSet:
    """Evaluate a target to a node set. Raises Missing if the value is not a node."""
    found = value_of(thing, scope)
    match found:
        case NodeSet():
            return found
        case list() | tuple():
            return NodeSet(tuple(node for item in found for node in nodes_in(item, scope)))
        case _ if hasattr(found, "placement"):
            return NodeSet((found,), single=True)
    raise Missing(f"{describe(thing)} is not a node")


def sample_nodes(population: Sequence[NodeView], count: int, scope: Scope) -> tuple[NodeView, ...]:
    """Choose up to `count` nodes at random, and return them in cluster order."""
    if scope.rng is None:
        raise Missing("a random choice of nodes is not possible here")
    free = [node for node in population if node not in scope.taken] or list(population)
    chosen = scope.rng.sample(range(len(free)), min(count, len(free)))
    return tuple(free[position] for position in sorted(chosen))


@dataclass(frozen=True, eq=False, slots=True)
class OneNode(Expr):
    """`n1`."""

    cluster: Expr
    name: str

    def value(self, scope: Scope) -> NodeSet:
        found = [node for node in nodes_in(self.cluster, scope) if node.name == self.name]
        if not found:
            raise Missing(f"{describe(self.cluster)} has no node {self.name}")
        return NodeSet(tuple(found), single=True)

    def describe(self) -> str:
        if self.name not in AMBIGUOUS_NAMES.get():
            return self.name
        return ClusterTag(describe(self.cluster), is_displayed=True).display_name(self.name)

    def parts(self) -> Iterable[Expr]:
        return (self.cluster,)


@dataclass(frozen=True, eq=False, slots=True)
class InRole(Expr):
    """`leaders(C)`, `followers(C)`: the running nodes that were last seen in a role."""

    cluster: Expr
    role: str

    def value(self, scope: Scope) -> NodeSet:
        clusters = dict.fromkeys(node.cluster for node in nodes_in(self.cluster, scope))
        found = [n for name in clusters for n in scope.system().with_role(name, self.role)]
        return NodeSet(tuple(found))

    def describe(self) -> str:
        return f"{self.role}s({describe(self.cluster)})"

    def parts(self) -> Iterable[Expr]:
        return (self.cluster,)


@dataclass(frozen=True, eq=False, slots=True)
class Leader(InRole):
    """`leader(C)`. If several nodes claim the role, the one with the highest term is chosen."""

    def value(self, scope: Scope) -> NodeSet:
        found = InRole.value(self, scope).nodes
        if not found:
            raise Missing(f"{describe(self.cluster)} has no {self.role}")
        return NodeSet((max(found, key=_term),), single=True)

    def describe(self) -> str:
        return f"{self.role}({describe(self.cluster)})"


def _term(node: NodeView) -> float:
    status = node.status
    term = status.get("term") if isinstance(status, dict) else None
    return float(term) if isinstance(term, int | float) else 0.0


@dataclass(frozen=True, eq=False, slots=True)
class RandomQuorum(Expr):
    """`minority(C)`, `majority(C)`: a random subset of that size."""

    cluster: Expr
    which: str

    def value(self, scope: Scope) -> NodeSet:
        placed = [node for node in nodes_in(self.cluster, scope) if not node.spare]
        majority = len(placed) // 2 + 1
        size = majority if self.which == "majority" else len(placed) - majority
        return NodeSet(sample_nodes(placed, size, scope))

    def describe(self) -> str:
        return f"{self.which}({describe(self.cluster)})"

    def parts(self) -> Iterable[Expr]:
        return (self.cluster,)


@dataclass(frozen=True, eq=False, slots=True)
class FilteredNodes(Expr):
    """`nodes(C)`, `running(C)`, `spares(C)`, `zone east of C`."""

    cluster: Expr
    which: str
    zone: Any = None

    def value(self, scope: Scope) -> NodeSet:
        zone = value_of(self.zone, scope)
        chosen = [n for n in nodes_in(self.cluster, scope) if self._belongs(n, zone)]
        return NodeSet(tuple(chosen))

    def _belongs(self, node: NodeView, zone: str | None) -> bool:
        match self.which:
            case "running":
                return node.running
            case "spares":
                return node.spare
            case "zone":
                return node.zone == zone
            case _:
                return not node.spare or node.running

    def describe(self) -> str:
        if self.which == "zone":
            return f"zone {describe(self.zone)} of {describe(self.cluster)}"
        return f"{self.which}({describe(self.cluster)})"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.cluster, self.zone)


@dataclass(frozen=True, eq=False, slots=True)
class ChangedNodes(Expr):
    """`changed(T, "term")`: the nodes whose value has changed since the statement began."""

    target: Expr
    what: Any

    def value(self, scope: Scope) -> NodeSet:
        what, among = str(value_of(self.what, scope)), nodes_in(self.target, scope)
        moments = [(node, node.changes[what]) for node in among if what in node.changes]
        if among.nodes and not moments:
            raise NotObserved(f"no status of {describe(self.target)} has shown a field {what!r}")
        return NodeSet(tuple(node for node, moment in moments if moment > scope.since))

    def describe(self) -> str:
        return f"changed({describe(self.target)}, {describe(self.what)})"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.target, self.what)


@dataclass(frozen=True, eq=False, slots=True)
class AnyOf(Expr):
    """`any 2 of T`: a random subset that prefers running nodes."""

    count: Any
    target: Expr

    def value(self, scope: Scope) -> NodeSet:
        population = nodes_in(self.target, scope).nodes
        running = [node for node in population if node.running]
        requested_count = int(value_of(self.count, scope))
        chosen = sample_nodes(
            running if len(running) >= requested_count else population, requested_count, scope
        )
        return NodeSet(chosen, single=requested_count == 1 and len(chosen) == 1)

    def describe(self) -> str:
        return f"any {describe(self.count)} of {describe(self.target)}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.count, self.target)


@dataclass(frozen=True, eq=False, slots=True)
class NodeGroup(Expr):
    """`each of T` (one after the other, with `every`), `all of T`, `n1, n2`."""

    targets: tuple[Expr, ...]
    how: str

    def value(self, scope: Scope) -> NodeSet:
        found = [node for target in self.targets for node in nodes_in(target, scope)]
        return NodeSet(tuple(dict.fromkeys(found)), how=self.how)

    def describe(self) -> str:
        inner = ", ".join(map(describe, self.targets))
        return inner if self.how == "group" else f"{self.how} of {inner}"

    def parts(self) -> Iterable[Expr]:
        return self.targets


@dataclass(frozen=True, eq=False, slots=True)
class Clients(Expr):
    """`clients`: the side of a link fault that has planc's own clients, and so no node."""

    def value(self, scope: Scope) -> NodeSet:
        return NodeSet()

    def describe(self) -> str:
        return "clients"


@dataclass(frozen=True, eq=False, slots=True)
class Others(Expr):
    """`others`: the remaining nodes of the statement's clusters, and of those that they depend on.

    Members may coordinate through a store. One that still reaches it keeps its lease or its watch,
    and so is not cut off.
    """

    def value(self, scope: Scope) -> NodeSet:
        clusters, system = dict.fromkeys(node.cluster for node in scope.taken), scope.system()
        everyone = (n for c in clusters for n in (*system.cluster(c), *system.dependencies(c)))
        return NodeSet(tuple(n for n in dict.fromkeys(everyone) if n not in scope.taken))

    def describe(self) -> str:
        return "others"


@dataclass(frozen=True, eq=False, slots=True)
class WithPort(Expr):
    """The nodes of a target that have a port, or all of them if none has it."""

    target: Any
    port: Any

    def value(self, scope: Scope) -> Any:
        found, port = value_of(self.target, scope), value_of(self.port, scope)
        if isinstance(found, list | tuple):
            found = nodes_in(found, scope)
        if not isinstance(found, NodeSet):
            return found
        nodes_with_port = tuple(node for node in found if declares(node.placement.ports, str(port)))
        return replace(found, nodes=nodes_with_port) if nodes_with_port else found

    def describe(self) -> str:
        return describe(self.target)

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.target, self.port)


def with_port(target: Any, port: Any) -> Any:
    """Narrow a target to the nodes that have a port, for clusters of several services."""
    if port is None:
        return target
    if isinstance(target, AnyOf):
        return AnyOf(target.count, with_port(target.target, port))
    return WithPort(target, port)


def node(cluster: Expr, name: str) -> Expr:
    """Select one node of a cluster by name."""
    return OneNode(cluster, name)


def leader(cluster: Expr) -> Expr:
    """Select the leader of a cluster. Evaluation raises Missing if there is none."""
    return Leader(cluster, "leader")


def leaders(cluster: Expr) -> Expr:
    """Select every running node that was last seen as leader."""
    return InRole(cluster, "leader")


def followers(cluster: Expr) -> Expr:
    """Select every running node that was last seen in a role other than leader."""
    return InRole(cluster, "follower")


def minority(cluster: Expr) -> Expr:
    """Select a random minority of the largest possible size."""
    return RandomQuorum(cluster, "minority")


def majority(cluster: Expr) -> Expr:
    """Select a random majority of the smallest possible size."""
    return RandomQuorum(cluster, "majority")


def running(cluster: Expr) -> Expr:
    """Select every running node."""
    return FilteredNodes(cluster, "running")


def nodes_of(cluster: Expr) -> Expr:
    """Select every node of a cluster. Spares are included once they run."""
    return FilteredNodes(cluster, "nodes")


def changed(target: Expr, what: Any) -> Expr:
    """Select the nodes whose role or status field has changed since the statement began."""
    return ChangedNodes(target, what)


def spares(cluster: Expr) -> Expr:
    """Select the nodes that are placed but were not started with the cluster."""
    return FilteredNodes(cluster, "spares")


def any_of(count: Any, target: Expr) -> Expr:
    """Select random nodes of a target."""
    return AnyOf(count, target)


def each(target: Expr) -> Expr:
    """Select the nodes of a target, one at a time."""
    return NodeGroup((target,), "each")


def all_of(target: Expr) -> Expr:
    """Select the nodes of a target, all at once."""
    return NodeGroup((target,), "all")


def zone(name: Any, target: Expr) -> Expr:
    """Select the nodes of a target that are in a zone."""
    return FilteredNodes(target, "zone", name)


def clients() -> Expr:
    """Select planc's own clients as one side of a link fault."""
    return Clients()


def others() -> Expr:
    """Select the remaining nodes of the statement's clusters, and of those that they depend on."""
    return Others()


def group(*targets: Expr) -> Expr:
    """Select the union of several targets."""
    return NodeGroup(targets, "group")

"""Target expressions, which select nodes at the time when a statement executes."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import Any

from planc_runtime.plan.expressions.expr import (
    Binding,
    Expr,
    describe,
    only_expressions,
    operand,
    value_of,
)
from planc_runtime.plan.values.ambiguous_names import AMBIGUOUS_NAMES
from planc_runtime.plan.values.evaluation_errors import Missing, NotNodes, NotObserved
from planc_runtime.plan.values.nodeset import NodeSet, NodeView, union
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import show
from planc_vocabulary.cluster_tag import ClusterTag
from planc_vocabulary.limits import share_of
from planc_vocabulary.phrases import available_names
from planc_vocabulary.port_selection import declares


def nodes_in(thing: Any, scope: Scope) -> NodeSet:
    """Evaluate a target to a node set. Raises NotNodes if its value is none and names none."""
    return as_nodes(value_of(thing, scope), thing, scope)


def as_nodes(value: Any, source: Any, scope: Scope) -> NodeSet:
    """Return the nodes that a value is or names. `source` is the expression that gave it."""
    match value:
        case NodeSet():
            return value
        case list() | tuple():
            return union(as_nodes(item, source, scope) for item in value)
        case str():
            return _named(value, source, scope)
        case _ if hasattr(value, "placement"):
            return NodeSet((value,), single=True)
    raise NotNodes(
        f"`{describe(source)}` gave {show(value)}, which is not a node",
        help="use nodes, or a string with the name of one",
    )


def _named(name: str, source: Any, scope: Scope) -> NodeSet:
    everyone = scope.system().nodes()
    cluster, _, bare = name.rpartition(".")
    found = NodeSet(tuple(e for e in everyone if cluster in ("", e.cluster))).called(bare)
    if len(found) == 1:
        return NodeSet(found, single=True)
    names = available_names([each.display_name for each in found or everyone])
    raise NotNodes(
        f"`{describe(source)}` gave {show(name)}, which names "
        f"{'several nodes' if found else 'no node'}",
        help=f"the nodes are {names}; to choose by another field, write "
        "`[n for n in CLUSTER if n.ip == VALUE]`",
    )


def two_readings(target: Any, nodes: Any) -> NotNodes:
    """Return the error for several nodes after the `on` of a request."""
    return NotNodes(
        f"`on {describe(target)}` could mean one of {show(nodes)}, or each of them",
        help="write `on all of` for each node, or `on any 1 of` for one",
    )


def is_mock(value: Any) -> bool:
    return getattr(value, "is_mock", False) is True


@dataclass(frozen=True, eq=False, slots=True)
class AsNodes(Expr):
    """The argument of a function that observes nodes. It reads as that argument does."""

    target: Any
    accepts_mock: bool = False

    def value(self, scope: Scope) -> Any:
        found = value_of(self.target, scope)
        if self.accepts_mock and is_mock(found):
            return found
        return as_nodes(found, self.target, scope)

    def describe(self) -> str:
        return describe(self.target)

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.target)


@dataclass(frozen=True, eq=False, slots=True)
class NamedNode(Expr):
    """`node(job.worker)`."""

    name: Any

    def value(self, scope: Scope) -> NodeSet:
        return nodes_in(self.name, scope)

    def describe(self) -> str:
        return f"node({describe(self.name)})"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.name)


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
        found = nodes_in(self.cluster, scope).called(self.name)
        if not found:
            raise Missing(f"{describe(self.cluster)} has no node {self.name}")
        return NodeSet(found, single=True)

    def describe(self) -> str:
        if self.name not in AMBIGUOUS_NAMES.get():
            return self.name
        return ClusterTag(describe(self.cluster), is_displayed=True).display_name(self.name)

    def parts(self) -> Iterable[Expr]:
        return (self.cluster,)


@dataclass(frozen=True, eq=False, slots=True)
class InRole(Expr):
    """`leaders(C)`, `followers(C)`: the running nodes of C that were last seen in a role."""

    cluster: Expr
    role: str

    def value(self, scope: Scope) -> NodeSet:
        return scope.system().with_role(nodes_in(self.cluster, scope), self.role)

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
    """`any 2 of T`, `any 30% of T`: a random subset that prefers running nodes."""

    count: Any
    target: Expr
    is_share: bool | None = None
    """None leaves it to the value, since a parameter has no type: 100% is 1.0, and one is 1."""

    def value(self, scope: Scope) -> NodeSet:
        population = nodes_in(self.target, scope).nodes
        running = [node for node in population if node.running]
        count, is_share = self.size(population, scope)
        chosen = sample_nodes(running if len(running) >= count else population, count, scope)
        return NodeSet(chosen, single=count == len(chosen) == 1 and not is_share)

    def size(self, population: Iterable[NodeView], scope: Scope) -> tuple[int, bool]:
        """Return how many nodes it asks for, and whether that is a share of them."""
        count: Any = value_of(self.count, scope)
        if isinstance(count, int | float | Decimal) and not isinstance(count, bool):
            amount = float(count)
            may_be_share = self.is_share or (self.is_share is None and type(count) is not int)
            if may_be_share and 0 < amount <= 1:
                members = sum(not node.spare or node.running for node in population)
                return share_of(amount, members), True
            if amount >= 0 and amount % 1 == 0:
                return int(amount), False
        raise NotNodes(
            f"`{self.describe()}` asks for {show(count)} nodes",
            help="write a whole number, or a percentage up to 100%",
        )

    def binding(self) -> Binding:
        return Binding.SIGN

    def describe(self) -> str:
        is_percent = not isinstance(self.count, Expr | int) and self.is_share is not False
        count = f"{float(self.count) * 100:g}%" if is_percent else operand(self.count, Binding.ATOM)
        return f"any {count} of {operand(self.target, Binding.SIGN)}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.count, self.target)


@dataclass(frozen=True, eq=False, slots=True)
class NodeGroup(Expr):
    """`each of T` (one after the other, with `every`), `all of T`, `n1, n2`, `a + b`."""

    targets: tuple[Expr, ...]
    how: str

    def value(self, scope: Scope) -> NodeSet:
        return NodeSet(union(nodes_in(each, scope) for each in self.targets).nodes, how=self.how)

    def binding(self) -> Binding:
        return Binding.SUM if self.how == "sum" else Binding.ATOM

    def describe(self) -> str:
        if self.how == "sum":
            return " + ".join(operand(each, Binding.SUM) for each in self.targets)
        inner = ", ".join(map(describe, self.targets))
        return inner if self.how == "group" else f"{self.how} of {inner}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(*self.targets)


@dataclass(frozen=True, eq=False, slots=True)
class Remainder(Expr):
    """`store - victims`."""

    target: Any
    removed: Any

    def value(self, scope: Scope) -> NodeSet:
        return nodes_in(self.target, scope) - nodes_in(self.removed, scope)

    def binding(self) -> Binding:
        return Binding.SUM

    def describe(self) -> str:
        return f"{operand(self.target, Binding.SUM)} - {operand(self.removed, Binding.ATOM)}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.target, self.removed)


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
        if is_mock(found):
            return found
        found = as_nodes(found, self.target, scope)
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
        return replace(target, target=with_port(target.target, port))
    return WithPort(target, port)


def node(cluster: Expr, name: str) -> Expr:
    """Select one node of a cluster by name."""
    return OneNode(cluster, name)


def node_named(name: Any) -> Expr:
    """Select the node that has a name, such as "w1" or "workers.w1"."""
    return NamedNode(name)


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


def any_of(count: Any, target: Expr, share: bool | None = None) -> Expr:
    """Select a number or a share of the nodes of a target, at random."""
    return AnyOf(count, target, share)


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


def joined(first: Any, second: Any) -> Expr:
    """Select the nodes that are in either of two targets."""
    return NodeGroup((first, second), "sum")


def leaving_out(removed: Any, target: Any) -> Expr:
    """Select the nodes of a target that are not among some others."""
    return Remainder(target, removed)


def group(*targets: Expr) -> Expr:
    """Select the union of several targets."""
    return NodeGroup(targets, "group")

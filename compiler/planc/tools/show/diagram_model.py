"""Format-independent diagram model of a plan: its clusters, timelines and state machines."""

from collections.abc import Iterator
from dataclasses import dataclass

from planc import model as m
from planc.tools.show.text_formatting import SourceText, seconds, share
from planc.tools.show.timeline_builder import Timeline, timeline
from planc_vocabulary.phrases import plural


@dataclass(frozen=True)
class Node:
    name: str
    service: str
    zone: str = ""
    spare: bool = False


@dataclass(frozen=True)
class Load:
    """A workload and the client through which it calls the cluster."""

    name: str
    client: str
    pace: str


@dataclass(frozen=True)
class Topology:
    """A cluster with its nodes, its baseline network and its workloads."""

    name: str
    nodes: tuple[Node, ...]
    network: str
    loads: tuple[Load, ...]
    more: bool = False
    """Whether the number of nodes is only known at run time."""

    @property
    def size(self) -> str:
        number = len(self.nodes)
        return f"{plural(number, 'node')}{' at most' * self.more}"


@dataclass(frozen=True)
class Edge:
    source: str
    target: str
    event: str


@dataclass(frozen=True)
class StateMachine:
    name: str
    initial: str
    edges: tuple[Edge, ...]

    @property
    def states(self) -> tuple[str, ...]:
        ends = [end for edge in self.edges for end in (edge.source, edge.target)]
        return tuple(dict.fromkeys([*([self.initial] if self.initial else []), *ends]))


@dataclass(frozen=True)
class Diagrams:
    title: str
    path: str
    clusters: tuple[Topology, ...]
    timelines: tuple[Timeline, ...]
    machines: tuple[StateMachine, ...]
    defaults: tuple[str, ...] = ()
    """What the plan leaves out, as the lines that would spell it out."""


def build_diagrams(plan: m.Plan, source_text: SourceText) -> Diagrams:
    """Build the diagrams of a plan, in source order."""
    # A cluster with changed parameters has the nodes of the plan's, which is drawn anyway.
    own = [e for scenario in plan.scenarios for e in scenario.own_clusters if e.original is None]
    shared = [
        each
        for each in plan.declarations
        if isinstance(each, m.Cluster) and each.key not in plan.superseded
    ]
    return Diagrams(
        plan.title,
        plan.path,
        tuple(_topology(plan, each, source_text) for each in [*shared, *own]),
        tuple(timeline(plan, each, source_text) for each in plan.scenarios),
        tuple(_machine(each) for each in plan.declarations if isinstance(each, m.StateMachine)),
        tuple(_defaults(plan)),
    )


def _defaults(plan: m.Plan) -> Iterator[str]:
    declarations = [each for each in plan.declarations if each.key not in plan.superseded]
    for each in declarations:
        if isinstance(each, m.Cluster) and each.is_implied:
            yield f"cluster {each.name} {{ nodes 1 of {each.name} }}"
    for each in declarations:
        if isinstance(each, m.Client) and not each.has_over:
            port = f" on port {each.port}" if each.port else ""
            yield f"client {each.name} over {each.over}{port}"
        elif isinstance(each, m.Workload) and each.is_implied:
            yield f"workload {each.name} on {each.cluster.name} {{ client {each.client.name} }}"


def _topology(plan: m.Plan, cluster: m.Cluster, source_text: SourceText) -> Topology:
    nodes = []
    names = iter(cluster.node_names)
    for member in cluster.members:
        for _ in range(_count(member, cluster, source_text)):
            name = next(names, None)
            if name is not None:
                nodes.append(Node(name, member.service.name, member.zone or "", member.spare))
    loads = tuple(
        Load(each.name, each.client.name, _pace(each, cluster, source_text))
        for each in plan.declarations
        if isinstance(each, m.Workload) and each.cluster.key == cluster.key
    )
    return Topology(cluster.name, tuple(nodes), _network(cluster), loads, not cluster.counted)


def _count(member: m.Nodes, cluster: m.Cluster, source_text: SourceText) -> int:
    match member.count:
        case m.Constant(value=int() as count) | m.Reference(known=True, value=int() as count):
            return count
    return len(cluster.node_names)


def _pace(workload: m.Workload, cluster: m.Cluster, source_text: SourceText) -> str:
    default = workload.default_clients(cluster)
    if workload.is_implied:
        return f"{default} clients, equal mix, 10 keys"
    clients = source_text.of(workload.clients.span) if workload.clients else default
    rate = source_text.of_rate(workload.rate.span) if workload.rate else "closed loop"
    return f"{clients} clients, {rate}"


def _network(cluster: m.Cluster) -> str:
    """Return the baseline network in plan syntax."""
    links = cluster.links
    if links is None:
        return ""
    parts = [f"{seconds(links.delay)}"]
    parts += [f"+/- {seconds(links.jitter)}"] if links.jitter else []
    parts += [f"loss {share(links.loss)}"] if links.loss else []
    parts += [f"rate {links.rate / 1e6:.6g}Mbit/s"] if links.rate else []
    return " ".join(parts)


def _machine(machine: m.StateMachine) -> StateMachine:
    edges = [
        Edge(source, each.target, each.event)
        for each in machine.transitions
        for source in each.sources
    ]
    return StateMachine(machine.name, machine.initial or "", tuple(edges))

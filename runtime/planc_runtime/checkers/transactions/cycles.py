"""Search for short cycles in the transaction dependency graph, which prove isolation anomalies.

The existence of a cycle is always decided exactly. The search for the shortest one has limited
effort, so in a component of thousands of transactions the result may not be minimal.
"""

from array import array
from collections import deque
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice

from planc_runtime.checkers.transactions.graph import Graph, Kind, components

_MAX_STARTS = 300
"""The maximum number of starting edges for a cycle."""
_MAX_EDGE_VISITS = 1_000_000
"""The maximum number of edge visits per kind of cycle."""


@dataclass(frozen=True, slots=True)
class Edge:
    source: int
    target: int
    kind: Kind
    key: int


Cycle = list[Edge]


@dataclass(slots=True)
class Component:
    """A strongly connected component of the dependency graph."""

    size: int
    """The number of transactions in the graph. Nodes with higher numbers are waypoints."""
    nodes: list[int]
    leaving: dict[int, list[Edge]]
    _effort: int = field(default=_MAX_EDGE_VISITS)

    def cycle(self, through: Kind, back: Collection[Kind]) -> Cycle | None:
        """Return a short cycle with one edge of kind `through` and all other edges of the kinds
        `back`.
        """
        self._effort = _MAX_EDGE_VISITS
        for nodes in self._inner({through, *back}):
            inside = set(nodes)
            starts = [e for n in nodes for e in self.leaving[n] if e.kind is through]
            # Transactions are numbered by invocation, so an edge far backwards likely closes a
            # cycle.
            starts.sort(key=lambda edge: min(edge.target, self.size) - edge.source)
            best: Cycle | None = None
            for first in islice((w for w in starts if w.target in inside), _MAX_STARTS):
                path = self._path(first.target, first.source, back, inside)
                if path is not None and (best is None or len(path) + 1 < len(best)):
                    best = [first, *path]
                if (best is not None and len(best) == 2) or self._effort <= 0:
                    break
            if best is not None:
                return best
        return None

    def _inner(self, kinds: Collection[Kind]) -> Iterator[list[int]]:
        """Yield the components of the subgraph with only the given edge kinds."""
        place = {node: position for position, node in enumerate(self.nodes)}
        sources, targets = array("i"), array("i")
        for edge in self._edges():
            if edge.kind in kinds or edge.kind is Kind.VIA:
                sources.append(place[edge.source])
                targets.append(place[edge.target])
        for component in components(len(place), sources, targets):
            yield [self.nodes[position] for position in component]

    def _edges(self) -> Iterator[Edge]:
        return (edge for node in self.nodes for edge in self.leaving[node])

    def _path(
        self, source: int, target: int, kinds: Collection[Kind], inside: Collection[int]
    ) -> Cycle | None:
        """Return a path with the fewest transactions. Edges out of waypoints have no cost."""
        reached: dict[int, Edge | None] = {}
        queue: deque[tuple[int, Edge | None]] = deque([(source, None)])
        while queue and self._effort > 0:
            node, by = queue.popleft()
            if node in reached:
                continue
            reached[node] = by
            if node == target:
                return _walk_back(reached, node)
            for edge in self.leaving[node]:
                self._effort -= 1
                if edge.target not in inside or edge.target in reached:
                    continue
                if edge.kind is Kind.VIA:
                    queue.appendleft((edge.target, edge))
                elif edge.kind in kinds:
                    queue.append((edge.target, edge))
        return None

    def apart(self, others: Collection[Kind]) -> Cycle | None:
        """Return a cycle without two consecutive rw edges, or None.

        Snapshot isolation forbids exactly these cycles (Cerone and Gotsman, "Analysing Snapshot
        Isolation", 2018). Each node is split in two. One copy is entered by rw edges and has no
        outgoing rw edge, and the other is entered by all other edges.
        """
        place = {node: 2 * position for position, node in enumerate(self.nodes)}
        sources, targets = array("i"), array("i")
        steps: dict[int, list[tuple[int, Edge]]] = {}
        for edge in self._edges():
            for after_rw in (0, 1):
                successor = _state_after(edge.kind, after_rw, others)
                if successor is not None:
                    one, two = place[edge.source] + after_rw, place[edge.target] + successor
                    sources.append(one)
                    targets.append(two)
                    steps.setdefault(one, []).append((two, edge))
        for nodes in components(2 * len(place), sources, targets):
            return _shortest_closed_walk(nodes, steps)
        return None


def build_components(graph: Graph, nodes: Sequence[Collection[int]]) -> list[Component]:
    """Build a Component, with its internal edges, for each set of nodes."""
    component_of = {node: number for number, inside in enumerate(nodes) for node in inside}
    found = [Component(graph.size, sorted(each), {node: [] for node in each}) for each in nodes]
    columns = zip(graph.sources, graph.targets, graph.kinds, graph.keys, strict=True)
    for source, target, kind, key in columns:
        number = component_of.get(source, -1)
        if number >= 0 and component_of.get(target, -2) == number:
            found[number].leaving[source].append(Edge(source, target, Kind(kind), key))
    return found


def contract_cycle(cycle: Sequence[Edge], size: int) -> Cycle:
    """Contract the waypoints of a cycle, so that only transactions remain."""
    start = next(place for place, edge in enumerate(cycle) if edge.source < size)
    return contract_path((*cycle[start:], *cycle[:start]), size)


def contract_path(path: Sequence[Edge], size: int) -> Cycle:
    """Contract the waypoints of a path between transactions."""
    found: Cycle = []
    for edge in path:
        if edge.source < size:
            found.append(edge)
        else:
            found[-1] = Edge(found[-1].source, edge.target, found[-1].kind, found[-1].key)
    return found


def _walk_back(reached: dict[int, Edge | None], node: int) -> Cycle:
    path: Cycle = []
    while (edge := reached[node]) is not None:
        path.append(edge)
        node = edge.source
    return path[::-1]


def _state_after(kind: Kind, after_rw: int, others: Collection[Kind]) -> int | None:
    if kind is Kind.VIA:
        return after_rw
    if kind is Kind.RW:
        return None if after_rw else 1
    return 0 if kind in others else None


def _shortest_closed_walk(nodes: Sequence[int], steps: dict[int, list[tuple[int, Edge]]]) -> Cycle:
    """Return the shortest closed walk found from some start nodes of a component."""
    inside, effort = set(nodes), _MAX_EDGE_VISITS
    best: Cycle | None = None
    for start in islice(nodes, _MAX_STARTS):
        reached: dict[int, tuple[int, Edge]] = {}
        queue = deque([start])
        while queue and start not in reached:
            node = queue.popleft()
            for successor, edge in steps.get(node, ()):
                effort -= 1
                if successor in inside and successor not in reached:
                    reached[successor] = (node, edge)
                    queue.append(successor)
        walk: Cycle = []
        node = start
        while not walk or node != start:
            node, edge = reached[node]
            walk.append(edge)
        if best is None or len(walk) < len(best):
            best = walk[::-1]
        if effort <= 0:
            break
    assert best is not None
    return best

"""Fixed-point inference of ordering constraints between transactions whose write order is unknown.

Each transaction has two events, its snapshot and its commit. Under serializability the two
coincide. If r read a version written by w, no other write of that key commits between them. So a
writer that commits before r's snapshot commits before w, and one that commits after w commits after
r's snapshot. Under snapshot isolation, two writers of the same key do not overlap. These inferences
are applied until a fixed point is reached (Biswas and Enea, "On the Complexity of Checking
Transactional Consistency", OOPSLA 2019). The remaining orders are guessed, and both alternatives
are tried if a guess closes a cycle. The problem is NP-complete (Papadimitriou 1979).
"""

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from planc_runtime.checkers.budget import Budget
from planc_runtime.checkers.transactions.cycles import Component
from planc_runtime.checkers.transactions.graph import Kind
from planc_runtime.checkers.transactions.write_conflicts import Pair, WriteConflict

Step = tuple[int, int]
"""An edge from one event to a later one."""


@dataclass(frozen=True, slots=True)
class Inference:
    """The inference that `other`, which wrote the same key, is not between `writer` and `reader`.

    If `writer` and `reader` are the same transaction, the inference is that `other` does not
    overlap it.
    """

    key: int
    writer: int
    reader: int
    other: int
    support: Sequence[Step]
    """The path that supports the inference. It is empty for an assumption."""


class EventGraph:
    """A graph of snapshot and commit events, with its known edges and undecided write orders."""

    def __init__(
        self,
        nodes: Sequence[int],
        size: int,
        conflicts: Sequence[WriteConflict],
        *,
        snapshots: bool,
    ) -> None:
        self.nodes = nodes
        self.size = size
        self.conflicts = conflicts
        self.snapshots = snapshots
        self.reasons = False
        """Whether inferences record their support, which takes extra time."""
        self.place = {node: position for position, node in enumerate(nodes)}
        self.following: list[list[int]] = [[] for _ in range(len(nodes) * (1 + snapshots))]
        self.conclusions: dict[Step, Inference] = {}
        self.turns: dict[int, int] = {}
        """The position of each transaction in the order that was found, if any."""
        self.after: list[int] = []
        self.before: list[int] = []

    @classmethod
    def of(
        cls, known: Component, conflicts: Sequence[WriteConflict], *, snapshots: bool
    ) -> EventGraph:
        """Build the event graph for a component of the dependency graph."""
        graph = cls(known.nodes, known.size, conflicts, snapshots=snapshots)
        for node in known.nodes:
            if snapshots and node < known.size:
                graph.following[graph.start(node)].append(graph.end(node))
            for edge in known.leaving[node]:
                for source, target in graph.between(node, edge.target, edge.kind):
                    graph.following[source].append(target)
        return graph

    def start(self, node: int) -> int:
        """Return the snapshot event of a transaction."""
        return self.place[node] * 2 if self.snapshots else self.place[node]

    def end(self, node: int) -> int:
        """Return the commit event of a transaction."""
        return self.place[node] * 2 + 1 if self.snapshots else self.place[node]

    def node(self, moment: int) -> int:
        """Return the transaction that an event belongs to."""
        return self.nodes[moment // 2 if self.snapshots else moment]

    def is_overtaking(self, step: Step) -> bool | None:
        """Return whether a step leads from a snapshot to a commit, or None if the two coincide."""
        return (
            step == (self.start(self.node(step[0])), self.end(self.node(step[1])))
            if self.snapshots
            else None
        )

    def between(self, source: int, target: int, kind: Kind) -> Iterator[Step]:
        """Yield the steps that a dependency implies. A waypoint preserves the kind of event."""
        if kind is Kind.RW:
            yield self.start(source), self.end(target)
        elif kind is Kind.VIA and self.snapshots:
            yield self.start(source), self.start(target)
            yield self.end(source), self.end(target)
        else:
            yield self.end(source), self.start(target)

    def suppose(self, overtaking: Iterable[Pair]) -> None:
        """Add rw steps for (reader, later writer) pairs."""
        for reader, later in overtaking:
            self.following[self.start(reader)].append(self.end(later))

    def copy(self) -> EventGraph:
        graph = EventGraph(self.nodes, self.size, self.conflicts, snapshots=self.snapshots)
        graph.following = [list(targets) for targets in self.following]
        graph.conclusions = dict(self.conclusions)
        graph.reasons = self.reasons
        return graph

    def saturate(self, budget: Budget) -> list[Step]:
        """Add all inferable steps. Return a cycle if one arises."""
        while True:
            # About 4,096 bits of these masks take as much memory as one search state.
            budget.spend(1 + len(self.following) ** 2 // 4096)
            cycle = self._close()
            if cycle:
                return cycle
            # Support is computed before this round's steps are added, so no inference supports
            # itself.
            new_steps = {step: self._make_inference(*reason) for step, reason in self._concluded()
                    if step not in self.conclusions}  # fmt: skip
            if not new_steps:
                return []
            self.conclusions |= new_steps
            for source, target in new_steps:
                self.following[source].append(target)

    def _concluded(self) -> Iterator[tuple[Step, tuple[int, int, int, int, Step]]]:
        for conflict in self.conflicts:
            ends = sum(1 << self.end(writer) for writer in conflict.writers)
            for writer in conflict.writers:
                for reader in conflict.readers.get(writer, ()):
                    yield from self._infer_from_read(conflict.key, ends, writer, reader)
                if self.snapshots:
                    yield from self._infer_no_overlap(conflict.key, ends, writer)

    def _infer_from_read(
        self, key: int, ends: int, writer: int, reader: int
    ) -> Iterator[tuple[Step, tuple[int, int, int, int, Step]]]:
        """Yield the inferences from one read. Only the nearest writers on each side are needed."""
        snapshot_event, read = self.start(writer), self.start(reader)
        others = ends & ~(1 << self.end(writer) | 1 << self.end(reader))
        earlier = others & self.before[read] & ~self.before[snapshot_event]
        for other in _set_bits(earlier):
            if not earlier & self.after[other]:
                yield (
                    (other, snapshot_event),
                    (key, writer, reader, self.node(other), (other, read)),
                )
        later = others & self.after[snapshot_event] & ~self.after[read]
        for other in _set_bits(later):
            if not later & self.before[other]:
                yield (
                    (read, other),
                    (key, writer, reader, self.node(other), (snapshot_event, other)),
                )

    def _infer_no_overlap(
        self, key: int, ends: int, writer: int
    ) -> Iterator[tuple[Step, tuple[int, int, int, int, Step]]]:
        """Yield steps from a writer's commit to the snapshots of writers that cannot precede it."""
        snapshot_event, commit_event = self.start(writer), self.end(writer)
        # A transaction's snapshot event is numbered one below its commit event.
        later = (
            ends
            & ~(1 << commit_event)
            & self.after[snapshot_event]
            & ~(self.after[commit_event] << 1)
        )
        for other in _set_bits(later):
            if not later & self.before[other]:
                step = (commit_event, other - 1)
                yield step, (key, writer, writer, self.node(other), (snapshot_event, other))

    def _make_inference(
        self, key: int, writer: int, reader: int, other: int, ends: Step
    ) -> Inference:
        support = self._path(*ends) if self.reasons else ()
        return Inference(key, writer, reader, other, support)

    def _close(self) -> list[Step]:
        """Compute the transitive closure. Return a cycle if there is one."""
        order, left = topological(self.following)
        if left:
            return cycle_in(self.following, left)
        self.after = [0] * len(self.following)
        self.before = [0] * len(self.following)
        for moment in reversed(order):
            mask = 0
            for target in self.following[moment]:
                mask |= self.after[target] | 1 << target
            self.after[moment] = mask
        for moment in order:
            mask = self.before[moment] | 1 << moment
            for target in self.following[moment]:
                self.before[target] |= mask
        return []

    def _path(self, start: int, end: int) -> list[Step]:
        predecessor: dict[int, int] = {start: start}
        queue = deque([start])
        while end not in predecessor:
            moment = queue.popleft()
            for target in self.following[moment]:
                if target not in predecessor:
                    predecessor[target] = moment
                    queue.append(target)
        path = []
        while end != start:
            path.append((predecessor[end], end))
            end = predecessor[end]
        return path[::-1]


def topological(following: Sequence[Sequence[int]]) -> tuple[list[int], set[int]]:
    """Return a topological order, and the events left out of it because they follow a cycle."""
    in_degree = [0] * len(following)
    for targets in following:
        for target in targets:
            in_degree[target] += 1
    order = [moment for moment, count in enumerate(in_degree) if not count]
    for moment in order:
        for target in following[moment]:
            in_degree[target] -= 1
            if not in_degree[target]:
                order.append(target)
    return order, {moment for moment, count in enumerate(in_degree) if count}


def cycle_in(following: Sequence[Sequence[int]], left: Iterable[int]) -> list[Step]:
    """Return a cycle by following predecessors until an event repeats."""
    predecessor = {target: moment for moment in sorted(left) for target in following[moment]}
    moment = min(left)
    walked: dict[int, int] = {}
    while moment not in walked:
        walked[moment] = len(walked)
        moment = predecessor[moment]
    cycle = [each for each, place in walked.items() if place >= walked[moment]][::-1]
    return list(zip(cycle, [*cycle[1:], cycle[0]], strict=True))


def _set_bits(mask: int) -> Iterator[int]:
    while mask:
        lowest = mask & -mask
        yield lowest.bit_length() - 1
        mask ^= lowest

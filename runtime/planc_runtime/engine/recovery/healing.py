"""The faults that can have reached a cluster, and the time at which they were healed."""

from collections import defaultdict
from collections.abc import Awaitable, Callable, Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import chain, product
from math import inf

from planc_runtime.engine.nodes.cluster_links import observed_calls
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.fault_periods import end_of
from planc_runtime.errors import CannotRun
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_vocabulary.faults import HEALED_BY_START

WaitReady = Callable[[ClusterNode], Awaitable[object]]


@dataclass(frozen=True, slots=True)
class Healing:
    faults: Sequence[ActiveFault]
    """In the order of their injection."""
    is_direct: bool
    """False if no fault was seen to reach the cluster, so that these are all faults."""

    @property
    def first_fault(self) -> float:
        return min((each.record.start for each in self.faults), default=inf)

    @property
    def last_fault(self) -> float:
        return max((each.record.start for each in self.faults), default=0.0)

    @property
    def healed_at(self) -> float:
        """It is infinite while a fault is active."""
        return max(map(end_of, self.faults), default=0.0)

    def later_restarts(self) -> Iterator[tuple[float, ActiveFault]]:
        """Yield each restart that came after all earlier faults had healed, with that time."""
        healed = -inf
        for each in sorted(self.faults, key=lambda each: each.record.start):
            if -inf < healed < each.record.start and each.kind in HEALED_BY_START:
                yield healed, each
            healed = max(healed, end_of(each))


@dataclass(frozen=True, slots=True)
class Healings:
    topology: Topology
    faults: ActiveFaults

    def of(self, cluster: str) -> Healing:
        """A cluster can depend on another through files, so it is checked after any fault."""
        used = self.used_by(self.topology.nodes_of(cluster)) if self.applied else set()
        direct = [each for each in self.applied if self.targets(each, used)]
        return Healing(direct or self.applied, bool(direct))

    @property
    def applied(self) -> list[ActiveFault]:
        return [each for each in self.faults.all if each.record.hold is not InjectionStatus.SKIPPED]

    def targets(self, fault: ActiveFault, nodes: Iterable[ClusterNode]) -> bool:
        """Return whether a fault can affect some nodes. Any node may use a mock or a link."""
        hit = {each.machine for each in fault.nodes if not each.is_mock}
        return not hit or any(each.machine in hit for each in nodes)

    def system_of(self, cluster: str) -> set[ClusterNode]:
        """Return the nodes for which the recovery of a cluster may have to wait, and its own."""
        nodes, healing = [*self.topology.nodes_of(cluster)], self.of(cluster)
        if not healing.is_direct:
            hit = {each.machine for fault in healing.faults for each in fault.nodes}
            nodes += [each for each in self.topology.nodes() if each.machine in hit]
        # No backend sees a call over a localhost that two clusters share.
        for each in self.topology.nodes():
            owner = None if each.declaration is None else each.declaration.network_of
            if owner and cluster in (owner, each.cluster):
                nodes += [each, *self.topology.nodes_of(owner)]
        return self.used_by(nodes, with_workers=True)

    def size_of(self, system: Collection[ClusterNode]) -> int:
        """Return the number of nodes that a bound on recovery allows for.

        Without a view of the traffic, a node may use one that the plan does not even declare. So
        the bound is the same whether or not the scenario has another cluster.
        """
        return len(system) + 1 if observed_calls(self.topology) is None else len(system)

    def used_by(
        self, nodes: Iterable[ClusterNode], *, with_workers: bool = False
    ) -> set[ClusterNode]:
        """Return some nodes with those that they declare or were seen to use, also indirectly.

        A worker calls the queue that it serves, and a leader may call its followers. So
        `with_workers`, and within a cluster, a call counts in both directions. Without a view of
        the traffic, any node may use any other.
        """
        if (seen := observed_calls(self.topology)) is None:
            return set(self.topology.nodes())
        nodes_of, uses = self.topology.nodes_of, defaultdict(list)
        declared = (product(nodes_of(a), nodes_of(b)) for a, b in self.topology.dependencies)
        for source, target in chain(seen, *declared):
            uses[source].append(target)
            if with_workers or source.cluster == target.cluster:
                uses[target].append(source)
        used, pending = set[ClusterNode](), list(nodes)
        while pending:
            if (node := pending.pop()) not in used:
                used.add(node)
                pending += uses[node]
        return used


def has_exited(node: ClusterNode) -> bool:
    return bool(node.starts) and not (node.running or node.restarting or node.completed)


async def wait_for_nodes(topology: Topology, wait_ready: WaitReady) -> None:
    """Keep a slow start out of the time for a recovery. A node that stays unready fails later."""
    for node in (each for each in topology.nodes() if each.running):
        with suppress(CannotRun):
            await wait_ready(node)

"""Watcher of the sides into which faults divide the nodes of a load.

Two nodes are on one side if they have lost the same other nodes. `partition n1 | others` thus gives
two sides, a bridge three, and `partition api | db` leaves all nodes of `api` on one. A paused node
has lost all others.
"""

import asyncio
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager

from planc_runtime.clients.spec import Endpoint
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.division_records import Division, Side
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.faults.link_faults_for_new_clients import ExtendableHandle
from planc_runtime.faults.process_faults import UP
from planc_runtime.interfaces.fault_rules import Hosts, targets_by_source
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.workloads.stress.side_probes import Assignment, Assignments

_POLL = 0.1
"""Seconds between two looks at the roles of a divided cluster."""
_MOST_PER_SIDE = 4
"""These are all nodes of the majority of five, one of which may be a leader that shows no role."""


class DivisionWatcher:
    def __init__(
        self,
        topology: Topology,
        faults: ActiveFaults,
        workload: Workload,
        endpoints: Sequence[Endpoint],
    ) -> None:
        self._topology, self._faults, self._workload = topology, faults, workload
        self._clock: Callable[[], float] = topology.world.now
        nodes = {each.name: each for each in topology.nodes_of(workload.on.name)}
        self._endpoints = {nodes[each.node]: each for each in endpoints if each.node in nodes}
        self.assignments = Assignments()
        self.divisions: list[Division] = []
        self._current: Division | None = None
        self._timer: asyncio.TimerHandle | None = None

    @contextmanager
    def watching(self) -> Iterator[None]:
        self._faults.listeners.append(self._on_fault)
        try:
            self._begin(self._sides())
            self._assign()
            yield
        finally:
            self._faults.listeners.remove(self._on_fault)
            self._begin([])

    def _on_fault(self, fault: ActiveFault) -> bool:
        before, sides = self._current, self._sides()
        if before is not None and _shape(before.sides) == _shape(sides):
            return False
        self._begin(sides)
        returning: list[str] = []
        if before is not None and fault.record.end is not None:
            returning = self._chosen([each for each in self._endpoints if each in fault.nodes])
        self._assign(returning)
        return bool(returning) and self.assignments.listener is not None

    def _begin(self, sides: list[Side]) -> None:
        """End the current division, and begin the next one if there are several sides."""
        if self._current is not None and self._timer is not None:
            self._current.end = self._clock()
            self._timer.cancel()
        self._current = None
        if len(sides) > 1:
            self._current = Division(self._workload, sides, self._clock())
            self.divisions.append(self._current)
            self._timer = asyncio.get_running_loop().call_later(_POLL, self._poll, self._current)

    def _poll(self, division: Division) -> None:
        for side in division.sides:
            if not side.is_silent and self._chosen(side.nodes):
                side.open_seconds += _POLL
            if any(each.role == "leader" and each not in side.leaders for each in side.nodes):
                division.has_new_leader = True
        self._assign()
        self._timer = asyncio.get_running_loop().call_later(_POLL, self._poll, division)

    def _assign(self, returning: Sequence[str] = ()) -> None:
        divided: list[str] = []
        if self._current is not None:
            audible = (each for each in self._current.sides if not each.is_silent)
            divided = [*self._chosen(side.nodes) for side in audible]
        if returning or tuple(divided) != self.assignments.latest.divided:
            self.assignments.publish(Assignment(tuple(divided), tuple(returning)))

    def _chosen(self, nodes: Sequence[ClusterNode]) -> list[str]:
        allowed = sorted(filter(self._may_address, nodes), key=lambda e: e.last_role != "leader")
        return [each.name for each in allowed[:_MOST_PER_SIDE]]

    def _may_address(self, node: ClusterNode) -> bool:
        """A follower may be stale by design, if the plan keeps its clients away from it."""
        endpoint = self._endpoints[node]
        if node.state not in UP or (endpoint.is_replica is not None and endpoint.is_replica()):
            return False
        wants_leader = self._workload.client.route == "leader" and endpoint.leads is not None
        return not wants_leader or node.last_role == "leader"

    def _sides(self) -> list[Side]:
        everyone = {each.machine for each in self._topology.nodes()}
        separated: list[tuple[Hosts, Hosts]] = []
        silent: set[str] = set()
        for fault in self._faults.all:
            if fault.record.end is not None or not fault.is_disturbance:
                continue
            if fault.kind == "pause":
                silent.update(each.machine for each in fault.nodes)
            for handle in fault.handles:
                if isinstance(handle, ExtendableHandle):
                    silent |= handle.cut.from_clients(self._workload.client.port)
                    for one, other in handle.cut.links.groups:
                        separated += (one, other & everyone), (other, one & everyone)
        lost = targets_by_source(separated)
        groups: dict[frozenset[str] | None, list[ClusterNode]] = defaultdict(list)
        for node in self._endpoints:
            if node.machine in silent:
                groups[None].append(node)
            elif node.state in UP:
                hosts = lost.get(node.machine, frozenset())
                groups[hosts - {node.machine} if node.machine in hosts else hosts].append(node)
        return [
            Side(tuple(nodes), key is None, tuple(e for e in nodes if e.last_role == "leader"))
            for key, nodes in groups.items()
        ]


def _shape(sides: Sequence[Side]) -> list[tuple[tuple[ClusterNode, ...], bool]]:
    return [(each.nodes, each.is_silent) for each in sides]

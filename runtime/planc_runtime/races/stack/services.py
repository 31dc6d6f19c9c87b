"""The nodes that serve the calls of `explore together`: their crashes, and their way back."""

import asyncio
import time
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field

from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.probe_client import ProbeClient, ProbeFailed
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.errors import CannotRun, StepFailed
from planc_runtime.interfaces.backend import ReportsListeners
from planc_runtime.races.record.calls import CallOutline
from planc_runtime.races.stack.sender import Call

_PROBE = HttpRequest("GET", "/planc-probe")
_PROBE_TIMEOUT = 0.5


@dataclass(slots=True)
class Services:
    topology: Topology
    factory: ClientFactory
    waiter: StartWaiter
    stores: Collection[str]
    sql_servers: Collection[str]
    longest_start: float = 0.0
    """The most seconds that a restart has taken."""
    workers: set[str] = field(init=False)
    """The machines of the nodes that have no port, neither a declared nor an open one."""
    _listening: set[str] = field(default_factory=set)
    """The machines that have been seen to listen, and are therefore not asked again."""

    def __post_init__(self) -> None:
        nodes = self.nodes
        self.workers = {e.machine for e in nodes if not e.placement.ports and len(nodes) > 1}
        self.find_listeners()

    def find_listeners(self) -> None:
        """Remove the servers from `workers`. One behind a proxy may still have been starting."""
        self.workers -= {e for e in self.workers if self.listens(self.topology.node_on(e))}

    @property
    def nodes(self) -> list[ClusterNode]:
        """The nodes that planc has started, without databases and jobs."""
        started = (e for e in self.topology.nodes() if e.starts and e.service.job is None)
        return [e for e in started if e.machine not in self.stores and not e.external]

    @property
    def starts(self) -> int:
        """It counts the starts that may end a login. A cache may hold the sessions."""
        caches = set(self.stores).difference(self.sql_servers)
        nodes = (*self.nodes, *(each for each in self.topology.nodes() if each.machine in caches))
        return sum(each.starts for each in nodes)

    def listens(self, node: ClusterNode) -> bool:
        """A server may declare no port, and a worker may share its image's."""
        if node.running and isinstance(self.topology.world, ReportsListeners):
            if node.machine not in self._listening and self.waiter.readiness.listens(node):
                self._listening.add(node.machine)
            return node.machine in self._listening
        return bool(node.placement.ports)

    def cluster_of(self, machine: str) -> str:
        return self.topology.node_on(machine).cluster

    def is_worker_at(self, address: str) -> bool:
        """Nodes that share a network have one address, so all of them must be workers."""
        places = ((each.machine, each.placement) for each in self.topology.nodes())
        machines = {name for name, at in places if address in (at.address, at.address6)}
        return bool(machines) and machines <= self.workers

    def uncalled_by(self, calls: Iterable[CallOutline]) -> set[str]:
        """Return the machines of the other clusters, any of which may work after a response."""
        called = {cluster for call in calls for cluster in call.clusters}
        return {node.machine for node in self.nodes if node.cluster not in called}

    async def has_free_worker(self, call: Call) -> bool:
        """Return whether the service of a stalled call answers another request.

        If it does, the call waits for a mutex, which is a way to be correct.
        """
        endpoint = self.factory.entrances(call.client, call.nodes)[0]
        if call.client.over != "http" or endpoint.port is None:
            return False
        probe = ProbeClient(endpoint.address, endpoint.port, endpoint.tls)
        try:
            await probe.ask(_PROBE, _PROBE_TIMEOUT)
        except ProbeFailed:
            return False
        finally:
            probe.drop()
        return True

    async def restart(self, nodes: Collection[ClusterNode]) -> None:
        """Start nodes again at once, without the back-off of their restart policy."""
        began = time.monotonic()
        for node in nodes:
            if not node.killed:
                await node.kill()
            await node.start()
        try:
            await asyncio.gather(*map(self.waiter.wait_ready, nodes))
        except CannotRun as error:
            message = f"after a write was interrupted, {error.message}"
            raise StepFailed(message, help=error.help) from None
        self.longest_start = max(self.longest_start, time.monotonic() - began)

    async def restart_in_order(self, nodes: Collection[ClusterNode]) -> None:
        """Start each cluster after those that it depends on."""
        clusters = dict.fromkeys(node.cluster for node in nodes)
        for name in sorted(clusters, key=lambda each: -len(self.topology.dependants_of(each))):
            await self.restart([node for node in nodes if node.cluster == name])

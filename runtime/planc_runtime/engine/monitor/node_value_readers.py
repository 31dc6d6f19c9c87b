"""On-demand readers of a node's readiness, resource usage and metrics, for plan expressions."""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Sequence
from dataclasses import dataclass, field
from functools import partial
from math import inf
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.monitor.metrics_scraper import MetricsScraper
from planc_runtime.engine.monitor.resource_gauges import resource_usage
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.probe_client import ProbeFailed
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.probes.readiness import Readiness
from planc_runtime.engine.state.cluster_view import Reader
from planc_runtime.engine.state.node_observation_history import Observations
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.wait_extender import WaitExtender
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.errors import NotSupported
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.backend import CountsConnections, CrashesChildren
from planc_runtime.plan.expressions.expr import Qualified, Refuted
from planc_runtime.plan.values.evaluation_errors import Missing, NodeDown, NotNodes, NotObserved
from planc_runtime.plan.values.nodeset import Each, NodeSet, NodeView
lazy from planc_runtime.engine.monitor import failovers, majority_service
lazy from planc_runtime.engine.monitor.errors_in_stops import errors_in_last_stop
lazy from planc_runtime.engine.monitor.leader_changes import takeovers, without_first_claims
lazy from planc_runtime.engine.monitor.prometheus_parser import InvalidMetrics, sample_sum

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.monitor.failovers import Failovers
    from planc_runtime.engine.monitor.majority_service import MajorityService

_CPU_PERIOD = 0.5
"""The seconds over which `cpu` measures. The kernel counts in hundredths of a second."""


@dataclass(eq=False, repr=False)
class ValueReaders:
    topology: Topology
    user_code: UserCode
    readiness: Readiness
    scraper: MetricsScraper
    faults: ActiveFaults
    oplog: OperationLog
    extender: WaitExtender
    observations: Observations
    shards_of: Callable[[str], Awaitable[Collection[frozenset[ClusterNode]]]]
    learn_owners: Callable[[Sequence[Operation]], Awaitable[None]]
    """Enters the shards of some requests in the record."""
    _failovers: Failovers | None = None
    _majorities: dict[tuple[tuple[NodeView, ...], float], MajorityService] = field(
        default_factory=dict
    )

    def by_name(self) -> dict[str, Reader]:
        return {
            "python": self._python,
            "ready": self._ready,
            "errors_in_stop": partial(_of_each, self._errors_in_stop),
            "failed_over": self._failed_over,
            "majority_serves": self._majority_serves,
            "memory": partial(_of_each, partial(self._resource, "memory")),
            "cpu": self._cpu,
            "leader_changes": self._leader_changes,
            "open_files": partial(_of_each, partial(self._resource, "files")),
            "connections": partial(_of_each, self._connections),
            "children": partial(_of_each, self._children),
            "metric": partial(_of_each, self._metric),
        }

    async def _python(self, reference: Any, *arguments: Any) -> Any:
        return await self.user_code.call(str(reference), list(arguments))

    async def _ready(self, target: NodeSet) -> bool:
        """Return whether all nodes are ready. Spare nodes count once they have been started."""
        nodes = [self.topology.node_on(node.placement.name) for node in target]
        nodes = [node for node in nodes if node.starts]
        for node in nodes:
            if not await self.readiness.is_ready(node):
                return False
        return bool(nodes)

    async def _errors_in_stop(self, node: ClusterNode) -> int:
        stops = (e.record for e in self.faults.all if e.is_disturbance and node in e.nodes)
        return errors_in_last_stop(node.display_name, stops, self.oplog.history.operations)

    async def _failed_over(self, target: NodeSet) -> bool:
        nodes = [self.topology.node_on(node.placement.name) for node in target]
        if self._failovers is None:
            self._failovers = failovers.Failovers(self.faults, self.oplog, self.extender.recorder)
        return self._failovers.has_failed_over(nodes)

    async def _majority_serves(self, target: NodeSet, bound: float) -> Qualified | Refuted:
        clusters = list(target.clusters)
        if len(clusters) != 1:
            raise NotNodes("`majority_serves` needs nodes of one cluster", help="name one cluster")
        [cluster] = clusters
        if (target.nodes, bound) not in self._majorities:
            nodes = [self.topology.node_on(node.placement.name) for node in target]
            needed = self.topology.dependencies_of(cluster)
            self._majorities[target.nodes, bound] = majority_service.MajorityService(
                nodes, needed, bound, self.faults, self.oplog, self.extender
            )
        service = self._majorities[target.nodes, bound]
        if changes := service.take_new_changes():
            await self.learn_owners(changes)
        return service.read()

    async def _resource(self, name: str, node: ClusterNode) -> Any:
        return (await resource_usage(node, self.topology.world))[name]

    async def _cpu(self, target: NodeSet) -> Any:
        """Measure all nodes over the same period."""
        world, earlier = self.topology.world, dict[ClusterNode, tuple[float, float]]()

        async def used(node: ClusterNode) -> tuple[float, float]:
            usage = await resource_usage(node, world)
            if "cpu" not in usage:
                raise NotSupported(world.name, "measure the CPU use of nodes")
            if not node.running:
                raise Missing(f"{node.display_name} is not running")
            return usage["cpu"], world.now()

        async def begin(node: ClusterNode) -> None:
            earlier[node] = await used(node)

        async def share(node: ClusterNode) -> float:
            (before, began), (after, ended) = earlier[node], await used(node)
            if after < before:
                raise Missing(f"a process of {node.display_name} has just ended")
            return (after - before) / (ended - began)

        await _of_each(begin, target)
        await asyncio.sleep(_CPU_PERIOD)
        return await _of_each(share, target)

    async def _leader_changes(self, target: NodeSet) -> int:
        leaders = {each: self.observations.leaders.get(each, []) for each in target.clusters}
        if not all(leaders.values()):
            raise NotObserved("no node has been seen in the role `leader`")
        count, terms = 0, self.observations.first_terms
        for cluster, own in leaders.items():
            shards, ready_at = (
                await self.shards_of(cluster),
                self.topology.ready_at.get(cluster, inf),
            )
            changes = takeovers(without_first_claims(own, shards, terms, ready_at), shards)
            count += sum(node in target.nodes for node in changes)
        return count

    async def _connections(self, node: ClusterNode) -> int:
        world = self.topology.world
        if not isinstance(world, CountsConnections):
            raise NotSupported(world.name, "count the connections of nodes")
        return await world.count_connections(node.machine)

    async def _children(self, node: ClusterNode) -> int:
        world = self.topology.world
        if not isinstance(world, CrashesChildren):
            raise NotSupported(world.name, "count the child processes of nodes")
        return await world.count_children(node.machine)

    async def _metric(self, node: ClusterNode, selector: Any) -> float:
        """Return the current sum of a metric's samples on a node."""
        name = str(selector)
        try:
            found = sample_sum(await self.scraper.page(node), name)
        except ProbeFailed as failure:
            raise Missing(f"{node.display_name} did not show its metrics: {failure}") from None
        except InvalidMetrics as error:
            raise Missing(f"{node.display_name}: {error}") from None
        if found is None:
            raise Missing(f"{node.display_name} has no metric {name!r}")
        return found


async def _of_each(read: Reader, target: NodeSet, *arguments: Any) -> Any:
    values = []
    for node in target:
        try:
            values.append(await read(node, *arguments))
        except Missing as missing:
            if node.running:
                raise
            raise NodeDown(missing.message, nodes=(node.display_name,)) from None
    return values[0] if target.is_one_node else Each(values)

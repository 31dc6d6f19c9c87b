"""The `View` of the running system that expressions are evaluated against."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from planc_runtime.engine.monitor.prometheus import InvalidMetrics, sample_sum
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.probe_client import ProbeFailed
from planc_runtime.engine.probes.readiness import is_ready
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.backend import HasProbes
from planc_runtime.plan.nodeset import Each, NodeSet, field_of
from planc_runtime.plan.scope import Missing

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage


class ClusterView:
    """Plays `View` for expressions."""

    def __init__(self, stage: Stage) -> None:
        self._stage = stage

    def cluster(self, name: str) -> NodeSet:
        nodes = tuple(self._stage.nodes_of(name))
        if not nodes:
            raise Missing(f"the cluster {name} is not running")
        return NodeSet(nodes, how="cluster")

    def with_role(self, cluster: str, role: str) -> NodeSet:
        return NodeSet(tuple(n for n in self._stage.nodes_of(cluster) if n.role == role))

    def doubtful(self, cluster: str, role: str, by: str | None = None) -> dict[ClusterNode, str]:
        """Return the nodes that may have a role without being seen in it, each with the reason.

        With `by`, also return the nodes that have the role but do not report that field.
        """
        sights, found = self._stage.observer.sights, {}
        for node in self._stage.nodes_of(cluster):
            why = sights.doubt(node, role)
            if why is None and by is not None and node.role == role:
                why = _missing_field(node, by)
            if why is not None:
                found[node] = f"{node.name}: {why}"
        return found

    def most_seen(self, cluster: str, role: str, by: str, since: float) -> tuple[Any, NodeSet]:
        return self._stage.observer.most_seen(cluster, role, by, since)

    def mock(self, name: str) -> Any:
        if name not in self._stage.mocks:
            raise Missing(f"the mock {name} is not running")
        return self._stage.mocks[name]

    async def read(self, what: str, arguments: tuple[Any, ...]) -> Any:
        if what == "python":
            reference, *rest = arguments
            return await self._stage.escape(str(reference), rest)
        if what == "ending":
            return await self._stage.ending(*arguments)
        target, *rest = arguments
        if not isinstance(target, NodeSet):
            raise Missing(f"{what} can only be read from nodes")
        if what == "ready":
            return await self._ready(target)
        found = [await self._of_node(what, node, rest) for node in target]
        if len(found) == 1:
            return found[0]
        return Each(found)

    async def _ready(self, target: NodeSet) -> bool:
        """Return whether all nodes are ready. Spare nodes count once they have been started."""
        nodes = [self._stage.machine(node.placement.name) for node in target]
        nodes = [node for node in nodes if node.starts]
        for node in nodes:
            if not await is_ready(node, self._stage):
                return False
        return bool(nodes)

    async def _of_node(self, what: str, node: Any, rest: list[Any]) -> Any:
        match what:
            case "memory":
                return (await probe(self._stage, node))["memory"]
            case "open_files":
                return (await probe(self._stage, node))["files"]
            case "metric":
                return await metric(self._stage, node, str(rest[0]))
        raise Missing(f"planc does not know how to read {what}")


def _missing_field(node: ClusterNode, name: str) -> str | None:
    """Describe a field that is missing from a node's status, or return None."""
    try:
        field_of(node.status, name)
    except Missing as missing:
        return f"its status has no {name!r}: {missing.message}"
    return None


async def probe(stage: Stage, node: ClusterNode) -> dict[str, Any]:
    """Return a node's resource usage. Raises NotSupported if the backend cannot measure it."""
    world = stage.world
    if not isinstance(world, HasProbes):
        raise NotSupported(world.name, "measure memory and open files of nodes")
    return await world.probe(node.machine)


async def metric(stage: Stage, node: ClusterNode, name: str) -> float:
    """Return the current sum of a metric's samples on a node."""
    try:
        found = sample_sum(await stage.scraper.page(node), name)
    except ProbeFailed as silent:
        raise Missing(f"{node.name} did not show its metrics: {silent}") from None
    except InvalidMetrics as broken:
        raise Missing(f"{node.name}: {broken}") from None
    if found is None:
        raise Missing(f"{node.name} has no metric {name!r}")
    return found

"""The connections of a held cluster, from which `planc init` learns what a recording reaches."""

import re
from collections.abc import Awaitable, Callable
from contextlib import closing
from typing import cast

from planc_host.node_networks import NodeNetworks, RunningNode
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.interfaces.failed_connections import (
    LOCALHOST,
    FailedConnection,
    WatchesConnections,
)
from planc_runtime.interfaces.node import HasPid
lazy from planc_runtime.engine.mocks.server import MockServer


class Connections:
    def __init__(self, topology: Topology) -> None:
        self._topology = topology
        self._links: dict[tuple[str, str], None] = {}
        self.requests: dict[str, Callable[..., Awaitable[object]]] = {
            "describe_links": self._describe_links,
            "watch_connections": self._watch,
            "describe_failed_connections": self._describe_failures,
            "describe_missing_routes": self._describe_missing_routes,
        }

    async def _describe_links(self) -> dict[str, object]:
        """Return which clusters have connected to which so far, and which have an open port."""
        clusters = self._topology.clusters
        # The sockets of a shared network count for its first cluster, which should be its server.
        names = sorted(
            clusters, key=lambda name: not any(e.placement.ports for e in clusters[name])
        )
        nodes = [
            RunningNode(name, _addresses(node), node.node.pid)
            for name in names
            for node in clusters[name]
            if node.running and isinstance(node.node, HasPid)
        ]
        with closing(NodeNetworks(nodes)) as networks:
            networks.sample()
            self._links |= networks.links
            return {"links": list(self._links), "listeners": list(filter(networks.ports, names))}

    async def _watch(self) -> bool:
        world, hosts = self._topology.world, [each.machine for each in self._topology.nodes()]
        return isinstance(world, WatchesConnections) and world.watch_connections(hosts)

    async def _describe_failures(self) -> list[tuple[str, str, int, list[str]]]:
        """Return each with the names of its client's variables that have the address."""
        world = self._topology.world
        nodes = {each.machine: each for each in self._topology.nodes()}
        found = []
        for failure in world.failed_connections() if isinstance(world, WatchesConnections) else ():
            variables = _variables_with(failure, nodes[failure.client])
            found.append((failure.client, failure.host, failure.port, variables))
        return found

    async def _describe_missing_routes(self) -> dict[str, list[str]]:
        """Return the requests for which each mock has had no route."""
        mocks = (cast("MockServer", each) for each in self._topology.mocks.values())
        return {each.name: list(each.unmatched) for each in mocks if each.unmatched}


def _variables_with(failure: FailedConnection, node: ClusterNode) -> list[str]:
    # Any other service may be at localhost too, and a variable may have only the port.
    text = str(failure.port) if failure.host == LOCALHOST else failure.host
    pattern = re.compile(rf"(?<![\w.-]){re.escape(text)}(?![\w.-])", re.IGNORECASE)
    variables = node.launch.env if node.launch else {}
    return sorted(name for name, value in variables.items() if pattern.search(value))


def _addresses(node: ClusterNode) -> tuple[str, ...]:
    return tuple(filter(None, (node.placement.address, node.placement.address6)))

"""What the setting `sandbox` means for a node."""

from collections.abc import Iterator, Mapping, Sequence

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.program_lookup import runs_from_image
from planc_runtime.engine.nodes.topology import mock_host
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.node import Sandbox
from planc_runtime.plan.declarations.entities import Mock, Service

_Clusters = Mapping[str, Sequence[ClusterNode]]


def sandbox_of(
    node: ClusterNode, service: Service, world: World, clusters: _Clusters, config: ScenarioConfig
) -> Sandbox | None:
    """An image has its own files and its own working directory."""
    if not service.sandbox or runs_from_image(service, world):
        return None
    own = set(node.placement.ports.values())
    localhost: dict[int, str] = {}
    if node.declaration is not None:
        for dependency in node.declaration.depends:
            for first in clusters.get(dependency.cluster, ())[:1]:
                for port in set(first.placement.ports.values()) - own:
                    localhost.setdefault(port, first.machine)
    neighbours = {
        host: sorted(ports - own)
        for host, ports in _neighbours(node, clusters, config.declaration.mocks)
    }
    return Sandbox(config.root, localhost, config.builds.withheld, neighbours)


def _neighbours(
    node: ClusterNode, clusters: _Clusters, mocks: Sequence[Mock]
) -> Iterator[tuple[str, set[int]]]:
    """Yield what runs beside a program on a developer's machine. Its own replicas do not."""
    for first in (nodes[0] for name, nodes in clusters.items() if nodes and name != node.cluster):
        if first.service.sandbox and first.service.name != node.service.name:
            yield first.machine, set(first.placement.ports.values())
    yield from ((mock_host(each.name), {each.port}) for each in mocks if each.port)

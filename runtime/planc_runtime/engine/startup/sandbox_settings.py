"""What the setting `sandbox` means for a node."""

from collections.abc import Mapping, Sequence
from pathlib import Path

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.program_lookup import runs_from_image
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.node import Sandbox
from planc_runtime.plan.declarations.entities import Service


def sandbox_of(
    node: ClusterNode,
    service: Service,
    world: World,
    clusters: Mapping[str, Sequence[ClusterNode]],
    project: Path,
    withheld: str | None,
) -> Sandbox | None:
    """An image has its own files and its own working directory."""
    if not service.sandbox or runs_from_image(service, world):
        return None
    localhost: dict[int, str] = {}
    if node.declaration is not None:
        for dependency in node.declaration.depends:
            for first in clusters.get(dependency.cluster, ())[:1]:
                for port in set(first.placement.ports.values()) - set(
                    node.placement.ports.values()
                ):
                    localhost.setdefault(port, first.machine)
    return Sandbox(project, localhost, withheld)

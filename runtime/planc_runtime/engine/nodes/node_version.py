"""One version of a node: its service, its parameters and the launch that results from them."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from planc_runtime.interfaces.node import Launch
from planc_runtime.plan.declarations.entities import Service


@dataclass(frozen=True, slots=True)
class NodeVersion:
    name: str
    service: Service
    settings: Mapping[str, Any]
    """The parameters that the cluster and the upgrades so far have set."""
    launch: Launch


def version_name(service: Service) -> str:
    """Return the default name of a version: its image, or else its service."""
    image = service.container and service.container.image
    return image if isinstance(image, str) else service.name

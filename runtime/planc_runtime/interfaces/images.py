"""Optional interfaces of a backend that builds and pulls images, and of its nodes."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol, runtime_checkable

from planc_runtime.interfaces.node import Launch

ImageProgress = Callable[[str, bool], None]
"""Receives a line of progress, and whether it is a milestone and not a passing detail. It is
called in any thread."""


@dataclass(frozen=True, slots=True)
class ProjectRun:
    """The facts about a run that the preparation of images and mounts needs."""

    id: str = ""
    """Scenarios with the same id share their builds and pulls. The empty id shares nothing."""
    state: Path | None = None
    """A directory in which the processes of the run can coordinate."""
    outputs: tuple[Path, ...] = ()
    """The directories that planc writes, which are left out of build contexts and copies."""
    progress: ImageProgress | None = None
    is_own: Callable[[Path], bool] = lambda _: False
    """Whether a path matters only to planc, so that its change is no reason to build an image."""


@dataclass(frozen=True, slots=True)
class Healthcheck:
    """The HEALTHCHECK of an image."""

    argv: tuple[str, ...]
    within: float
    """Seconds after which the engine would declare a starting container unhealthy."""
    timeout: float = 30.0
    """Seconds after which the engine would abandon one run."""


@runtime_checkable
class PreparesContainers(Protocol):
    """A world that runs `Launch.container`."""

    async def prepare_containers(self, launches: Mapping[str, Launch], run: ProjectRun) -> None:
        """Build and pull the images of nodes, by placement name. Raises CannotRun.

        The ports that an image exposes are added to the placement of its nodes.
        """


@runtime_checkable
class SharesNetworks(Protocol):
    """A world in which several nodes can have one address and one localhost, as in a pod."""

    def share_network(self, node: str, owner: str) -> None:
        """Put a node that is about to be created into the network of an existing one."""


@runtime_checkable
class IdentifiesImages(Protocol):
    """A world that can tell whether two launches use the same image."""

    async def image_id(self, launch: Launch) -> str | None:
        """Return the id of a prepared launch's image, or None if it has no image."""


@runtime_checkable
class HasImageReadiness(Protocol):
    """A node whose image can tell when it is ready, for a service without probe or ports."""

    def healthcheck(self) -> Healthcheck | None: ...

    async def wait_until_listening(self, seconds: float | None = None) -> None:
        """Give a server a bounded time to open a port. It is no error if it opens none.

        Without `seconds`, the node's image decides whether it is a server.
        """

    def has_stopped_listening(self) -> bool:
        """Return whether the node has no open port, although it was seen with one before."""

    async def wait_for_new_port(self, seconds: float) -> bool:
        """Wait until the node opens another port, and return whether it did in time."""

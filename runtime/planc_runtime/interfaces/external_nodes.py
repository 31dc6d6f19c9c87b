"""Interfaces of nodes that something other than planc starts and restarts, and of their world."""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path
from typing import Protocol, runtime_checkable

from planc_runtime.interfaces.node import Node
from planc_runtime.interfaces.targets import ClusterTarget


class ExitCause(StrEnum):
    UNKNOWN = "unknown"
    PROBE = "probe"
    """The exit looks like that of a program which was ended for failing its liveness probe."""


@runtime_checkable
class ExternalNode(Node, Protocol):
    """A node whose program, configuration and restarts belong to an orchestrator or an operator.

    The engine looks up no program and runs no setup command for it. `start` ignores the launch and
    only waits until an incarnation runs. After an exit, the state stays STOPPED or CRASHED until
    the next `start`, so that the engine cannot miss a quick restart. STOPPED means that the exit
    was requested, for example by the deletion of its pod. `placement` may change at each start.
    """

    @property
    def exit_cause(self) -> ExitCause:
        """What is known about the last exit, if the state is CRASHED."""


@runtime_checkable
class PodNode(Protocol):
    """An external node in a pod, where sidecars and readiness decide whether it serves."""

    @property
    def sidecar_restarts(self) -> int: ...

    async def obstacle(self) -> str:
        """Return why users cannot reach the program although it passes its probe, or nothing."""

    def unfinished_replacement(self, began: float, end: float) -> str:
        """Return a clause on what was left at `end` of replacing the pod that it had at `began`."""


@runtime_checkable
class AttachesClusters(Protocol):
    """A world that deploys or adopts whole clusters. Its nodes may be created concurrently."""

    async def attach(self, target: ClusterTarget) -> Sequence[Node] | None:
        """Return one `ExternalNode` for each name in `target.nodes`. Raises CannotRun.

        It is called for every cluster with pods or addresses. None means that the world does not
        use this kind of target, and that the engine creates the nodes as usual.
        """


@runtime_checkable
class PreparesReadyNodes(Protocol):
    """A world with set-up work that needs the programs of its nodes to be serving."""

    async def prepare_ready_nodes(self, nodes: Sequence[str]) -> None:
        """Complete the set-up of nodes that have become ready. Raises CannotRun."""


@runtime_checkable
class DeploysReleases(Protocol):
    """A world that attaches the clusters that have pods, and can create their releases."""

    @property
    def deploys(self) -> bool:
        """False if this run adopts every release."""


@runtime_checkable
class SharesClientAddress(Protocol):
    """A world in which all clients and mocks have one address, so no fault can single one out."""

    shares_client_address: bool


@dataclass(frozen=True, slots=True)
class OtherLog:
    """A log in the scenario's folder logs/ that belongs to no node."""

    name: str
    path: Path
    sizes: Sequence[tuple[int, float]]
    """Its size at each time on the world's clock."""


@runtime_checkable
class HasOtherLogs(Protocol):
    @property
    def other_logs(self) -> Sequence[OtherLog]: ...


@dataclass(frozen=True, slots=True)
class SidecarExits:
    """The exits of one program that runs beside a node."""

    sidecar: str
    times: Sequence[float]
    """The times of the exits that followed the start-up of its node."""
    description: str
    """A phrase such as "exited 3 times, last with exit code 1"."""
    goes_on: bool
    """True if it did not stay up after all faults were healed."""
    last_lines: Sequence[str]


@dataclass(frozen=True, slots=True)
class HandBack:
    """The state in which a scenario leaves the clusters that keep running after it."""

    unhealthy: Sequence[str] = ()
    """One sentence for each part that has not recovered. They fail the scenario."""
    disturbances: Sequence[str] = ()
    """One sentence for each change that someone else made. They make a pass inconclusive."""
    sidecars: Sequence[SidecarExits] = ()


@runtime_checkable
class HandsBack(Protocol):
    """A world whose clusters must be left as they were found."""

    async def hand_back(self) -> HandBack:
        """Undo the remaining changes, and wait a bounded time until the clusters are healthy."""

"""Interfaces of nodes that something other than planc starts and restarts, and of their world."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import StrEnum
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
class AttachesClusters(Protocol):
    """A world that deploys or adopts whole clusters. Its nodes may be created concurrently."""

    async def attach(self, target: ClusterTarget) -> Sequence[Node] | None:
        """Return one `ExternalNode` for each name in `target.nodes`. Raises CannotRun.

        It is called for every cluster with pods or addresses. None means that the world does not
        use this kind of target, and that the engine creates the nodes as usual.
        """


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
class HandBack:
    """The state in which a scenario leaves the clusters that keep running after it."""

    unhealthy: Sequence[str] = ()
    """One sentence for each part that has not recovered. They fail the scenario."""
    disturbances: Sequence[str] = ()
    """One sentence for each change that someone else made. They make a pass inconclusive."""


@runtime_checkable
class HandsBack(Protocol):
    """A world whose clusters must be left as they were found."""

    async def hand_back(self) -> HandBack:
        """Undo the remaining changes, and wait a bounded time until the clusters are healthy."""

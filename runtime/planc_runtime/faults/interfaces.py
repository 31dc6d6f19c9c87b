"""The interfaces through which fault injection uses the running scenario."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from random import Random
from typing import Any, Protocol

from planc_runtime.faults.pending_statements import PendingStatements
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.fault_evidence import Evidence
from planc_runtime.interfaces.node import NodeState
from planc_runtime.plan.actions import Step
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.nodeset import NodeView
from planc_runtime.plan.scope import Scope
from planc_runtime.plan.sourcemap import PlanLine


class FaultTarget(NodeView, Protocol):
    """A node or mock that faults can target. `machine` is the name of its host in the world."""

    @property
    def machine(self) -> str: ...
    @property
    def stands_in(self) -> bool:
        """True for a mock, which supports only link faults."""

    @property
    def state(self) -> NodeState: ...
    @property
    def hooks(self) -> Mapping[str, Any]: ...

    async def start(self) -> Evidence:
        """Start the node with its original launch settings."""

    async def stop(self) -> Evidence: ...

    async def kill(self) -> Evidence: ...

    async def call_hook(self, name: str, on: bool) -> Evidence:
        """Switch a Byzantine behaviour of the service on or off."""

    def forget(self) -> None:
        """Discard the observed status, which the fault has made stale."""


class FaultTopology(Protocol):
    @property
    def world(self) -> World: ...
    @property
    def agenda(self) -> PendingStatements: ...

    def scope(self, rng: Random | None = None, taken: Sequence[NodeView] = ()) -> Scope: ...

    def patients(self) -> Sequence[FaultTarget]:
        """Return all nodes of the scenario, in the order of their clusters."""

    def load_hosts(self) -> Sequence[str]:
        """Return the hosts of clients, callers and mocks."""

    def rng(self, *name: Any) -> Random:
        """Return a random stream that depends only on the seed and its name."""

    def line(self, location: SourceLocation | None) -> PlanLine: ...

    def tell(self, kind: str, **fields: Any) -> None:
        """Add an event to the log."""

    async def observed(self) -> None:
        """Wait for the next observation of the nodes."""

    async def step(self, action: Step) -> None:
        """Carry out a step that is not a trouble."""

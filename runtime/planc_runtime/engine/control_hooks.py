"""The points of a run at which a negative control can observe it, or inject its defect."""

from collections.abc import Awaitable, Callable, Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from typing import Any, Protocol

from planc_runtime.clients.spec import ClientSpec
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.history.windows import Window
from planc_runtime.interfaces.node import Launch, NodeFiles
from planc_runtime.plan.declarations.entities import Client, Service, Workload
from planc_runtime.plan.declarations.flows import FlowExpect
from planc_runtime.plan.location import SourceLocation

Exchange = Callable[[], Awaitable[dict[str, Any]]]


class ControlledNode(FaultTarget, Protocol):
    launch: Launch | None
    starts: int
    held_down: bool
    service: Service

    @property
    def files(self) -> NodeFiles: ...
    @property
    def known(self) -> bool: ...

    def learn(self, status: Any, role: str | None) -> bool: ...


class Invariant(Protocol):
    """An `always` or `never` that is being watched."""

    condition: Any

    def look_at_roles(self) -> None:
        """Record the nodes' roles, and look for a violation without letting another task run."""


@dataclass(frozen=True, slots=True)
class InvariantCheck:
    """An `always` or a `never`."""

    condition: Any


@dataclass(frozen=True, slots=True)
class FlowCheck:
    """An `expect` step in a flow of a workload."""

    workload: Workload
    flow: str
    step: FlowExpect


class ControlHooks:
    """The hooks of an ordinary run, which do nothing. The optional `Controller` overrides them."""

    @property
    def is_enabled(self) -> bool:
        return False

    @property
    def applies_defect(self) -> bool:
        return False

    @property
    def breaks_commands(self) -> bool:
        """Whether test commands are to be judged against a stub for their cluster."""
        return False

    def command_broken(self, workload: str, start: float) -> None:
        """Note that a test command has run against the stub."""

    def setup(self) -> AbstractContextManager[None]:
        """Exempt the steps of `after ready` from the control."""
        return nullcontext()

    async def nodes_ready(self, nodes: Sequence[ControlledNode]) -> None:
        """Note that the nodes have started and are set up."""

    async def fault_injected(self, fault: ActiveFault) -> None:
        """Note that a fault has begun."""

    async def invariant_observed(self, invariant: Invariant, *, last: bool) -> None:
        """Note an observation of an `always` or a `never`."""

    def connected(self, subscriber: int, node: str) -> None:
        """Note that a subscriber has opened its stream."""

    def intercepted(self, spec: ClientSpec, client: Client, workload: str = "") -> ClientSpec:
        """Return a client whose requests pass through the control."""
        return spec

    def deliver(self, workload: str, subscriber: int, record: Callable[[], None]) -> None:
        """Pass a message of a stream to its subscriber."""
        record()

    async def http(
        self, method: str, url: str, seconds: float, exchange: Exchange
    ) -> dict[str, Any]:
        """Make the request of an `http` step, and return the fields of its response."""
        return await exchange()

    def calls_of(
        self, location: SourceLocation | None, *, examined: bool = False, compared: bool = False
    ) -> AbstractContextManager[None]:
        """Attribute the calls in this block to a line of the plan. None means planc itself."""
        return nullcontext()

    def exploration(self, location: SourceLocation) -> AbstractContextManager[None]:
        """Attribute the calls in this block to an `explore`."""
        return nullcontext()

    def can_skip(self, expectation: Any) -> bool:
        """Return whether `planc mutate` has no use for the result of a history check."""
        return False

    def check(
        self, location: SourceLocation | None, expectation: Any, window: Window | None = None
    ) -> AbstractContextManager[None]:
        """Record the requirements of the expectation that this block evaluates and reports."""
        return nullcontext()

    async def finish(self) -> None:
        """Write the record into the scenario's folder. Raises OSError."""

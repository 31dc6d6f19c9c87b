"""The interface through which fault injection uses a node or a mock."""

from collections.abc import Mapping
from typing import Any, Protocol, runtime_checkable

from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import Evidence
from planc_runtime.interfaces.node import NodeState
from planc_runtime.plan.values.nodeset import NodeView


class FaultTarget(NodeView, Protocol):
    """A node or mock that faults can target. `machine` is the name of its host in the world."""

    @property
    def machine(self) -> str: ...
    @property
    def is_mock(self) -> bool:
        """True for a mock, which supports only link faults and those in `OF_MOCKS`."""

    @property
    def state(self) -> NodeState: ...
    @property
    def restarting(self) -> bool:
        """True if it has exited and waits for its automatic restart."""

    @property
    def was_flushed(self) -> bool:
        """True once the plan has run `exec "sync"` on it."""

    @property
    def hooks(self) -> Mapping[str, Any]: ...

    async def start(self) -> Evidence:
        """Start the node with its original launch settings."""

    async def stop(self) -> Evidence: ...

    async def kill(self) -> Evidence: ...

    async def call_hook(self, name: str, on: bool) -> Evidence:
        """Switch a Byzantine behaviour of the service on or off."""

    async def run_hook(
        self, name: str, *, undo: bool = False, expect_outage: bool = False
    ) -> Evidence:
        """Run a hook that defines a fault, or its undo."""

    def forget(self) -> None:
        """Discard the observed status, which the fault has made stale."""


@runtime_checkable
class PausesItself(Protocol):
    """A target that is no process of the backend, such as a mock."""

    def pause(self) -> FaultHandle: ...

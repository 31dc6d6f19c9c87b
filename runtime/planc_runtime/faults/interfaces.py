"""The interfaces through which fault injection uses the running scenario."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from random import Random
from typing import Any, Protocol

from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.faults.statement_completion_tracker import StatementOccurrence
from planc_runtime.interfaces.backend import World
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.actions import Action, At, Step
from planc_runtime.plan.statements.upgrades import Upgrade
from planc_runtime.plan.statements.variables import Assignment
from planc_runtime.plan.values.nodeset import NodeView
from planc_runtime.plan.values.scope import Scope
lazy from planc_runtime.faults.hang_up_switches import Switches
lazy from planc_runtime.faults.moving_names import MovingName
lazy from planc_runtime.faults.reply_cuts import ReplyCuts


class FaultTopology(Protocol):
    """The hosts that faults can affect."""

    @property
    def world(self) -> World: ...
    @property
    def hang_up_switches(self) -> Switches: ...
    @property
    def reply_cuts(self) -> ReplyCuts:
        """None if the clients must not know of the faults."""

    @property
    def moving_names(self) -> Mapping[str, MovingName]: ...

    def nodes(self) -> Sequence[FaultTarget]:
        """Return all nodes of the scenario, in the order of their clusters."""

    def dependencies_of(self, cluster: str) -> Sequence[FaultTarget]:
        """Return the nodes of the clusters that a cluster `depends on`."""

    def client_hosts(self) -> Sequence[str]:
        """Return the hosts of clients, callers and mocks."""

    def mock_hosts(self) -> Sequence[str]: ...

    def branch(
        self, spawn: Callable[[], asyncio.Task[None]], *, may_start: bool, is_awaited: bool = True
    ) -> None:
        """Spawn statements that run beside others, whose waits they may end by starting a node.

        `is_awaited` says that the caller executes no further statement until they have ended.
        """


class Values(Protocol):
    """See `ValueEvaluator`."""

    async def items(self, values: Any, location: SourceLocation | None) -> Sequence[Any]: ...

    async def arguments(
        self, given: Sequence[Any], location: SourceLocation | None
    ) -> list[Any]: ...


class Statements(Protocol):
    """The executor of the statements that are no faults. See `ControlFlow`."""

    @property
    def values(self) -> Values: ...

    async def take(self, step: Step, *, is_alone: bool) -> None: ...

    async def assign(self, statement: Assignment) -> None: ...

    async def schedule(self, statement: At) -> None: ...

    async def when_in_block(self, condition: Any, *, is_alone: bool) -> bool: ...

    def rounds(self, count: int) -> Iterator[int]: ...

    def within(
        self, seconds: Any, location: SourceLocation | None, *, is_alone: bool
    ) -> AbstractAsyncContextManager[None]: ...

    def rounds_until(
        self, condition: Any, within: Any, location: SourceLocation | None
    ) -> AsyncIterator[int]: ...


class Deadline(Protocol):
    """A `within` block, which ends only when the nodes that it has started are ready."""

    @property
    def end(self) -> float: ...

    def note_start(self, nodes: Sequence[FaultTarget]) -> None: ...

    def note_fault(self, task: asyncio.Task[None], duration: float) -> None:
        """Note a fault that runs beside the block's next lines, and starts a node after a time."""


class Turns(Protocol):
    """The waits between the turns of a fault. See `StartingNodes`."""

    async def wait_until_back(self, nodes: Sequence[FaultTarget]) -> None: ...

    async def wait_for_share(self, node: FaultTarget, turns: int, end: float) -> None: ...


class Evaluator(Protocol):
    """The context in which the targets and parameters of faults are evaluated."""

    @property
    def now(self) -> Callable[[], float]: ...

    @property
    def rng(self) -> Callable[..., Random]:
        """The factory of random streams, each of which depends only on the seed and its name."""

    @property
    def observed(self) -> Callable[[], Awaitable[None]]:
        """The function that waits for the next observation of a node."""

    @property
    def allow_time(self) -> Callable[[float], None]:
        """The function that adds a declared duration to the scenario's default timeout."""

    async def refresh(self, *things: Any, since: float = ...) -> None:
        """Poll the nodes whose status or role some expressions or faults read."""

    async def fetch(self, *things: Any) -> None:
        """Read the metrics and call the Python functions in some expressions or faults."""

    def scope(self, rng: Random | None = None, taken: Sequence[NodeView] = ()) -> Scope: ...


class Upgrades(Protocol):
    """The executor of `upgrade` and `roll back`."""

    async def prepare(self, actions: Sequence[Action]) -> None:
        """Do the slow work of the upgrades among these actions in advance."""

    async def perform(
        self,
        upgrade: Upgrade,
        targets: Sequence[FaultTarget],
        every: float | None,
        entry: StatementOccurrence,
    ) -> None: ...

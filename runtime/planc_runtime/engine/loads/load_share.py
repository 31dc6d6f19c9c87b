"""One process's share of a workload's clients, which it creates and drives."""

import asyncio
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager
from contextvars import Context
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, NamedTuple

from planc_runtime.clients.connect import connect
from planc_runtime.clients.routing.failback import Failback
from planc_runtime.clients.spec import ClientSpec, Endpoint
from planc_runtime.engine.loads.recoveries import Recoveries
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history.history import History
from planc_runtime.interfaces.client import Connection
from planc_runtime.interfaces.exchange import Origin
from planc_runtime.workloads.drive import AS_DECLARED, Sender, drive
from planc_runtime.workloads.fault_state import FaultReader
from planc_runtime.workloads.load_client import LoadContext, LoadStats
from planc_runtime.workloads.spec import LoadSpec
from planc_runtime.workloads.unique_counter import UniqueCounter
from planc_vocabulary.additions import Added
lazy from planc_runtime.workloads.stress.side_probes import SideProbes

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.workloads.stress.side_probes import Assignments

_PROBE_TIMEOUT = 1.0
"""A follower may forward a request to its lost leader, which must not take up the whole fault."""


class LoadClient(NamedTuple):
    position: int
    """The index among all clients of the workload."""
    client: ClientSpec
    host: Context


@dataclass(frozen=True)
class LoadShare:
    context: EvalContext
    recorder: Recorder
    phases: RunPhases
    spec: LoadSpec
    members: Sequence[LoadClient]
    endpoints: Sequence[Endpoint]
    values: UniqueCounter
    processes: UniqueCounter
    stream: str
    """The name of its random streams."""
    sender: Sender = AS_DECLARED
    recoveries: Recoveries | None = None
    """None if the clients never return to a node."""
    start: asyncio.Barrier | None = None
    """The barrier at which a block waits until the clients of all its loads are connected."""
    faults: FaultReader | None = None
    assignments: Assignments | None = None
    """The nodes for its side probes, if it sends any."""
    _probing: list[Connection] = field(default_factory=list, init=False)
    _failbacks: list[Failback] = field(default_factory=list, init=False)

    @property
    def hosts(self) -> list[Context]:
        return [each.host for each in self.members]

    @asynccontextmanager
    async def connected(self) -> AsyncIterator[list[Connection]]:
        """Yield a connection for each client, ready for its first operation."""
        connections = [self._connect(each) for each in self.members]
        try:
            async with asyncio.TaskGroup() as group:
                for connection, host in zip(connections, self.hosts, strict=True):
                    group.create_task(connection.prepare(), context=host)
            yield connections
        finally:
            for connection in (*connections, *self._probing):
                await connection.close()

    async def wait_for_start(self) -> None:
        if self.start is not None:
            await self.start.wait()

    def _connect(self, member: LoadClient) -> Connection:
        rng, clock = (
            self.context.rng("client", self.stream, member.position),
            self.context.now,
        )
        failback = None
        if self.recoveries is not None:
            failback = Failback(self.recoveries.counts, self.recoveries.retries)
            self._failbacks.append(failback)
        return connect(
            replace(member.client, origin=Origin.LOAD),
            self.endpoints,
            clock=clock,
            rng=rng,
            start=member.position,
            failback=failback,
        )

    async def _probe_sides(self, run: LoadContext) -> None:
        assert self.assignments is not None
        probes = SideProbes(
            run, self._connect_to, self.hosts, self.context.rng("sides", self.stream)
        )
        if sent := await probes.accompany(self.assignments):
            self.members[0].client.added[Added.SIDE_PROBE] += sent

    def _connect_to(self, node: str) -> Connection:
        """Return a connection that never leaves a node."""
        spec = self.members[0].client
        # A plan may know what its own timeout means, but not what a shorter one does.
        if "timeout" not in spec.fail_on | spec.ok_on:
            spec = replace(spec, timeout=min(spec.timeout, _PROBE_TIMEOUT))
        spec = replace(spec, route="sticky", resends=False, errors=None)
        own = [each for each in self.endpoints if each.node == node]
        rng = self.context.rng("side probes", self.stream)
        self._probing.append(connect(spec, own, clock=self.context.now, rng=rng))
        return self._probing[-1]

    @contextmanager
    def reporting(self) -> Iterator[None]:
        """Emit the events that mark the start and the end of the workload."""
        self.recorder.emit("workload", name=self.spec.name, phase="start")
        try:
            yield
        finally:
            self.recorder.emit("workload", name=self.spec.name, phase="end")

    async def drive(
        self,
        connections: Sequence[Connection],
        history: History,
        seconds: float | None,
        until: asyncio.Future[float] | None,
    ) -> LoadStats:
        spec = self.spec
        part = (spec.part,) if spec.part else ()
        load = await drive(
            spec,
            connections,
            self.hosts,
            history=history,
            clock=self.context.now,
            rng=self.context.rng("workload", self.stream, len(self.phases.blocks), *part),
            values=self.values,
            processes=self.processes,
            seconds=seconds,
            until=until,
            failbacks=self._failbacks,
            sender=self.sender,
            faults=self.faults,
            beside=None if self.assignments is None else self._probe_sides,
        )
        load.passed_on = self.members[0].client.passed_on or set()
        return load

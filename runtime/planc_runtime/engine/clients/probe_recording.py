"""Recording of the probes by which planc finds out whether a service works again.

A probe is in the history like any other request. Its mark keeps it out of the measures, and lets
`checkers.probe_evidence` decide what it shows.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.engine.clients.call_recording import complete_operation
from planc_runtime.engine.clients.routes import Route
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import (
    FLOW,
    FLOW_PROCESS,
    INTERNAL,
    KIND,
    OFF_ROUTE,
    PROBE_OF,
    REQUEST,
)
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.client import Connection, Reply, RunsFlows
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.declarations.flows import Flow
from planc_runtime.workloads.operation_generator import explicit_meaning
from planc_vocabulary.additions import Added
from planc_vocabulary.cluster_tag import ClusterTag
from planc_vocabulary.operation_verbs import VERBS


def request_of(verb: str) -> dict[str, Any]:
    """Return the marks of a request within a flow that has a given verb."""
    return {KIND: REQUEST, INTERNAL: True} if verb in VERBS else {KIND: REQUEST}


@dataclass(slots=True)
class ProbeSession:
    """A connection whose requests are counted, and recorded as those of a new client.

    It is also the `RequestJournal` of the flows on that connection.
    """

    config: ScenarioConfig
    world: World
    oplog: OperationLog
    connection: Connection
    route: Route
    workload: str
    cluster_tag: ClusterTag
    node: str | None = None
    """The node that planc has chosen, if the client's route does not choose."""
    _history: History = field(init=False)
    _process: int | None = None
    _kind: Added = Added.RECOVERY_PROBE
    _of_requests: Mapping[str, Any] = field(default_factory=dict)
    _request: Operation | None = None

    def __post_init__(self) -> None:
        self.oplog.has_steps = True
        if isinstance(self.connection, RunsFlows):
            self.connection.record_requests(self)

    async def invoke(
        self, name: str, args: Sequence[Any], kind: Added, marks: Mapping[str, Any] | None = None
    ) -> Reply:
        """Send an operation. `marks` are entries for its `extra` in the history."""
        declared, self._kind = self.route.client.operations[name], kind
        extra = {PROBE_OF: self.workload, **(marks or {})}
        if self.route.avoids(self.node):
            extra[OFF_ROUTE] = True
        if isinstance(declared.action, Flow):
            operation = self._begin(name, args, extra | {KIND: FLOW})
            of_flow = request_of(declared.meaning.verb) | {FLOW_PROCESS: operation.process}
            self._of_requests = extra | of_flow
        else:
            operation = self._begin(name, args, extra)
            self.config.added[kind] += 1
        reply = await self.connection.invoke(name, args)
        self._end(operation, reply)
        return reply

    async def close(self) -> None:
        await self.connection.close()

    def begin_flow(self, verb: str) -> None:
        """`invoke` has recorded it."""

    def begin(self, operation: str, args: tuple[Any, ...], now: float) -> None:
        self.config.added[self._kind] += 1
        self._request = self._begin(operation, args, self._of_requests)

    def end(self, reply: Reply, now: float) -> None:
        assert self._request is not None
        self._end(self._request, reply)

    def _begin(self, name: str, args: Sequence[Any], extra: Mapping[str, Any]) -> Operation:
        if self._process is None:
            self._process = next(self.oplog.processes)
        now, meaning = self.world.now(), self.route.client.operations[name].meaning
        operation = Operation(-1, self._process, name, tuple(args), now, now, extra=dict(extra))
        operation.means, operation.cluster_tag = explicit_meaning(name, meaning), self.cluster_tag
        return self.oplog.history.begin(operation)

    def _end(self, operation: Operation, reply: Reply) -> None:
        complete_operation(operation, reply, self.world, self.oplog, self.oplog.history)
        if self.route.omits(operation.node):
            operation.extra[OFF_ROUTE] = True
        if reply.outcome is Outcome.UNKNOWN:
            self._process = None

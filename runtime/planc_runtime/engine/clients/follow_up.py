"""Sender of the requests by which planc settles a suspicion after the last expectation.

They are in no history, so they change neither a measure nor the history of a pinned seed.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Collection, Sequence
from dataclasses import dataclass
from math import inf
from typing import Any

from planc_runtime.clients.connect import connect
from planc_runtime.clients.flow_steps import READ_ONLY
from planc_runtime.clients.spec import ClientSpec
from planc_runtime.engine.clients.factory import ClientFactory, served_by
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.overload.patience import Patience
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.history.verdict import Result
from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.entities import Client, Workload
from planc_runtime.plan.requests import Http
from planc_vocabulary.additions import Added
from planc_vocabulary.faults import FAULTS, HEALED_BY_START
from planc_vocabulary.operation_verbs import VERBS

_PATIENCE, _SIMULATED_PATIENCE = 60.0, 120.0
"""Seconds that outlast the usual leases, circuit breakers and visibility timeouts."""
_FIRST_PAUSE, _LONGEST_PAUSE = 0.25, 8.0
_DAMAGING = {kind for kind, e in FAULTS.items() if e.may_kill and not e.lasts}
"""The faults that nothing undoes, after which a correct program may refuse to go on."""


@dataclass(frozen=True, slots=True)
class FollowUp:
    config: ScenarioConfig
    topology: Topology
    recorder: Recorder
    phases: RunPhases
    faults: ActiveFaults
    overload: OverloadMonitor
    client_factory: ClientFactory

    @property
    def is_healed(self) -> bool:
        """Whether there were faults, and the system has everything that it needs to recover."""
        nodes, kinds = self.topology.nodes(), {each.kind for each in self.faults.all}
        unsure = is_sync_in_doubt(self.faults.all)
        has_exited = any(e.starts and not (e.running or e.completed) for e in nodes)
        return bool(kinds) and kinds.isdisjoint(_DAMAGING) and not (has_exited or unsure)

    @property
    def has_failed(self) -> bool:
        """Whether the scenario has failed already, so that waiting could not change its verdict."""
        return any(each.result is Result.FAILED for each in self.recorder.summary.expectations)

    def nodes(self, workload: Workload) -> list[ClusterNode]:
        nodes = self.topology.nodes_of(workload.on.name)
        return [each for each in served_by(workload.client, nodes) or nodes if each.running]

    def spec(self, workload: Workload) -> ClientSpec:
        return self.client_factory.client_spec(workload.client, workload.timeout)

    async def send(
        self, workload: Workload, node: ClusterNode, operation: str, args: Sequence[Any]
    ) -> Reply:
        """Send one operation to a node, as a new client of a workload."""
        endpoints = self.client_factory.endpoints(workload.client, [node], listed=True)
        rng = self.config.rng("follow-up")
        connection = connect(self.spec(workload), endpoints, clock=self.phases.now, rng=rng)
        self.config.added[Added.RECOVERY_PROBE] += 1
        try:
            return await connection.invoke(operation, args)
        finally:
            await connection.close()

    async def attempts(self) -> AsyncIterator[None]:
        """Yield at growing intervals, for as long as a healthy system may need to recover."""
        seconds = _PATIENCE if self.recorder.summary.simulator is None else _SIMULATED_PATIENCE
        patience, pause = Patience(self.overload, self.phases.now(), seconds), _FIRST_PAUSE
        yield
        while not patience.is_over(self.phases.now()):
            await asyncio.sleep(pause)
            pause = min(2 * pause, _LONGEST_PAUSE)
            yield


def is_sync_in_doubt(faults: Sequence[ActiveFault]) -> bool:
    """Return whether a node has not started since its syncs failed.

    Until then a program cannot know what the disk has kept, and may refuse to go on.
    """

    def last_ends(kinds: Collection[str]) -> dict[str, float]:
        ends = (
            (node.machine, inf if fault.record.end is None else fault.record.end)
            for fault in faults
            if fault.kind in kinds
            for node in fault.nodes
        )
        return dict(sorted(ends))

    starts = last_ends(HEALED_BY_START)
    return any(starts.get(node, -inf) < end for node, end in last_ends({"fail_fsync"}).items())


def is_read(client: Client, name: str) -> bool:
    """Return whether an operation changes nothing, by its verb or else by its HTTP method."""
    if (operation := client.operations.get(name)) is None:
        return False
    if operation.meaning.verb in VERBS:
        return operation.meaning.verb in READ_ONLY
    method = operation.action.method if isinstance(operation.action, Http) else None
    return isinstance(method, str) and method in ("GET", "HEAD")


def is_unauthorized(reply: Reply) -> bool:
    """Return whether a reply asks for a session, which the sender of a follow-up may lack."""
    return reply.fields.get("status") in (401, 403, "UNAUTHENTICATED", "PERMISSION_DENIED")

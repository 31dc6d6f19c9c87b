"""Sender of the requests by which planc settles a suspicion after the last expectation.

They are in the history as probes, so they can refute a property, but change no measure.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import cycle
from typing import Any

from planc_runtime.clients.connect import connect
from planc_runtime.clients.spec import ClientSpec
from planc_runtime.engine.clients.answers import is_read_only
from planc_runtime.engine.clients.factory import ClientFactory, served_by
from planc_runtime.engine.clients.probe_recording import ProbeSession
from planc_runtime.engine.clients.routes import Route
from planc_runtime.engine.loads.runner import LoadRunner
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.recovery.healing import has_exited
from planc_runtime.engine.recovery.suspects import Suspect, is_served
from planc_runtime.engine.recovery.tolerance import MOST
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.history.operation_kinds import REPEATED
from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.declarations.entities import Workload
from planc_vocabulary.additions import Added


@dataclass(frozen=True, slots=True)
class Sender:
    config: ScenarioConfig
    topology: Topology
    oplog: OperationLog
    phases: RunPhases
    client_factory: ClientFactory
    loads: LoadRunner
    replaced_primaries: Mapping[str | None, Collection[str]]
    _open: dict[tuple[str, ClusterNode], ProbeSession] = field(default_factory=dict)
    """Requests share a connection, because a service may limit logins."""
    _repeated: set[tuple[str, str]] = field(default_factory=set)
    """The changes, with their workloads, whose probes have to reuse the arguments of the load."""

    def nodes(self, workload: Workload) -> list[ClusterNode]:
        """Return the nodes that a workload's clients could choose from, and that have started."""
        cluster = self.topology.nodes_of(workload.on.name)
        loads = (load for block in self.phases.blocks for load in block.loads)
        names = {name for load in loads if load.name == workload.name for name in load.nodes}
        # The clients of a balancer know no node by its name.
        own = [each for each in cluster if each.name in names] or (
            served_by(workload.client, cluster) or cluster
        )
        return [each for each in own if each.starts]

    def running_nodes(self, workload: Workload) -> list[ClusterNode]:
        return [each for each in self.nodes(workload) if not has_exited(each)]

    def spec(self, workload: Workload) -> ClientSpec:
        """A client that resent a refused request would end it with a timeout, which hides that."""
        spec = self.client_factory.client_spec(workload.client, workload.timeout)
        return replace(spec, resends=False)

    def arguments(self, suspect: Suspect) -> Iterator[Sequence[Any]]:
        """Return an endless supply of arguments for the probes of a suspect."""
        workload, requests = suspect.workload, suspect.requests
        # A service may answer a duplicate with an error, so a change is not repeated.
        is_repeat = suspect.is_of_key and not suspect.needs_new_values
        if not (is_repeat or is_read_only(workload.client, suspect.operation)):
            new = self.loads.new_arguments(workload, suspect.operation, len(requests))
            if new is not None:
                return _on_key_of(suspect, new) if suspect.is_of_key else new
            self._repeated.add((workload.name, suspect.operation))
        # If errors were usual before the faults, the arguments may be their cause.
        if suspect.tolerance.errors:
            requests = [each for each in requests if is_served(workload, each)] or requests
        return cycle([each.args for each in reversed(requests[-MOST:])])

    def has_new_arguments(self, suspect: Suspect) -> bool:
        return self.loads.new_arguments(suspect.workload, suspect.operation, 0) is not None

    def repeats_arguments(self, suspect: Suspect) -> bool:
        """Return whether the probes of a suspect are duplicates of earlier changes."""
        return (suspect.workload.name, suspect.operation) in self._repeated

    async def send(
        self,
        workload: Workload,
        node: ClusterNode,
        operation: str,
        args: Sequence[Any],
        counted_as: Added = Added.RECOVERY_PROBE,
        marks: Mapping[str, Any] | None = None,
    ) -> Reply:
        """Send one operation to a node, as a new client of a workload."""
        if (workload.name, node) not in self._open:
            self._open[workload.name, node] = self._connect(workload, node)
        if (workload.name, operation) in self._repeated:
            marks = {**(marks or {}), REPEATED: True}
        return await self._open[workload.name, node].invoke(operation, args, counted_as, marks)

    def _connect(self, workload: Workload, node: ClusterNode) -> ProbeSession:
        client, endpoints = workload.client, self.client_factory.endpoints
        rng, spec = self.config.rng("follow-up"), self.spec(workload)
        own = endpoints(client, [node], listed=True)
        known = own
        if workload.nodes is None:
            known = self.client_factory.endpoints_of(client, node.cluster)
        return ProbeSession(
            self.config,
            self.topology.world,
            self.oplog,
            connect(spec, own, clock=self.phases.now, rng=rng),
            Route(client, known, replaced=self.replaced_primaries.get(node.cluster, ())),
            workload.name,
            node.cluster_tag,
            node.name,
        )

    async def close(self) -> None:
        """Close all connections. The next request begins without their state."""
        while self._open:
            await self._open.popitem()[1].close()


def _on_key_of(suspect: Suspect, arguments: Iterator[Sequence[Any]]) -> Iterator[Sequence[Any]]:
    position = suspect.workload.client.operations[suspect.operation].meaning.key
    assert position is not None
    key = suspect.requests[-1].key
    return ((*each[:position], key, *each[position + 1 :]) for each in arguments)

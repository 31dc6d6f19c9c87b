"""Consumer that drains the queues after the load, so that checkers can distinguish lost messages
from messages that are still queued.
"""

from collections.abc import Hashable
from dataclasses import dataclass
from typing import Any

from planc_runtime.checkers.message_history_extraction import Channel, channels, delivered_messages
from planc_runtime.clients.connect import connect
from planc_runtime.clients.spec import Endpoint
from planc_runtime.engine.clients.call_recording import complete_operation
from planc_runtime.engine.clients.factory import ClientFactory, served_by
from planc_runtime.engine.evidence.convergence_retries import retries
from planc_runtime.engine.loads.key_reservation_policy import operation_of
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.state.wait_extender import WaitExtender
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.operation import Operation as Recorded
from planc_runtime.history.windows import CONVERGENCE
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.declarations.entities import Client, Operation, Workload
from planc_runtime.plan.modules.library_loader import declared
from planc_runtime.results.summary import Reason
from planc_runtime.workloads.operation_generator import explicit_meaning
from planc_vocabulary.additions import Added
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_runtime.engine.judge.interrupted_takes import are_accounted_for

_DRAIN_TIMEOUT = 120.0
"""Seconds after which draining stops even if a queue still delivers messages."""
_MAX_REDELIVERIES = 100
"""The number of consecutive redeliveries after which a queue is assumed never to become empty."""
_CONSUMER = "planc-drain"


@dataclass(frozen=True, slots=True)
class _Consumer:
    client: Client
    dequeue: Operation
    args: tuple[Any, ...]
    cluster: str
    endpoints: list[Endpoint]


@dataclass(frozen=True, slots=True)
class QueueDrain:
    """Consumer that empties the queues after the load."""

    config: ScenarioConfig
    topology: Topology
    oplog: OperationLog
    phases: RunPhases
    client_factory: ClientFactory
    faults: ActiveFaults
    extender: WaitExtender

    async def drain(self) -> None:
        """Dequeue until every queue is empty and no message is missing, within a time limit."""
        deadline = self.phases.now() + _DRAIN_TIMEOUT
        for queue, consumer in self._queues():
            if queue.missing() or not queue.drained:
                await self._dequeue_all(consumer, consumer.endpoints, set(queue.takes), deadline)
        if not any(queue.missing() for queue, _ in self._queues()):
            return
        if are_accounted_for(self.oplog.history, self.faults.at_steps()):
            return
        # A message may be delayed, wait for its redelivery, or be on another node.
        earlier_delay = ""
        async for delay in retries(self.topology, self.extender, self.oplog.history, CONVERGENCE):
            incomplete = [
                (queue, consumer) for queue, consumer in self._queues() if queue.missing()
            ]
            if not incomplete or are_accounted_for(self.oplog.history, self.faults.at_steps()):
                if earlier_delay:
                    text = f"messages arrived only after {CONVERGENCE:g} s, but {earlier_delay}"
                    self.extender.recorder.doubt(Reason(kind=ResultKind.OVERLOAD, text=text))
                return
            earlier_delay = delay
            used = [*self.topology.nodes_of(e.cluster) for _, e in incomplete]
            if dead := self.topology.all_dead(used):
                remark = f"the wait for missing messages ended early, because {dead}"
                self.extender.recorder.remark(remark)
                return
            for queue, consumer in incomplete:
                for endpoint in consumer.endpoints:
                    await self._dequeue_all(consumer, [endpoint], set(queue.takes), deadline)

    def _queues(self) -> list[tuple[Channel, _Consumer]]:
        found = []
        for channel in channels(normalize_history(self.oplog.history)):
            put = next(iter(channel.puts.values()))[0]
            if put.f == "enqueue" and not channel.reads and (consumer := self._consumer(put)):
                found.append((channel, consumer))
        return found

    def _consumer(self, put: Recorded) -> _Consumer | None:
        """Return a client that can consume a message: its producer's client, or the client of a
        load on the same cluster.
        """
        names = self.config.declaration.body.__globals__
        loads: list[Workload] = [*self.phases.workloads, *declared(names, Workload)]
        own = next((each for each in loads if each.name == put.workload), None)
        if own is not None:
            cluster = own.on.name
            clients = [own.client, *(each.client for each in loads if each.on.name == cluster)]
        else:
            cluster = put.cluster or ""
            clients = [
                each
                for each in declared(names, Client)
                if put.called in each.operations
                and served_by(each, self.topology.nodes_of(cluster))
            ]
        for client in clients:
            dequeue = operation_of(client, "dequeue")
            if dequeue is None or (dequeue.meaning.key is not None) != (len(put.args) > 1):
                continue
            roles = dequeue.meaning.roles
            if set(roles) <= {"key", "part", "client"}:
                args = tuple(_CONSUMER if role == "client" else put.key for role in roles)
                endpoints = self.client_factory.endpoints_of(client, cluster)
                return _Consumer(client, dequeue, args, cluster, endpoints)
        return None

    async def _dequeue_all(
        self, consumer: _Consumer, endpoints: list[Endpoint], seen: set[Hashable], deadline: float
    ) -> None:
        """Dequeue one message at a time, to preserve their order, until no new message arrives."""
        name, now, process = consumer.dequeue.name, self.phases.now, next(self.oplog.processes)
        means = explicit_meaning(name, consumer.dequeue.meaning)
        spec, rng = (
            self.client_factory.client_spec(consumer.client),
            self.config.rng("drain", process),
        )
        connection = connect(spec, endpoints, clock=now, rng=rng)
        # These operations are not part of the load, so measures leave them out.
        self.oplog.has_steps, repeats = True, 0
        try:
            while repeats < _MAX_REDELIVERIES and now() <= deadline:
                operation = Recorded(-1, process, name, consumer.args, now(), now(), means=means)
                operation.cluster_tag = self.topology.tag_of(consumer.cluster)
                self.config.added[Added.DEQUEUE] += 1
                self.oplog.history.begin(operation)
                complete_operation(
                    operation,
                    await connection.invoke(name, consumer.args),
                    self.topology.world,
                    self.oplog,
                )
                messages = delivered_messages(operation) if operation.outcome is Outcome.OK else []
                if not messages:
                    return
                repeats = repeats + 1 if seen.issuperset(messages) else 0
                seen.update(messages)
        finally:
            await connection.close()

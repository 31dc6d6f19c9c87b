"""Draining of queues after the load, because a queued message is neither delivered nor lost."""

from __future__ import annotations

from collections.abc import Hashable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from planc_runtime.checkers.message_channels import Channel, channels, delivered_messages
from planc_runtime.clients.connect import connect
from planc_runtime.clients.spec import Endpoint
from planc_runtime.engine.clients.call_recording import complete_operation
from planc_runtime.engine.clients.factory import client_spec, served_by
from planc_runtime.engine.loads.reserved_keys import operation_of
from planc_runtime.engine.verdicts.convergence import CONVERGENCE, retries
from planc_runtime.engine.verdicts.final_reads import endpoints_of
from planc_runtime.history.normalize import normalize_history
from planc_runtime.history.operation import Operation as Recorded
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.entities import Client, Operation, Workload
from planc_runtime.plan.library_loader import declared
from planc_runtime.workloads.operation_generator import explicit_meaning

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

_LONGEST = 120.0
"""Seconds after which draining stops even if a queue still delivers messages."""
_REPEATS = 100
"""The number of consecutive redeliveries after which a queue is assumed never to become empty."""
_CONSUMER = "planc-drain"


@dataclass(frozen=True, slots=True)
class _Consumer:
    client: Client
    dequeue: Operation
    args: tuple[Any, ...]
    endpoints: list[Endpoint]


async def drain(stage: Stage) -> None:
    """Dequeue until every queue is empty, and while messages are missing, for a bounded time."""
    deadline = stage.world.now() + _LONGEST
    for queue, consumer in _queues(stage):
        if queue.missing() or not queue.drained:
            await _empty(consumer, consumer.endpoints, set(queue.takes), deadline, stage)
    if not any(queue.missing() for queue, _ in _queues(stage)):
        return
    # A message may be delayed, wait for its redelivery, or be on another node.
    async for _ in retries(stage, CONVERGENCE):
        incomplete = [(queue, consumer) for queue, consumer in _queues(stage) if queue.missing()]
        if not incomplete:
            return
        for queue, consumer in incomplete:
            for endpoint in consumer.endpoints:
                await _empty(consumer, [endpoint], set(queue.takes), deadline, stage)


def _queues(stage: Stage) -> list[tuple[Channel, _Consumer]]:
    found = []
    for channel in channels(normalize_history(stage.history)):
        put = next(iter(channel.puts.values()))[0]
        if put.f == "enqueue" and not channel.reads and (consumer := _consumer(put, stage)):
            found.append((channel, consumer))
    return found


def _consumer(put: Recorded, stage: Stage) -> _Consumer | None:
    """Return a consumer for a message: its producer's client, or that of a load on its cluster."""
    names = stage.declaration.body.__globals__
    loads: list[Workload] = [*stage.workloads, *declared(names, Workload)]
    own = next((each for each in loads if each.name == put.workload), None)
    if own is not None:
        cluster = own.on.name
        clients = [own.client, *(each.client for each in loads if each.on.name == cluster)]
    else:
        clients = [each for each in declared(names, Client) if put.called in each.operations]
        serving = (n for n, nodes in stage.clusters.items() if served_by(clients[0], nodes))
        cluster = next(serving, "") if clients else ""
    for client in clients if cluster else ():
        dequeue = operation_of(client, "dequeue")
        if dequeue is None or (dequeue.meaning.key is not None) != (len(put.args) > 1):
            continue
        roles = dequeue.meaning.roles
        if set(roles) <= {"key", "part", "client"}:
            args = tuple(_CONSUMER if role == "client" else put.key for role in roles)
            return _Consumer(client, dequeue, args, endpoints_of(client, cluster, stage))
    return None


async def _empty(
    consumer: _Consumer, where: list[Endpoint], seen: set[Hashable], deadline: float, stage: Stage
) -> None:
    """Dequeue one at a time, which keeps the order, until nothing new comes out."""
    name, now, process = consumer.dequeue.name, stage.world.now, next(stage.processes)
    means = explicit_meaning(name, consumer.dequeue.meaning)
    spec, rng = client_spec(consumer.client, stage), stage.rng("drain", process)
    connection = connect(spec, where, clock=now, rng=rng)
    # These operations are not part of the load, so measures leave them out.
    stage.steps_recorded, repeats = True, 0
    try:
        while repeats < _REPEATS and now() <= deadline:
            operation = Recorded(-1, process, name, consumer.args, now(), now(), means=means)
            stage.history.begin(operation)
            complete_operation(operation, await connection.invoke(name, consumer.args), stage)
            messages = delivered_messages(operation) if operation.outcome is Outcome.OK else []
            if not messages:
                return
            repeats = repeats + 1 if seen.issuperset(messages) else 0
            seen.update(messages)
    finally:
        await connection.close()

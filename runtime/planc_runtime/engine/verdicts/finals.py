"""The final reads: what is left of every key that was written, after everything was mended.

Could not read is not lost. So before the reads a probe write must be acknowledged and read back: a
cluster that does not serve at all is unavailable, and nothing is said about its data. One that goes
on to acknowledge and to answer, but never with what it was told, does serve: it loses.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from planc_runtime.checkers.order import changed_nothing
from planc_runtime.checkers.values import canonical
from planc_runtime.clients.connect import connect
from planc_runtime.engine.absences import found_nothing
from planc_runtime.engine.changes import close
from planc_runtime.engine.load import client_spec, endpoints, served_by
from planc_runtime.history.history import History
from planc_runtime.history.judged import judged_operation
from planc_runtime.history.operation import Operation as Recorded
from planc_runtime.plan.nouns import Client, Operation, Workload
from planc_runtime.protocols.client import Connection
from planc_runtime.protocols.outcome import Outcome

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

PATIENCE = 15.0
"""Seconds in which a mended cluster must serve again."""
PAUSE = 0.1
PROBE = "planc-probe"
_STORES = frozenset({"write", "cas", "append"})
_KEPT = _STORES | {"delete", "add", "remove"}
"""Changes of which a final read tells whether they were kept."""


async def read_finals(stage: Stage, *, each_node: bool = False) -> str | None:
    """Read every key that was written, perhaps from each node; return why not, or None.

    Keys that could not be read are recorded as unread: the checker leaves them open.
    """
    workloads = _driven(stage)
    if not workloads:
        return "no workload was run"
    for workload in workloads:
        read = _called(workload.client, "read")
        if read is None:
            return f"client {workload.client.name} has no `read`, so nothing can be read back"
        if len(read.parameters) > 1:
            return f"`{read.name}` wants more than a key, so nothing can be read back"
        unavailable = await _read_workload(workload, stage, each_node=each_node)
        if unavailable is not None:
            return unavailable
    return None


async def read_called(stage: Stage) -> list[History]:
    """Read back the keys that only calls wrote; return their history, one for each cluster."""
    found = []
    for cluster, called in list(stage.called.items()):
        loads = [each for each in _driven(stage) if each.on.name == cluster]
        changes = [judged_operation(each) for each in called.history]
        others = {
            canonical(key) for each in loads for args in _written(each, stage) for key in args
        }
        # What a counter or a queue holds in the end is for other properties.
        others |= {canonical(o.key) for o in changes if o.f not in _KEPT and o.f != "watch"}
        readers = {
            canonical(o.key): client
            for o, client in zip(changes, called.clients, strict=True)
            if _keyed_read(client)
        }
        # Members and users are added and deleted too, by clients that read nothing.
        data = readers.keys() | {canonical(o.key) for o in changes if o.f in _STORES}
        judged = data - others
        last = {
            canonical(o.key): o
            for o in changes
            if o.outcome is Outcome.OK
            and o.f in _KEPT - {"remove"}
            and not changed_nothing(o)
            and canonical(o.key) in judged
        }
        history = History([replace(o) for o in changes if canonical(o.key) in last])
        for index, operation in enumerate(history):
            operation.index = index
        history.columns.events = called.history.columns.events
        deadline = stage.world.now() + PATIENCE
        for key, write in last.items():
            if key in readers:
                await _read_back(write, readers[key], cluster, history, deadline, stage)
        found += [history] if last else []
    return found


async def _read_back(
    write: Recorded, client: Client, cluster: str, history: History, deadline: float, stage: Stage
) -> None:
    """Read a key by a client that changed it, first at the node that acknowledged it."""
    read = _keyed_read(client)
    assert read is not None
    nodes = stage.nodes_of(cluster)
    where = endpoints(client, served_by(client, nodes) or nodes, stage)
    ordered = sorted(where, key=lambda each: each.node != write.node)
    rng = stage.rng("final reads of calls", write.index)
    connection = connect(client_spec(client, stage), ordered, clock=stage.world.now, rng=rng)
    try:
        while True:
            now = stage.world.now()
            operation = history.begin(Recorded(-1, -1, "final_read", (write.key,), now, now))
            reply = await connection.invoke(read.name, (write.key,))
            absent = found_nothing(client, read.name, reply)
            close(operation, stage.absences.interpreted(client, read.name, reply), stage, history)
            if absent or reply.outcome is Outcome.OK or stage.world.now() >= deadline:
                return
            await asyncio.sleep(PAUSE)
    finally:
        await connection.close()


def _called(client: Client, verb: str) -> Operation | None:
    """Return the client's operation of that meaning, the one of that very name first."""
    declared = client.operations
    found = [each for each in declared.values() if each.meaning.verb == verb]
    return next((each for each in found if each.name == verb), found[0] if found else None)


def _keyed_read(client: Client) -> Operation | None:
    read = _called(client, "read")
    return read if read is not None and len(read.parameters) == 1 else None


def _driven(stage: Stage) -> list[Workload]:
    return list({w.name: w for w in stage.workloads}.values())


async def _read_workload(workload: Workload, stage: Stage, *, each_node: bool) -> str | None:
    client = client_spec(workload.client, stage)
    nodes = stage.nodes_of(workload.on.name)
    where = endpoints(workload.client, served_by(workload.client, nodes) or nodes, stage)
    rng = stage.rng("final reads", workload.name)
    connection = connect(client, where, clock=stage.world.now, rng=rng)
    process = next(stage.processes)
    read = _called(workload.client, "read")
    assert read is not None
    try:
        if silence := await _silence(workload, connection, stage):
            return f"the cluster {workload.on.name} did not serve again {silence}"
        written = _written(workload, stage)
        if not each_node:
            await _read_all(read.name, written, connection, stage, process)
    finally:
        await connection.close()
    for endpoint in where if each_node else ():
        alone = connect(client, [endpoint], clock=stage.world.now, rng=rng)
        try:
            await _read_all(read.name, written, alone, stage, process, endpoint.node)
        finally:
            await alone.close()
    return None


def _written(workload: Workload, stage: Stage) -> list[tuple[Any, ...]]:
    """Return the arguments of one read for each key that was written, in order of first writing."""
    read = _called(workload.client, "read")
    if read is None or not read.parameters:
        return [()]
    reads = {name for name, o in workload.client.operations.items() if o.meaning.verb == "read"}
    writes = [
        o for o in stage.history.of_workload(workload.name) if o.f not in reads and o.workload
    ]
    return list(dict.fromkeys((operation.key,) for operation in writes if operation.args))


async def _silence(workload: Workload, connection: Connection, stage: Stage) -> str:
    """Wait until the cluster serves; say what it answered instead, or nothing."""
    write, read = _called(workload.client, "write"), _called(workload.client, "read")
    if write is None or read is None:
        return ""
    if len(write.parameters) != 2 or len(read.parameters) != 1:
        return ""
    deadline = stage.world.now() + PATIENCE
    number, trouble = 0, ""
    while stage.world.now() < deadline:
        number += 1
        # An interface may take texts only, or numbers only: the one, then the other.
        value = f"probe-{number}" if number % 2 else number
        pair = (PROBE, value) if write.meaning.in_order else (value, PROBE)
        asked, reply = write, await connection.invoke(write.name, pair)
        if reply.outcome is Outcome.OK:
            asked, reply = read, await connection.invoke(read.name, (PROBE,))
            if reply.outcome is Outcome.OK and canonical(reply.value) == canonical(value):
                return ""
        answered = reply.outcome is Outcome.OK
        trouble = "" if answered else f"`{asked.name}` ended with {reply.error or 'a refusal'}"
        await asyncio.sleep(PAUSE)
    return trouble and f"within {PATIENCE:g} s: {trouble}"


async def _read_all(
    name: str,
    written: Sequence[tuple[Any, ...]],
    connection: Connection,
    stage: Stage,
    process: int,
    node: str | None = None,
) -> None:
    """Read every key. Who kept silent once is asked for the rest, but not waited for."""
    patience = PATIENCE
    for args in written:
        answered = await _read(name, args, connection, stage, process, patience, node)
        patience = PATIENCE if answered else 0.0


async def _read(
    name: str,
    args: Sequence[Any],
    connection: Connection,
    stage: Stage,
    process: int,
    patience: float,
    node: str | None,
) -> bool:
    """Read one key until it is answered, and record each try; `node` is the one asked."""
    deadline = stage.world.now() + patience
    while True:
        now = stage.world.now()
        operation = Recorded(-1, process, "final_read", tuple(args), now, now)
        stage.history.begin(operation)
        close(operation, await connection.invoke(name, args), stage)
        operation.node = operation.node or node
        answered = operation.outcome is Outcome.OK
        if answered or stage.world.now() >= deadline:
            return answered
        await asyncio.sleep(PAUSE)

"""Reader that reads back every written key after all faults have healed, to detect lost writes.

An unreadable key is not a lost write. A probe write must therefore be acknowledged and read back
first: a cluster that does not serve at all is unavailable, and its data is not checked. A cluster
that acknowledges the probe but never returns it does serve, and is losing writes.
"""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Hashable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.counter_bounds import COUNTS
from planc_runtime.checkers.realtime_order import changed_nothing
from planc_runtime.clients.connect import connect
from planc_runtime.clients.spec import Endpoint
from planc_runtime.engine.clients.call_recording import complete_operation
from planc_runtime.engine.clients.factory import ClientFactory, may_choose_node
from planc_runtime.engine.clients.not_found_tracker import AbsentKeys, is_not_found
from planc_runtime.engine.loads.key_reservation_policy import (
    ReservedKeys,
    is_reserved,
    operation_of,
)
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.state.version_switches import is_at_least
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation as Recorded
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.client import Connection
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import KEY_MISSING, ReplyClass
from planc_runtime.plan.entities import Client, Operation, Workload
from planc_vocabulary.additions import Added
from planc_vocabulary.cluster_tag import ClusterTag
from planc_vocabulary.simulator_versions import BOTH_SIDES

RECOVERY_TIMEOUT = 15.0
"""Seconds in which a healed cluster must serve again."""
_SILENCE_TIMEOUT = 5.0
"""Further seconds without an answer after which the remaining keys stay unread."""
PAUSE = 0.1
PROBE = "planc-probe"
_NOT_AWAITED = "since an earlier check, and the wait ended early, because the scenario has failed"
_STORING_VERBS = frozenset({"write", "cas", "append"})
_VERIFIABLE = _STORING_VERBS | COUNTS | {"delete", "add", "remove"}
"""The changes whose persistence a final read can verify."""
_Arguments = tuple[Any, ...]


@dataclass(frozen=True, slots=True)
class FinalReads:
    """Reader of the data that loads and calls have written."""

    config: ScenarioConfig
    world: World
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    client_factory: ClientFactory
    absent_keys: AbsentKeys
    reserved_keys: ReservedKeys

    async def read_finals(self, *, each_node: bool = False) -> str | None:
        """Read every written key, optionally from each node. Return the obstacle, or None.

        Keys that could not be read are recorded as unread, and the checker leaves them undecided.
        """
        reasons = [] if self.phases.workloads else ["no workload was run"]
        unavailable: set[tuple[str, Client]] = set()
        for workload in self._executed_workloads():
            reader = self._reader(workload)
            if reader is None:
                reasons.append(_unreadable(workload.client))
                continue
            if (workload.on.name, reader.client) in unavailable:
                continue
            probe = await self._probe(workload, reader)
            if probe.error:
                reasons.append(f"the cluster {workload.on.name} did not serve again {probe.error}")
                unavailable.add((workload.on.name, reader.client))
                continue
            written = self._written(workload)
            for node in [each.node for each in reader.endpoints] if each_node else [None]:
                await reader.beginning_at(probe.node).read(written, node)
            if not probe.read_back:
                self._void_reserved_reads(workload)
        return reasons[0] if reasons else None

    async def _probe(self, workload: Workload, reader: _Reader) -> _Probe:
        """Wait until a cluster serves. A scenario that has failed waits only once for an outage."""
        if self.reserved_keys.has_fixed_keys(workload):
            return _Probe()
        cluster, began = workload.on.name, self.phases.now()
        # A simulation waits for free, and its seeds must keep their histories.
        is_repeat = self.world.real_time and self.phases.waited_in_vain(cluster) > 0
        probe = await reader.probe(is_awaited=not (is_repeat and self.recorder.is_decided))
        if probe.error:
            self.phases.add_vain_wait(cluster, began)
        else:
            self.phases.vain_waits.pop(cluster, None)
        return probe

    async def read_finals_of_calls(self, *, each_node: bool) -> None:
        """In a scenario without a load, read every key that calls changed into its history."""
        for reader, written in self._call_readers():
            for node in [each.node for each in reader.endpoints] if each_node else [None]:
                await reader.read(written, node)

    async def read_survivors(self, retry_for: float) -> None:
        """Read the data that should have survived the faults: a load's reserved keys, or else all
        keys.
        """
        for workload in self._executed_workloads():
            if (reader := self._reader(workload)) is None:
                continue
            written, first = self._written(workload), self.reserved_keys.first_reserved(workload)
            reserved = [args for args in written if args and is_reserved(args[0], first)]
            found = await reader.read(reserved or written, retry_for=retry_for)
            if reserved and not found and not (await reader.probe(retry_for)).read_back:
                self._void_reserved_reads(workload)

    async def read_again(self, keys: Collection[Hashable] | None) -> None:
        """Repeat the final reads of some keys or of all, each at the node that answered it."""
        answered = [
            o for o in self.oplog.history if o.f == "final_read" and o.outcome is Outcome.OK
        ]
        for reader, arguments in self.readers():
            written = {canonical(args[0] if args else None): args for args in arguments}
            own = [o for o in answered if o.cluster == reader.cluster_tag.name]
            asked = {(canonical(o.key), o.node) for o in own}
            for node in dict.fromkeys(o.node for o in own):
                wanted = [
                    args
                    for key, args in written.items()
                    if (key, node) in asked and (keys is None or key is None or key in keys)
                ]
                await reader.read(wanted, node, retry_for=0.0)

    def readers(self) -> Iterator[tuple[_Reader, list[_Arguments]]]:
        """Yield each reader of the main history, with the arguments for the written keys."""
        for workload in self._executed_workloads():
            if (reader := self._reader(workload)) is not None:
                yield reader, self._written(workload)
        yield from self._call_readers()

    def _reader(self, workload: Workload) -> _Reader | None:
        client = self.reserved_keys.reader_of(workload)
        if client is None:
            return None
        stream = ("final reads", workload.name)
        return self._reader_on(workload.on.name, client, self.oplog.history, stream)

    def _reader_on(
        self, cluster: str, client: Client, history: History, stream: tuple[Any, ...]
    ) -> _Reader:
        return _Reader(
            self.config,
            self.world,
            self.oplog,
            self.client_factory,
            self.absent_keys,
            client,
            self.client_factory.topology.tag_of(cluster),
            self.client_factory.endpoints_of(client, cluster),
            history,
            stream,
        )

    def _call_readers(self) -> Iterator[tuple[_Reader, list[_Arguments]]]:
        """Yield a reader for each client and the keys that it changed, if there was no load."""
        for cluster, call_history in (
            () if self.phases.workloads else self.oplog.call_histories.items()
        ):
            written: dict[Client, dict[Hashable, _Arguments]] = {}
            for call, client in zip(
                map(normalize_operation, call_history.history), call_history.clients, strict=True
            ):
                if call.f in _VERIFIABLE and keyed_read(client):
                    written.setdefault(client, {})[canonical(call.key)] = (call.key,)
            for client, keys in written.items():
                stream = ("final reads", client.name)
                reader = self._reader_on(cluster, client, self.oplog.history, stream)
                yield reader, list(keys.values())

    def _void_reserved_reads(self, workload: Workload) -> None:
        """Void the final reads of reserved keys where the store has never held any undeclared key.

        An `update` of a row that does not exist is acknowledged, and is no lost write.
        """
        first = self.reserved_keys.first_reserved(workload)
        finals = self.oplog.history.of_workload(workload.name).of_operation("final_read")
        reads = [o for o in finals if is_reserved(o.key, first)]
        if not any(self._was_written(read) for read in reads):
            for read in reads:
                read.outcome, read.error_class = Outcome.FAIL, ReplyClass.VOID
                read.error = "the store keeps only the keys that it was set up with"

    def _was_written(self, read: Recorded) -> bool:
        found = canonical(read.value)
        writes = (o for o in self.oplog.history if o.workload and o.key == read.key)
        return found is not None and any(found in map(canonical, o.args) for o in writes)

    def _executed_workloads(self) -> list[Workload]:
        return list({w.name: w for w in self.phases.workloads}.values())

    def _written(self, workload: Workload) -> list[_Arguments]:
        """Return the read arguments for each written key, in the order of first writes."""
        client = self.reserved_keys.reader_of(workload)
        if client is None or keyed_read(client) is None:
            return [()]
        reads = {name for name, o in workload.client.operations.items() if o.meaning.verb == "read"}
        writes = (o for o in self.oplog.history if o.workload == workload.name and o.f not in reads)
        return list(dict.fromkeys((operation.key,) for operation in writes if operation.args))

    async def read_called(self, turn: int | None = None) -> list[History]:
        """Read back the keys that only calls wrote; return their history, one for each cluster.

        A `turn` of a confirmation selects the node, and makes only one attempt.
        """
        found = []
        for cluster, call_history in list(self.oplog.call_histories.items()):
            loads = [each for each in self._executed_workloads() if each.on.name == cluster]
            calls = [normalize_operation(each) for each in call_history.history]
            others = {
                canonical(key) for each in loads for args in self._written(each) for key in args
            }
            # Other properties check the final state of queues and locks.
            others |= {
                canonical(o.key) for o in calls if o.f not in _VERIFIABLE | {"watch", "read"}
            }
            readers = {
                canonical(o.key): client
                for o, client in zip(calls, call_history.clients, strict=True)
                if o.f != "read" and keyed_read(client)
            }
            # Members and users are added and deleted too, by clients that read nothing.
            data = readers.keys() | {canonical(o.key) for o in calls if o.f in _STORING_VERBS}
            checked = data - others
            last = {
                canonical(o.key): o
                for o in calls
                if o.outcome is Outcome.OK
                and o.f in _VERIFIABLE - {"remove"}
                and not changed_nothing(o)
                and canonical(o.key) in checked
            }
            # Ignore reads by other clients, for which the same key may name a different object.
            history = History(
                [
                    replace(o)
                    for o, client in zip(calls, call_history.clients, strict=True)
                    if canonical(o.key) in last
                    and (o.f != "read" or readers.get(canonical(o.key)) is client)
                ]
            )
            for index, operation in enumerate(history):
                operation.index = index
            history.columns.events = call_history.history.columns.events
            deadline = self.phases.now() + RECOVERY_TIMEOUT
            probed: set[Client] = set()
            for key, write in last.items():
                if key in readers:
                    stream = ("final reads of calls", write.index)
                    reader = self._reader_on(cluster, readers[key], history, stream)
                    reader = reader.beginning_at(write.node)
                    if turn is not None:
                        nodes = reader.replicas
                        node = nodes[turn % len(nodes)] if nodes else None
                        await reader.read([(write.key,)], node, retry_for=0.0)
                        continue
                    await reader.read([(write.key,)], retry_for=deadline - self.phases.now())
                    # A 404 shows a loss only if the read can find keys, which the probe tests.
                    unproven = (
                        history.operations[-1].reply_class in KEY_MISSING
                        and reader.client not in probed
                    )
                    if unproven:
                        probed.add(reader.client)
                        await reader.probe(_SILENCE_TIMEOUT)
                        await reader.read([(write.key,)], retry_for=0.0)
            found += [history] if last else []
        return found


class _Probe(NamedTuple):
    read_back: bool = True
    error: str = ""
    """The reason why the cluster does not serve. Empty if it does."""
    node: str | None = None
    """The node that answered last."""


@dataclass(frozen=True, slots=True)
class _Reader:
    """Reader that makes final reads with one client on one cluster and records them in a
    history.
    """

    config: ScenarioConfig
    world: World
    oplog: OperationLog
    client_factory: ClientFactory
    absent_keys: AbsentKeys
    client: Client
    cluster_tag: ClusterTag
    endpoints: Sequence[Endpoint]
    history: History
    stream: tuple[Any, ...]
    """The name of its random stream."""

    @property
    def replicas(self) -> list[str]:
        """The nodes at which the client may read, or none if it has to find a certain one."""
        if not may_choose_node(self.client):
            return []
        nodes = self.client_factory.topology.nodes_of(self.cluster_tag.name or "")
        running = {node.name for node in nodes if node.running}
        usable = (each for each in self.endpoints if not (each.is_replica and each.is_replica()))
        return [each.node for each in usable if each.node in running]

    def beginning_at(self, node: str | None) -> _Reader:
        """Return a reader that tries a given node first."""
        return replace(self, endpoints=sorted(self.endpoints, key=lambda each: each.node != node))

    def _connect(self, node: str | None = None) -> Connection:
        endpoints = [each for each in self.endpoints if each.node == node] or self.endpoints
        spec, rng = self.client_factory.client_spec(self.client), self.config.rng(*self.stream)
        if spec.route == "each" and node is None and is_at_least(BOTH_SIDES, self.config):
            # That route resends nothing, so a write and its read could never both find a leader.
            spec = replace(spec, route="any")
        return connect(spec, endpoints, clock=self.world.now, rng=rng)

    def _past(self, node: str | None) -> _Reader | None:
        """Return a reader that leaves a node which keeps refusing, as a follower may do forever."""
        names = [each.node for each in self.endpoints]
        is_stuck = self.client_factory.client_spec(self.client).route == "sticky"
        if is_stuck and node in names and len(names) > 1 and is_at_least(BOTH_SIDES, self.config):
            start = names.index(node) + 1
            return replace(self, endpoints=[*self.endpoints[start:], *self.endpoints[:start]])
        return None

    @property
    def _why_in_vain(self) -> str:
        topology = self.client_factory.topology
        return topology.all_dead(topology.clusters.get(self.cluster_tag.name or "", ()))

    async def probe(
        self, retry_for: float = RECOVERY_TIMEOUT, *, is_awaited: bool = True
    ) -> _Probe:
        """Wait until the cluster acknowledges a write and returns it."""
        write, read = operation_of(self.client, "write"), keyed_read(self.client)
        if write is None or read is None or len(write.parameters) != 2:
            return _Probe()
        now, absences = self.world.now, self.absent_keys
        deadline, number, error, node = now() + retry_for, 0, "", None
        connection = self._connect()
        try:
            while now() < deadline:
                number += 1
                # An interface may accept only strings or only numbers, so the probe alternates.
                value = f"probe-{number}" if number % 2 else number
                pair = (PROBE, value) if write.meaning.in_order else (value, PROBE)
                self.config.added[Added.PROBE_WRITE] += 1
                asked, reply = write, await connection.invoke(write.name, pair)
                if reply.succeeded:
                    self.config.added[Added.PROBE_READ] += 1
                    asked, reply = read, await connection.invoke(read.name, (PROBE,))
                    reply = absences.interpreted(self.client, read.name, reply)
                    if reply.outcome is Outcome.OK and canonical(reply.value) == canonical(value):
                        return _Probe(node=reply.node)
                is_repeat, node = bool(error) and reply.node == node, reply.node
                ending = f"`{asked.name}` ended with {reply.error or 'a refusal'}"
                error = "" if reply.succeeded else f"within {retry_for:g} s: {ending}"
                if error and (dead := self._why_in_vain):
                    return _Probe(False, f"because {dead}: {ending}", node)
                # The first two values are of different types.
                if error and not is_awaited and number > 1:
                    return _Probe(False, f"{_NOT_AWAITED}: {ending}", node)
                if error and is_repeat and (following := self._past(node)):
                    await connection.close()
                    connection = following._connect()
                await asyncio.sleep(PAUSE)
        finally:
            await connection.close()
        return _Probe(False, error, node)

    async def read(
        self,
        keys: Sequence[_Arguments],
        node: str | None = None,
        retry_for: float = RECOVERY_TIMEOUT,
    ) -> bool:
        """Read keys from one node or from any, and return whether any key had a value.

        After one failed key the remaining keys are tried without retries, and only for a limited
        time. If any node may answer, the others are tried when the first key has failed.
        """
        if not keys:
            return False
        process, found, wait = next(self.oplog.processes), False, retry_for
        connection, now = self._connect(node), self.world.now
        answered, other_nodes = now(), 0 if node else len(self.endpoints) - 1
        try:
            for args in keys:
                # The wait comes first, because a node that is still starting may have lost data.
                last = await self._read(connection, args, process, wait, node)
                while other_nodes and _is_unread(last) and (following := self._past(last.node)):
                    await connection.close()
                    connection, other_nodes = following._connect(), other_nodes - 1
                    last = await self._read(connection, args, process, 0.0, node)
                other_nodes = 0
                wait, answered = (
                    (retry_for, now()) if last.outcome is Outcome.OK else (0.0, answered)
                )
                if now() - answered > retry_for + _SILENCE_TIMEOUT:
                    break
                found = found or last.value is not None
        finally:
            await connection.close()
        return found

    async def _read(
        self, connection: Connection, args: _Arguments, process: int, wait: float, node: str | None
    ) -> Recorded:
        """Read one key until it succeeds or time runs out. Record each attempt and return the
        last.
        """
        read = operation_of(self.client, "read")
        assert read is not None
        deadline = self.world.now() + wait
        while True:
            now = self.world.now()
            operation = self.history.begin(Recorded(-1, process, "final_read", args, now, now))
            operation.cluster_tag = self.cluster_tag
            self.config.added[Added.FINAL_READ] += 1
            reply = await connection.invoke(read.name, args)
            absent = is_not_found(self.client, read.name, reply)
            reply = self.absent_keys.interpreted(self.client, read.name, reply)
            complete_operation(operation, reply, self.world, self.oplog, self.history)
            operation.node = operation.node or node
            is_over = self.world.now() >= deadline or self._why_in_vain
            if absent or operation.outcome is Outcome.OK or is_over:
                return operation
            await asyncio.sleep(PAUSE)


def _is_unread(read: Recorded) -> bool:
    return read.outcome is not Outcome.OK and read.reply_class not in KEY_MISSING


def _unreadable(client: Client) -> str:
    read = operation_of(client, "read")
    if read is None:
        return f"client {client.name} has no `read`, so nothing can be read back"
    return f"`{read.name}` takes more than a key, so nothing can be read back"


def keyed_read(client: Client) -> Operation | None:
    read = operation_of(client, "read")
    return read if read is not None and len(read.parameters) == 1 else None

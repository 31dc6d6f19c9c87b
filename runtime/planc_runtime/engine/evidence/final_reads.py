"""Reader that reads back every written key after all faults have healed, to detect lost writes.

An unreadable key is not a lost write. A probe write must therefore be acknowledged and read back
first: a cluster that does not serve at all is unavailable, and its data is not checked. A cluster
that acknowledges the probe but never returns it does serve, and is losing writes.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Container, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.counter_bounds import COUNTS
from planc_runtime.checkers.realtime_order import changed_nothing
from planc_runtime.engine.clients.answers import is_read_only
from planc_runtime.engine.clients.factory import ClientFactory, served_by
from planc_runtime.engine.clients.not_found_tracker import AbsentKeys
from planc_runtime.engine.clients.routes import Route, nodes_of_loads
from planc_runtime.engine.evidence.key_reader import (
    RECOVERY_TIMEOUT,
    SILENCE_TIMEOUT,
    Arguments,
    KeyReader,
    Lag,
    Probe,
    RetryTime,
)
from planc_runtime.engine.loads.key_reservation_policy import (
    ReservedKeys,
    is_reserved,
    keyed_read,
    operation_of,
    sends,
)
from planc_runtime.engine.overload.patience import PATIENCE
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.retries import Retries
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation as Recorded
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import KEY_MISSING, ReplyClass
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_vocabulary.additions import Added
from planc_vocabulary.operation_verbs import LOCAL_READ, OWNERS, STEPS
lazy from planc_runtime.engine.evidence.refusing_followers import leader_if_followers_refuse
lazy from planc_runtime.engine.evidence.replica_reads import ReplicaReads

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.shards.lookups import Lookups

_STORING_VERBS = frozenset({"write", "cas", "append"})
_VERIFIABLE = _STORING_VERBS | COUNTS | {"delete", "add", "remove"}
"""The changes whose persistence a final read can verify."""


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
    faults: ActiveFaults
    retries: Retries
    lookups: Callable[[], Lookups]
    probe_lags: list[Lag] = field(default_factory=list)
    """What the probes have waited out since the plan last changed the system."""
    replica_doubts: list[str] = field(default_factory=list)
    """The replicas that should have answered the latest final reads, and did not."""
    replaced_primaries: dict[str | None, set[str]] = field(default_factory=lambda: defaultdict(set))
    """For each cluster, the old primaries whose data was not checked."""
    _retry_times: dict[float, RetryTime] = field(default_factory=dict)
    """One for all reads after each load or fault."""

    async def read_finals(self, *, each_node: bool = False) -> str | None:
        """Read every written key, optionally from each node. Return the obstacle, or None.

        Keys that could not be read are recorded as unread, and the checker leaves them undecided.
        """
        reasons = [] if self.phases.workloads else ["no workload was run"]
        unavailable: set[tuple[str, Client]] = set()
        self.replica_doubts.clear()
        for workload in self._executed_workloads():
            reader = self._reader(workload)
            if reader is None:
                if not self._has_nothing_to_lose(workload):
                    reasons.append(_unreadable(workload.client))
                continue
            if (workload.on.name, reader.client) in unavailable:
                continue
            probe = await self._probe(workload, reader)
            if probe.error:
                reasons.append(f"the cluster {workload.on.name} did not serve again {probe.error}")
                unavailable.add((workload.on.name, reader.client))
                continue
            written, first = self._written(workload), len(self.oplog.history)
            optional = self._never_acknowledged(workload, written)
            written = [*dict.fromkeys((*written, *self._written_by_calls(workload)))]
            server = probe.node or self._known_server(workload, reader)
            if each_node:
                await self._read_at_each_node(reader, written, optional)
            else:
                await reader.beginning_at(server).read_when_served(written, optional=optional)
                await self._read_each_replica(reader, self.oplog.history.operations[first:])
            if not probe.read_back:
                self._void_reserved_reads(workload)
        return reasons[0] if reasons else None

    def _known_server(self, workload: Workload, reader: KeyReader) -> str | None:
        """Return the node at which to begin, if the others are known to refuse reads."""
        # The only client of a short load may never have asked a follower, but another load has.
        names = {e.name for e in self.phases.workloads if e.client is workload.client}
        own = (each for each in self.oplog.history if each.workload in names)
        load = (each for each in own if each.cluster in (None, workload.on.name))
        faults = (each.record for each in self.faults.all)
        return leader_if_followers_refuse(load, reader.endpoints, faults)

    def _has_nothing_to_lose(self, workload: Workload) -> bool:
        sent = {o.f for o in self.oplog.history if o.workload == workload.name}
        own = sent & workload.client.operations.keys()
        return bool(own) and all(is_read_only(workload.client, each) for each in own)

    async def _read_each_replica(self, reader: KeyReader, reference: Sequence[Recorded]) -> None:
        cluster, behind = reader.cluster_tag.name or "", list[str]()
        if OWNERS in reader.client.operations:
            keys = [each.key for each in reference if isinstance(each.key, str | int)]
            behind = await self.lookups().ownership.clusters_behind(cluster, keys)
        if len(reader.endpoints) > 1:
            await self._compare_replicas(replace(reader, is_of_routers=bool(behind)), reference)
        for each in behind:
            await self._read_behind(reader, each, reference)

    async def _read_behind(
        self, routers: KeyReader, cluster: str, reference: Sequence[Recorded]
    ) -> None:
        """Ask the owners in another cluster for their copies. They count as the routers' data."""
        client, nodes = routers.client, self.client_factory.topology.nodes_of(cluster)
        if routers.local_read is None or not served_by(client, nodes):
            self.recorder.remark(
                f"the data of the single nodes of {cluster} was not checked, because the client "
                f"{client.name} has no `{LOCAL_READ}` for their port"
            )
            return
        reader = self._reader_on(cluster, client, History(), routers.stream)
        via = routers.cluster_tag.name or ""
        await self._compare_replicas(replace(reader, is_sharded=True, routers=via), reference)
        for read in reader.history:
            own = replace(read, node=read.display_node, cluster=via, displays_cluster=False)
            own.ended = -1
            routers.history.end(routers.history.begin(own))

    async def _compare_replicas(self, reader: KeyReader, reference: Sequence[Recorded]) -> None:
        faults = [each.record for each in self.faults.all]
        replicas = ReplicaReads(reader, faults, self.phases, self.lookups().ownership)
        report = await replicas.compare_with(reference)
        self.recorder.remark(*report.remarks)
        self.replica_doubts.extend(report.doubts)
        self.replaced_primaries[reader.cluster_tag.name].update(report.replaced)

    async def _read_at_each_node(
        self, reader: KeyReader, written: Sequence[Arguments], optional: Container[Arguments] = ()
    ) -> None:
        """Read each key at each node that must have it."""
        cluster, due = reader.cluster_tag.name or "", None
        if len(reader.endpoints) > 1 and (
            self.config.added[Added.RESENT] or self.lookups().ownership.is_announced(cluster)
        ):
            due = await reader.keys_at_nodes(self.lookups().ownership, written)
        reader = replace(reader, is_sharded=due is not None)
        for node in (each.node for each in reader.endpoints):
            await reader.read(written if due is None else due[node], node, optional=optional)

    def _never_acknowledged(self, workload: Workload, keys: Sequence[Arguments]) -> set[Arguments]:
        """Return the keys that may not exist, so that no retry would make them readable."""
        own = self.oplog.history.of_workload(workload.name)
        acknowledged = (each for each in own if each.succeeded)
        known = {canonical(key) for each in acknowledged for key in _changed_keys(each)}
        return {args for args in keys if args and canonical(args[0]) not in known}

    def _retry_time(self) -> RetryTime:
        return self._retry_times.setdefault(self.phases.last_change, RetryTime())

    async def _probe(self, workload: Workload, reader: KeyReader) -> Probe:
        """Wait until a cluster serves. A scenario that has failed waits only once for an outage."""
        if self.reserved_keys.has_fixed_keys(workload):
            return Probe()
        cluster, began = workload.on.name, self.phases.now()
        is_repeat = self.phases.waited_in_vain(cluster) > 0
        retry_for = RECOVERY_TIMEOUT if is_repeat else PATIENCE
        probe = await reader.probe(
            retry_for, is_awaited=not (is_repeat and self.recorder.is_decided)
        )
        if probe.error:
            self.phases.add_vain_wait(cluster, began)
        else:
            self.phases.vain_waits.pop(cluster, None)
        self._record_lag(probe)
        return probe

    def _record_lag(self, probe: Probe) -> None:
        if probe.lag is not None:
            self.probe_lags.append(probe.lag)

    async def read_finals_of_calls(self, *, each_node: bool) -> None:
        """In a scenario without a load, read every key that calls changed into its history."""
        for reader, written in self._call_readers():
            first = len(self.oplog.history)
            if each_node:
                await self._read_at_each_node(reader, written)
            else:
                await reader.read_when_served(written)
                await self._read_each_replica(reader, self.oplog.history.operations[first:])

    async def read_survivors(
        self, unread: Collection[Hashable], retry_for: float, *, spans_restart: bool
    ) -> None:
        """Read the keys that are `unread`.

        With `spans_restart`, also read the reserved keys of each load, or all if it has none.
        """
        for workload in self._executed_workloads():
            if (reader := self._reader(workload)) is None:
                continue
            written, first = self._written(workload), self.reserved_keys.first_reserved(workload)
            reserved = [args for args in written if args and is_reserved(args[0], first)]
            needed = set(reserved or written) if spans_restart else set()
            wanted = [args for args in written if args in needed or _key_of(args) in unread]
            start = len(self.oplog.history)
            await reader.read(wanted, retry_for=retry_for)
            reads = self.oplog.history.operations[start:]
            if (
                _finds_no_reserved_key(reads, first)
                and not (await reader.probe(retry_for)).read_back
            ):
                self._void_reserved_reads(workload)
        for reader, written in self._call_readers():
            wanted = [args for args in written if _key_of(args) in unread]
            await reader.read(wanted, retry_for=retry_for)

    async def read_again(self, keys: Collection[Hashable] | None) -> None:
        """Repeat the final reads of some keys or of all, each at the node that answered it."""
        answered = [
            o for o in self.oplog.history if o.f == "final_read" and o.outcome is Outcome.OK
        ]
        for reader, arguments in self.readers():
            written = {_key_of(args): args for args in arguments}
            own = [o for o in answered if o.cluster == reader.cluster_tag.name]
            asked = {(canonical(o.key), o.node) for o in own}
            for node in dict.fromkeys(o.node for o in own):
                wanted = [
                    args
                    for key, args in written.items()
                    if (key, node) in asked and (keys is None or key is None or key in keys)
                ]
                await reader.read(wanted, node, retry_for=0.0)

    def readers(self) -> Iterator[tuple[KeyReader, list[Arguments]]]:
        """Yield each reader of the main history, with the arguments for the written keys."""
        for workload in self._executed_workloads():
            if (reader := self._reader(workload)) is not None:
                yield reader, self._written(workload)
        yield from self._call_readers()

    def _reading_client(self, workload: Workload) -> Client | None:
        own = workload.client if sends(workload, "txn") else None
        return self.reserved_keys.reader_of(workload) or own

    def _reader(self, workload: Workload) -> KeyReader | None:
        client = self._reading_client(workload)
        if client is None:
            return None
        stream = ("final reads", workload.name)
        reader = self._reader_on(workload.on.name, client, self.oplog.history, stream)
        nodes, is_unused = nodes_of_loads(workload, self.phases), self._reads_otherwise(reader)
        route = replace(reader.route, nodes=nodes, is_unused=is_unused)
        return replace(reader, route=route, workload=workload.name)

    def _reads_otherwise(self, reader: KeyReader) -> bool:
        """Return whether the loads of a reader's client send reads, but never the reader's own."""
        reads = {k for k, each in reader.client.operations.items() if each.meaning.verb == "read"}
        if len(reads) < 2:
            return False
        loads = {each.name for each in self.phases.workloads if each.client is reader.client}
        sent = reads & {o.f for o in self.oplog.history if o.workload in loads}
        return bool(sent) and reader.read_operation.name not in sent

    def _reader_on(
        self, cluster: str, client: Client, history: History, stream: tuple[Any, ...]
    ) -> KeyReader:
        endpoints = self.client_factory.endpoints_of(client, cluster)
        loads = [e for e in self.phases.workloads if e.client is client and e.on.name == cluster]
        limits = [nodes_of_loads(each, self.phases) for each in loads]
        nodes = set[str]().union(*limits) if all(limits) else set()
        return KeyReader(
            self.config,
            self.world,
            self.oplog,
            self.client_factory,
            self.absent_keys,
            client,
            self.client_factory.topology.tag_of(cluster),
            endpoints,
            history,
            stream,
            self.retries,
            self._retry_time(),
            Route(client, endpoints, nodes),
            "",
            is_sharded=len(endpoints) > 1 and bool(self.lookups().ownership.shards(cluster)),
        )

    def _call_readers(self) -> Iterator[tuple[KeyReader, list[Arguments]]]:
        """Yield a reader for each client and the keys that it changed, if there was no load."""
        if not self.phases.workloads:
            yield from self.readers_of_calls()

    def readers_of_calls(self) -> Iterator[tuple[KeyReader, list[Arguments]]]:
        """Yield a reader for each client of calls, with the arguments for the changed keys."""
        for cluster, call_history in self.oplog.call_histories.items():
            written: dict[Client, dict[Hashable, Arguments]] = {}
            for call, client in zip(
                map(normalize_operation, call_history.history),
                call_history.clients,
                strict=True,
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

    def _written(self, workload: Workload) -> list[Arguments]:
        """Return the read arguments for each written key, in the order of first writes."""
        client = self._reading_client(workload)
        read = None if client is None else operation_of(client, "read")
        if client is None or (read is not None and not read.parameters):
            return [()]
        reads = {name for name, o in workload.client.operations.items() if o.meaning.verb == "read"}
        writes = (o for o in self.oplog.history if o.workload == workload.name and o.f not in reads)
        return list(dict.fromkeys((key,) for each in writes for key in _changed_keys(each)))

    def _written_by_calls(self, workload: Workload) -> Iterator[Arguments]:
        """Yield the keys in a workload's range that a call has changed, even if no load has."""
        client = self._reading_client(workload)
        if not (self.oplog.has_steps and client and keyed_read(client)):
            return
        for each in self.oplog.history.without_probes():
            is_call = not each.workload and each.succeeded and each.f in workload.client.operations
            if is_call and each.cluster in (None, workload.on.name):
                is_own = str(each.key).rpartition("-")[0] == workload.key_name
                if is_own and normalize_operation(each).f in _VERIFIABLE:
                    yield (each.key,)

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
                    await reader.read_when_served([(write.key,)], deadline - self.phases.now())
                    # A 404 shows a loss only if the read can find keys, which the probe tests.
                    unproven = (
                        history.operations[-1].reply_class in KEY_MISSING
                        and reader.client not in probed
                    )
                    if unproven:
                        probed.add(reader.client)
                        self._record_lag(await reader.probe(SILENCE_TIMEOUT))
                        await reader.read([(write.key,)], retry_for=0.0)
            if turn is None:
                await self._read_called_at_replicas(cluster, history, readers)
            self._add_to_main_history(history)
            found += [history] if last else []
        return found

    async def _read_called_at_replicas(
        self, cluster: str, history: History, clients: Mapping[Hashable, Client]
    ) -> None:
        """Repeat the final reads of calls at each replica. `clients` has the reader of each key."""
        finals = list(history.of_operation("final_read"))
        for client in dict.fromkeys(clients[canonical(each.key)] for each in finals):
            reader = self._reader_on(cluster, client, history, ("final reads", client.name))
            own = [each for each in finals if clients[canonical(each.key)] is client]
            await self._read_each_replica(reader, own)

    def _add_to_main_history(self, of_calls: History) -> None:
        """Copy the final reads of the keys whose calls the properties of the history cover."""
        if self.phases.workloads:
            return
        main = self.oplog.history
        keys = {(o.cluster, canonical(o.key)) for o in main}
        for read in of_calls.of_operation("final_read"):
            if (read.cluster, canonical(read.key)) in keys:
                main.end(main.begin(replace(read, ended=-1)))


def _changed_keys(operation: Recorded) -> list[Hashable]:
    """Return the key of an operation, or the keys that a transaction changes."""
    if not operation.args:
        return []
    normalized = normalize_operation(operation)
    if normalized.f == "txn":
        return [key for f, key, _ in normalized.args[0] if f != STEPS["read"]]
    # An operation without a key may begin with a generated record or list.
    return [operation.key] if isinstance(operation.key, Hashable) else []


def _key_of(args: Arguments) -> Hashable:
    return canonical(args[0] if args else None)


def _finds_no_reserved_key(reads: Sequence[Recorded], first: int) -> bool:
    """Return whether reads of reserved keys were answered, and none returned a value."""
    own = (each for each in reads if is_reserved(each.key, first))
    answers = [o for o in own if o.outcome is Outcome.OK or o.reply_class in KEY_MISSING]
    return bool(answers) and all(each.value is None for each in answers)


def _unreadable(client: Client) -> str:
    read = operation_of(client, "read")
    if read is None:
        return f"client {client.name} has no `read`, so nothing can be read back"
    return f"`{read.name}` takes more than a key, so nothing can be read back"

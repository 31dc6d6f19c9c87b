"""The requests of final reads: the probe write, and the reads of keys with their retries."""

import asyncio
from collections.abc import Container, Hashable, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.clients.connect import connect
from planc_runtime.clients.routing.router import MISDIRECTED
from planc_runtime.clients.spec import Endpoint
from planc_runtime.engine.clients.call_recording import complete_operation
from planc_runtime.engine.clients.factory import ClientFactory, may_choose_node
from planc_runtime.engine.clients.not_found_tracker import AbsentKeys, is_not_found
from planc_runtime.engine.clients.probe_recording import ProbeSession
from planc_runtime.engine.clients.routes import Route
from planc_runtime.engine.loads.key_reservation_policy import (
    keyed_read,
    local_read_of,
    operation_of,
)
from planc_runtime.engine.overload.patience import PATIENCE
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.retries import Retries, Schedule
from planc_runtime.engine.stopwatch import spends
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation as Recorded
from planc_runtime.history.operation_kinds import (
    AT_FOLLOWER,
    OFF_ROUTE,
    PROBE_KEY,
    is_probe,
    verb_of,
)
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.client import Connection, Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import KEY_MISSING, ReplyClass
from planc_runtime.plan.declarations.entities import Client, Operation
from planc_runtime.results.progress_messages import Phase
from planc_vocabulary.additions import Added
from planc_vocabulary.cluster_tag import ClusterTag
from planc_vocabulary.operation_verbs import STEPS
lazy from planc_runtime.checkers.transactions.transaction_parser import read_result
lazy from planc_runtime.engine.shards.ownership import Ownership

RECOVERY_TIMEOUT = 15.0
"""Seconds for which a cluster that serves may still fail a read, or lack the probe's write."""
SILENCE_TIMEOUT = 5.0
"""Further seconds without an answer after which the remaining keys stay unread."""
PAUSE = 0.1
_LONG_PAUSE = 1.0
"""Seconds between the requests to a cluster that has not served for `RECOVERY_TIMEOUT`."""
_NOT_AWAITED = "since an earlier check, and the wait ended early, because the scenario has failed"
Arguments = tuple[Any, ...]


@dataclass(slots=True)
class RetryTime:
    """The seconds that some readers may still spend together on the repetition of failed reads."""

    left: float = RECOVERY_TIMEOUT
    is_outage_awaited: bool = False
    """True once a reader has waited in vain for any answer."""


class Lag(NamedTuple):
    """A wait in which a probe's reads were answered without its acknowledged write."""

    rounds: int
    seconds: float
    """Until the write appeared."""
    first_miss: float
    last_miss: float


class _Miss(NamedTuple):
    at: float
    written: object
    found: object


class Probe(NamedTuple):
    read_back: bool = True
    error: str = ""
    """The reason why the cluster does not serve. Empty if it does."""
    node: str | None = None
    """The node that answered last."""
    lag: Lag | None = None


@dataclass(frozen=True, slots=True)
class KeyReader:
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
    retries: Retries
    retry_time: RetryTime
    route: Route
    workload: str
    """The workload whose keys it reads, or an empty string for those of calls."""
    is_sharded: bool = False
    is_of_routers: bool = False
    """True if its nodes only pass requests on to another cluster, and so have no own copy."""
    routers: str = ""
    """The cluster through which the client reaches its nodes, if that is another one."""
    referred: dict[str | None, set[Hashable]] = field(default_factory=dict)
    """For each node, the keys for which it has answered that another node is responsible."""

    @property
    def read_operation(self) -> Operation:
        """The client's `read`, or else its `txn`, which can read one key too."""
        read = operation_of(self.client, "read")
        if read is None or len(read.parameters) > 1:
            read = operation_of(self.client, "txn")
        assert read is not None
        return read

    @property
    def local_read(self) -> Operation | None:
        return None if self.is_of_routers else local_read_of(self.client, self.read_operation)

    @property
    def has_separate_local_read(self) -> bool:
        """Whether the local read is another request than the usual read."""
        if (local := self.local_read) is None:
            return False
        # `==` on an expression builds a condition, so the requests are compared by their `repr`.
        return local.action is None or repr(local.action) != repr(self.read_operation.action)

    @property
    def reads_redis_replicas(self) -> bool:
        """Whether a read at a node asks for its own copy by READONLY, which a replica requires."""
        return self.is_sharded and self.client.over == "redis"

    async def keys_at_nodes(
        self, ownership: Ownership, keys: Sequence[Arguments]
    ) -> dict[str, list[Arguments]] | None:
        """Return the keys that each node must have, or None if each must have all."""
        plain = [args[0] for args in keys if args and isinstance(args[0], str | int)]
        if not plain or len(plain) < len(keys):
            return None
        names = {each.node: self.cluster_tag.display_name(each.node) for each in self.endpoints}
        due = await ownership.keys_at(self.routers or self.cluster_tag.name or "", names, plain)
        return None if due is None else {e: [(key,) for key in own] for e, own in due.items()}

    @property
    def running_nodes(self) -> list[str]:
        nodes = self.client_factory.topology.nodes_of(self.cluster_tag.name or "")
        running = {node.name for node in nodes if node.running}
        return [each.node for each in self.endpoints if each.node in running]

    @property
    def serving_nodes(self) -> list[str]:
        """The running nodes, without those that the `nodes` of the loads leave out."""
        return [each for each in self.running_nodes if not self.route.leaves_out(each)]

    @property
    def replicas(self) -> list[str]:
        """The nodes at which the client may read, or none if it has to find a certain one."""
        if not may_choose_node(self.client):
            return []
        running = self.serving_nodes
        usable = (each for each in self.endpoints if not (each.is_replica and each.is_replica()))
        return [each.node for each in usable if each.node in running]

    def beginning_at(self, node: str | None) -> KeyReader:
        """Return a reader that tries a given node first."""
        return replace(self, endpoints=sorted(self.endpoints, key=lambda each: each.node != node))

    @property
    def _usual_endpoints(self) -> Sequence[Endpoint]:
        """Those that the loads could choose, unless all are down or the leader may be elsewhere."""
        if not self.serving_nodes or any(each.leads for each in self.endpoints):
            return self.endpoints
        return [each for each in self.endpoints if not self.route.leaves_out(each.node)]

    def _connect(self, node: str | None = None) -> Connection:
        endpoints = [each for each in self.endpoints if each.node == node] or self._usual_endpoints
        spec, rng = self.client_factory.client_spec(self.client), self.config.rng(*self.stream)
        if spec.route == "each" and node is None:
            # That route resends nothing, so a write and its read could never both find a leader.
            spec = replace(spec, route="any")
        if node is not None:
            # A node that has named another one would only repeat that until the timeout.
            spec = replace(spec, resends=False, reads_replicas=self.reads_redis_replicas)
        return connect(spec, endpoints, clock=self.world.now, rng=rng)

    def past(self, node: str | None) -> KeyReader | None:
        """Return a reader that leaves a node which keeps refusing, as a follower may do forever."""
        names = [each.node for each in self.endpoints]
        is_stuck = self.client_factory.client_spec(self.client).route == "sticky"
        if is_stuck and node in names and len(names) > 1:
            start = names.index(node) + 1
            return replace(self, endpoints=[*self.endpoints[start:], *self.endpoints[:start]])
        return None

    @property
    def why_in_vain(self) -> str:
        topology = self.client_factory.topology
        return topology.all_dead(topology.clusters.get(self.cluster_tag.name or "", ()))

    async def probe(self, retry_for: float, *, is_awaited: bool = True) -> Probe:
        """Wait until the cluster acknowledges a write and returns it."""
        first = len(self.oplog.history)
        probe = await self._probe(retry_for, is_awaited=is_awaited)
        self._void_unsuitable_reads(first, probe)
        return probe

    def _void_unsuitable_reads(self, first: int, probe: Probe) -> None:
        """Void the probe's reads that show only that the store is not made for its key or values.

        A store may keep only the keys that it was set up with, or turn a string into 0. Another
        run on the same system writes the same key.
        """
        own = [o for o in self.oplog.history if is_probe(o) and PROBE_KEY in o.args]
        written = {None, *(canonical(each) for o in own for each in o.args)}
        is_suitable = probe.read_back and not self.client_factory.topology.key_suffix
        for o in own:
            is_answer = o.outcome is Outcome.OK or o.reply_class in KEY_MISSING
            is_new_read = o.index >= first and verb_of(o) == "read" and is_answer
            is_miss = is_new_read and not (probe.read_back and o is own[-1])
            if is_miss and not (is_suitable and canonical(o.value) in written):
                o.outcome, o.error_class = Outcome.FAIL, ReplyClass.VOID
                o.error = "the store may not keep this key or this value"

    def session(self) -> ProbeSession:
        return ProbeSession(
            self.config,
            self.world,
            self.oplog,
            self._connect(),
            self.route,
            self.workload,
            self.cluster_tag,
        )

    async def _probe(self, retry_for: float, *, is_awaited: bool) -> Probe:
        write, read = operation_of(self.client, "write"), keyed_read(self.client)
        if write is None or read is None or len(write.parameters) != 2:
            return Probe()
        probing = _Probing(self, write, read, self.session(), is_awaited, self.world.now())
        schedule = Schedule(retry_for, PAUSE, _LONG_PAUSE, steady_for=RECOVERY_TIMEOUT)
        try:
            await self.retries.lasting(probing.misses_write, schedule, is_final=probing.is_over)
        finally:
            await probing.connection.close()
        return probing.result(retry_for)

    async def read_when_served(
        self,
        keys: Sequence[Arguments],
        retry_for: float = RECOVERY_TIMEOUT,
        optional: Container[Arguments] = (),
    ) -> None:
        """Read keys from any node. If none answers, wait for that as for a recovery."""
        first = len(self.history)
        await self.read(keys, None, retry_for, optional)
        required = [each for each in keys if each not in optional]
        if not required or self.retry_time.is_outage_awaited or self._has_answer(first):
            return

        async def is_silent() -> bool:
            await self.read(required[:1], retry_for=0.0)
            return not self._has_answer(first)

        schedule, since = Schedule(PATIENCE, _LONG_PAUSE, _LONG_PAUSE), self.history[first].invoked
        if await self.retries.lasting(is_silent, schedule, since, lambda _: self.why_in_vain):
            self.retry_time.is_outage_awaited = True
        else:
            await self.read(keys, None, retry_for, optional)

    def _has_answer(self, first: int) -> bool:
        return not all(map(_is_unread, self.history.operations[first:]))

    @spends(Phase.READ)
    async def read(
        self,
        keys: Sequence[Arguments],
        node: str | None = None,
        retry_for: float = RECOVERY_TIMEOUT,
        optional: Container[Arguments] = (),
    ) -> bool:
        """Read keys from one node or from any, and return whether any key had a value.

        After one failed key the remaining keys are tried without retries, and only for a limited
        time. If any node may answer, the others are tried when the first key has failed. The
        `optional` keys come last, and get no retry.
        """
        if not keys:
            return False
        process, found, wait = next(self.oplog.processes), False, retry_for
        connection, now = self._connect(node), self.world.now
        answered, other_nodes = now(), 0 if node else len(self.endpoints) - 1
        try:
            for args in sorted(keys, key=lambda each: each in optional):
                wait = 0.0 if args in optional else wait
                # The wait comes first, because a node that is still starting may have lost data.
                last = await self._read(connection, args, process, wait, node)
                while other_nodes and _is_unread(last) and (following := self.past(last.node)):
                    await connection.close()
                    connection, other_nodes = following._connect(), other_nodes - 1
                    last = await self._read(connection, args, process, 0.0, node)
                other_nodes = 0
                wait, answered = (
                    (retry_for, now()) if last.outcome is Outcome.OK else (0.0, answered)
                )
                if now() - answered > retry_for + SILENCE_TIMEOUT:
                    break
                found = found or last.value is not None
        finally:
            await connection.close()
        return found

    async def _read(
        self, connection: Connection, args: Arguments, process: int, wait: float, node: str | None
    ) -> Recorded:
        """Read one key until it succeeds or time runs out. Record each attempt and return the
        last.
        """
        deadline = self.world.now() + min(wait, self.retry_time.left)
        while True:
            now = self.world.now()
            operation = self.history.begin(Recorded(-1, process, "final_read", args, now, now))
            operation.cluster_tag = self.cluster_tag
            self.config.added[Added.FINAL_READ] += 1
            local = self.local_read if node else None
            is_of_copy = local is not None or (node is not None and self.reads_redis_replicas)
            is_avoided = is_of_copy or self.route.avoids(node)
            reply, absent = await self._ask(connection, local or self.read_operation, args)
            complete_operation(operation, reply, self.world, self.oplog, self.history)
            operation.node = operation.node or node
            if reply.fields.get("status") in MISDIRECTED:
                self.referred.setdefault(operation.node, set()).add(canonical(operation.key))
            if is_avoided or self.route.omits(operation.node):
                operation.extra[OFF_ROUTE] = True
            if is_avoided and self.route.shares_data(operation.node):
                operation.extra[AT_FOLLOWER] = True
            is_over = self.world.now() >= deadline or self.why_in_vain
            if absent or operation.outcome is Outcome.OK or is_over:
                return operation
            self.config.show_phase(Phase.CHECK, f"a final read ended with {operation.error}")
            await asyncio.sleep(PAUSE)
            self.retry_time.left -= self.world.now() - now

    async def _ask(
        self, connection: Connection, read: Operation, args: Arguments
    ) -> tuple[Reply, bool]:
        """Return the reply to one read, and whether it says that the key was not found."""
        if read.meaning.verb == "txn":
            reply = await connection.invoke(read.name, ([[STEPS["read"], *args, None]],))
            return _as_reply_to_read(reply), False
        reply = await connection.invoke(read.name, args)
        absent = is_not_found(self.client, read.name, reply)
        return self.absent_keys.interpreted(self.client, read.name, reply), absent


@dataclass(slots=True)
class _Probing:
    """The attempts to write a value and to read it back."""

    reader: KeyReader
    write: Operation
    read: Operation
    connection: ProbeSession
    is_awaited: bool
    serves_since: float
    """The time to return a write starts when the cluster serves."""
    _number: int = 0
    _stride: int = 1
    _accepted: set[type] = field(default_factory=set)
    _misses: list[_Miss] = field(default_factory=list)
    _node: str | None = None
    _ending: str = ""
    """How the last attempt has ended, if the cluster did not serve it."""
    _success: Probe | None = None

    async def misses_write(self) -> bool:
        reader, now = self.reader, self.reader.world.now
        asked, (value, reply) = self.write, await self._write()
        if reply.succeeded:
            self._accepted.add(type(value))
            asked, is_acknowledged = self.read, reply.outcome is Outcome.OK
            reply = await self.connection.invoke(asked.name, (PROBE_KEY,), Added.PROBE_READ)
            reply = reader.absent_keys.interpreted(reader.client, asked.name, reply)
            found = canonical(reply.value) if reply.outcome is Outcome.OK else None
            is_answer = reply.outcome is Outcome.OK or reply.reply_class in KEY_MISSING
            if is_acknowledged and is_answer and found != canonical(value):
                self._misses.append(_Miss(now(), value, reply.value))
            # A copy that always lags never shows the latest value, but only earlier ones.
            for written in (value, *(each.written for each in self._misses)):
                if found == canonical(written):
                    self._success = Probe(node=reply.node, lag=_lag(self._misses, written, now()))
                    return False
        is_repeat, self._node = bool(self._ending) and reply.node == self._node, reply.node
        self._ending = ""
        if not reply.succeeded:
            self._ending = f"`{asked.name}` ended with {reply.error or 'a refusal'}"
            reader.config.show_phase(Phase.CHECK, f"before the final reads, {self._ending}")
            self.serves_since = now()
            if is_repeat and (following := reader.past(self._node)):
                await self.connection.close()
                self.connection = following.session()
        return True

    def is_over(self, _: object) -> bool:
        if self._ending:
            return bool(self._why_ended_early())
        return self.reader.world.now() >= self.serves_since + RECOVERY_TIMEOUT

    def result(self, retry_for: float) -> Probe:
        why = self._why_ended_early() or f"within {retry_for:g} s"
        return self._success or Probe(False, self._ending and f"{why}: {self._ending}", self._node)

    def _why_ended_early(self) -> str:
        if dead := self.reader.why_in_vain:
            return f"because {dead}"
        # The first two values are of different types.
        return _NOT_AWAITED if not self.is_awaited and self._number > 1 else ""

    async def _write(self) -> tuple[object, Reply]:
        while True:
            self._number += self._stride
            # An interface may accept only strings or only numbers, so the probe alternates.
            value = f"probe-{self._number}" if self._number % 2 else self._number
            pair = (PROBE_KEY, value) if self.write.meaning.in_order else (value, PROBE_KEY)
            reply = await self.connection.invoke(self.write.name, pair, Added.PROBE_WRITE)
            if reply.succeeded or not self._accepted or type(value) in self._accepted:
                return value, reply
            # The cluster serves, but not this type. Only the other one is sent from now on.
            self._number, self._stride = self._number - 1, 2


def _lag(misses: Sequence[_Miss], read_back: object, now: float) -> Lag | None:
    """Return the lag of a probe, unless the store may only have converted values of one type."""
    if any(each.found is None or type(each.written) is type(read_back) for each in misses):
        return Lag(len(misses), now - misses[0].at, misses[0].at, misses[-1].at)
    return None


def _as_reply_to_read(reply: Reply) -> Reply:
    """Take the value out of the reply to a transaction whose only step is a read."""
    if reply.outcome is not Outcome.OK:
        return reply
    if isinstance(reply.value, list | tuple) and len(reply.value) == 1:
        return replace(reply, value=read_result(reply.value[0]))
    error = "the transaction did not return the list of its steps"
    return replace(reply, outcome=Outcome.UNKNOWN, value=None, error=error)


def _is_unread(read: Recorded) -> bool:
    return read.outcome is not Outcome.OK and read.reply_class not in KEY_MISSING

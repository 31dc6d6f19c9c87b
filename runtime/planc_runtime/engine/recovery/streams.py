"""Check that each node accepts again the streams that it accepted before the faults.

A subscriber that is refused moves on to another node, and misses nothing there. So no check of the
messages shows that a node has stopped serving streams.
"""

import asyncio
from collections.abc import Iterable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass

from planc_runtime.clients.connect import transport_of
from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.clients.spec import Endpoint
from planc_runtime.clients.streaming.subscriber import RefusedStream, allow_redirects, open_stream
from planc_runtime.clients.streams import MessageStream, StreamingTransport
from planc_runtime.engine.clients.factory import served_by
from planc_runtime.engine.loads.subscriptions import host_of_subscribers
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.record.recovery import SILENT_NODES, UNRECOVERED, Unserved
from planc_runtime.engine.recovery import messages
from planc_runtime.engine.recovery.circumstances import Circumstances
from planc_runtime.engine.recovery.probes import Probes
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import CONNECT, DELIVERY, SUBSCRIBERS, kind_of
from planc_runtime.interfaces.reply_class import LATE, ReplyClass
from planc_runtime.plan.declarations.entities import Subscribers, Workload
from planc_vocabulary.additions import Added

_HOLD = 0.5
"""Seconds for which a node must keep a stream open, if it did so before the faults."""


@dataclass(frozen=True, slots=True)
class _Stream:
    """A stream that has not been seen to work since the heal."""

    workload: Workload
    group: Subscribers
    host: str
    """The host of its subscribers."""
    connection: Operation
    """One that succeeded before the faults."""
    nodes: Sequence[ClusterNode]
    """It is enough that one of them accepts it."""
    endpoints: Sequence[Endpoint]
    healed_at: float
    must_hold: bool


@dataclass(frozen=True, slots=True)
class StreamRecovery:
    circumstances: Circumstances
    probes: Probes

    async def check(self, workloads: Sequence[Workload]) -> None:
        """Record the first stream that a node still refuses when the time for a recovery is up."""
        recorder, retries = self.circumstances.recorder, self.probes.retries
        if recorder.is_decided or recorder.notes.deferred:
            return
        streams = [
            stream
            for workload in workloads
            for position, group in enumerate(workload.subscribers, 1)
            for stream in self._unseen(workload, group, host_of_subscribers(workload, position))
        ]

        async def attempt() -> tuple[_Stream, RefusedStream] | None:
            while streams:
                if not self._is_exempt(streams[0]) and (refusal := await self._probe(streams[0])):
                    return streams[0], refusal
                del streams[0]
            return None

        if outage := await retries.lasting(attempt, retries.default):
            self._record(*outage)

    def _unseen(self, workload: Workload, group: Subscribers, host: str) -> Iterator[_Stream]:
        healings, cluster = self.circumstances.healings, (group.on or workload.on).name
        healing = healings.of(cluster)
        events = [
            o
            for o in self.circumstances.oplog.history
            if (o.workload, o.f) == (workload.name + SUBSCRIBERS, group.operation)
            if o.cluster == cluster and kind_of(o) in (CONNECT, DELIVERY)
        ]
        opened = (o for o in events if o.succeeded and kind_of(o) == CONNECT)
        earlier = {o.node or "": o for o in opened if o.invoked < healing.first_fault}
        if not (earlier and healing.is_direct):
            return
        last = {o.node or "": o for o in events if o.invoked >= healing.healed_at}
        holding = _holding_nodes(o for o in events if o.invoked < healing.first_fault)
        # A server may accept a stream, and only then find that it cannot serve it.
        working = {
            name
            for name, o in last.items()
            if kind_of(o) == DELIVERY or (o.succeeded and name not in holding)
        }
        members = healings.topology.nodes_of(cluster)
        nodes = [each for each in served_by(group.client, members) or members if each.starts]
        endpoints = self.probes.sender.client_factory.entrances(group.client, nodes)
        # A former leader may refuse a stream, and the clients of a balancer know no node by name.
        is_whole = "" in earlier or any(each.service.roles for each in nodes)
        for part in [nodes] if is_whole else [[each] for each in nodes if each.name in earlier]:
            own = [e for e in endpoints if is_whole or e.node == part[0].name]
            connection = next((earlier[e.node] for e in own if e.node in earlier), None)
            if connection and working.isdisjoint(each.node for each in own):
                healed, must_hold = healing.healed_at, (connection.node or "") in holding
                yield _Stream(workload, group, host, connection, part, own, healed, must_hold)

    def _is_exempt(self, stream: _Stream) -> bool:
        """A node, or one that it uses, can exit while it is probed."""
        circumstances, operation = self.circumstances, stream.group.operation
        subject = messages.subject_of(_names_of(stream), [operation])
        allowed = circumstances.of_allowances(stream.workload, operation)
        upstream = circumstances.of_nodes(stream.nodes, circumstances.of_loads)
        return circumstances.skips(allowed, subject) or circumstances.skips(upstream, subject)

    async def _probe(self, stream: _Stream) -> RefusedStream | None:
        """Open a stream as a new subscriber would, and close it again."""
        sender = self.probes.sender
        spec = sender.client_factory.client_spec(stream.group.client)
        operation, transport = spec.operations[stream.group.operation], transport_of(spec)
        assert isinstance(transport, StreamingTransport)
        cluster = (stream.group.on or stream.workload.on).name
        members = sender.client_factory.endpoints_of(stream.group.client, cluster)
        allow_redirects(spec, transport, members)
        arguments = dict(zip(operation.parameters, stream.connection.args, strict=True))
        host = sender.topology.world.host(stream.host)

        async def try_each() -> RefusedStream | None:
            refusal = None
            for endpoint in stream.endpoints:
                sender.config.added[Added.RECOVERY_PROBE] += 1
                opened = await open_stream(
                    spec, transport, operation, arguments, endpoint, clock=sender.phases.now
                )
                if isinstance(opened, RefusedStream):
                    refusal = opened
                    continue
                with closing(opened):
                    if not stream.must_hold or await _stays_open(opened):
                        return None
                refusal = RefusedStream("a stream that closes at once", ReplyClass.CONNECTION_LOST)
            return refusal

        try:
            return await asyncio.create_task(try_each(), context=host)
        finally:
            await transport.close()

    def _record(self, stream: _Stream, refusal: RefusedStream) -> None:
        retries, workload, name = self.probes.retries, stream.workload, stream.group.operation
        is_silent = refusal.reply_class in LATE
        seen = Unserved(
            f"{retries.now() - stream.healed_at:.0f} s after the last fault, a subscription to "
            f"`{name}` on {_names_of(stream)} still ends with {refusal.error}",
            messages.how_to_allow(workload.name, [name]),
            {UNRECOVERED: [workload.name, name]},
            is_silent=is_silent,
            host_delay=retries.overload.explain_delay(stream.healed_at),
        )
        if is_silent:
            seen.data[SILENT_NODES] = [each.display_name for each in stream.nodes]
        self.circumstances.record(seen)


def _holding_nodes(events: Iterable[Operation]) -> set[str]:
    """Return the nodes that have delivered a message on a stream which had been open for long."""
    opened_at, found = dict[object, float](), set[str]()
    for each in events:
        if kind_of(each) == CONNECT:
            opened_at[each.process] = each.invoked
        elif each.invoked > opened_at.get(each.process, each.invoked) + _HOLD:
            found.add(each.node or "")
    return found


async def _stays_open(stream: MessageStream) -> bool:
    try:
        async with asyncio.timeout(_HOLD):
            while True:
                await stream.receive()
    except TimeoutError:
        return True
    except NotSent, NoResponse:
        return False


def _names_of(stream: _Stream) -> str:
    return ", ".join(each.display_name for each in stream.nodes)

"""Lifecycle of the subscribers of a `run` block: they connect before it and finish after it."""

import asyncio
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from contextvars import Context
from dataclasses import dataclass, field
from itertools import pairwise
from math import inf
from typing import Any

from planc_runtime.checkers.subscriptions import REGISTRATION, Subscription, subscriptions
from planc_runtime.clients.connect import transport_of
from planc_runtime.clients.streaming.subscriber import Subscriber
from planc_runtime.clients.streams import StreamingTransport
from planc_runtime.clients.transport import Transport
from planc_runtime.engine.clients.factory import ClientFactory, served_by
from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.loads.load_spec_builder import load_spec
from planc_runtime.engine.loads.recoveries import Recoveries, RecoveryWatcher
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.record.entries import SkippedMessages
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.fault_periods import fault_periods, overlaps_any
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.task_groups import first_error
from planc_runtime.errors import CannotRun
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.columnar_buffer import Completion, Invocation
from planc_runtime.history.operation_kinds import CONNECT, DELIVERY, END, KIND, SUBSCRIBERS
from planc_runtime.interfaces.backend import CountsDeliveries
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.declarations.entities import Subscribers, Workload
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_runtime.results.summary import Reason
from planc_vocabulary import limits
from planc_vocabulary.operation_semantics import Meaning
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import ResultKind

PATIENCE = 10.0
"""Seconds without a delivery after which a connected subscriber's missing messages are lost."""
_LONGEST_DRAIN = 60.0
"""Seconds that subscribers may take to catch up, so that a backlog cannot hold up the scenario."""
_SILENCE = 3.0
"""Seconds after which a connection that has been silent since a fault is considered broken."""
_LINGER = 0.5
"""Seconds to wait for duplicates of the last messages."""
_INTERRUPTED = (
    "its stream was closed or refused before it had a position, although no fault was active: "
    "check the server's log, or give the stream a `resume ... from`"
)


def host_of_subscribers(workload: Workload, position: int) -> str:
    """`position` counts the workload's `subscribers` lines from 1."""
    return f"client-{workload.name}-s{position}"


@dataclass(frozen=True, slots=True)
class _Journal:
    """Records the events of one subscriber. Each is an instant, so that it overlaps no other."""

    runner: SubscriptionRunner
    workload: str
    process: int
    args: tuple[Any, ...]
    invocations: dict[str, Invocation]
    budget: CountsDeliveries | None

    def connected(
        self,
        began: float,
        node: str,
        position: Any,
        error: str | None,
        error_class: ReplyClass | None,
    ) -> None:
        if self.budget is not None and error is None:
            self.budget.count_connection(self.process)
        if error is None:
            tag = self.invocations[CONNECT].cluster_tag
            self.runner.controls.connected(self.process, tag.display_name(node))
        self.record(CONNECT, node, position, error, began, error_class)

    def received(self, node: str, value: Any) -> None:
        if self.budget is not None:
            self.budget.count_delivery(self.process, node, value)
        self.runner.controls.deliver(
            self.workload, self.process, lambda: self.record(DELIVERY, node, value)
        )

    def unreadable(self, node: str, error: str) -> None:
        if self.budget is not None:
            self.budget.count_delivery(self.process, node, error)
        self.record(DELIVERY, node, None, error)

    def record(
        self,
        kind: str,
        node: str | None,
        value: Any,
        error: str | None = None,
        began: float | None = None,
        error_class: ReplyClass | None = None,
    ) -> None:
        columns, now = self.runner.oplog.history.columns, self.runner.context.now()
        intended = now if began is None else began
        index = columns.begin(self.invocations[kind], self.process, self.args, intended, now)
        outcome = Outcome.OK if error is None else Outcome.FAIL
        error_class = None if error is None else error_class or ReplyClass.ERROR
        columns.end(index, now, Completion(outcome, error, node, error_class), value)


@dataclass(slots=True)
class _Member:
    subscriber: Subscriber
    transport: Transport
    journal: _Journal
    host: Context
    lifetime: float | None
    cluster: str
    deliveries: int = 0
    progressed: float = -inf
    doubt: str | None = None
    """The reason why its missing messages may still arrive."""
    moves: list[float] = field(default_factory=list)
    """The times at which planc made it leave a stream, to return to its first node."""


@dataclass(frozen=True, slots=True)
class SubscriptionRunner:
    topology: Topology
    context: EvalContext
    oplog: OperationLog
    faults: ActiveFaults
    controls: ControlHooks
    client_factory: ClientFactory
    recorder: Recorder
    delivery_limit: float
    """Seconds that the plan allows a delivery to take. No message is lost before they are over."""
    recovery_watcher: RecoveryWatcher

    @asynccontextmanager
    async def subscribed(self, workloads: Sequence[Workload]) -> AsyncIterator[None]:
        """Keep the subscribers of some workloads connected, and then wait for their messages."""
        members = [
            *self._members(workload, group, position)
            for workload in workloads
            for position, group in enumerate(workload.subscribers, 1)
        ]
        if not members:
            yield
            return
        self.oplog.has_steps = True
        await self.faults.extend_to_new_hosts()
        try:
            async with asyncio.TaskGroup() as group:
                tasks = [group.create_task(m.subscriber.run(), context=m.host) for m in members]
                for member in members:
                    await member.subscriber.attempted.wait()
                await asyncio.sleep(REGISTRATION)
                async with self._returning(members):
                    yield
                await self._drain(members)
                found = self._subscriptions()
                self._record_gaps(members, found)
                for member, task in zip(members, tasks, strict=True):
                    self._end(member, found[member.journal.process])
                    task.cancel()
        except BaseExceptionGroup as errors:
            raise first_error(errors) from None
        finally:
            for member in members:
                await member.transport.close()

    @asynccontextmanager
    async def _returning(self, members: Sequence[_Member]) -> AsyncIterator[None]:
        """Move subscribers back to their first nodes when those have recovered."""
        async with AsyncExitStack() as stack:
            # Nodes of different clusters may have the same name.
            for cluster in dict.fromkeys(each.cluster for each in members):
                own = [each for each in members if each.cluster == cluster]
                homes = {each.subscriber.home for each in own if each.subscriber.can_move}
                nodes = [node for node in self.topology.nodes_of(cluster) if node.name in homes]
                if nodes:
                    watching = self.recovery_watcher.watching(nodes, None)
                    recoveries = await stack.enter_async_context(watching)
                    stack.callback(asyncio.create_task(self._move(own, recoveries)).cancel)
            yield

    async def _move(self, members: Sequence[_Member], recoveries: Recoveries) -> None:
        while True:
            known = recoveries.counts.copy()
            await recoveries.changed.wait()
            recovered = recoveries.counts - known
            for member in members:
                subscriber = member.subscriber
                if subscriber.can_move and subscriber.home in recovered and subscriber.move_home():
                    member.moves.append(self.context.now())

    def _members(self, workload: Workload, group: Subscribers, position: int) -> Iterator[_Member]:
        client, scope = group.client, self.context.scope()
        spec = self.client_factory.client_spec(client)
        operation = spec.operations[group.operation]
        cluster = workload.on if group.on is None else group.on
        nodes = self.topology.nodes_of(cluster.name)
        endpoints = self.client_factory.entrances(client, served_by(client, nodes) or nodes)
        # A parameter selects the stream unless it names the subscriber.
        declared = client.operations[group.operation].meaning.roles
        roles = tuple(each if each in ("client", "other") else "key" for each in declared)
        keys = load_spec(workload, self.context).keys.count if "key" in roles else 1
        count = int(number(group.count, scope))
        check_limit(limits.CLIENTS, count * keys)
        host = host_of_subscribers(workload, position)
        self.topology.hosts[host] = None
        means, name = Meaning("subscribe", roles), workload.name + SUBSCRIBERS
        tag = self.topology.tag_of(cluster.name)
        invocations = {
            kind: Invocation(operation.name, name, means, {KIND: kind}, tag)
            for kind in (CONNECT, DELIVERY, END)
        }
        suffix, world = self.topology.key_suffix, self.topology.world
        budget = world if isinstance(world, CountsDeliveries) else None
        for index in range(count * keys):
            process, key = (
                next(self.oplog.processes),
                f"{workload.key_name}{suffix}-{index // count}",
            )
            args = tuple(key if role == "key" else f"c{process}{suffix}" for role in roles)
            transport = transport_of(spec)
            if not isinstance(transport, StreamingTransport):
                raise CannotRun(f"a client over {client.over} cannot subscribe to a stream")
            journal = _Journal(self, workload.name, process, args, invocations, budget)
            subscriber = Subscriber(
                spec,
                transport,
                operation,
                dict(zip(operation.parameters, args, strict=True)),
                endpoints,
                journal,
                clock=self.context.now,
                start=index,
                lifetime=group.reconnect,
            )
            yield _Member(
                subscriber, transport, journal, world.host(host), group.reconnect, cluster.name
            )

    def _subscriptions(self) -> dict[int, Subscription]:
        return {each.process: each for each in subscriptions(self.oplog.history.operations)[0]}

    def _end(self, member: _Member, subscription: Subscription) -> None:
        """Record the end of a subscription, with what only the engine knows about its gaps."""
        if not subscription.missing() and self._was_interrupted(member, subscription):
            lost = ReplyClass.CONNECTION_LOST
            member.journal.record(END, None, None, _INTERRUPTED, error_class=lost)
        else:
            member.journal.record(END, None, None, member.doubt)

    def _record_gaps(self, members: Sequence[_Member], found: dict[int, Subscription]) -> None:
        skipped, errors = 0, []
        for member in members:
            subscription = found[member.journal.process]
            if subscription.since < inf and not self._was_interrupted(member, subscription):
                skipped += len(subscription.skipped())
            if subscription.missing() and member.subscriber.error is not None:
                errors.append(member.subscriber.error)
        if skipped:
            self.recorder.run_results.append(SkippedMessages(skipped))
        if errors:
            text = (
                f"{plural(len(errors), 'subscriber')} lacked messages and could not reconnect "
                f"({errors[0]}); read the server's log, or heal its faults inside the `run`"
            )
            self.recorder.doubt(Reason(kind=ResultKind.STREAM_INTERRUPTED, text=text))

    def _was_interrupted(self, member: _Member, subscription: Subscription) -> bool:
        """Return whether a subscriber skipped messages for which no fault or move accounts."""
        if subscription.since == inf or not (skipped := subscription.skipped()):
            return False
        periods = fault_periods(self.faults)
        first = min(each.operation.invoked for each in skipped)
        is_excused = False
        for before, after in pairwise(subscription.connections):
            if after.invoked > subscription.since:
                break
            was_open = before.outcome is Outcome.OK
            # A node may take long to start, so an excuse lasts until the next connection.
            is_excused = (
                overlaps_any(before.invoked, after.invoked, periods)
                or (was_open and after.invoked - before.invoked >= (member.lifetime or inf))
                or any(before.invoked <= moved <= after.invoked for moved in member.moves)
                or (is_excused and not was_open)
            )
            if not is_excused and first < after.invoked + REGISTRATION:
                return True
        return False

    @property
    def _extra_time(self) -> float:
        return max(0.0, self.delivery_limit - PATIENCE)

    async def _drain(self, members: Sequence[_Member]) -> None:
        """Wait until each subscriber has all its messages, or has waited long enough for them."""
        began, pause = self.context.now(), 0.05
        for member in members:
            member.subscriber.stay()
        while True:
            found, waiting = self._subscriptions(), False
            for member in members:
                subscription, member.doubt = found[member.journal.process], None
                if subscription.missing():
                    waiting |= self._waits(member, subscription, began)
            if not waiting or self.context.now() - began > _LONGEST_DRAIN + self._extra_time:
                break
            await asyncio.sleep(pause)
            pause = min(2 * pause, 1.0)
        await asyncio.sleep(_LINGER)

    def _waits(self, member: _Member, subscription: Subscription, began: float) -> bool:
        """Return whether a subscriber that lacks messages should wait longer, and set its doubt."""
        subscriber, now = member.subscriber, self.context.now()
        if (deliveries := subscription.known_deliveries()) > member.deliveries:
            member.deliveries, member.progressed = deliveries, now
        idle = now - max(began, member.progressed)
        if subscriber.error is not None:
            member.doubt = f"it could not reconnect ({subscriber.error})"
            if dead := self.topology.all_dead(self.topology.nodes_of(member.cluster)):
                member.doubt += f"; the wait ended early, because {dead}"
                return False
            return idle < 2 * PATIENCE
        disturbed = (inf if each.end is None else each.end for each in self.faults.windows())
        if subscriber.heard_at < max(disturbed, default=-inf) and not subscription.has_gap():
            # TCP does not notice a broken connection on which the client sends nothing.
            member.doubt = "its connection has been silent since a fault: let the load run longer"
            if idle >= _SILENCE and subscriber.position is not None:
                subscriber.reconnect()
            return idle < 2 * PATIENCE + self._extra_time
        is_early = now - began < self.delivery_limit
        if is_early or min(idle, now - subscriber.reachable_since) < PATIENCE:
            member.doubt = f"it was still catching up after {_LONGEST_DRAIN:g} s: lower the `rate`"
            return True
        return False

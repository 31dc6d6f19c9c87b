"""Workload runner, which assigns hosts to a workload's clients and drives their load."""

import asyncio
import math
from collections.abc import Iterator, Sequence
from contextlib import AbstractAsyncContextManager, contextmanager, nullcontext
from dataclasses import dataclass, replace
from typing import Any

from planc_host.system_calls.processes import FORKS_ANY_WORK
from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.clients.spec import Endpoint
from planc_runtime.engine.clients.factory import ClientFactory, served_by
from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.loads.flow_expectations import (
    sent_flows,
)
from planc_runtime.engine.loads.key_reservation_policy import ReservedKeys
from planc_runtime.engine.loads.load_planner import LoadOrder, LoadPlanner, PlannedLoad
from planc_runtime.engine.loads.load_share import LoadClient, LoadShare
from planc_runtime.engine.loads.policy import LoadPolicy
from planc_runtime.engine.loads.recoveries import RecoveryWatcher
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.errors import StepFailed
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.interfaces.backend import CanExec, SeedsHosts
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_runtime.plan.expressions.expr import describe
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_runtime.workloads.load_client import LoadStats
from planc_runtime.workloads.operation_generator import OperationGenerator
from planc_vocabulary import limits
from planc_vocabulary.scenario_runs import Run
lazy from planc_runtime.engine.calls.target_node_resolver import wait_for_nodes
lazy from planc_runtime.engine.clients.forgotten_keys import mark_forgotten_keys
lazy from planc_runtime.engine.loads.divisions import DivisionWatcher
lazy from planc_runtime.engine.loads.flow_claims import FlowClaims
lazy from planc_runtime.engine.loads.process_pool import drive_in_processes
lazy from planc_runtime.engine.loads.subscriptions import SubscriptionRunner
lazy from planc_runtime.workloads.history_size import require_memory

_MANY = 1_000_000
"""The number of operations from which the memory for their history may be lacking."""


@dataclass(frozen=True, slots=True)
class LoadRunner:
    """Runner of one workload at a time."""

    config: ScenarioConfig
    topology: Topology
    context: EvalContext
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    overload: OverloadMonitor
    controls: ControlHooks
    client_factory: ClientFactory
    reserved_keys: ReservedKeys
    recovery_watcher: RecoveryWatcher
    policy: LoadPolicy
    planner: LoadPlanner

    def subscribed(self, workloads: Sequence[Workload]) -> AbstractAsyncContextManager[None]:
        """See `SubscriptionRunner.subscribed`."""
        if not any(each.subscribers for each in workloads):
            return nullcontext()
        return SubscriptionRunner(
            self.topology,
            self.context,
            self.oplog,
            self.faults,
            self.controls,
            self.client_factory,
            self.recorder,
            self.config.declaration.facts.delivery_limit,
            self.recovery_watcher,
        ).subscribed(workloads)

    def check_flows(self, workloads: Sequence[Workload], since: float) -> None:
        """Record the claims of the steps of the flows that have run since a time."""
        if any(any(sent_flows(each)) for each in workloads):
            history = self.oplog.history.operations
            mark_forgotten_keys(history, self.oplog, self.phases, self.topology)
            FlowClaims(
                self.config,
                self.recorder,
                self.oplog,
                self.phases,
                self.faults,
                self.overload,
                self.controls,
                workloads,
                since,
            ).record()

    async def drive_workload(
        self,
        workload: Workload,
        order: LoadOrder,
        *,
        until: asyncio.Future[float] | None = None,
        start: asyncio.Barrier | None = None,
    ) -> LoadStats:
        """Drive a workload and return its statistics. See `workloads.drive` for `until`."""
        nodes = await self.target_nodes(workload)
        nodes = served_by(workload.client, nodes) or nodes
        endpoints = self._endpoints(workload, nodes)
        planned = self.planner.plan(workload, order, len(endpoints))
        spec, seconds = planned.spec, order.seconds
        if not order.may_end_early and _MANY < (count := spec.operations_in(seconds)) < math.inf:
            require_memory(workload.name, count)
        if seconds is None and spec.limit and spec.rate and spec.rate.end > 0:
            self.context.allow_time(spec.rate.when(spec.limit))
        parts = 1 if planned.is_aimed else self._processes(workload, spec.clients)
        share = self._share(workload, planned, nodes, endpoints, parts)
        await self.faults.extend_to_new_hosts()
        names = tuple(each.node for each in share.endpoints)
        homes = [each for each in nodes if each.name in names[: spec.clients]]
        is_sticky = workload.client.route == "sticky" and len(names) > 1
        async with (
            # A single client shows only that the leader serves it, and not that a follower does.
            self.recovery_watcher.watching(homes, seconds, leaders_only=spec.clients == 1)
            if is_sticky
            else nullcontext()
        ) as recoveries:
            share = replace(share, recoveries=recoveries, start=start)
            sides = self._watching_sides(workload, share) if planned.watches_sides else None
            with sides or nullcontext(share) as share:
                load = await self._drive(workload.client, share, parts, seconds, until)
        leaves_followers = any(each.client.leaves_followers for each in share.members)
        return replace(load, nodes=names, leaves_followers=leaves_followers)

    @contextmanager
    def _watching_sides(self, workload: Workload, share: LoadShare) -> Iterator[LoadShare]:
        """Record how faults divide a load's nodes, and yield its share with any side probes."""
        watcher = DivisionWatcher(self.topology, self.faults, workload, share.endpoints)
        passed_on = set[tuple[str, float]]()
        members = [e._replace(client=replace(e.client, passed_on=passed_on)) for e in share.members]
        share = replace(share, members=members)
        if share.spec.probes_sides:
            share = replace(share, assignments=watcher.assignments)
        elif self.config.run is Run.STRESS:
            self.phases.unprobed.add(workload.name)
        with watcher.watching():
            yield share
        self.phases.divisions += watcher.divisions

    async def _drive(
        self,
        client: Client,
        share: LoadShare,
        parts: int,
        seconds: float | None,
        until: asyncio.Future[float] | None,
    ) -> LoadStats:
        # A control and a shared login keep their state in this process, so the load is not forked.
        if (
            parts > 1
            and not (client.token and client.token.once)
            and FORKS_ANY_WORK
            and not self._has_python_processes(client)
            and not self.controls.applies_defect
            and not self.oplog.is_watched
        ):
            return await drive_in_processes(
                share, parts, seconds, until, self.context, self.oplog, self.overload
            )
        async with share.connected() as connections:
            await share.wait_for_start()
            with share.reporting():
                load = await share.drive(connections, self.oplog.history, seconds, until)
        if count := self.reserved_keys.exclude_rejected(share.spec):
            writes = plural(count, "write")
            self.recorder.remark(
                f"the store rejected {writes} to planc's reserved keys, which no measure counts"
            )
        return load

    def new_arguments(
        self, workload: Workload, operation: str, sent: int
    ) -> Iterator[Sequence[Any]] | None:
        """Return the arguments with which a load would go on after some requests of an operation.

        Return None if they depend on the replies of its run, or on values from a schema.
        """
        if workload.values is not None and workload.values.described is not None:
            return None
        spec = replace(self.planner.declared(workload), part=sent)
        rng = self.context.rng("probes", operation)
        generator = OperationGenerator(spec, rng, self.oplog.values, self.context.now)
        return generator.independent_arguments(operation, next(self.oplog.processes))

    def _endpoints(self, workload: Workload, nodes: Sequence[ClusterNode]) -> Sequence[Endpoint]:
        if workload.nodes is None:
            return self.client_factory.entrances(workload.client, nodes)
        return self.client_factory.endpoints(workload.client, nodes, listed=True)

    def _share(
        self,
        workload: Workload,
        planned: PlannedLoad,
        nodes: Sequence[ClusterNode],
        endpoints: Sequence[Endpoint],
        parts: int,
    ) -> LoadShare:
        client, spec = workload.client, planned.spec
        clients = [
            self.client_factory.client_spec(client, workload.timeout, part) for part in range(parts)
        ]
        is_lone = spec.clients == 1 and any("leader" in node.service.roles for node in nodes)
        if self.config.strategy.leaves_followers and is_lone:
            clients = [replace(each, leaves_followers=True) for each in clients]
        clients = [self.controls.intercepted(each, client, workload.name) for each in clients]
        members, stream, world = [], self.policy.stream_of(workload), self.topology.world
        for position in range(spec.clients):
            name = f"client-{workload.name}-{position + 1}"
            self.topology.hosts[name] = None
            if isinstance(world, SeedsHosts):
                world.seed_host(name, f"client-{stream}-{position + 1}")
            members.append(LoadClient(position, clients[position % parts], world.host(name)))
        return LoadShare(
            self.context,
            self.recorder,
            self.phases,
            spec,
            members,
            endpoints,
            self.oplog.values,
            self.oplog.processes,
            stream,
            planned.sender,
            faults=self.policy.fault_state,
        )

    def _processes(self, workload: Workload, clients: int) -> int:
        """Return the number of load processes. A simulation uses one, to stay deterministic."""
        if not isinstance(asyncio.get_running_loop(), asyncio.SelectorEventLoop):
            return 1
        return max(
            1,
            min(
                int(
                    check_limit(limits.PROCESSES, number(workload.processes, self.context.scope()))
                ),
                clients,
            ),
        )

    def _has_python_processes(self, client: Client) -> bool:
        """Return whether a client runs in Python processes, which then share the load."""
        in_python = client.python or (client.token and client.token.client.python)
        return bool(in_python) and isinstance(self.topology.world, CanExec)

    async def target_nodes(self, workload: Workload) -> Sequence[ClusterNode]:
        """Return the nodes that a workload sends its requests to."""
        nodes = self.topology.nodes_of(workload.on.name)
        if workload.nodes is None:
            return nodes
        named = await wait_for_nodes(workload.nodes, self.topology, self.context)
        if found := [node for node in nodes if node in named]:
            return found
        message = (
            f"the workload has no target: no node of {workload.on.name} is one of "
            f"{describe(workload.nodes)}"
        )
        raise StepFailed(message)

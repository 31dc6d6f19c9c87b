"""Initializer that starts a cluster's nodes and then runs its `after ready` setup steps."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.startup.node_starter import NodeStarter
from planc_runtime.engine.state.eval_context import STEP_NAMES
from planc_runtime.errors import CannotRun, StartTimedOut, StepFailed
from planc_runtime.faults.injector import InjectorFactory
from planc_runtime.interfaces.exchange import examples_in
from planc_runtime.plan.declarations.entities import Cluster
from planc_runtime.plan.declarations.lifecycle_settings import Dependency
from planc_runtime.plan.expressions.expr import NamedValue
from planc_runtime.plan.statements.actions import Action
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeSet
lazy from planc_runtime.engine.calls.target_node_resolver import DEFAULT_NODES
lazy from planc_runtime.results.failure_text import exchange_rows

AFTER_READY_TIMEOUT = 600.0
"""The time limit of these steps in seconds. The scenario's own timeout has not started yet."""


@dataclass(frozen=True, slots=True)
class ClusterStarter:
    """Starter of one cluster, including its `after ready` steps."""

    topology: Topology
    observer: Observer
    injectors: InjectorFactory
    node_starter: NodeStarter

    async def start_cluster(
        self, cluster: Cluster, depends: Sequence[Dependency], *, is_under_test: bool = False
    ) -> None:
        """Start the nodes and run their steps. Call this in a task of its own. Raises CannotRun."""
        nodes = self.topology.nodes_of(cluster.name)
        started = [node for node in nodes if not node.spare]
        owners = [
            (service.after_ready, [node for node in started if node.service is service])
            for service in dict.fromkeys(node.service for node in started)
        ]
        owners.append((cluster.after_ready, started))
        setups = [
            (steps, default_nodes)
            for steps, default_nodes in owners
            if steps is not None and default_nodes
        ]
        await self.node_starter.start_nodes(
            nodes, depends, usable=not setups, is_under_test=is_under_test
        )
        if setups:
            STEP_NAMES.set({"peers": [_peer(node) for node in started]})
        for steps, default_nodes in setups:
            await self.observer.wait_for_first_status(nodes)
            DEFAULT_NODES.set(default_nodes)
            await self._run_steps(
                steps(NamedValue(NodeSet((default_nodes[0],), single=True), "node")), cluster
            )
        for node in started:
            node.usable.set()

    async def _run_steps(self, steps: Action, cluster: Cluster) -> None:
        description = f"`after ready` of the cluster {cluster.name}"
        try:
            async with asyncio.timeout(AFTER_READY_TIMEOUT):
                await self.injectors().perform(steps)
        except TimeoutError:
            message = f"{description} did not end within {AFTER_READY_TIMEOUT:g} s"
            raise StartTimedOut(message) from None
        except (StepFailed, Missing) as cause:
            rows = (row for e in examples_in(cause) for row in exchange_rows(e, cause.message))
            lines = (*(f"{row.label}: {row.text}" for row in rows), cause.help)
            error = CannotRun(
                f"{description}: {cause.message}", help="\n".join(filter(None, lines))
            )
            error.location, error.is_timeout = cause.location, cause.is_timeout
            raise error from None


def _peer(node: ClusterNode) -> dict[str, Any]:
    """Return the variables of a `peers` template for one node."""
    fields = {name: node.field(name) for name in ("name", "ip", "zone", "index", "spare", "data")}
    return {**fields, "ip6": node.ip6, "port": node.field("ports")}

"""The `after ready` steps, which initialize a cluster once its nodes are ready."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextvars import ContextVar
from typing import TYPE_CHECKING

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.startup.cluster_launcher import start_nodes
from planc_runtime.errors import CannotRun, StepFailed
from planc_runtime.plan.actions import Action
from planc_runtime.plan.entities import Cluster
from planc_runtime.plan.expr import NamedValue
from planc_runtime.plan.nodeset import NodeSet
from planc_runtime.plan.scope import Missing

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

DEFAULT_NODES: ContextVar[Sequence[ClusterNode]] = ContextVar("planc_home", default=())
"""The default targets of calls while the `after ready` steps of these nodes run."""
AFTER_READY_TIMEOUT = 600.0
"""The time limit of these steps in seconds. The scenario's own timeout has not started yet."""


async def start_cluster(cluster: Cluster, stage: Stage) -> None:
    """Start the nodes and run their steps. Call this in a task of its own. Raises CannotRun."""
    nodes = stage.nodes_of(cluster.name)
    started = [node for node in nodes if not node.spare]
    owners = [
        (service.after_ready, [node for node in started if node.service is service])
        for service in dict.fromkeys(node.service for node in started)
    ]
    owners.append((cluster.after_ready, started))
    wanted = [(steps, home) for steps, home in owners if steps is not None and home]
    await start_nodes(nodes, stage, usable=not wanted)
    for steps, home in wanted:
        await stage.observer.first_sight(nodes)
        DEFAULT_NODES.set(home)
        await _take(steps(NamedValue(NodeSet((home[0],), single=True), "node")), cluster, stage)
    for node in started:
        node.usable.set()


async def _take(steps: Action, cluster: Cluster, stage: Stage) -> None:
    what = f"`after ready` of the cluster {cluster.name}"
    try:
        async with asyncio.timeout(AFTER_READY_TIMEOUT):
            await stage.performer().perform(steps)
    except TimeoutError:
        raise CannotRun(f"{what} did not end within {AFTER_READY_TIMEOUT:g} s") from None
    except (StepFailed, Missing) as trouble:
        error = CannotRun(f"{what}: {trouble.message}", help=trouble.help)
        error.location = trouble.location
        raise error from None

"""Wait for the running nodes before a check of recovery, so that a slow start uses none of it."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from contextlib import suppress

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.errors import CannotRun

WaitReady = Callable[[ClusterNode], Awaitable[object]]


async def wait_for_nodes(topology: Topology, wait_ready: WaitReady) -> None:
    """A node that does not become ready fails the requests that follow."""
    for node in (each for each in topology.nodes() if each.running):
        with suppress(CannotRun):
            await wait_ready(node)

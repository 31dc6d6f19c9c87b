"""Observation of a test command's traffic, by the best means that the network mode offers.

A process can run long without a request, and a suite with an in-process test client or a cached
result passes whatever the cluster does.
"""

import asyncio
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager, nullcontext

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.interfaces.backend import World
from planc_runtime.interfaces.client_hosts import ControlsClientHosts
from planc_runtime.suites.packet_tap import PacketTap
from planc_runtime.suites.socket_table import SocketTable
from planc_runtime.suites.traffic import Traffic

_TAP_INTERVAL, _TABLE_INTERVAL = 0.02, 0.1


@contextmanager
def observing(
    world: World,
    host: str,
    nodes: Sequence[ClusterNode],
    traffic: Traffic,
    notify: Callable[[Traffic], None],
) -> Iterator[None]:
    """Keep `traffic` current with what a host exchanges with some nodes, and call `notify`."""
    capture = world.capture(host) if isinstance(world, ControlsClientHosts) else None
    traffic.is_exact = capture is not None
    look = (
        SocketTable(nodes, traffic, world.now).look
        if capture is None
        else PacketTap(capture, nodes, traffic, world.now).look
    )

    async def poll() -> None:
        while True:
            notify(traffic)
            await asyncio.sleep(_TAP_INTERVAL if traffic.is_exact else _TABLE_INTERVAL)
            look()

    with nullcontext() if capture is None else closing(capture):
        polling = asyncio.create_task(poll())
        try:
            yield
        finally:
            has_ended = not polling.cancel()
        if has_ended:
            polling.result()
        look()

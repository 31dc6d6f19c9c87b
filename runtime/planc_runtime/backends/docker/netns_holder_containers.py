"""Placeholder containers that hold the network namespace of each node.

The namespace must exist before the node starts and outlive its crashes. A container's namespace
disappears with its last process, and the engine cannot join one that it did not create. So an idle
container owns the namespace and the node's containers share it, as in a Kubernetes pod.
"""

from __future__ import annotations

import asyncio
import os
from typing import Any

from planc_runtime.backends.docker import host_image_builder
from planc_runtime.backends.docker.engine_client import EngineClient, explain
from planc_runtime.backends.docker.netns_client import ContainerNetwork
from planc_runtime.backends.docker.ownership_labels import Labels
from planc_runtime.errors import CannotRun

_IDLE_COMMAND = ["sleep", "infinity"]


def _sysctls() -> dict[str, str]:
    """Return the sysctls of a node's network, which allow all ports and enable IPv6 if available.

    The engine disables IPv6 in networks to which it assigns no address.
    """
    found = {"net.ipv4.ip_unprivileged_port_start": "0"}
    for scope in ("all", "default"):
        if os.path.exists(f"/proc/sys/net/ipv6/conf/{scope}/disable_ipv6"):
            found[f"net.ipv6.conf.{scope}.disable_ipv6"] = "0"
    return found


class NetworkHolders:
    """The holders of one world. They start concurrently and are awaited when they are needed."""

    def __init__(
        self, engine: EngineClient, run_labels: Labels, image: str, network: ContainerNetwork
    ) -> None:
        self._engine = engine
        self._run_labels = run_labels
        self._image = image
        self._network = network
        self._tasks: dict[str, asyncio.Task[str]] = {}

    def begin(self, node: str) -> None:
        """Start the holder of a node's network without waiting for it."""
        self._tasks[node] = asyncio.ensure_future(self._make(node))

    async def of(self, node: str) -> str:
        """Wait until a node is attached to the test network, and return the id of its holder."""
        return await asyncio.shield(self._tasks[node])

    async def ready(self, names: set[str]) -> None:
        """Wait until all nodes among these hosts are attached to the test network."""
        await asyncio.gather(*(self.of(name) for name in sorted(names & set(self._tasks))))

    async def close(self) -> None:
        """Wait for pending requests to the engine, which cannot be cancelled."""
        await asyncio.gather(*self._tasks.values(), return_exceptions=True)

    async def _make(self, node: str) -> str:
        from docker.errors import DockerException

        try:
            container = await self._engine.request(self._start, node)
        except DockerException as error:
            raise CannotRun(
                f"the container engine cannot start the network container of {node!r}: "
                f"{explain(error)}"
            ) from None
        self._network.place(node, container.attrs["State"]["Pid"])
        found: str = container.id
        return found

    def _start(self, node: str) -> Any:
        container = self._engine.client.containers.run(
            self._image,
            command=_IDLE_COMMAND,
            detach=True,
            labels=self._run_labels.of(f"network of {node}"),
            mounts=host_image_builder.mounts(),
            network_mode="none",
            hostname=node,
            sysctls=_sysctls(),
        )
        container.reload()
        return container

"""Placeholder containers that hold the network namespace of each node.

The namespace must exist before the node starts and outlive its crashes. A container's namespace
disappears with its last process, and the engine cannot join one that it did not create. So an idle
container owns the namespace and the node's containers share it, as in a Kubernetes pod.

A holder runs a static program without the engine's network setup, host mounts or a system call
filter, which would triple its start-up time. A node with Compose's `network_mode: service:NAME` has
no holder, and joins that of the other node.
"""

import asyncio
import os
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

lazy from docker.errors import DockerException

from planc_runtime.backends.docker import container_options, host_image_builder, launcher
from planc_runtime.backends.docker.engine_client import EngineClient, explain
from planc_runtime.backends.docker.netns_client import ContainerNetwork
from planc_runtime.backends.docker.ownership_labels import Labels
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.container import Container
from planc_runtime.linux.netns.network import TESTER

_HOST_GATEWAY = "host-gateway"


def _sysctls() -> dict[str, str]:
    """Return the sysctls of a node's network, which allow all ports and enable IPv6 if available.

    The engine disables IPv6 in networks to which it assigns no address.
    """
    found = {"net.ipv4.ip_unprivileged_port_start": "0"}
    for scope in ("all", "default"):
        if os.path.exists(f"/proc/sys/net/ipv6/conf/{scope}/disable_ipv6"):
            found[f"net.ipv6.conf.{scope}.disable_ipv6"] = "0"
    return found


@dataclass(eq=False, repr=False)
class NetworkHolders:
    """The holders of one world. They start concurrently and are awaited when they are needed."""

    engine: EngineClient
    run_labels: Labels
    image: str
    network: ContainerNetwork
    names: Path

    def __post_init__(self) -> None:
        self._program = launcher.idle_program(self.names)
        self._pending: dict[str, Container] = {}
        self._tasks: dict[str, asyncio.Task[str]] = {}

    def add(self, node: str) -> None:
        """Register a node. Its holder starts later, because it needs the node's settings."""
        if node not in self.network.owners:
            self._pending[node] = Container()

    def is_shared(self, node: str) -> bool:
        """Return whether another node is in the same network."""
        return node in self.network.owners or node in self.network.owners.values()

    def begin(self, containers: Mapping[str, Container | None]) -> None:
        """Start the holders of all registered nodes without waiting for them."""
        for node, default in self._pending.items():
            self._tasks[node] = asyncio.ensure_future(
                self._make(node, containers.get(node) or default)
            )
        self._pending.clear()

    async def of(self, node: str, container: Container | None = None) -> str:
        """Wait until a node is attached to the test network, and return the id of its holder."""
        self.begin({node: container})
        return await asyncio.shield(self._tasks[self.network.host_of(node)])

    async def ready(self, names: set[str]) -> None:
        """Wait until all nodes among these hosts are attached to the test network."""
        self.begin({})
        hosts = set(map(self.network.host_of, names))
        await asyncio.gather(*(self.of(name) for name in sorted(hosts & set(self._tasks))))

    async def close(self) -> None:
        """Wait for pending requests to the engine, which cannot be cancelled."""
        await asyncio.gather(*self._tasks.values(), return_exceptions=True)

    async def _make(self, node: str, settings: Container) -> str:
        try:
            holder, pid = await self.engine.request(self._start, node, settings)
        except DockerException as error:
            raise CannotRun(
                f"the container engine cannot start the network container of {node!r}: "
                f"{explain(error)}"
            ) from None
        address = self.network.place(node, pid)
        if entries := self._host_entries(settings, address):
            self.network.rpc.request("add_host_entries", name=node, entries=entries)
        return holder

    def _host_entries(self, settings: Container, address: str) -> list[tuple[str, str]]:
        """Return the names and addresses that only this node knows."""
        own = [settings.hostname] if settings.hostname else []
        if own and settings.domainname:
            own.insert(0, f"{settings.hostname}.{settings.domainname}")
        # The engine's host is outside the test network, so the controller takes its place.
        gateway = {_HOST_GATEWAY: self.network.address(TESTER)}
        return [
            *([(" ".join(own), address)] if own else []),
            *(
                (name, gateway.get(given, given.strip("[]")))
                for name, given in settings.extra_hosts
            ),
        ]

    def _start(self, node: str, settings: Container) -> tuple[str, int]:
        """Start a holder, and return its id and its pid.

        Each feature that is switched off here would add to the start-up time of every node.
        """
        api = self.engine.client.api
        holder = api.create_container_from_config(
            {
                "Image": self.image,
                "Cmd": [self._program],
                "Labels": self.run_labels.of(f"network of {node}"),
                # A container that joins this network gets these names too.
                "Hostname": settings.hostname or node,
                "Domainname": settings.domainname or "",
                "HostConfig": {
                    "CapDrop": ["ALL"],
                    "IpcMode": "none",
                    "LogConfig": {"Type": "none"},
                    "Mounts": [host_image_builder.bind_mount(self.names, target=launcher.FOLDER)],
                    # `NetworkDisabled` is faster, but leaves the node without statistics.
                    "NetworkMode": "none",
                    # Its program makes one system call.
                    "SecurityOpt": ["seccomp=unconfined"],
                    "Sysctls": _sysctls() | container_options.sysctls_of(settings, network=True),
                },
            }
        )["Id"]
        api.start(holder)
        return holder, api.inspect_container(holder)["State"]["Pid"]

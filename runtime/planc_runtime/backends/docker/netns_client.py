"""Launcher and client of the privileged container that manages the `docker` backend's test
network.
"""

import contextlib
import os
import socket
import sys
from collections.abc import Iterable, Mapping
from itertools import product
from pathlib import Path
from typing import Any

lazy from docker.errors import DockerException

from planc_host.system_calls import namespaces
from planc_runtime.backends.docker import host_commands, host_image_builder, netns_server
from planc_runtime.backends.docker.engine_client import EngineClient, explain
from planc_runtime.backends.docker.ownership_labels import Labels
from planc_runtime.container_engine.network_privileges import CAPABILITIES
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.fault_rules import Pairs
from planc_runtime.linux.netns.bridge import NETWORK, NETWORK6
from planc_runtime.linux.netns.network import TESTER, NetnsNetwork
from planc_runtime.linux.netns.network_capabilities import NetworkMode
from planc_runtime.linux.netns.rpc_client import NetnsClient

SERVER_NAME = "test network"
_START = (
    "import sys; sys.path[:0] = sys.argv.pop(1).split(':');"
    "from planc_runtime.backends.docker.netns_server import main; main()"
)
_TIMEOUT = 20.0
_CAP_DAC_READ_SEARCH = 2
_probed_modes: dict[str, NetworkMode] = {}
"""Cached probe results, by the engine's socket."""


class ContainerNetwork(NetnsNetwork):
    """The test network of a Docker world. A node reserves its address before its holder exists."""

    def __init__(self, rpc: NetnsClient, engine: EngineClient, seed: str, directory: Path) -> None:
        self._directory = directory
        self.owners: dict[str, str] = {}
        """For each node that is in the network of another one, that node."""
        self._may_enter = namespaces.has_sys_admin()
        super().__init__(rpc, _probe_mode(rpc, engine), seed)

    def _program_prefix(self, name: str) -> tuple[str, ...]:
        if self._may_enter:
            return super()._program_prefix(name)
        return host_commands.prefix(self._directory, name)

    def host_of(self, name: str) -> str:
        """Return the host of the test network that a node or a client is on."""
        return self.owners.get(name, name)

    def links(self, pairs: Pairs) -> Pairs:
        """Return the links between the hosts of these nodes. Nodes on one host have none."""
        hosts = ((self.host_of(source), self.host_of(target)) for source, target in pairs)
        return frozenset(e for e in hosts if e[0] != e[1]) if self.owners else pairs

    def calls(self) -> list[tuple[str, str]] | None:
        """See `ObservesCalls`."""
        calls = super().calls()
        return None if calls is None else calls_of_nodes(calls, self.owners)

    def reserve(self, name: str) -> tuple[str, str | None]:
        """Return the future IPv4 address of a node, and its IPv6 address if there is one."""
        number = self.rpc.request("number", name=self.host_of(name))
        ipv4_only = self.address6(TESTER) is None
        return str(NETWORK[number]), None if ipv4_only else str(NETWORK6[number])


def calls_of_nodes(
    calls: Iterable[tuple[str, str]], owners: Mapping[str, str]
) -> list[tuple[str, str]]:
    """Attribute the calls of a host to all of its nodes, which may also call each other unseen."""

    def nodes_on(host: str) -> list[str]:
        return [host, *(node for node, owner in owners.items() if owner == host)]

    hosts = {*calls, *((owner, owner) for owner in owners.values())}
    pairs = (product(nodes_on(source), nodes_on(target)) for source, target in hosts)
    return sorted(pair for each in pairs for pair in each if pair[0] != pair[1])


async def open_network(
    engine: EngineClient, run_labels: Labels, image: str, names: Path, seed: int
) -> ContainerNetwork:
    """Start the container of the netns server and wait until it connects. Raises CannotRun."""
    with _listen(names) as listener:
        container = await engine.request(_start, engine, run_labels, image, names)
        try:
            channel = await engine.request(_accept, listener, container)
        finally:
            (names / netns_server.SOCKET).unlink(missing_ok=True)
    return ContainerNetwork(NetnsClient(channel), engine, str(seed), names.parent)


def _probe_mode(rpc: NetnsClient, engine: EngineClient) -> NetworkMode:
    """Return the capabilities of the engine's host, which are probed once per process."""
    if engine.socket not in _probed_modes:
        found = rpc.request("probe")
        _probed_modes[engine.socket] = NetworkMode(
            "docker", frozenset(found["capabilities"]), found["missing"]
        )
    return _probed_modes[engine.socket]


def _listen(folder: Path) -> socket.socket:
    """Listen on a socket in a directory, regardless of the length of its path."""
    folder.mkdir(parents=True, exist_ok=True)
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    place = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    try:
        listener.bind(f"/proc/self/fd/{place}/{netns_server.SOCKET}")
        listener.listen(1)
        listener.settimeout(0.5)
    except OSError as error:
        listener.close()
        raise CannotRun(f"cannot listen in {folder}: {error.strerror}") from None
    finally:
        os.close(place)
    return listener


def _start(engine: EngineClient, run_labels: Labels, image: str, names: Path) -> Any:
    try:
        return _run(engine, run_labels, image, names)
    except DockerException as error:
        raise CannotRun(
            f"the container engine cannot start the test network: {explain(error)}",
            help="it needs the capabilities " + ", ".join(CAPABILITIES),
        ) from None


def _run(engine: EngineClient, run_labels: Labels, image: str, names: Path) -> Any:
    api = engine.client.api
    # The server starts the commands of a node's user, who may have to traverse a closed directory.
    passed_on = ["DAC_READ_SEARCH"] if namespaces.has_capability(_CAP_DAC_READ_SEARCH) else []
    settings = api.create_host_config(
        cap_add=[*CAPABILITIES, *passed_on],
        # Mount the whole scenario directory, which receives the hosts files and write journals.
        mounts=[
            *host_image_builder.mounts(),
            *engine.description.host_pid_mounts(),
            host_image_builder.bind_mount(names.parent, writable=True),
            host_image_builder.bind_mount(run_labels.scratch, writable=True),
        ],
        network_mode="none",
        pid_mode="host",
        security_opt=["seccomp=unconfined", "apparmor=unconfined"],
    )
    # The server sets per-namespace sysctls in /proc/sys.
    settings["ReadonlyPaths"] = []
    import_path = ":".join(map(str, host_image_builder.IMPORT_PATH))
    created = api.create_container(
        image,
        entrypoint=[sys.executable],
        command=["-I", "-S", "-X", "utf8", "-c", _START, import_path, str(names)],
        host_config=settings,
        labels=run_labels.of(SERVER_NAME),
        # It still gets its own namespace, without the engine's slow setup of one.
        network_disabled=True,
    )
    api.start(created["Id"])
    return engine.client.containers.get(created["Id"])


def _accept(listener: socket.socket, container: Any) -> socket.socket:
    """Wait for the server to connect. Raises CannotRun with its last output if it exited."""
    for _ in range(int(_TIMEOUT / 0.5)):
        with contextlib.suppress(TimeoutError):
            return listener.accept()[0]
        container.reload()
        if container.status == "exited":
            output = container.logs(tail=5).decode(errors="replace").strip()
            raise CannotRun(f"the container of the test network exited: {output}")
    raise CannotRun(f"the container of the test network did not connect within {_TIMEOUT:.0f} s")

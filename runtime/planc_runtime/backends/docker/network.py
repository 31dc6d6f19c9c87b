"""Client for the test network of a Docker world, whose server runs in a privileged container."""

from __future__ import annotations

import contextlib
import os
import socket
import sys
from pathlib import Path
from typing import Any

from planc_runtime.backends.docker import host_image, netns_server
from planc_runtime.backends.docker.engine_client import Engine, told
from planc_runtime.backends.docker.labels import Labels
from planc_runtime.errors import CannotRun
from planc_runtime.linux.detection.network_mode import NetworkMode
from planc_runtime.linux.netns.bridge import NETWORK, NETWORK6
from planc_runtime.linux.netns.network import TESTER, LabNetwork
from planc_runtime.linux.netns.rpc_client import NetnsClient

LAB = "test network"
_START = (
    "import sys; sys.path.insert(0, sys.argv.pop(1));"
    "from planc_runtime.backends.docker.netns_server import main; main()"
)
_PATIENCE = 20.0
_POWERS = ("NET_ADMIN", "NET_RAW", "SYS_ADMIN", "SYS_PTRACE")
"""The Linux capabilities that the server needs in addition to the defaults."""
_found: dict[str, NetworkMode] = {}
"""Cached probe results, by the engine's socket."""


class ContainerNetwork(LabNetwork):
    """The test network of a Docker world. A node reserves its address before its holder exists."""

    def __init__(self, line: NetnsClient, engine: Engine, seed: str) -> None:
        super().__init__(line, _examined(line, engine), seed)

    def reserve(self, name: str) -> tuple[str, str | None]:
        """Return the future IPv4 address of a node, and its IPv6 address if there is one."""
        number = self.line.ask("number", name=name)
        without = self.address6(TESTER) is None
        return str(NETWORK[number]), None if without else str(NETWORK6[number])


async def open_network(
    engine: Engine, marks: Labels, image: str, names: Path, seed: int
) -> ContainerNetwork:
    """Start the container of the netns server and wait until it connects. Raises CannotRun."""
    with _listening(names) as listener:
        container = await engine.ask(_start, engine, marks, image, names)
        try:
            channel = await engine.ask(_accept, listener, container)
        finally:
            (names / netns_server.SOCKET).unlink(missing_ok=True)
    return ContainerNetwork(NetnsClient(channel), engine, str(seed))


def _examined(line: NetnsClient, engine: Engine) -> NetworkMode:
    """Return the capabilities of the engine's host, which are probed once per process."""
    if engine.socket not in _found:
        found = line.ask("examine")
        _found[engine.socket] = NetworkMode(
            "docker", frozenset(found["capabilities"]), found["missing"]
        )
    return _found[engine.socket]


def _listening(folder: Path) -> socket.socket:
    """Listen on a socket in a directory, regardless of the length of its path."""
    folder.mkdir(parents=True, exist_ok=True)
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    place = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    try:
        listener.bind(f"/proc/self/fd/{place}/{netns_server.SOCKET}")
        listener.listen(1)
        listener.settimeout(0.5)
    except OSError as trouble:
        listener.close()
        raise CannotRun(f"cannot listen in {folder}: {trouble.strerror}") from None
    finally:
        os.close(place)
    return listener


def _start(engine: Engine, marks: Labels, image: str, names: Path) -> Any:
    from docker.errors import DockerException

    try:
        return _run(engine, marks, image, names)
    except DockerException as trouble:
        raise CannotRun(
            f"the container engine cannot start the container of the test network: {told(trouble)}",
            help="it needs the capabilities " + ", ".join(_POWERS),
        ) from None


def _run(engine: Engine, marks: Labels, image: str, names: Path) -> Any:
    api = engine.client.api
    settings = api.create_host_config(
        cap_add=list(_POWERS),
        # Mount the whole scenario directory, which receives the hosts files and write journals.
        mounts=[*host_image.mounts(), host_image.bound(names.parent, writable=True)],
        network_mode="none",
        pid_mode="host",
        security_opt=["seccomp=unconfined", "apparmor=unconfined"],
    )
    # The server sets per-namespace sysctls in /proc/sys.
    settings["ReadonlyPaths"] = []
    made = api.create_container(
        image,
        entrypoint=[sys.executable],
        command=["-I", "-S", "-X", "utf8", "-c", _START, str(host_image.PACKAGES), str(names)],
        host_config=settings,
        labels=marks.of(LAB),
    )
    api.start(made["Id"])
    return engine.client.containers.get(made["Id"])


def _accept(listener: socket.socket, container: Any) -> socket.socket:
    """Wait for the server to connect. Raises CannotRun with its last output if it exited."""
    for _ in range(int(_PATIENCE / 0.5)):
        with contextlib.suppress(TimeoutError):
            return listener.accept()[0]
        container.reload()
        if container.status == "exited":
            said = container.logs(tail=5).decode(errors="replace").strip()
            raise CannotRun(f"the container of the test network exited: {said}")
    raise CannotRun(f"the container of the test network did not connect within {_PATIENCE:.0f} s")

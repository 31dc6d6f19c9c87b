"""Setup of a local world's network and supervisor, according to the network mode."""

from __future__ import annotations

import contextvars
import socket
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Protocol

from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.node import Placement
from planc_runtime.linux.detection import network_mode
from planc_runtime.linux.detection.network_mode import NetworkMode
from planc_runtime.linux.loopback import port_check
from planc_runtime.linux.loopback.address_ranges import AddressLease
from planc_runtime.linux.netns.network import LabNetwork
from planc_runtime.linux.netns.rpc_client import NetnsClient
from planc_runtime.linux.netns.rpc_server import LOOPBACK, REDIRECT
from planc_runtime.linux.proxy.network import RedirectNetwork
from planc_runtime.linux.supervisor.client import Control, Equipment

_NAMES = "names"
"""The subdirectory of the scenario that holds the nodes' hosts files."""

Owner = Callable[[int], str | None]


class Network(Protocol):
    capabilities: frozenset[str]
    missing: Mapping[str, str]
    """The reason for each missing network capability."""

    def place(self, name: str) -> str:
        """Assign an address to a node or another host."""

    def address6(self, name: str) -> str | None:
        """Return a host's IPv6 address, if it has one."""

    def leads(self, name: str) -> dict[str, str] | None:
        """Return the proxy configuration of a node, or None if its connections are not proxied."""

    def seats(self) -> int | None:
        """See `RunsErrands`."""

    def choose_port(self, name: str) -> int:
        """Return a TCP port at a node's address that was free just now."""

    def require_free(self, placement: Placement, owner: Owner) -> None:
        """Raise CannotRun if a node could not listen on one of its ports."""

    def host(self, name: str) -> contextvars.Context: ...

    @property
    def broken(self) -> str | None:
        """A description of the failure if a process of the network has died."""

    def close(self) -> None: ...


class Loopback:
    """A network without isolation, in which each node has its own address in 127.0.0.0/8."""

    capabilities: frozenset[str] = frozenset()

    def __init__(self, lease: AddressLease, missing: Mapping[str, str]) -> None:
        self.missing = missing
        self.prefix = lease.prefix
        self._lease = lease
        self._addresses: dict[str, str] = {}

    def place(self, name: str) -> str:
        self._addresses[name] = self._lease.next_address()
        return self._addresses[name]

    def address6(self, name: str) -> str | None:
        return None

    @property
    def broken(self) -> str | None:
        return None

    def leads(self, name: str) -> dict[str, str] | None:
        return None

    def seats(self) -> None:
        """Return None, because all code acts as one host."""

    def choose_port(self, name: str) -> int:
        return port_check.choose(self._addresses[name])

    def require_free(self, placement: Placement, owner: Owner) -> None:
        port_check.require_free(placement.name, placement.address, placement.ports, owner)

    def host(self, name: str) -> contextvars.Context:
        return contextvars.copy_context()

    def close(self) -> None:
        self._lease.release()


async def open_network(settings: Settings, log: Path) -> tuple[Network, Control]:
    """Open the best available network and start the supervisor. Raises CannotRun."""
    rung = network_mode.select()
    if rung.name == LOOPBACK:
        return await _open_loopback(rung, settings, log)
    if rung.name == REDIRECT:
        return await _open_redirect(rung, settings, log)
    return await _open_lab(rung, settings, log)


async def _open_loopback(
    rung: NetworkMode, settings: Settings, log: Path
) -> tuple[Network, Control]:
    lease = AddressLease.take()
    try:
        control = await _start(lease.socket, rung, settings, log)
    except BaseException:
        lease.release()
        raise
    return Loopback(lease, rung.missing), control


async def _open_redirect(
    rung: NetworkMode, settings: Settings, log: Path
) -> tuple[Network, Control]:
    lease = AddressLease.take()
    network = RedirectNetwork(lease, rung, str(settings.seed))
    try:
        control = await _start(lease.socket, rung, settings, log)
        try:
            network.begin()
        except BaseException:
            control.drop()
            raise
    except BaseException:
        network.close()
        raise
    return network, control


async def _open_lab(rung: NetworkMode, settings: Settings, log: Path) -> tuple[Network, Control]:
    ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with theirs:
        try:
            control = await _start(theirs, rung, settings, log)
        except BaseException:
            ours.close()
            raise
    return LabNetwork(NetnsClient(ours), rung, str(settings.seed)), control


async def _start(kept: socket.socket, rung: NetworkMode, settings: Settings, log: Path) -> Control:
    names = settings.directory.absolute() / _NAMES
    try:
        return await Control.open(Equipment(kept, rung.name, names), log)
    except OSError as trouble:
        raise CannotRun(f"cannot start the supervisor of the nodes: {trouble.strerror}") from None

"""Setup of the `local` backend's network (namespaces, proxy or plain loopback) and its supervisor
process.
"""

import contextvars
import socket
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, Protocol

from planc_host.network_mode_variable import LOOPBACK, REDIRECT
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import Settings
from planc_runtime.interfaces.node import Placement
from planc_runtime.linux.detection import network_mode
from planc_runtime.linux.loopback import port_check
from planc_runtime.linux.loopback.address_ranges import AddressRange
from planc_runtime.linux.netns.network import NetnsNetwork
from planc_runtime.linux.netns.network_capabilities import NetworkMode
from planc_runtime.linux.netns.rpc_client import NetnsClient
from planc_runtime.linux.proxy.network import RedirectNetwork
from planc_runtime.linux.supervisor.client import SupervisorClient, SupervisorConfig

NAMES = "names"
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

    def proxy_config(self, name: str) -> dict[str, Any] | None:
        """Return the proxy configuration of a node, or None if its connections are not proxied."""

    def open_socket_channel(self) -> int | None:
        """See `CanExec`."""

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

    def __init__(self, address_range: AddressRange, missing: Mapping[str, str]) -> None:
        self.missing = missing
        self.prefix = address_range.prefix
        self._address_range = address_range
        self._addresses: dict[str, str] = {}

    def place(self, name: str) -> str:
        self._addresses[name] = self._address_range.next_address()
        return self._addresses[name]

    def address6(self, name: str) -> str | None:
        return None

    @property
    def broken(self) -> str | None:
        return None

    def proxy_config(self, name: str) -> dict[str, str] | None:
        return None

    def open_socket_channel(self) -> None:
        """Return None, because all code acts as one host."""

    def choose_port(self, name: str) -> int:
        return port_check.choose(self._addresses[name])

    def require_free(self, placement: Placement, owner: Owner) -> None:
        port_check.require_free(placement.name, placement.address, placement.ports, owner)

    def host(self, name: str) -> contextvars.Context:
        return contextvars.copy_context()

    def close(self) -> None:
        self._address_range.release()


async def open_network(settings: Settings, log: Path) -> tuple[Network, SupervisorClient]:
    """Open the best available network and start the supervisor. Raises CannotRun."""
    mode = network_mode.select()
    if mode.name == LOOPBACK:
        return await _open_loopback(mode, settings, log)
    if mode.name == REDIRECT:
        return await _open_redirect(mode, settings, log)
    return await _open_netns(mode, settings, log)


async def _open_loopback(
    mode: NetworkMode, settings: Settings, log: Path
) -> tuple[Network, SupervisorClient]:
    address_range = AddressRange.take()
    try:
        supervisor = await _start(address_range.socket, mode, settings, log)
    except BaseException:
        address_range.release()
        raise
    return Loopback(address_range, mode.missing), supervisor


async def _open_redirect(
    mode: NetworkMode, settings: Settings, log: Path
) -> tuple[Network, SupervisorClient]:
    address_range = AddressRange.take()
    network = RedirectNetwork(address_range, mode, str(settings.seed))
    try:
        supervisor = await _start(address_range.socket, mode, settings, log)
        try:
            network.begin()
        except BaseException:
            supervisor.drop()
            raise
    except BaseException:
        network.close()
        raise
    return network, supervisor


async def _open_netns(
    mode: NetworkMode, settings: Settings, log: Path
) -> tuple[Network, SupervisorClient]:
    parent_end, child_end = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with child_end:
        try:
            supervisor = await _start(child_end, mode, settings, log)
        except BaseException:
            parent_end.close()
            raise
    return NetnsNetwork(NetnsClient(parent_end), mode, str(settings.seed)), supervisor


async def _start(
    inherited: socket.socket, mode: NetworkMode, settings: Settings, log: Path
) -> SupervisorClient:
    names = settings.directory.absolute() / NAMES
    try:
        return await SupervisorClient.open(SupervisorConfig(inherited, mode.name, names), log)
    except OSError as error:
        raise CannotRun(f"cannot start the supervisor of the nodes: {error.strerror}") from None

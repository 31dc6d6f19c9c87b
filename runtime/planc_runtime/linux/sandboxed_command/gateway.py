"""The network of a sandboxed command, from which only chosen connections are relayed.

The command has a localhost of its own, as Gradle's daemon and a browser's debugging port need. Its
default route leads to a second namespace in which every IPv4 address is local. A listener there
sees which address the command wanted, and a port without a listener refuses at once. The relays
connect from this process, which stays in the host's network.
"""

import ipaddress
import os
import socket
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from functools import partial

from planc_host.system_calls import namespaces
from planc_runtime.linux.netns.bridge import INTERFACE, wait_until_up
from planc_runtime.linux.netns.rtnetlink import LOOPBACK, Interfaces

Endpoint = tuple[str, int]

_GATEWAY, _COMMAND, _PREFIX = "192.0.0.1", "192.0.0.2", 30
"""RFC 7335 reserves these for use inside one host, so no server has them."""
_MAC = b"\x02\x00\x00\x00\x00\x02"
_ANY = "0.0.0.0"
_IP_TRANSPARENT = 19
_DNS_TIMEOUT = 10.0
_CHUNK = 1 << 16


class Gateway:
    """The constructor and the methods raise OSError."""

    def __init__(self) -> None:
        self.network, self._outside = _in_thread(_create_networks)
        """The descriptor of the command's network namespace."""
        self._relays: list[Callable[[], None]] = []

    def forward(self, endpoint: Endpoint, target: Endpoint) -> None:
        """Lead the command's TCP connections to one endpoint to a real server."""
        listener = self._listen(endpoint, socket.SOCK_STREAM)
        self._relays.append(partial(_accept, listener, lambda _: socket.create_connection(target)))

    def open_port(self, port: int, allows: Callable[[str], bool]) -> None:
        """Let the command reach a TCP port at each address that `allows` accepts."""

        def connect(client: socket.socket) -> socket.socket:
            if not allows(address := client.getsockname()[0]):
                raise ConnectionRefusedError
            return socket.create_connection((address, port))

        listener = self._listen((_ANY, port), socket.SOCK_STREAM)
        self._relays.append(partial(_accept, listener, connect))

    def open_name_server(self, endpoint: Endpoint) -> None:
        listener = self._listen(endpoint, socket.SOCK_DGRAM)
        self._relays.append(partial(_receive_queries, listener, endpoint))
        self.forward(endpoint, endpoint)

    def forward_path(self, path: str, target: str) -> None:
        """Lead a new Unix socket to a real one."""

        def connect(_: socket.socket) -> socket.socket:
            server = socket.socket(socket.AF_UNIX)
            server.connect(target)
            return server

        listener = socket.socket(socket.AF_UNIX)
        listener.bind(path)
        listener.listen()
        self._relays.append(partial(_accept, listener, connect))

    def start(self) -> None:
        """Relay until this process exits. It must not fork afterwards."""
        for each in self._relays:
            _start_thread(each)

    def _listen(self, endpoint: Endpoint, kind: int) -> socket.socket:
        address = ipaddress.ip_address(endpoint[0])
        is_inside = address.is_loopback or address.version == 6

        def create() -> socket.socket:
            namespaces.enter(self.network if is_inside else self._outside, os.CLONE_NEWNET)
            if not (address.is_loopback or address.is_unspecified):
                with closing(Interfaces()) as interfaces, suppress(FileExistsError):
                    interfaces.set_local(endpoint[0], is_local=True)
            return socket.socket(socket.AF_INET6 if address.version == 6 else socket.AF_INET, kind)

        listener = _in_thread(create)
        # One address may have a listener of its own beside that of all addresses.
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, not is_inside)
        listener.setsockopt(socket.SOL_IP, _IP_TRANSPARENT, 1)
        listener.bind(endpoint)
        if kind == socket.SOCK_STREAM:
            listener.listen(socket.SOMAXCONN)
        return listener


def _in_thread[T](work: Callable[[], T]) -> T:
    """A thread in a user namespace can leave the host's network, but can never return to it."""
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(work).result()


def _create_networks() -> tuple[int, int]:
    namespaces.unshare(os.CLONE_NEWNET)
    network, inner = namespaces.own_network(), Interfaces()
    namespaces.unshare(os.CLONE_NEWNET)
    with closing(inner), closing(Interfaces()) as outer:
        outer.add_veth(INTERFACE, INTERFACE, _MAC, network)
        for side, address in ((outer, _GATEWAY), (inner, _COMMAND)):
            side.up(LOOPBACK)
            side.add_address(side.index(INTERFACE), address, _PREFIX)
            side.up(side.index(INTERFACE))
        inner.add_route(inner.index(INTERFACE), _ANY, 0)
        outer.add_route(LOOPBACK, _ANY, 0, is_local=True)
        for side in (outer, inner):
            wait_until_up(side, side.index(INTERFACE))
    return network, namespaces.own_network()


def _start_thread(work: Callable[[], None]) -> threading.Thread:
    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    return thread


def _accept(listener: socket.socket, connect: Callable[[socket.socket], socket.socket]) -> None:
    while True:
        with suppress(OSError):
            _start_thread(partial(_relay, listener.accept()[0], connect))


def _relay(client: socket.socket, connect: Callable[[socket.socket], socket.socket]) -> None:
    with client, suppress(OSError), connect(client) as server:
        answers = _start_thread(partial(_copy, server, client))
        _copy(client, server)
        answers.join()


def _copy(source: socket.socket, target: socket.socket) -> None:
    try:
        if target.family != socket.AF_UNIX:
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while chunk := source.recv(_CHUNK):
            target.sendall(chunk)
        target.shutdown(socket.SHUT_WR)
    except OSError:
        # This also ends the copy in the other direction.
        with suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


def _receive_queries(listener: socket.socket, server: Endpoint) -> None:
    def answer(query: bytes, client: Endpoint) -> None:
        with suppress(OSError), socket.socket(listener.family, socket.SOCK_DGRAM) as upstream:
            upstream.settimeout(_DNS_TIMEOUT)
            upstream.connect(server)
            upstream.send(query)
            listener.sendto(upstream.recv(_CHUNK), client)

    while True:
        with suppress(OSError):
            _start_thread(partial(answer, *listener.recvfrom(_CHUNK)))

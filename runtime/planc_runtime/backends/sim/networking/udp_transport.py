"""Asyncio transport that sends and receives UDP datagrams on the simulated network.

A datagram without a receiver is dropped.
"""

import asyncio
import errno
from contextvars import Context
from typing import Any
lazy import socket

from planc_runtime.backends.sim.faults.io_steps import cannot_see
from planc_runtime.backends.sim.host import Host
from planc_runtime.backends.sim.networking.network_link import Link
from planc_runtime.backends.sim.networking.ports import Reuse
from planc_runtime.backends.sim.networking.sockets import SimSocket, os_error
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.interfaces.io_steps import Unseen
lazy from planc_runtime.backends.sim.networking.network import Network
lazy from planc_runtime.backends.sim.scheduling.callbacks import Callback

RECEIVE_BUFFER = 212_992
"""Linux's default size in bytes of a socket's receive buffer."""
MAX_PAYLOAD = 65_507
"""Maximum payload in bytes of an IPv4 datagram."""


class Datagram:
    """A datagram in flight. It references its link, so that a partition can drop it."""

    __slots__ = ("address", "content", "incoming", "port", "sender", "source", "target")

    def __init__(
        self, sender: DatagramTransport, link: Link, target: Host, to: tuple[str, int]
    ) -> None:
        self.sender = sender
        self.incoming = link
        self.target = target
        self.address, self.port = to
        self.source = sender.name_towards(self.address)
        self.content = b""

    def arrive(self) -> None:
        """Deliver the datagram to the socket that is bound to its port. This runs in the kernel."""
        flow = (self.sender.network.seed, self.source)
        bound = self.target.ports.find("udp", self.address, self.port, flow)
        if isinstance(bound, DatagramTransport):
            if not bound.arrived(self.content, self.source):
                self.incoming.counts["overflowed"] += 1
        else:
            self.incoming.counts["unreachable"] += 1
            self.sender.unreachable(self.target)

    def withdrawn(self, timer: Callback) -> None:
        """Drop the datagram. UDP does not retransmit."""


class DatagramTransport(asyncio.DatagramTransport):
    """A bound UDP port, optionally connected to one remote address."""

    reuse = Reuse()
    listening = False

    def __init__(
        self,
        network: Network,
        process: Process,
        local: tuple[str, int],
        remote: tuple[str, int] | None,
        context: Context,
    ) -> None:
        sock = SimSocket(local, remote, socket.SOCK_DGRAM)
        super().__init__({"socket": sock, "sockname": local, "peername": remote})
        self.network = network
        self.process = process
        self.gate = process
        """The process that receives errors."""
        self.address, self.port = local
        self._remote = remote
        self._context = context
        self._protocol: Any = None
        self._closing = False
        self._unread = 0

    def attach(self, protocol: asyncio.BaseProtocol) -> None:
        self._protocol = protocol
        self.process.adopt(self)

    def sendto(self, data: bytes | bytearray | memoryview, addr: Any = None) -> None:
        if self._remote is not None:
            if addr is not None and tuple(addr[:2]) != self._remote:
                raise ValueError(f"Invalid address: must be None or {self._remote}")
            addr = self._remote
        if self._closing or self.process.dead or not data:
            return
        if addr is None:
            raise ValueError("sendto() of an unconnected endpoint needs an address")
        if len(data) > MAX_PAYLOAD:
            self._error(os_error(errno.EMSGSIZE))
            return
        self._send(bytes(data), str(addr[0]), int(addr[1]))

    def _send(self, data: bytes, hostname: str, port: int) -> None:
        host = self.process.host
        known = self.network.hosts.get(hostname)
        address = known.address if known else [*self.network.names.lookup(hostname), hostname][0]
        target = self.network.at(address, host)
        if target is None:
            return
        cannot_see(self.process, Unseen.DATAGRAMS, address)
        self.network.calls.add((host.name, target.name))
        link = self.network.link(host.name, target.name).lane(self.port, port)
        now = self.process.now()
        copies = link.datagrams(now, data)
        if self.network.messages.between_nodes(link):
            arrived = now + copies[0][0] if copies else None
            self.network.messages.note(link, now, arrived, data)
        for seconds, content in copies:
            packet = Datagram(self, link, target, (address, port))
            packet.content = content
            self.network.loop.kernel_at(now + seconds, packet.arrive)

    def name_towards(self, address: str) -> tuple[str, int]:
        """Return the source address that the receiver sees."""
        if self.address != "0.0.0.0":
            return self.address, self.port
        source_address = "127.0.0.1" if address.startswith("127.") else self.process.host.address
        return source_address, self.port

    def arrived(self, data: bytes, source: tuple[str, int]) -> bool:
        """Queue a datagram for the program. Returns False if the receive buffer is full."""
        if self._remote is not None and source != self._remote:
            return True
        if self._unread + len(data) > RECEIVE_BUFFER:
            return False
        self._unread += len(data)
        self.network.loop.call_soon_as(self.gate, self._context, self._receive, data, source)
        return True

    def _receive(self, data: bytes, source: tuple[str, int]) -> None:
        self._unread -= len(data)
        if not self._closing:
            self._protocol.datagram_received(data, source)

    def unreachable(self, target: Host) -> None:
        """Return an ICMP port-unreachable error, which only a connected socket receives."""
        reverse = self.network.link(target.name, self.process.host.name)
        if self._remote is not None and not reverse.rule.cut:
            now = self.network.loop.now
            self.network.loop.at(
                now + reverse.latency(now, 56),
                self._error,
                (os_error(errno.ECONNREFUSED),),
                self._context,
                self.gate,
            )

    def _error(self, error: OSError) -> None:
        if not self._closing:
            self._protocol.error_received(error)

    def close(self) -> None:
        if not self._closing:
            self._closing = True
            self.release()
            self.process.disown(self)
            self.network.loop.call_soon_as(
                self.gate, self._context, self._protocol.connection_lost, None
            )

    def abort(self) -> None:
        self.close()

    def is_closing(self) -> bool:
        return self._closing

    def release(self) -> None:
        self._closing = True
        self.process.host.ports.unbind("udp", self.port, self)

    def get_protocol(self) -> asyncio.BaseProtocol:
        return self._protocol  # type: ignore[no-any-return]

    def set_protocol(self, protocol: asyncio.BaseProtocol) -> None:
        self._protocol = protocol

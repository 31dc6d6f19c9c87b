"""Simulated TCP connection setup, which yields a pair of connected transports or a connection
error.
"""

import asyncio
import errno
from asyncio import sslproto
from collections.abc import Callable
from contextvars import copy_context
from typing import Any

from planc_runtime.backends.sim.host import Host, is_loopback
from planc_runtime.backends.sim.networking.sockets import Listener, SimSocket, os_error
from planc_runtime.backends.sim.networking.tcp_transport import StreamTransport
from planc_runtime.backends.sim.processes.process import Process
lazy from planc_runtime.backends.sim.networking.network_link import Link
lazy from planc_runtime.backends.sim.scheduling.event_loop import SimLoop

ATTEMPTS = 7
"""Number of SYNs, sent at 0, 1, 3, 7, 15, 31 and 63 s. Linux gives up after 127 s."""
ACCEPT_RETRY = 1.0
"""Seconds that asyncio waits before it retries an accept that failed with EMFILE."""
_HEADERS = 66


class Handshake:
    """One connection attempt. `connected` resolves to the client's transport."""

    def __init__(
        self, loop: SimLoop, process: Process, address: str, port: int, gate: Process | None = None
    ) -> None:
        self.loop = loop
        self._gate = gate or process
        """The process that receives the result."""
        self.process = process
        if process.host.localhost and is_loopback(address):
            address = process.host.localhost.get(port, address)
        self.address = address
        self.port = port
        self.connected: asyncio.Future[StreamTransport] = loop.create_future()
        self._attempt = 0
        self._target = loop.network.at(address, process.host)

    def begin(self) -> None:
        if self._target is not None:
            self.loop.network.calls.add((self.process.host.name, self._target.name))
        self._send_syn(self.process.now())

    def _send_syn(self, now: float) -> None:
        if self.connected.done() or self.process.dead:
            return
        if self._attempt == ATTEMPTS:
            self._fail(now, errno.ETIMEDOUT)
            return
        timeout = 2.0**self._attempt
        self._attempt += 1
        arrival = None
        if self._target is not None:
            link = self.loop.network.link(self.process.host.name, self._target.name).lane(
                0, self.port
            )
            arrival = _arrival_time(link, now)
            if arrival is None:
                self._note(link, now, None, f"connect to port {self.port}")
        if arrival is None:
            self.loop.kernel_at(now + timeout, self._send_syn, now + timeout)
        else:
            self.loop.kernel_at(arrival, self._syn_arrived, self._target, now + timeout)

    def _syn_arrived(self, target: Host, retry: float) -> None:
        """Handle a SYN at the server: refuse it, or create both ends and respond."""
        if self.process.dead:
            return
        network, client = self.loop.network, self.process.host
        forward, reverse = (
            network.link(client.name, target.name).lane(0, self.port),
            network.link(target.name, client.name).lane(self.port, 0),
        )
        flow = (network.seed, client.name, client.ports.next_ephemeral)
        listener = target.ports.find("tcp", self.address, self.port, flow)
        if listener is None and target.localhost is not None:
            # With `sandbox`, other hosts reach a server that listens only on localhost.
            listener = target.ports.find("tcp", "127.0.0.1", self.port, flow)
        accepts = listener is not None and not forward.rule.refuse
        is_spared = accepts and reverse.rule.lets_connect
        reply_time = _arrival_time(reverse, self.loop.now, is_spared=is_spared)
        if reply_time is None:
            self.loop.kernel_at(max(retry, self.loop.now), self._send_syn, retry)
            return
        if forward.rule.refuse:
            forward.counts["refused"] += 1
        if listener is None or forward.rule.refuse:
            self._note(reverse, self.loop.now, reply_time, f"port {self.port} refuses")
            self._fail(reply_time, errno.ECONNREFUSED)
            return
        assert isinstance(listener, Listener)
        if listener.is_full:
            self.loop.kernel_at(max(retry, self.loop.now), self._send_syn, retry)
            return
        near, server = self._pair(listener, target)
        server.last_arrival = reply_time
        listener.queue[server] = None
        if listener.factory is not None:
            self.loop.call_soon_as(
                listener.process, listener.context.copy(), accept, listener, server
            )
        else:
            listener.changed()
        self.loop.at(reply_time, self._established, (near,), self._gate.context, self._gate)

    def _note(self, link: Link, sent: float, arrived: float | None, detail: str) -> None:
        """Log a failed attempt. A successful one is visible through its data."""
        if self.loop.network.messages.between_nodes(link):
            self.loop.network.messages.note(link, sent, arrived, b"", detail)

    def _pair(self, listener: Listener, target: Host) -> tuple[StreamTransport, StreamTransport]:
        network, host = self.loop.network, self.process.host
        forward = network.link(host.name, target.name).lane(0, self.port)
        reverse = network.link(target.name, host.name).lane(self.port, 0)
        source = "127.0.0.1" if self.address.startswith("127.") else host.address
        local, remote = (source, host.ports.ephemeral("tcp")), (self.address, self.port)
        own, other = self.process.steps, listener.process.steps
        opened = StreamTransport if own is None else own.opened_transport
        accepted = StreamTransport if other is None else other.accepted_transport
        near = opened(network, self.process, forward, reverse, SimSocket(local, remote))
        server = accepted(network, listener.process, reverse, forward, SimSocket(remote, local))
        near.peer, server.peer = server, near
        server.is_accepted = True
        server.sock.inherit(listener.sock)
        server.port = target.ports.accept(self.address, self.port, listener.reuse, self.loop.now)
        self.process.adopt(near)
        listener.process.adopt(server)
        return near, server

    def _established(self, near: StreamTransport) -> None:
        if self.connected.done():
            near.abandon()
        else:
            self.connected.set_result(near)

    def _fail(self, when: float, number: int) -> None:
        def tell() -> None:
            if not self.connected.done():
                text = f"Connect call failed {(self.address, self.port)}"
                is_timeout = number == errno.ETIMEDOUT
                self.connected.set_exception(os_error(number, None if is_timeout else text))

        self.loop.at(max(when, self.loop.now), tell, (), self._gate.context, self._gate)


def _arrival_time(link: Any, now: float, *, is_spared: bool = False) -> float | None:
    """Return the arrival time of a single packet, or None if it is lost.

    A packet that `is_spared` passes a partition.
    """
    link.counts["sent"] += 1
    if (link.rule.cut and not is_spared) or (link.lost and link.random.random() < link.lost):
        link.lose()
        return None
    return now + float(link.latency(now, _HEADERS))


def accept(listener: Listener, transport: StreamTransport) -> None:
    """Attach a protocol to a queued connection. This runs in the server's process."""
    loop = listener.process.loop
    if transport not in listener.queue:
        return
    if listener.process.host.denies_descriptor():
        loop.call_later(ACCEPT_RETRY, accept, listener, transport)
        return
    del listener.queue[transport]
    protocol = listener.factory()
    if listener.tls is not None:
        handshake_done: asyncio.Future[None] = loop.create_future()
        # As with a real socket, a client's failed handshake is not an error for the server.
        handshake_done.add_done_callback(lambda done: done.cancelled() or done.exception())
        protocol = tls_protocol(loop, protocol, listener.tls, handshake_done, listener.tls_timeouts)
    transport.attach(protocol, copy_context(), listener.server)
    protocol.connection_made(transport)


class _AlertingSSLProtocol(sslproto.SSLProtocol):
    """Sends the TLS alert when a handshake fails. Real servers do this, but asyncio does not."""

    _process_outgoing: Callable[[], None]

    def _on_handshake_complete(self, handshake_exc: BaseException | None) -> None:
        if handshake_exc is not None:
            self._process_outgoing()
        super()._on_handshake_complete(handshake_exc)


def tls_protocol(
    loop: SimLoop,
    protocol: Any,
    context: Any,
    waiter: asyncio.Future[Any],
    timeouts: tuple[float | None, float | None],
    server_hostname: str | None = None,
) -> Any:
    """Insert asyncio's TLS layer between a transport and a protocol."""
    protocol_type: Any = _AlertingSSLProtocol
    return protocol_type(
        loop,
        protocol,
        context,
        waiter,
        server_hostname is None,
        server_hostname,
        ssl_handshake_timeout=timeouts[0],
        ssl_shutdown_timeout=timeouts[1],
    )

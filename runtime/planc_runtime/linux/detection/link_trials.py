"""Trials that inject each link fault between two hosts, and observe it with ordinary sockets.

A trial raises OSError if the kernel refuses the fault, or accepts it without the effect. None waits
for something not to happen, so they take milliseconds where the faults work.
"""

import contextlib
import socket
import time
from collections.abc import Callable, Iterator
from functools import cached_property

from planc_host.polling import poll
from planc_host.system_calls import namespaces
from planc_runtime.linux.netns import tcp_reset
from planc_runtime.linux.netns.bridge import Bridge
from planc_runtime.linux.netns.port_filter import CUT_TO, PortFilter
from planc_runtime.linux.netns.reply_cuts import ReplyCuts
from planc_runtime.linux.netns.silent_cuts import SilentCuts
from planc_runtime.linux.netns.traffic_steering import Steering

CLIENT, SERVER = PAIR = ("a", "b")
_OF_SERVER = [(SERVER, CLIENT, None, None)]
_TIMEOUT = 4.0
_DELAY = 0.002
_SEED = "trial"


class NoEffect(OSError):
    """The kernel accepted a fault, but the sockets did not see it."""


class LinkTrials:
    def __init__(self, bridge: Bridge) -> None:
        self._bridge = bridge
        self._steering = Steering(bridge)
        self._port_filter = PortFilter(bridge)

    def partition(self) -> None:
        with self._datagrams() as (client, server):
            self._bridge.cut([PAIR], [])
            try:
                _send_until(client, lambda: self._bridge.cut_packets().get(PAIR))
            finally:
                self._bridge.cut([], [PAIR])
            _require_next(client, server)

    def on_port(self) -> None:
        with self._datagrams() as (client, server):
            entries = [(CUT_TO, *PAIR, server.getsockname()[1])]
            self._port_filter.add(entries)
            try:
                _send_until(client, lambda: any(self._port_filter.counts(entries)))
            finally:
                self._port_filter.remove(entries)
            _require_next(client, server)

    def refuse(self) -> None:
        self._bridge.refuse([PAIR], [])
        try:
            with contextlib.suppress(ConnectionRefusedError), self._connection():
                raise NoEffect
        finally:
            self._bridge.refuse([], [PAIR])

    def cut(self) -> None:
        with self._connection() as ends:
            tcp_reset.reset_links(self._bridge, _OF_SERVER)
            for end in ends:
                _require_reset(end)

    def cut_silently(self) -> None:
        with self._connection() as (client, server):
            self._silent_cuts.begin(0, _OF_SERVER)
            server.send(b"lost")
            self._silent_cuts.end(0)
            _require_reset(server)
            # This fails if the client has already received RST.
            client.send(b"request")
            _require_reset(client)

    def slow(self) -> None:
        with self._datagrams() as (client, server):
            self._steering.shape([(PAIR, {"delay": _DELAY})], _SEED)
            try:
                began = time.monotonic()
                client.send(b"late")
                server.recv(64)
                _require(time.monotonic() - began >= _DELAY)
            finally:
                self._steering.shape([(PAIR, None)], _SEED)
            _require_next(client, server)

    def cut_mid_reply(self) -> None:
        cuts, reply = ReplyCuts(self._bridge, self._steering, self._silent_cuts), b"a whole reply"
        with self._connection() as (client, server):
            cuts.begin(1, _OF_SERVER, _SEED)
            try:
                server.send(reply)
                _require(len(client.recv(64)) < len(reply) and not client.recv(64))
            finally:
                cuts.end(1)
            _require_reset(server)

    @cached_property
    def _silent_cuts(self) -> SilentCuts:
        return SilentCuts(self._bridge)

    @contextlib.contextmanager
    def _datagrams(self) -> Iterator[tuple[socket.socket, socket.socket]]:
        kind = socket.SOCK_DGRAM
        with self._socket(CLIENT, kind) as client, self._socket(SERVER, kind) as server:
            client.connect(server.getsockname())
            yield client, server

    @contextlib.contextmanager
    def _connection(self) -> Iterator[tuple[socket.socket, socket.socket]]:
        kind = socket.SOCK_STREAM
        with self._socket(CLIENT, kind) as client, self._socket(SERVER, kind) as listener:
            listener.listen()
            client.connect(listener.getsockname())
            with listener.accept()[0] as server:
                server.settimeout(_TIMEOUT)
                yield client, server

    def _socket(self, name: str, kind: int) -> socket.socket:
        host = self._bridge.hosts[name]
        with namespaces.inside(host.network):
            found = socket.socket(socket.AF_INET, kind)
        found.settimeout(_TIMEOUT)
        found.bind((host.address, 0))
        return found


def _send_until(client: socket.socket, is_counted: Callable[[], object]) -> None:
    """Send a datagram, and wait until it has met the rule that should drop it."""
    client.send(b"lost")
    _require(bool(poll(is_counted, deadline=time.monotonic() + _TIMEOUT, every=_DELAY)))


def _require_next(client: socket.socket, server: socket.socket) -> None:
    """Require that the link is healed, and that no earlier datagram has arrived."""
    client.send(b"healed")
    _require(server.recv(64) == b"healed")


def _require_reset(end: socket.socket) -> None:
    with contextlib.suppress(ConnectionError):
        end.recv(64)
        raise NoEffect


def _require(is_observed: bool) -> None:
    if not is_observed:
        raise NoEffect

"""Prober that sends raw Ethernet frames between test hosts to check whether a link delivers
traffic.

The frames have a private EtherType.

They take the same path as all traffic between two hosts, and need no program on the target.
"""

import asyncio
import errno
import itertools
import socket
import struct
import time
from collections import Counter
from dataclasses import dataclass

from planc_runtime.linux.netns.probe_socket import ETHERTYPE

_FRAME = struct.Struct("!6s6sHQ")


@dataclass(slots=True)
class ProbeEndpoint:
    """The MAC address and socket with which a host sends and receives probes."""

    mac: bytes
    socket: socket.socket


class Prober:
    """A sender of probes between hosts, which measures whether and when they arrive."""

    def __init__(self) -> None:
        self._endpoints: dict[str, ProbeEndpoint] = {}
        self._numbers = itertools.count(1)
        self._expected: dict[int, asyncio.Future[float]] = {}
        self.sent: Counter[tuple[str, str]] = Counter()
        """The number of probes sent, by pair of hosts."""
        self.attempts: Counter[tuple[str, str]] = Counter()
        """The number of connection attempts that were made to verify a refusal, by pair of
        hosts.
        """
        self._loop = asyncio.get_running_loop()

    def add(self, name: str, mac: bytes, probes: socket.socket) -> None:
        probes.setblocking(False)
        self._endpoints[name] = ProbeEndpoint(mac, probes)
        self._loop.add_reader(probes, self._receive, probes)

    async def probe(self, source: str, target: str, within: float) -> float | None:
        """Return the latency of a probe in seconds, or None if it did not arrive in time."""
        number = next(self._numbers)
        arrived: asyncio.Future[float] = self._loop.create_future()
        self._expected[number] = arrived
        began = time.monotonic()
        try:
            self._send(source, target, number)
            # Do not use `asyncio.timeout`. If this process was descheduled, the probe can already
            # be in the socket when the time is up, and then it counts as arrived.
            await asyncio.wait([arrived], timeout=within)
        finally:
            del self._expected[number]
        return arrived.result() - began if arrived.done() else None

    def send(self, source: str, target: str) -> None:
        """Send a probe without waiting for it."""
        self._send(source, target, 0)

    def send_packet(self, source: str, target: str, packet: bytes) -> None:
        """Send an IPv4 packet that was built by hand."""
        sender = self._endpoints[source]
        sender.socket.send(self._endpoints[target].mac + sender.mac + b"\x08\x00" + packet)

    def close(self) -> None:
        for endpoint in self._endpoints.values():
            self._loop.remove_reader(endpoint.socket)
            endpoint.socket.close()

    def _send(self, source: str, target: str, number: int) -> None:
        target_mac, sender = self._endpoints[target].mac, self._endpoints[source]
        self.sent[source, target] += 1
        sender.socket.send(_FRAME.pack(target_mac, sender.mac, ETHERTYPE, number).ljust(60, b"\0"))

    def _receive(self, probes: socket.socket) -> None:
        """Read all pending probes, so that the last one does not wait for further loop
        iterations.
        """
        while True:
            try:
                frame = probes.recv(2048)
            except BlockingIOError, InterruptedError:
                return
            except OSError as error:
                if error.errno == errno.ENETDOWN:
                    return  # Reported once, when the world removes the interface.
                raise
            expected = self._expected.get(_FRAME.unpack_from(frame)[3])
            if expected is not None and not expected.done():
                expected.set_result(time.monotonic())

"""Prober that opens test connections through the proxy to verify that a network fault is in
effect.
"""

import asyncio
import contextlib
import errno
import itertools
import os
import select
import socket
import struct
import time
from collections.abc import Callable

from planc_runtime.linux.netns.bridge import Pair

_NUMBER = struct.Struct("!Q")
_SILENCE = 0.05
"""Seconds after which a SYN counts as dropped. A local response takes microseconds."""


class Prober:
    """A sender of probes between hosts, which also receives them on behalf of every target."""

    def __init__(
        self, listener_address: Callable[[str, str], tuple[str, int]], address: str
    ) -> None:
        self._listener_address = listener_address
        self._numbers = itertools.count(1)
        self._expected: dict[int, asyncio.Future[float]] = {}
        self._loop = asyncio.get_running_loop()
        self._arrivals: set[socket.socket] = set()
        self._listener = socket.socket()
        self._listener.setblocking(False)
        self._listener.bind((address, 0))
        self._listener.listen(128)
        self._loop.add_reader(self._listener, self._accept)
        self.place: tuple[str, int] = self._listener.getsockname()

    async def answer(self, pair: Pair, within: float = _SILENCE) -> str:
        """Return the result of a connection attempt between two hosts: open, refused or silent."""
        with self._probe_socket() as attempt:
            attempt.connect_ex(self._listener_address(*pair))
            answered: asyncio.Future[None] = self._loop.create_future()
            self._loop.add_writer(attempt, _note, answered)
            try:
                await asyncio.wait([answered], timeout=within)
            finally:
                self._loop.remove_writer(attempt)
            return _state_of(attempt)

    async def probe(self, pair: Pair, within: float) -> float | None:
        """Return the latency from one host to another in seconds, or None if nothing arrived."""
        number = next(self._numbers)
        arrived: asyncio.Future[float] = self._loop.create_future()
        self._expected[number] = arrived
        started_at = time.monotonic()
        try:
            with self._probe_socket() as attempt:
                async with asyncio.timeout(within):
                    await self._loop.sock_connect(attempt, self._listener_address(*pair))
                    started_at = time.monotonic()
                    await self._loop.sock_sendall(attempt, _NUMBER.pack(number))
                    await arrived
        except TimeoutError, OSError:
            # If this process was descheduled, the bytes may have arrived despite the timeout.
            if not arrived.done() or arrived.cancelled():
                return None
        finally:
            del self._expected[number]
        return arrived.result() - started_at

    def close(self) -> None:
        for one in (self._listener, *self._arrivals):
            self._loop.remove_reader(one)
            one.close()

    def _probe_socket(self) -> socket.socket:
        attempt = socket.socket()
        attempt.setblocking(False)
        return attempt

    def _accept(self) -> None:
        with contextlib.suppress(BlockingIOError):
            arrival, _ = self._listener.accept()
            arrival.setblocking(False)
            self._arrivals.add(arrival)
            self._loop.add_reader(arrival, self._receive, arrival)

    def _receive(self, arrival: socket.socket) -> None:
        try:
            payload = arrival.recv(_NUMBER.size)
        except BlockingIOError:
            return
        except OSError:
            payload = b""
        if len(payload) == _NUMBER.size:
            expected = self._expected.get(_NUMBER.unpack(payload)[0])
            if expected is not None and not expected.done():
                expected.set_result(time.monotonic())
            return
        self._loop.remove_reader(arrival)
        self._arrivals.discard(arrival)
        arrival.close()


def _note(answered: asyncio.Future[None]) -> None:
    if not answered.done():
        answered.set_result(None)


def _state_of(attempt: socket.socket) -> str:
    """Query the kernel, which knows about a response even if this process was too busy to see
    it.
    """
    poller = select.poll()
    poller.register(attempt, select.POLLOUT)
    if not poller.poll(0):
        return "silent"
    code = attempt.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
    if code not in (0, errno.ECONNREFUSED):
        raise OSError(code, os.strerror(code))
    return "refused" if code else "open"

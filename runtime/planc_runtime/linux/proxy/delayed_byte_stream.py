"""Buffer for one direction of a proxied TCP connection, which delays or holds bytes according to
link faults.

FIN and RST are queued with the bytes, so a partitioned peer does not learn that the other end has
closed or died.
"""

import asyncio
import contextlib
import socket
import struct
from collections import deque
from collections.abc import Callable
from enum import Enum

from planc_runtime.linux.proxy.link_state import Link

_FULL = 1 << 20
"""The number of queued bytes at which the sender is paused, like a full TCP window."""

_LINGER_RESET = struct.pack("ii", 1, 0)
"""The SO_LINGER value that makes close send an RST."""


class End(Enum):
    """The ways in which a stream can end."""

    FINISHED = "FIN"
    RESET = "RST"


class ByteStream:
    def __init__(self, link: Link, ended: Callable[[], None], *, counted: bool = True) -> None:
        self._link = link
        self._counted = counted
        self._ended = ended
        self._loop = asyncio.get_running_loop()
        self._source: asyncio.Transport | None = None
        self._target: asyncio.Transport | None = None
        self._waiting: deque[tuple[float, bytes | End]] = deque()
        self._held = 0
        self._last_due = 0.0
        self._blocked = False
        self._timer: asyncio.TimerHandle | None = None
        self.done = False
        link.streams.add(self)

    def connect(self, source: asyncio.Transport, target: asyncio.Transport) -> None:
        self._source, self._target = source, target
        self.flush()

    def feed(self, data: bytes) -> None:
        size = self._link.chunk_size or len(data)
        for start in range(0, len(data), size):
            self._take(data[start : start + size])
        if self._held > _FULL and self._source is not None:
            self._source.pause_reading()
        self.flush()

    def finish(self, end: End) -> None:
        self._take(end)
        self.flush()

    def block(self, blocked: bool) -> None:
        """Record whether the target's write buffer is full."""
        self._blocked = blocked
        self.flush()

    def flush(self) -> None:
        """Deliver what is due, unless the link is partitioned or the target is blocked."""
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        while self._waiting and not (self._link.cut or self._blocked or self._target is None):
            due, item = self._waiting[0]
            if due > self._loop.time():
                self._timer = self._loop.call_at(due, self.flush)
                break
            self._waiting.popleft()
            self._deliver(item)
        if self._held <= _FULL and self._source is not None and not self._source.is_closing():
            self._source.resume_reading()

    def close(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._link.streams.discard(self)
        self._waiting.clear()
        self._target = None

    def _take(self, item: bytes | End) -> None:
        size = len(item) if isinstance(item, bytes) else 0
        self._held += size
        if self._link.cut:
            self._link.counts["held"] += size
        now = self._loop.time()
        due = self._link.due(now, size)
        if size and self._counted:
            self._link.count_chunk(now, due)
        # A stream stays in order, whatever the jitter.
        self._last_due = max(self._last_due, due)
        self._waiting.append((self._last_due, item))

    def _deliver(self, item: bytes | End) -> None:
        assert self._target is not None
        if isinstance(item, bytes):
            self._held -= len(item)
            self._link.counts["passed"] += len(item)
            self._target.write(item)
        elif item is End.RESET:
            reset(self._target.get_extra_info("socket"))
            self._target.abort()
        else:
            self.done = True
            if self._target.can_write_eof():
                self._target.write_eof()
            self._ended()


def reset(connection: socket.socket) -> None:
    """Make a connection send an RST when it is closed."""
    with contextlib.suppress(OSError):
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _LINGER_RESET)

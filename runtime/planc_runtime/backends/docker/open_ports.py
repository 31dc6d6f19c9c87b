"""Watcher of the TCP ports that a container listens on, which is far cheaper than a probe in it."""

from __future__ import annotations

import asyncio
import contextlib
import re
import time

_INTERVAL = 0.025
_LISTENING = "0A"
_IN_USE = re.compile(r"^TCP6?: inuse (\d+)", re.MULTILINE)
_LOOPBACK = re.compile(r"(?:(?:0{16}F{4}0{4})?\w{6}7F|0{24}01000000):\w+")
"""A loopback address in /proc/net/tcp or tcp6, whose words are little-endian."""


class OpenPorts:
    """The ports in the network of one process that other hosts can connect to."""

    def __init__(self, pid: int) -> None:
        self._pid = pid
        self.known: set[str] = set()
        self._counts: list[str] | None = None
        """The numbers of TCP sockets just before the tables were last searched for a new port."""

    async def wait_for_new(self, seconds: float) -> bool:
        """Wait until a port opens that was not seen before, and return whether one did."""
        deadline = time.monotonic() + seconds
        while True:
            counts, is_last = self._count_sockets(), time.monotonic() >= deadline
            # For a table, the kernel walks the sockets of the whole host, which takes milliseconds.
            # The last look finds a port that has opened just as another socket closed.
            if is_last or not counts or counts != self._counts:
                self._counts = counts
                if new := self._read() - self.known:
                    self.known |= new
                    return True
            if is_last:
                return False
            await asyncio.sleep(_INTERVAL)

    def is_any_open(self) -> bool:
        return bool(self._read())

    def _count_sockets(self) -> list[str]:
        counts: list[str] = []
        for table in ("sockstat", "sockstat6"):
            with contextlib.suppress(OSError), open(f"/proc/{self._pid}/net/{table}") as file:
                counts += _IN_USE.findall(file.read())
        return counts

    def _read(self) -> set[str]:
        found: set[str] = set()
        for table in ("tcp", "tcp6"):
            with contextlib.suppress(OSError), open(f"/proc/{self._pid}/net/{table}") as lines:
                rows = map(str.split, lines)
                found.update(local for _, local, _, state, *_ in rows if state == _LISTENING)
        return {address for address in found if not _LOOPBACK.fullmatch(address)}

"""Watcher of the TCP ports that a container listens on, which is far cheaper than a probe in it."""

import asyncio
import contextlib
import re
import time

from planc_runtime.linux.process import procfs

_INTERVAL = 0.025
_IN_USE = re.compile(r"^TCP6?: inuse (\d+)", re.MULTILINE)
_LOOPBACK = ("127.", "[::1]:")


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
        endpoints = procfs.listeners(self._pid).values()
        return {each for each in endpoints if not each.startswith(_LOOPBACK)}

"""Requests to programs that save their coverage data themselves, before they are killed.

A measured process sends "hello" to its node supervisor's datagram socket. Only those processes get
the save signal, because it would terminate any other program. A process responds with "saved". This
protocol is public, for programs that `linux.coverage_snapshot` cannot save.
"""

import select
import signal
import socket
import time

from planc_runtime.linux.process import process_tree_signals
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker

ADDRESS_VARIABLE = "PLANC_SAVER"
TIMEOUT = 2.0
"""The maximum number of seconds that a kill waits for coverage data."""

SIGNAL = signal.SIGRTMIN + 13
"""A real-time signal that few programs use."""


class CoverageFlusher:
    def __init__(self) -> None:
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        # The kernel picks a free abstract name, which needs no file and no cleanup.
        self._socket.bind("")
        self.address: str = self._socket.getsockname().decode().lstrip("\0")
        self._measured: set[int] = set()
        self._saved: set[int] = set()

    def fileno(self) -> int:
        return self._socket.fileno()

    def drain(self) -> None:
        """Read pending messages, because the kernel queues only a few."""
        self._read(0.0)

    def save(self, alive: list[int], within: float, calls: SyscallBroker | None = None) -> None:
        """Make the measured processes in `alive` save their data, and wait at most `within`
        seconds. `calls` are answered meanwhile, because a save opens a file.
        """
        self.drain()
        waiting = {pid for pid in alive if pid in self._measured}
        self._saved.clear()
        for pid in waiting:
            process_tree_signals.send(pid, SIGNAL)
            process_tree_signals.send(pid, signal.SIGCONT)
        deadline = time.monotonic() + within
        sources = select.poll()
        sources.register(self, select.POLLIN)
        if calls is not None:
            sources.register(calls, select.POLLIN)
        while waiting - self._saved and (left := deadline - time.monotonic()) > 0:
            sources.poll(left * 1000)
            self.drain()
            if calls is not None and not calls.take():
                return

    def _read(self, timeout: float) -> bool:
        """Wait for a message and read all pending ones. Return False if none arrived in time."""
        received = False
        while timeout >= 0:
            self._socket.settimeout(timeout)
            try:
                message_kind, pid = self._socket.recv(64).split()
            except TimeoutError, BlockingIOError:
                return received
            (self._measured if message_kind == b"hello" else self._saved).add(int(pid))
            received, timeout = True, 0.0
        return received

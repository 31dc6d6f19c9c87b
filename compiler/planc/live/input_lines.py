"""Reader of standard input, which lets its caller follow a cluster while no line arrives."""

import errno
import os
import signal
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from queue import Empty, SimpleQueue

from planc.live.held_cluster import POLL, HeldCluster
from planc_host.system_calls.processes import take_typed_line

_RETRY = 0.5


def await_enter(cluster: HeldCluster, prompt: Callable[[], None]) -> None:
    """Prompt, and follow a cluster until the terminal has a line, or its end. Raises Released."""
    # A key that was pressed earlier is no answer to the prompt.
    while take_typed_line():
        pass
    prompt()
    while take_typed_line() is None:
        cluster.poll(POLL)


class InputLines:
    """`on_end` is called in another thread: at the end of a file or a pipe, and for each Ctrl-D."""

    def __init__(self, on_end: Callable[[], None]) -> None:
        self._on_end = on_end
        self.lines = SimpleQueue[str]()
        self.is_terminal = sys.stdin is not None and sys.stdin.isatty()
        if self.is_terminal and sys.platform != "win32":
            # A background job would be stopped by reading, and its URLs with it.
            signal.signal(signal.SIGTTIN, signal.SIG_IGN)

    def start(self) -> None:
        if sys.stdin is not None:
            threading.Thread(target=self._read, daemon=True).start()

    def next(self, cluster: HeldCluster) -> str:
        """Raises Released."""
        while True:
            cluster.poll()
            with suppress(Empty):
                return self.lines.get(timeout=POLL)

    def _read(self) -> None:
        rest = b""
        while True:
            data = self._chunk()
            *lines, rest = (rest + (data or b"\n" * bool(rest))).split(b"\n")
            for line in lines:
                self.lines.put(line.decode(errors="replace"))
            if not data:
                self._on_end()
                if not (self.is_terminal and os.isatty(0)):
                    return

    def _chunk(self) -> bytes:
        while True:
            try:
                # A thread that blocks in `sys.stdin` would keep its lock when Python exits.
                return os.read(0, 65536)
            except OSError as error:
                if error.errno not in (errno.EIO, errno.EAGAIN):
                    return b""
                time.sleep(_RETRY)

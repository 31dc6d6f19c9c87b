"""The terminal of `planc run`, which a debugger in the run may have.

The run is a process group of its own, in the background of the terminal: it may not read from there
until it is brought to the foreground, as a shell does with its jobs.
"""

from __future__ import annotations

import os
import signal
import sys
from contextlib import suppress


class Terminal:
    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor
        self.handed_over = False

    @classmethod
    def find(cls) -> Terminal | None:
        """Return the terminal that somebody sits at and that is ours to lend.

        Those of build servers have nobody; a job in the background has none.
        """
        if os.environ.get("CI") or not (sys.stdin and sys.stdin.isatty() and sys.stdout.isatty()):
            return None
        descriptor = sys.stdin.fileno()
        with suppress(OSError):
            if os.tcgetpgrp(descriptor) == os.getpgrp():
                return cls(descriptor)
        return None

    def hand_over(self, group: int) -> None:
        """Bring a process group to the foreground."""
        self.handed_over = True
        self._set_foreground(group)

    def take_back(self) -> None:
        """Come to the foreground again."""
        if self.handed_over:
            self.handed_over = False
            self._set_foreground(os.getpgrp())

    def _set_foreground(self, group: int) -> None:
        # Who is in the background is stopped when it does this, unless it ignores that.
        before = signal.signal(signal.SIGTTOU, signal.SIG_IGN)
        # The group may have ended, or the terminal be gone.
        with suppress(OSError):
            os.tcsetpgrp(self._descriptor, group)
        signal.signal(signal.SIGTTOU, before)

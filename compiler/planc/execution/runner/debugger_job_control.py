"""Unix job control that gives the terminal to the pytest subprocess when a debugger starts in it.

The session is a background process group. It cannot read from the terminal until it is brought to
the foreground, as a shell does with its jobs.
"""

import os
import sys
from contextlib import suppress

from planc_host.system_calls.processes import bring_to_foreground, is_in_foreground


class Terminal:
    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor
        self.handed_over = False

    @classmethod
    def find(cls) -> Terminal | None:
        """Return the interactive terminal, or None on a CI server or in a background job."""
        if os.environ.get("CI") or not (sys.stdin and sys.stdin.isatty() and sys.stdout.isatty()):
            return None
        descriptor = sys.stdin.fileno()
        with suppress(OSError):
            if is_in_foreground(descriptor):
                return cls(descriptor)
        return None

    def hand_over(self, group: int) -> None:
        """Bring a process group to the foreground."""
        self.handed_over = True
        self._set_foreground(group)

    def take_back(self) -> None:
        """Return this process group to the foreground."""
        if self.handed_over:
            self.handed_over = False
            self._set_foreground(None)

    def _set_foreground(self, group: int | None) -> None:
        # The process group or the terminal may no longer exist.
        with suppress(OSError):
            bring_to_foreground(self._descriptor, group)

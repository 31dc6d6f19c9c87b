"""The slow-disk and failing-fsync faults, which act on intercepted sync calls.

Writes with O_SYNC bypass them, which `synced_writes` notices.
If no sync is seen, the fault had no effect.
"""

import contextlib
import errno
import heapq
import time
from collections.abc import Callable
from functools import partial

from planc_runtime.backend_support.disk_errors import DiskErrors
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker


class SyncHandler:
    """The handler for the sync calls of one incarnation."""

    def __init__(self, broker: SyscallBroker, errors: DiskErrors) -> None:
        self._broker = broker
        self.on_sync: Callable[[Call], None] = lambda call: None
        """Called for a sync that is about to execute."""
        self.on_failure: Callable[[Call], None] = lambda call: None
        """Called for a sync that is about to fail."""
        broker.handle(syscall_sets.SYNCS, self._admit)
        self._delay = 0.0
        self._errors = errors
        self._waiting: list[tuple[float, int]] = []
        """A heap of (due time, thread)."""
        self._calls: dict[int, tuple[Call, float]] = {}
        """The pending call of each thread and its due time."""
        self.seen = 0
        self.delayed = 0
        self.failed = 0

    def refuse_rings(self) -> None:
        """No disk fault could reach io_uring, and most programs fall back to ordinary calls."""
        self._broker.handle(syscall_sets.RINGS, partial(self._broker.respond, error=errno.ENOSYS))

    def set(self, delay: float) -> None:
        """Set the delay of future calls, and release all pending calls.

        No part of a fault may remain after it is healed.
        """
        self._delay = delay
        for thread in list(self._calls):
            self.delayed += self._finish(thread)
        self._waiting.clear()

    def timeout(self) -> float | None:
        """Return the seconds until the next delayed call is due."""
        return max(0.0, self._waiting[0][0] - time.monotonic()) if self._waiting else None

    def _admit(self, call: Call) -> None:
        self.seen += 1
        if self._delay <= 0:
            self._respond(call)
            return
        due = time.monotonic() + self._delay
        if (pending := self._calls.get(call.thread)) is not None and _same(pending[0], call):
            # A signal interrupted the call and the kernel restarted it. The delay does not restart.
            due = pending[1]
            self.seen -= 1
        self._calls[call.thread] = call, due
        heapq.heappush(self._waiting, (due, call.thread))

    def finish_due(self) -> None:
        """Release the calls whose delay has passed."""
        now = time.monotonic()
        while self._waiting and self._waiting[0][0] <= now:
            due, thread = heapq.heappop(self._waiting)
            if thread in self._calls and self._calls[thread][1] <= due:
                self.delayed += self._finish(thread)

    def end(self) -> None:
        """Count the calls that were still delayed when the node died."""
        now = time.monotonic()
        self.delayed += sum(due > now for _, due in self._calls.values())
        self._calls.clear()
        self._waiting.clear()

    def _finish(self, thread: int) -> bool:
        call, _ = self._calls.pop(thread)
        return self._respond(call)

    def _respond(self, call: Call) -> bool:
        fails = self._errors.fails_sync
        with contextlib.suppress(OSError):
            # The callback raises if the caller has exited.
            (self.on_failure if fails else self.on_sync)(call)
        answered = self._broker.respond(call, errno.EIO if fails else 0)
        if answered and fails:
            self.failed += 1
            self._errors.sync_failed()
        return answered


def _same(one: Call, other: Call) -> bool:
    return (one.number, one.arguments) == (other.number, other.arguments)

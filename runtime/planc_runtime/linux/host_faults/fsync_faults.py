"""The slow-disk and failing-fsync faults, which act on intercepted sync calls.

Writes with O_SYNC bypass them, which `synced_writes` notices.
If no sync is seen, the fault had no effect.
"""

import contextlib
import errno
from collections.abc import Callable

from planc_runtime.backend_support.disk_errors import Access, DiskErrors
from planc_runtime.linux.host_faults.delayed_calls import DelayedCalls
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
        self.held = DelayedCalls(self._respond)
        self.seen = self.failed = 0

    def set(self, delay: float) -> None:
        """Set the delay of future calls, and release all pending calls."""
        self._delay = delay
        self.held.release_all()

    def _admit(self, call: Call) -> None:
        if self._delay > 0:
            self.seen += self.held.hold(call, self._delay, (Access.SYNC,))
        else:
            self.seen += 1
            self._respond(call)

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

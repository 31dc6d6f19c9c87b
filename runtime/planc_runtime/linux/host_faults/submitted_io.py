"""Handler of `io_submit`, which gives its requests the errors and the journal of ordinary calls.

seccomp cannot execute a part of a batch. If only some requests must fail, all of them go to the
kernel, and the fault becomes indeterminate. So it does if their events cannot be delivered.
"""

import contextlib
import errno
from collections import Counter
from collections.abc import Sequence

from planc_runtime.backend_support.disk_errors import REJECTED, DiskErrors
from planc_runtime.linux.host_faults.write_interceptor import WriteInterceptor
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.completion_events import CompletionEvents, Undeliverable
from planc_runtime.linux.syscalls.container_paths import ContainerPaths
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
from planc_runtime.linux.syscalls.submitted_requests import SubmittedRequest, submitted_requests

_COUNTERS = {errno.ENOSPC: "refused", errno.EIO: "failed", errno.EROFS: REJECTED}


def missed(error: int) -> str:
    """Return the counter of the requests that should have had an error."""
    return f"missed {errno.errorcode[error]}"


class SubmittedIo:
    """`writes` is None if only the syncs of the node are intercepted."""

    def __init__(
        self,
        broker: SyscallBroker,
        errors: DiskErrors,
        writes: WriteInterceptor | None,
        container: ContainerPaths | None,
    ) -> None:
        self._broker = broker
        self._errors = errors
        self._writes = writes
        self._container = container
        self._events = CompletionEvents(broker)
        self.counts = Counter[str]()
        broker.handle((syscall_sets.SUBMIT,), self._on_submit)

    def _on_submit(self, call: Call) -> None:
        caller = Caller(call.thread, self._container)
        # If the caller has exited or an argument is invalid, the kernel handles the call.
        with contextlib.suppress(OSError, OverflowError):
            requests = list(submitted_requests(caller, call.arguments))
            errors = [self._error_of(caller, each) for each in requests]
            self.counts["seen"] += sum(each.syncs for each in requests)
            if requests and all(errors) and self._fail(call, caller, requests, errors):
                return
            self.counts.update(missed(error) for error in errors if error)
            for request in requests:
                self._pass(caller, request)
        self._broker.respond(call)

    def _error_of(self, caller: Caller, request: SubmittedRequest) -> int:
        if self._writes is not None and self._writes.holds(caller.target(request.descriptor)):
            if error := max(map(self._errors.error_of, request.accesses), default=0):
                return error
            if self._errors.refuses_space and self._writes.takes_space(caller, request):
                return errno.ENOSPC
        return errno.EIO if request.syncs and self._errors.fails_sync else 0

    def _pass(self, caller: Caller, request: SubmittedRequest) -> None:
        if self._writes is not None and self._writes.holds(caller.target(request.descriptor)):
            if self._errors.shortens and self._writes.takes_space(caller, request):
                self.counts[missed(errno.ENOSPC)] += 1
            self._writes.record_submitted(caller, request)

    def _fail(
        self, call: Call, caller: Caller, requests: Sequence[SubmittedRequest], errors: list[int]
    ) -> bool:
        """Return False if the call still needs a response."""
        failures = list(zip(requests, errors, strict=True))
        # The caller may close a file as soon as it has its response.
        for request, error in failures:
            if error == errno.EIO and self._writes is not None:
                self._writes.record_failed_sync_of(caller, request.descriptor)
        try:
            was_waiting = self._events.fail(call, failures)
        except Undeliverable, OSError:
            return False
        for error in errors if was_waiting else ():
            self.counts[_COUNTERS[error]] += 1
            if error == errno.EIO:
                self._errors.sync_failed()
            elif error == errno.ENOSPC:
                self._errors.write_refused()
        return True

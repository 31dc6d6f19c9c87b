"""Dispatcher of a node's intercepted system calls to their handlers.

A process can have only one seccomp listener, so all handlers of an incarnation share one broker,
which runs in the node supervisor's loop. A handler must respond to a call now or later. A call
without a handler continues.
"""

import contextlib
import os
import select
from collections.abc import Callable, Iterable

from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.syscall_sets import SyscallRule

_BATCH_SIZE = 64
"""The maximum number of calls to handle before the node supervisor does other work."""
_EXPECTED_WITHIN_MS = 1


class SyscallBroker:
    """The dispatcher for one incarnation. It takes ownership of `listener`."""

    def __init__(self, listener: int) -> None:
        self._listener = listener
        self._poll = select.poll()
        self._poll.register(listener, select.POLLIN)
        self._handlers: dict[int, tuple[SyscallRule, Callable[[Call], object]]] = {}
        self._listeners: dict[int, list[tuple[SyscallRule, Callable[[Call], object]]]] = {}
        self.gate: Callable[[Call], object] = self.dispatch
        """Receives every call first. A replacement responds to it, or passes it to `dispatch`."""
        self.screen: Callable[[Call], object] | None = None
        """Receives the calls from `dispatch`. It responds to each, or passes it to `deliver`."""
        self.substitute: Callable[[Call], int | None] | None = None
        """May execute a call that is about to continue, and then returns its error or 0."""
        self._unanswered: dict[tuple[int, ...], int] = {}
        """The result of such a call that a signal has interrupted, for its repetition."""
        self._interrupted = 0
        self.expects_call = False
        """Set by a gate if a call follows at once. Awaiting it saves a turn of the loop."""

    def fileno(self) -> int:
        return self._listener

    def handle(self, watched: Iterable[SyscallRule], handler: Callable[[Call], object]) -> None:
        """Register the handler of some calls, replacing any earlier one."""
        for one in watched:
            self._handlers.update(dict.fromkeys(syscall_sets.numbers((one,)), (one, handler)))

    def observe(self, watched: Iterable[SyscallRule], listener: Callable[[Call], object]) -> None:
        """Register an observer that sees some calls before their handler does."""
        for one in watched:
            for number in syscall_sets.numbers((one,)):
                self._listeners.setdefault(number, []).append((one, listener))

    def take(self) -> bool:
        """Dispatch pending calls. Return False if all filtered processes have exited."""
        for _ in range(_BATCH_SIZE):
            events = self._poll.poll(_EXPECTED_WITHIN_MS * self.expects_call)
            self.expects_call = False
            if not events or not events[0][1] & select.POLLIN:
                return not events
            if (call := seccomp.receive(self._listener)) is not None:
                self.gate(call)
        return True

    def dispatch(self, call: Call) -> bool:
        """Pass a call to the screen, or else to its handler. The result is that of `deliver`."""
        if self.screen is None:
            return self.deliver(call)
        self.screen(call)
        return self._interrupted != call.id

    def deliver(self, call: Call) -> bool:
        """Pass a call to its handler, if it meets the conditions. Another set may have intercepted
        it.

        Return False if the response found that the caller no longer waits.
        """
        for observed, listener in self._listeners.get(call.number, ()):
            if observed.concerns(call.arguments):
                # If the caller has exited, there is nothing to count.
                with contextlib.suppress(OSError):
                    listener(call)
        watched, handler = self._handlers.get(call.number, (None, self.respond))
        if watched is None or watched.concerns(call.arguments):
            handler(call)
        else:
            self.respond(call)
        return self._interrupted != call.id

    def respond(self, call: Call, error: int = 0) -> bool:
        """Continue a call, or fail it with `error`. Return False if the caller no longer waits."""
        if error or (result := self._result_of_substitute(call)) is None:
            was_waiting = seccomp.respond(self._listener, call, error)
        elif not (was_waiting := seccomp.finish(self._listener, call, -result)):
            self._unanswered[call.thread, call.number, *call.arguments] = result
        if not was_waiting:
            self._interrupted = call.id
        return was_waiting

    def _result_of_substitute(self, call: Call) -> int | None:
        if self.substitute is None:
            return None
        earlier = self._unanswered.pop((call.thread, call.number, *call.arguments), None)
        return self.substitute(call) if earlier is None else earlier

    @property
    def has_answered_too_late(self) -> bool:
        return bool(self._interrupted)

    def is_waiting(self, call: Call) -> bool:
        return seccomp.is_waiting(self._listener, call)

    def wait(self, seconds: float) -> bool:
        """Wait for a call without an event loop. Return False if none arrived in time."""
        return bool(self._poll.poll(seconds * 1000))

    def finish(self, call: Call, value: int) -> bool:
        """Make a call return a value without executing it."""
        return seccomp.finish(self._listener, call, value)

    def replace_descriptor(self, call: Call, number: int, by: int, flags: int) -> None:
        """Replace a descriptor of a blocked caller. Raises OSError."""
        seccomp.replace_descriptor(self._listener, call, number, by, flags)

    def write(self, call: Call, address: int, content: bytes) -> None:
        """Write to the memory of a blocked caller. Raises OSError."""
        seccomp.write(self._listener, call, address, content)

    def close(self) -> None:
        os.close(self._listener)

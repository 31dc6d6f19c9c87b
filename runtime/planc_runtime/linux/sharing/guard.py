"""Screen of a node's system calls, which stops an evicted run before it changes a shared file."""

import errno
from collections.abc import Callable

from planc_runtime.backend_support.tenancy import Cause
from planc_runtime.linux.sharing.accesses import accesses
from planc_runtime.linux.sharing.policy import SharingPolicy
from planc_runtime.linux.sharing.signals import SignalWatch
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
from planc_runtime.linux.syscalls.syscall_sets import SyscallRule

_SIGNALS = frozenset(each.call for each in syscall_sets.SIGNALS)


class SharingGuard:
    """`others` are the calls that faults intercept. `kill` must end all of the node's processes."""

    def __init__(
        self,
        broker: SyscallBroker,
        policy: SharingPolicy,
        signals: SignalWatch,
        others: tuple[SyscallRule, ...],
        kill: Callable[[], object],
    ) -> None:
        self._broker, self._policy, self._kill = broker, policy, kill
        self._signals = signals
        self._names = syscall_sets.numbers(syscall_sets.SHARING)
        self._others = {
            name: [e for e in others if e.call == name] for name in self._names.values()
        }
        self._next, broker.gate = broker.gate, self._screen

    def _screen(self, call: Call) -> None:
        if (name := self._names.get(call.number)) is None:
            self._next(call)
        elif not self._allows(name, call):
            # After an error the program would go on, and a set-up might even succeed.
            self._kill()
        elif any(each.concerns(call.arguments) for each in self._others[name]):
            self._next(call)
        else:
            self._broker.respond(call)

    def _allows(self, name: str, call: Call) -> bool:
        if name in _SIGNALS:
            return self._signals.allows(name, call.arguments, call.thread)
        if self._policy.has_host:
            return True
        try:
            found = list(accesses(name, call.arguments, Caller(call.thread)))
            return all(map(self._policy.allows, found))
        except (OSError, OverflowError) as error:
            # The kernel refuses a bad address too, and a signal makes the caller begin again.
            is_void = not isinstance(error, OSError) or error.errno == errno.EIO
            if is_void or not self._broker.is_waiting(call):
                return True
            reason = "planc cannot see which files a program writes"
            return self._policy.allows_unseen(reason, Cause.CONFLICT)

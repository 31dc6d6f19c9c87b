"""Counter of a node's system calls that fail because of its file descriptor or memory limit.

The kernel reports such a failure only to the caller. The calls are therefore inspected before they
execute, and counted if they cannot succeed.
"""

from collections.abc import Container

from planc_runtime.linux.host_faults import rlimits
from planc_runtime.linux.syscalls import syscall_sets
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker


class RlimitHitCounter:
    """An observer of one incarnation's calls, which runs before their handlers."""

    def __init__(self, broker: SyscallBroker, seen: Container[str]) -> None:
        self._intercepted = seen
        self._names = syscall_sets.numbers(syscall_sets.MEMORY)
        self.files = self.memory = False
        """True while the corresponding limit is active."""
        self.starved = 0
        """Calls that got no descriptor."""
        self.short = 0
        """Calls that got no memory."""
        broker.observe(syscall_sets.DESCRIPTORS, self._on_open)
        broker.observe(syscall_sets.MEMORY, self._on_grow)

    def counts(self) -> dict[str, int]:
        """Return the counters of the limits whose calls are intercepted."""
        found = {}
        if "exhaust_files" in self._intercepted:
            found["starved"] = self.starved
        if "limit_memory" in self._intercepted:
            found["short"] = self.short
        return found

    def _on_open(self, call: Call) -> None:
        if self.files:
            allowed = rlimits.read(call.thread, rlimits.FILES).soft
            self.starved += rlimits.lowest_free_descriptor(call.thread) >= allowed

    def _on_grow(self, call: Call) -> None:
        if self.memory:
            allowed = rlimits.read(call.thread, rlimits.MEMORY).soft
            growth = self._requested_bytes(call)
            self.short += growth > 0 and rlimits.private_memory(call.thread) + growth > allowed >= 0

    def _requested_bytes(self, call: Call) -> int:
        """Return the number of bytes by which a call would grow its process."""
        match self._names[call.number]:
            case "brk":
                return call.arguments[0] - (Caller(call.thread).heap_end() or call.arguments[0])
            case "mremap":
                return call.arguments[2] - call.arguments[1]
            case _:
                return call.arguments[1]

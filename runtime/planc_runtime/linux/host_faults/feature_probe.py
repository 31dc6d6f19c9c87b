"""Probe that finds out which clock, disk and resource faults work on this host, by trying each on a
child.

Permissions vary with ptrace scopes, hardened kernels, container filters and architectures, so
version numbers prove nothing. A child of the supervisor has the same permissions as a node, so what
works on it works on nodes.
"""

import contextlib
import errno
import mmap
import os
import select
import signal
import socket
import time
from collections.abc import Callable, Sequence
from typing import NamedTuple, NoReturn

from planc_host.system_calls.parent_death import die_with_parent
from planc_runtime.backend_support.disk_errors import DiskErrors
from planc_runtime.linux.host_faults import cpu_throttle, rlimits, wall_clock
from planc_runtime.linux.host_faults.fsync_faults import SyncHandler
from planc_runtime.linux.host_faults.rlimits import Limits
from planc_runtime.linux.host_faults.vdso_patch import Unpatchable
from planc_runtime.linux.process import libc
from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.caller_sockets import duplicate_socket
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.seccomp import Call
from planc_runtime.linux.syscalls.seccomp_dispatcher import SyscallBroker
from planc_vocabulary.fault_definition import Calls
from planc_vocabulary.faults import kinds_intercepting

_TIMEOUT = 30.0
"""Timeout in seconds. A kernel that refuses something does so immediately."""
_SKEW = 3600
_ALLOCATION = 64 << 20
_SLACK = 16 << 20
"""The bytes that the child may still allocate under the memory limit, so that it can respond."""


class ProbeResult(NamedTuple):
    capabilities: list[str]
    missing: dict[str, str]
    """The reason for each missing capability."""


NOTHING = ProbeResult([], {})


class NoEffect(Exception):
    """The kernel accepted a mechanism, but it had no effect."""


def probe() -> ProbeResult:
    """Test every fault on a child of this process, which must be single-threaded."""
    child, of_files = _Child(), kinds_intercepting(Calls.CHANGES)
    try:
        trials: list[tuple[Sequence[str], Callable[[_Child], None]]] = [
            (sorted(kinds_intercepting(Calls.SYNCS) - of_files), _try_syncs),
            (sorted(of_files), _try_writes),
            (("at_step",), _try_steps),
            (("skew", "jump", "drift"), _try_clock),
            (("exhaust_files",), _try_files),
            (("limit_memory",), _try_memory),
            (("throttle_cpu",), _try_cpu),
        ]
        result = ProbeResult(["flip_bits"], {})
        for capabilities, attempt in trials:
            try:
                attempt(child)
            except (OSError, Unpatchable, NoEffect, ValueError) as error:
                result.missing.update(dict.fromkeys(capabilities, _reason(error)))
            else:
                result.capabilities.extend(capabilities)
    finally:
        child.end()
    return result


def _reason(error: Exception) -> str:
    return f"this host does not allow it: {getattr(error, 'strerror', None) or error}"


class _Child:
    """A child process that performs typical node actions on request and reports the result."""

    def __init__(self) -> None:
        self._connection, child_end = socket.socketpair()
        self._connection.settimeout(_TIMEOUT)
        self.pid = os.fork()
        if self.pid == 0:
            _run_child(child_end)
        child_end.close()
        message, descriptors, _, _ = socket.recv_fds(self._connection, 64, 1)
        self.listener = descriptors[0] if descriptors else None
        self.refusal = message.decode()

    def request(self, request: bytes) -> float:
        self._connection.sendall(request)
        return float(self._connection.recv(64))

    def begin(self, request: bytes) -> None:
        self._connection.sendall(request)

    def end(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(self.pid, signal.SIGKILL)
        os.waitpid(self.pid, 0)
        self._connection.close()
        if self.listener is not None:
            os.close(self.listener)

    def answer(self) -> float:
        return float(self._connection.recv(64))

    def calls(self) -> None:
        """Wait for an intercepted call, or for the result of a call that was not intercepted."""
        assert self.listener is not None
        select.select([self.listener, self._connection.fileno()], [], [], _TIMEOUT)


def _run_child(connection: socket.socket) -> NoReturn:
    try:
        die_with_parent()
        # Create it before the first message, after which the parent may lower the descriptor limit.
        file = libc.memory_file("trial")
        try:
            socket.send_fds(
                connection, [b"watched"], [seccomp.listen(syscall_sets.SYNCS + syscall_sets.FILES)]
            )
        except OSError as error:
            connection.sendall((error.strerror or str(error)).encode())
        actions: dict[bytes, Callable[[], float]] = {
            b"sync": lambda: _errno(lambda: os.fsync(connection.fileno())),
            b"write": lambda: _errno(lambda: os.writev(file, [b"some", b"words"])),
            b"clock": time.time,
            b"open": lambda: _errno(lambda: os.close(os.dup(connection.fileno()))),
            b"memory": lambda: _errno(lambda: mmap.mmap(-1, _ALLOCATION, mmap.MAP_PRIVATE).close()),
        }
        while request := connection.recv(64):
            connection.sendall(str(actions[request]()).encode())
    finally:
        os._exit(0)


def _errno(attempt: Callable[[], object]) -> int:
    try:
        attempt()
    except OSError as error:
        return error.errno or 0
    return 0


def _try_syncs(child: _Child) -> None:
    if child.listener is None:
        raise NoEffect(child.refusal)
    broker = SyscallBroker(child.listener)
    errors = DiskErrors()
    errors.set({"fails": True, "full": False})
    syncs = SyncHandler(broker, errors)
    child.begin(b"sync")
    child.calls()
    broker.take()
    if syncs.failed != 1 or child.answer() != 5:
        raise NoEffect("a sync that should have failed succeeded")


def _try_writes(child: _Child) -> None:
    """Check that a write can be inspected and made to fail."""
    if child.listener is None:
        raise NoEffect(child.refusal)
    seen = []

    def refuse(call: Call) -> None:
        caller, (descriptor, vector, count) = Caller(call.thread), call.arguments[:3]
        seen.append((caller.target(descriptor), caller.vector_length(vector, count)))
        caller.cursor(descriptor)
        broker.respond(call, errno.ENOSPC)

    broker = SyscallBroker(child.listener)
    broker.handle(syscall_sets.WRITES, refuse)
    child.begin(b"write")
    child.calls()
    broker.take()
    if child.answer() != errno.ENOSPC or not seen[0][0].startswith("/memfd:trial"):
        raise NoEffect("a write that should have failed succeeded")
    if seen[0][1] != len(b"somewords"):
        raise NoEffect("the arguments of a write cannot be read")


def _try_steps(child: _Child) -> None:
    """Check that a write and the socket of a call can be inspected."""
    _try_writes(child)
    assert child.listener is not None
    sockets = []

    def inspect(call: Call) -> None:
        sockets.append(duplicate_socket(call))
        broker.respond(call)

    broker = SyscallBroker(child.listener)
    broker.handle(syscall_sets.SYNCS, inspect)
    child.begin(b"sync")
    child.calls()
    broker.take()
    child.answer()
    if sockets[0] is None:
        raise NoEffect("the sockets of a process cannot be inspected (pidfd_getfd)")
    sockets[0].close()


def _try_clock(child: _Child) -> None:
    wall_clock.set_clock(child.pid, (0, 0, _SKEW * 10**9))
    if abs(child.request(b"clock") - time.time() - _SKEW) > _SKEW / 2:
        raise NoEffect("programs do not read the clock through the vDSO")


def _try_files(child: _Child) -> None:
    files = Limits(rlimits.FILES)
    files.lower(child.pid, rlimits.lowest_free_descriptor(child.pid))
    if child.request(b"open") == 0:
        raise NoEffect("the descriptor limit is not enforced")
    files.restore(child.pid, 0)
    if child.request(b"open") != 0:
        raise NoEffect("the descriptor limit cannot be raised again")


def _try_memory(child: _Child) -> None:
    memory = Limits(rlimits.MEMORY)
    memory.lower(child.pid, rlimits.private_memory(child.pid) + _SLACK)
    if child.request(b"memory") == 0:
        raise NoEffect("the memory limit is not enforced")
    memory.restore(child.pid, 0)
    if child.request(b"memory") != 0:
        raise NoEffect("the memory limit cannot be raised again")


def _try_cpu(child: _Child) -> None:
    if cpu_throttle.cpu_time(child.pid) is None:
        raise NoEffect("the CPU time of a process cannot be read")

"""A probe that tests each host fault on a child process before any node starts.

Permissions vary with ptrace scopes, hardened kernels, container filters and architectures, so
version numbers prove nothing. A child of the supervisor has the same permissions as a node, so what
works on it works on nodes.
"""

from __future__ import annotations

import contextlib
import errno
import mmap
import os
import select
import signal
import socket
import time
from collections.abc import Callable
from typing import NamedTuple, NoReturn

from planc_runtime.linux.host_faults import cpu_throttle, rlimits, wall_clock
from planc_runtime.linux.host_faults.rlimits import Limits
from planc_runtime.linux.host_faults.sync_faults import Syncs
from planc_runtime.linux.host_faults.vdso_patch import Unpatchable
from planc_runtime.linux.process import libc
from planc_runtime.linux.syscalls import seccomp, syscall_sets
from planc_runtime.linux.syscalls.broker import Desk
from planc_runtime.linux.syscalls.caller_state import Caller
from planc_runtime.linux.syscalls.seccomp import Call

_WITHIN = 30.0
"""Timeout in seconds. A kernel that refuses something does so immediately."""
_SKEW = 3600
_ROOM = 64 << 20
_SLACK = 16 << 20
"""The bytes that the child may still allocate under the memory limit, so that it can respond."""


class Findings(NamedTuple):
    capabilities: list[str]
    missing: dict[str, str]
    """The reason for each missing capability."""


NOTHING = Findings([], {})


class Useless(Exception):
    """The kernel accepted a mechanism, but it had no effect."""


def find() -> Findings:
    """Test every fault on a child of this process, which must be single-threaded."""
    guinea_pig = _Child()
    try:
        trials: list[tuple[tuple[str, ...], Callable[[_Child], None]]] = [
            (("slow_disk", "fail_fsync"), _try_syncs),
            (("fill_disk", "lose_unsynced"), _try_writes),
            (("skew", "jump", "drift"), _try_clock),
            (("exhaust_files",), _try_files),
            (("limit_memory",), _try_memory),
            (("throttle_cpu",), _try_processor),
        ]
        findings = Findings(["flip_bits"], {})
        for capabilities, attempt in trials:
            try:
                attempt(guinea_pig)
            except (OSError, Unpatchable, Useless, ValueError) as trouble:
                findings.missing.update(dict.fromkeys(capabilities, _reason(trouble)))
            else:
                findings.capabilities.extend(capabilities)
    finally:
        guinea_pig.end()
    return findings


def _reason(trouble: Exception) -> str:
    return f"this host does not allow it: {getattr(trouble, 'strerror', None) or trouble}"


class _Child:
    """A child process that performs typical node actions on request and reports the result."""

    def __init__(self) -> None:
        self._line, theirs = socket.socketpair()
        self._line.settimeout(_WITHIN)
        self.pid = os.fork()
        if self.pid == 0:
            _be_tried(theirs)
        theirs.close()
        words, passed, _, _ = socket.recv_fds(self._line, 64, 1)
        self.listener = passed[0] if passed else None
        self.refusal = words.decode()

    def ask(self, request: bytes) -> float:
        self._line.sendall(request)
        return float(self._line.recv(64))

    def begin(self, request: bytes) -> None:
        self._line.sendall(request)

    def end(self) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(self.pid, signal.SIGKILL)
        os.waitpid(self.pid, 0)
        self._line.close()
        if self.listener is not None:
            os.close(self.listener)

    def answer(self) -> float:
        return float(self._line.recv(64))

    def calls(self) -> None:
        """Wait for an intercepted call, or for the result of a call that was not intercepted."""
        assert self.listener is not None
        select.select([self.listener, self._line.fileno()], [], [], _WITHIN)


def _be_tried(line: socket.socket) -> NoReturn:
    try:
        libc.die_with_parent()
        # Create it before the first message, after which the parent may lower the descriptor limit.
        file = libc.memory_file("trial")
        try:
            socket.send_fds(
                line, [b"watched"], [seccomp.listen(syscall_sets.SYNCS + syscall_sets.FILES)]
            )
        except OSError as trouble:
            line.sendall((trouble.strerror or str(trouble)).encode())
        acts: dict[bytes, Callable[[], float]] = {
            b"sync": lambda: _errno(lambda: os.fsync(line.fileno())),
            b"write": lambda: _errno(lambda: os.writev(file, [b"some", b"words"])),
            b"clock": time.time,
            b"open": lambda: _errno(lambda: os.close(os.dup(line.fileno()))),
            b"memory": lambda: _errno(lambda: mmap.mmap(-1, _ROOM, mmap.MAP_PRIVATE).close()),
        }
        while request := line.recv(64):
            line.sendall(str(acts[request]()).encode())
    finally:
        os._exit(0)


def _errno(attempt: Callable[[], object]) -> int:
    try:
        attempt()
    except OSError as trouble:
        return trouble.errno or 0
    return 0


def _try_syncs(child: _Child) -> None:
    if child.listener is None:
        raise Useless(child.refusal)
    desk = Desk(child.listener)
    syncs = Syncs(desk)
    syncs.set(0.0, True)
    child.begin(b"sync")
    child.calls()
    desk.take()
    if syncs.failed != 1 or child.answer() != 5:
        raise Useless("a sync that should have failed succeeded")


def _try_writes(child: _Child) -> None:
    """Check that a write can be inspected and made to fail."""
    if child.listener is None:
        raise Useless(child.refusal)
    seen = []

    def refuse(call: Call) -> None:
        caller, (descriptor, vector, count) = Caller(call.thread), call.arguments[:3]
        seen.append((caller.target(descriptor), caller.vector_length(vector, count)))
        caller.cursor(descriptor)
        desk.answer(call, errno.ENOSPC)

    desk = Desk(child.listener)
    desk.handle(syscall_sets.WRITES, refuse)
    child.begin(b"write")
    child.calls()
    desk.take()
    if child.answer() != errno.ENOSPC or not seen[0][0].startswith("/memfd:trial"):
        raise Useless("a write that should have failed succeeded")
    if seen[0][1] != len(b"somewords"):
        raise Useless("the arguments of a write cannot be read")


def _try_clock(child: _Child) -> None:
    wall_clock.tell(child.pid, (0, 0, _SKEW * 10**9))
    if abs(child.ask(b"clock") - time.time() - _SKEW) > _SKEW / 2:
        raise Useless("programs do not read the clock through the vDSO")


def _try_files(child: _Child) -> None:
    files = Limits(rlimits.FILES)
    files.lower(child.pid, rlimits.lowest_free_descriptor(child.pid))
    if child.ask(b"open") == 0:
        raise Useless("the descriptor limit is not enforced")
    files.restore(child.pid, 0)
    if child.ask(b"open") != 0:
        raise Useless("the descriptor limit cannot be raised again")


def _try_memory(child: _Child) -> None:
    memory = Limits(rlimits.MEMORY)
    memory.lower(child.pid, rlimits.private_memory(child.pid) + _SLACK)
    if child.ask(b"memory") == 0:
        raise Useless("the memory limit is not enforced")
    memory.restore(child.pid, 0)
    if child.ask(b"memory") != 0:
        raise Useless("the memory limit cannot be raised again")


def _try_processor(child: _Child) -> None:
    if cpu_throttle.processor_time(child.pid) is None:
        raise Useless("the CPU time of a process cannot be read")

"""Race-free killing, pausing and resuming of all descendants of this process.

A process tree can grow faster than it is traversed. A signal to a process group avoids that race,
because the kernel delivers it to all members at once, also to the child of a concurrent fork. The
functions therefore signal groups and repeat until they find no new group. A node has its own
session, so its groups have no other members.
"""

import contextlib
import os
import signal
import time
from collections.abc import Callable

from planc_host.polling import poll
from planc_runtime.linux.process import libc, procfs

_TICK = 0.001
"""The polling interval in seconds. There is no notification when a grandchild stops."""


def send(pid: int, number: int) -> None:
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.kill(pid, number)


def send_group(group: int, number: int) -> None:
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(group, number)


def kill_everything(seen: Callable[[int, int], None], group: int | None = None) -> list[int]:
    """Kill and reap all descendants, and return the pids that were found.

    This process adopts orphans, so the whole tree is gone when it has no children. `group` is
    killed before the traversal, because it is usually the entire tree.
    """
    killed: set[int] = set()
    if group:
        send_group(group, signal.SIGKILL)
    alive = libc.reap(seen)
    while alive:
        processes = procfs.descendants(os.getpid())
        killed.update(process.pid for process in processes)
        for number in _groups(processes):
            send_group(number, signal.SIGKILL)
        alive = libc.reap(seen, block=True)
    return sorted(killed)


def kill_orphans(known: set[int]) -> list[int]:
    """Kill all children that are not in `known`, and their descendants. Return the killed pids."""
    killed: list[int] = []
    while orphans := _children(os.getpid()) - known:
        for process in procfs.descendants(os.getpid()):
            if process.pid in orphans or process.parent in orphans:
                orphans.add(process.pid)
                send(process.pid, signal.SIGKILL)
        killed += sorted(orphans)
        for pid in orphans:
            with contextlib.suppress(ChildProcessError):
                os.waitpid(pid, 0)
    return killed


def kill_descendants(reaper: int) -> list[int]:
    """Kill the descendants of another process, which reaps them. Return the killed pids."""
    killed: set[int] = set()
    while found := {process.pid for process in procfs.descendants(reaper)} - killed:
        for pid in found:
            send(pid, signal.SIGKILL)
        killed |= found
    return sorted(killed)


def pause(within: float) -> tuple[list[int], bool]:
    """Send SIGSTOP to all descendants. Return their pids and whether all stopped in time."""
    deadline = time.monotonic() + within
    while True:
        pids, stopped = _until(signal.SIGSTOP, procfs.is_stopped, deadline)
        # A process that is inside fork completes it before it stops, so only a listing that
        # starts after all have stopped is complete.
        if not stopped or {entry.pid for entry in procfs.descendants(os.getpid())} <= set(pids):
            return pids, stopped
        if time.monotonic() > deadline:
            return pids, False


def resume(within: float) -> tuple[list[int], bool]:
    """Send SIGCONT to all descendants. Return their pids and whether all resumed in time."""
    return _until(signal.SIGCONT, lambda pid: not _is_stopped_now(pid), time.monotonic() + within)


def _until(number: int, reached: Callable[[int], bool], deadline: float) -> tuple[list[int], bool]:
    sent: set[int] = set()
    pids: list[int] = []

    def signal_new_groups() -> bool:
        """Return whether there were none, and all processes have reached the state."""
        processes = procfs.descendants(os.getpid())
        pids[:] = [process.pid for process in processes]
        new_groups = _groups(processes) - sent
        for group in new_groups:
            send_group(group, number)
        sent.update(new_groups)
        return not new_groups and all(map(reached, pids))

    is_complete = poll(signal_new_groups, deadline=deadline, every=_TICK)
    return pids, is_complete


def _groups(processes: list[procfs.Process]) -> set[int]:
    return {process.group for process in processes} - {os.getpgrp()}


def _children(parent: int) -> set[int]:
    return {entry.pid for entry in procfs.descendants(parent) if entry.parent == parent}


def _is_stopped_now(pid: int) -> bool:
    process = procfs.read(pid)
    return process is not None and process.state in procfs.STOPPED

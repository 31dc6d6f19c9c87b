"""Control of a container's processes through ptrace.

Signals from within a pid namespace cannot stop or kill its process 1, but a tracer can do both. The
kernel releases every tracee when the tracing thread exits, so no fault outlives the agent.
"""

import contextlib
import ctypes
import errno
import os
import signal
import socket
import time
from collections.abc import Callable, Iterable

from planc_runtime.backends.kubernetes.agent.session import read_text

TIMEOUT = 5.0
"""The seconds within which a thread must stop or exit."""
_CONTINUE, _SET_OPTIONS, _GET_EVENT_MESSAGE, _SEIZE, _INTERRUPT = 7, 0x4200, 0x4201, 0x4206, 0x4207
_STOP_AT_EXIT, _KILL_WITH_TRACER = 0x40, 1 << 20
_EXIT_EVENT = 6
_ALL_THREADS = 0x4000_0000
_PIDFD_OPEN, _PIDFD_GETFD = 434, 438
_DEAD = ("Z", "X", "")
_libc = ctypes.CDLL(None, use_errno=True)


def stat_of(pid: int) -> list[str]:
    """Return the fields of /proc/PID/stat from the state on, or an empty state if it is gone."""
    try:
        return read_text(f"/proc/{pid}/stat").rpartition(") ")[2].split() or [""]
    except OSError:
        return [""]


def live_threads(pids: Iterable[int]) -> list[int]:
    threads: list[int] = []
    for pid in pids:
        with contextlib.suppress(OSError):
            threads += sorted(map(int, os.listdir(f"/proc/{pid}/task")))
    return [thread for thread in threads if stat_of(thread)[0] not in _DEAD]


def wait_until(condition: Callable[[], object], seconds: float = TIMEOUT) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.002)
    return True


class Tracer:
    """All methods must be called in one thread, whose exit releases the tracees."""

    def __init__(self) -> None:
        self._traced: set[int] = set()
        self._exiting: set[int] = set()

    def freeze(self, processes: Callable[[], Iterable[int]]) -> bool:
        """Stop all threads, including those that start meanwhile. Return whether all stopped."""

        def interrupt_running() -> bool:
            threads = live_threads(processes())
            running = [each for each in threads if each not in self._traced or not _stopped(each)]
            for thread in running:
                with contextlib.suppress(ProcessLookupError):
                    self._seize(thread)
                    _ptrace(_INTERRUPT, thread)
            return not running

        # A thread in uninterruptible sleep stops before it executes another instruction.
        return wait_until(interrupt_running, 1.0) or wait_until(
            lambda: (
                interrupt_running()
                or all(stat_of(each)[0] in "tD" for each in live_threads(processes()))
            )
        )

    def kill_and_hold(self, pid: int) -> int | None:
        """Kill a frozen process with SIGKILL, and hold it at its exit. Return its wait status."""
        candidates = [each for each in live_threads([pid]) if each not in self._exiting]
        thread = next((each for each in candidates if stat_of(each)[0] == "t"), None)
        if thread is None:
            return None
        _ptrace(_SET_OPTIONS, thread, _STOP_AT_EXIT | _KILL_WITH_TRACER)
        # A tracer can replace a signal that is being delivered, even by SIGKILL for process 1.
        os.kill(pid, signal.SIGSTOP)
        return self._run_to_exit(thread, TIMEOUT, signal.SIGKILL)

    def terminate_and_hold(self, pid: int, number: int, seconds: float) -> int | None:
        """Send a signal, and hold the process at its exit. Return None if it keeps running."""
        deadline = time.monotonic() + seconds
        if not (threads := live_threads([pid])):
            return None
        self._seize(threads[0], _STOP_AT_EXIT)
        os.kill(pid, number)
        status = self._run_to_exit(threads[0], seconds, None)
        if status is None:
            return None
        # The first thread may have exited alone.
        remaining = max(deadline - time.monotonic(), 1.0)
        return status if wait_until(lambda: len(live_threads([pid])) <= 1, remaining) else None

    def _seize(self, thread: int, options: int = 0) -> None:
        if thread not in self._traced:
            try:
                _ptrace(_SEIZE, thread, options)
            except PermissionError:
                if stat_of(thread)[0] not in _DEAD:
                    raise
                raise ProcessLookupError from None
            self._traced.add(thread)

    def _run_to_exit(self, thread: int, seconds: float, replacement: int | None) -> int | None:
        """Continue a thread until its exit, and deliver its signals or their replacement."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            changed, status = os.waitpid(thread, os.WNOHANG | _ALL_THREADS)
            if not changed:
                time.sleep(0.001)
            elif not os.WIFSTOPPED(status):
                return None
            elif (event := status >> 16) == _EXIT_EVENT:
                self._exiting.add(thread)
                exit_status = ctypes.c_ulong()
                _ptrace(_GET_EVENT_MESSAGE, thread, ctypes.addressof(exit_status))
                return exit_status.value
            else:
                _ptrace(_CONTINUE, thread, 0 if event else replacement or os.WSTOPSIG(status))
        return None


def shut_down_sockets(pid: int) -> int:
    """Shut down the sockets of a process that is held at its exit, and return their number.

    The kernel would close them in the next step of the exit. Peers see the same FIN and RST.
    """
    # The image has the user's build of Python, and conda's lacks `os.pidfd_open`.
    count, process = 0, _libc.syscall(_PIDFD_OPEN, pid, 0)
    if process < 0:
        raise _last_error("pidfd_open")
    try:
        for entry in os.listdir(f"/proc/{pid}/fd"):
            if not os.readlink(f"/proc/{pid}/fd/{entry}").startswith("socket:"):
                continue
            descriptor = _libc.syscall(_PIDFD_GETFD, process, int(entry), 0)
            if descriptor < 0:
                raise _last_error("pidfd_getfd")
            with socket.socket(fileno=descriptor) as copy, contextlib.suppress(OSError):
                copy.shutdown(socket.SHUT_RDWR)
                count += 1
    finally:
        os.close(process)
    return count


def _stopped(thread: int) -> bool:
    return stat_of(thread)[0] == "t"


def _ptrace(request: int, thread: int, data: int = 0) -> None:
    if _libc.ptrace(request, thread, None, ctypes.c_ulong(data)) < 0:
        raise _last_error(f"ptrace of thread {thread}")


def _last_error(operation: str) -> OSError:
    code = ctypes.get_errno() or errno.EIO
    return OSError(code, os.strerror(code), operation)

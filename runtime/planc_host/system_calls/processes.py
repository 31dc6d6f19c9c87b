"""Signals, users, pipes and forks."""

import os
import signal
import sys

lazy from planc_host.polling import poll

KILL = 9
"""SIGKILL. Windows has no such signal, but passes its number to sessions on other hosts."""

FORKS_ANY_WORK = sys.platform == "linux"
"""Whether a fork without exec may do any work.

On macOS it crashes in system frameworks, which resolve host names and find proxies (see the manual
of `os.fork`). Only a simulation, which uses neither, is forked there.
"""

if sys.platform == "win32":
    import time
    lazy import _winapi
    lazy import msvcrt

    STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM)
    _PEEK_INTERVAL = 0.01

    def user_id() -> int | None:
        return None

    def has_user(name: str) -> bool:
        return False

    def wait_for_pipe(descriptor: int, timeout: float) -> bool:
        """Return whether a read would not block. `select` accepts only sockets on Windows."""
        handle, deadline = msvcrt.get_osfhandle(descriptor), time.monotonic() + timeout
        try:
            return poll(
                lambda: _winapi.PeekNamedPipe(handle)[0] > 0,
                deadline=deadline,
                every=_PEEK_INTERVAL,
            )
        except BrokenPipeError:
            return True  # The read returns the end of the pipe.

    def take_typed_line() -> bytes | None:
        while msvcrt.kbhit():
            if msvcrt.getwch() in "\r\n":
                return b"\n"
        return None

    def is_in_foreground(terminal: int) -> bool:
        return False

    def bring_to_foreground(terminal: int, group: int | None = None) -> None:
        """Do nothing, because Windows has no job control."""

else:
    lazy import pwd
    lazy import select

    STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)

    def user_id() -> int | None:
        """Return the effective user id, or None where users have no number."""
        return os.geteuid()

    def has_user(name: str) -> bool:
        try:
            pwd.getpwnam(name)
        except KeyError:
            return False
        return True

    def wait_for_pipe(descriptor: int, timeout: float) -> bool:
        """Wait up to `timeout` seconds, and return whether a read would not block."""
        poll = select.poll()
        poll.register(descriptor, select.POLLIN)
        return bool(poll.poll(timeout * 1000))

    def take_typed_line() -> bytes | None:
        """Return a line that waits at the terminal, if any. It is empty at the end of the input."""
        # On macOS, `poll` does not support terminals.
        if not select.select([sys.stdin], [], [], 0)[0]:
            return None
        try:
            return os.read(sys.stdin.fileno(), 65536)
        except OSError:
            return b""

    def is_in_foreground(terminal: int) -> bool:
        """Return whether this process may read from a terminal. Raises OSError."""
        return os.tcgetpgrp(terminal) == os.getpgrp()

    def bring_to_foreground(terminal: int, group: int | None = None) -> None:
        """Give a terminal to a process group (default: this one). Raises OSError."""
        # A background process receives SIGTTOU for this call, which would stop it.
        previous_handler = signal.signal(signal.SIGTTOU, signal.SIG_IGN)
        try:
            os.tcsetpgrp(terminal, os.getpgrp() if group is None else group)
        finally:
            signal.signal(signal.SIGTTOU, previous_handler)


def spare_signal() -> int:
    """Return a signal that tested programs and their libraries are unlikely to handle."""
    if sys.platform == "linux":
        # Other libraries use the first and last real-time signals.
        return signal.SIGRTMAX - 3
    if sys.platform == "darwin":
        return signal.SIGVTALRM
    raise NotImplementedError


def signal_group(group: int, number: int) -> bool:
    """Signal a process group, and return whether it has any process. On Windows it has none."""
    if sys.platform == "win32":
        return False
    try:
        os.killpg(group, number)
    except OSError:
        return False
    return True

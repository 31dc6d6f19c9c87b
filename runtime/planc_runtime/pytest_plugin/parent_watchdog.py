"""A pytest plug-in that stops the session when the process that started it exits.

The runner holds the writing end of a pipe and passes the reading end to the session. If the runner
receives SIGKILL, it cannot forward an interrupt, but its end of the pipe still closes. The watchdog
then interrupts the session, and kills it if it does not exit in time. On Linux, the kernel also
ends a session that is too busy to run the watchdog's thread, as in a slow regular expression.
"""

import os
import signal
import sys
import threading

import pytest

from planc_host.system_calls.processes import KILL
from planc_runtime.results.session_ledger import LEDGER
from planc_runtime.session.request import SessionRequest
lazy from planc_host.system_calls import parent_death

GRACE_PERIOD = 10.0
"""Seconds that the session has for cleanup before it is killed."""
_PARENT_GONE = threading.Event()


def pytest_addoption(parser: pytest.Parser) -> None:
    option = parser.getgroup("planc").addoption
    option(
        "--planc-lifeline",
        dest="planc_watchdog_fd",
        type=int,
        metavar="FD",
        help="stop the session when the other end of this pipe closes",
    )
    option(
        "--planc-held",
        dest="planc_lock_fd",
        type=int,
        metavar="FD",
        help="a descriptor that already holds the lock on the report directory",
    )


def pytest_configure(config: pytest.Config) -> None:
    request = SessionRequest.from_options(config.option)
    LEDGER.attach(request.ledger)
    if request.watchdog_fd is None:
        return
    # A pytest-xdist worker inherits the options but not the descriptors. Its controller stops it.
    is_xdist_worker = hasattr(config, "workerinput")
    if sys.platform == "linux":
        if is_xdist_worker:
            parent_death.die_soon_after_parent()
        else:
            parent_death.die_soon_after_close(request.watchdog_fd)
    if is_xdist_worker:
        return
    if request.lock_fd is not None:
        # The session keeps the lock if the runner dies, but nodes must not inherit it.
        os.set_inheritable(request.lock_fd, False)
    os.set_inheritable(request.watchdog_fd, False)
    start_watchdog(request.watchdog_fd)


def start_watchdog(descriptor: int, grace_period: float = GRACE_PERIOD) -> threading.Thread:
    """Start a thread that stops this process when the other end of a pipe closes."""
    thread = threading.Thread(
        target=_watch, args=(descriptor, grace_period), name="planc-watchdog", daemon=True
    )
    thread.start()
    return thread


def parent_is_gone() -> bool:
    return _PARENT_GONE.is_set()


def _watch(descriptor: int, grace_period: float) -> None:
    # Python runs a handler only in the main thread, which sleeps on if this one takes the signal.
    signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
    while os.read(descriptor, 1024):
        pass
    _PARENT_GONE.set()
    os.kill(os.getpid(), signal.SIGINT)
    threading.Event().wait(grace_period)
    os.kill(os.getpid(), KILL)

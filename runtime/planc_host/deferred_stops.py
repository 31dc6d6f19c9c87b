"""Deferral of stop signals, so that they cannot cut off the last steps of finished work."""

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from planc_host.system_calls.processes import STOP_SIGNALS

INSISTENT = 3
"""The number of the signal that interrupts anyway, as the third Ctrl-C kills a session."""
_received: list[int] = []


@contextmanager
def deferring_stops() -> Iterator[None]:
    """Only note SIGINT, SIGTERM and SIGHUP, except where the block installs its own handlers."""

    def note(number: int, _frame: object) -> None:
        _received.append(number)
        if len(_received) >= INSISTENT:
            raise KeyboardInterrupt

    is_main = threading.current_thread() is threading.main_thread()
    previous = {number: signal.signal(number, note) for number in STOP_SIGNALS if is_main}
    try:
        yield
    finally:
        for number, handler in previous.items():
            signal.signal(number, handler)
        _received.clear()


def is_stop_deferred() -> bool:
    """Return whether a signal has been noted. No further work should then begin."""
    return bool(_received)

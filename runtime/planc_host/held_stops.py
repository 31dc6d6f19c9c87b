"""Stop signals that wait while a result is stored, and that then take their usual effect.

Unlike those of `deferred_stops`, they are not dropped, because further work would follow.
"""

import os
import signal
import sys
import threading
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any

from planc_host.system_calls.processes import STOP_SIGNALS
lazy from planc_host.deferred_stops import INSISTENT

_usual_handlers: dict[int, Any] = {}
"""It is empty unless signals are held."""
_held: Counter[int | None] = Counter()
"""The signals that wait. None stands for an interrupt that has already been raised once."""


@contextmanager
def holding_stops() -> Iterator[None]:
    """Let stop signals take effect only at the end of the outermost such block."""
    if _usual_handlers or not _is_main_thread():
        yield
        return
    try:
        hold_stops()
        yield
    finally:
        _release()


@contextmanager
def allowing_stops() -> Iterator[None]:
    """Let stop signals interrupt this part of a block that holds them, also one that waits."""
    if not (_usual_handlers and _is_main_thread()):
        yield
        return
    try:
        _release()
        yield
    finally:
        hold_stops()


def hold_stops() -> None:
    """Hold stop signals for the rest of this process."""
    numbers: list[int] = [*STOP_SIGNALS]
    if sys.platform != "win32" and callable(signal.getsignal(signal.SIGUSR1)):
        numbers.append(signal.SIGUSR1)  # With this, a parent interrupts its fork.
    for number in numbers:
        if signal.getsignal(number) not in (signal.SIG_IGN, None, _hold):
            _usual_handlers[number] = signal.signal(number, _hold)


def hold_interrupt() -> None:
    """Raise KeyboardInterrupt when stop signals take effect again."""
    if not (_usual_handlers and _is_main_thread()):
        raise KeyboardInterrupt
    _held[None] = 1


def is_stop_held() -> bool:
    """Return whether a stop waits. No further work should then begin."""
    return bool(_held)


@contextmanager
def terminating_as_interrupt() -> Iterator[None]:
    """Let SIGTERM and SIGHUP act as one Ctrl-C, where they would end this process at once."""
    termination, previous = _Termination(), dict[int, Any]()
    for number in STOP_SIGNALS if _is_main_thread() else ():
        usual = signal.getsignal(number)
        if number != signal.SIGINT and (usual is signal.SIG_DFL or isinstance(usual, _Termination)):
            previous[number] = signal.signal(number, termination)
    try:
        yield
    finally:
        for each, handler in previous.items():
            if signal.getsignal(each) is termination:
                signal.signal(each, handler)


class _Termination:
    """Only the first signal counts, because `timeout` and a closed terminal each send two."""

    def __init__(self) -> None:
        self._process, self._is_first = os.getpid(), True

    def __call__(self, number: int, _frame: FrameType | None) -> None:
        if os.getpid() != self._process:
            # A fork, such as a worker of a process pool, must end as its parent expects.
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)
        elif self._is_first:
            self._is_first = False
            if not callable(signal.getsignal(signal.SIGINT)):
                raise KeyboardInterrupt
            signal.raise_signal(signal.SIGINT)


def _hold(number: int, _frame: FrameType | None) -> None:
    _held[number] += 1
    if _held[number] >= INSISTENT:
        raise KeyboardInterrupt


def _release() -> None:
    held = _restore()
    for number in filter(None, held):
        signal.raise_signal(number)
    if None in held:
        raise KeyboardInterrupt


def _restore() -> list[int | None]:
    """Install the usual handlers, and return what has waited for them."""
    try:
        while _usual_handlers:
            signal.signal(*_usual_handlers.popitem())
        return list(_held)
    finally:
        _held.clear()


def _is_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


if sys.platform != "win32":
    os.register_at_fork(after_in_child=_restore)

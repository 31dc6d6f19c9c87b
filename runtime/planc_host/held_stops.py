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

from planc_host.deferred_stops import INSISTENT
from planc_host.system_calls.processes import STOP_SIGNALS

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
    """Let SIGTERM and SIGHUP act as one Ctrl-C, where they would end the process at once.

    Only the first counts, because `timeout` and a closed terminal each send two.
    """
    is_first = True

    def interrupt(_number: int, _frame: FrameType | None) -> None:
        nonlocal is_first
        if is_first:
            is_first = False
            if not callable(signal.getsignal(signal.SIGINT)):
                raise KeyboardInterrupt
            signal.raise_signal(signal.SIGINT)

    numbers = [each for each in STOP_SIGNALS if each != signal.SIGINT and _is_main_thread()]
    numbers = [each for each in numbers if signal.getsignal(each) is signal.SIG_DFL]
    for number in numbers:
        signal.signal(number, interrupt)
    try:
        yield
    finally:
        for number in numbers:
            if signal.getsignal(number) is interrupt:
                signal.signal(number, signal.SIG_DFL)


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

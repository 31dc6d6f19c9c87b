"""What the interpreter runs for a node at an orderly exit, and never at a crash."""

import logging
import traceback
import weakref
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from planc_runtime.backends.sim.halt_errors import ProcessGone

_PURGE_THRESHOLD = 256
_shut_down_logging = logging.shutdown


@dataclass(frozen=True)
class _Handler:
    function: Callable[..., object]
    args: tuple[Any, ...]
    keywords: dict[str, Any]


class ExitHandlers:
    """One process's share of `atexit`, `weakref.finalize`, `logging` and unflushed files."""

    def __init__(self) -> None:
        self.log_handlers: list[weakref.ref[logging.Handler]] = []
        self._handlers: list[_Handler] = []
        self.buffered_files: weakref.WeakKeyDictionary[Any, None] = weakref.WeakKeyDictionary()
        self._finalizers: list[weakref.finalize[..., Any]] = []
        self._purge_at = _PURGE_THRESHOLD

    def register[F: Callable[..., object]](self, function: F, /, *args: Any, **keywords: Any) -> F:
        if not callable(function):
            raise TypeError("the first argument must be callable")
        self._handlers.append(_Handler(function, args, keywords))
        return function

    def unregister(self, function: Callable[..., object], /) -> None:
        self._handlers = [each for each in self._handlers if each.function != function]

    def add_finalizer(self, finalizer: weakref.finalize[..., Any]) -> None:
        if not self._finalizers:
            # As in `weakref`, all finalizers take the place of the first among the handlers.
            self.register(self._run_finalizers)
        if len(self._finalizers) > self._purge_at:
            self._finalizers = [each for each in self._finalizers if each.alive]
            self._purge_at = 2 * len(self._finalizers) + _PURGE_THRESHOLD
        self._finalizers.append(finalizer)

    def run_registered(self) -> None:
        """Call each handler once, the newest first."""
        handlers, self._handlers = self._handlers, []
        for each in reversed(handlers):
            _call_reporting_errors(each.function, *each.args, **each.keywords)

    def shut_down_logging(self, among: Any = None) -> None:
        """`logging.config` passes the handlers of all nodes as `among`."""
        _shut_down_logging([each for each in self.log_handlers if among is None or each in among])

    def run(self) -> None:
        self.run_registered()
        _call_reporting_errors(self.shut_down_logging)
        for file in list(self.buffered_files):
            # The interpreter ignores a full disk here too. A closed file raises ValueError.
            with suppress(OSError, ValueError):
                file.flush()

    def _run_finalizers(self) -> None:
        # A finalizer may create another.
        while self._finalizers:
            finalizer = self._finalizers.pop()
            if finalizer.atexit:
                _call_reporting_errors(finalizer)


def _call_reporting_errors(function: Callable[..., object], /, *args: Any, **keywords: Any) -> None:
    """A handler's exception neither stops the others nor changes the exit status."""
    try:
        function(*args, **keywords)
    except KeyboardInterrupt, ProcessGone:
        raise
    except BaseException:
        traceback.print_exc()

"""Patches that redirect a node's stdout, stderr and logging to its own log file.

The `logging` module is shared by all nodes, so the levels and formats that the first node
configures also apply to the others.
"""

import logging
import sys
import weakref
from typing import Any

from planc_runtime.backends.sim.patches.patcher import Patches
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.node_process_lifecycle import Incarnation


class NodeStream:
    """Replacement for sys.stdout or sys.stderr. Code outside nodes writes to the real stream."""

    def __init__(self, real: Any) -> None:
        self._real = real

    def write(self, text: str) -> int:
        process = PROCESS.get()
        if isinstance(process, Incarnation):
            process.log_text(text)
            return len(text)
        return int(self._real.write(text))

    def writelines(self, lines: Any) -> None:
        for line in lines:
            self.write(line)

    def flush(self) -> None:
        if not isinstance(PROCESS.get(), Incarnation):
            self._real.flush()

    def isatty(self) -> bool:
        return not isinstance(PROCESS.get(), Incarnation) and bool(self._real.isatty())

    @property
    def buffer(self) -> Any:
        process = PROCESS.get()
        return _Bytes(process) if isinstance(process, Incarnation) else self._real.buffer

    def __getattr__(self, name: str) -> Any:
        return getattr(self._real, name)


class _Bytes:
    def __init__(self, incarnation: Incarnation) -> None:
        self._incarnation = incarnation

    def write(self, data: bytes) -> int:
        self._incarnation.log_text(data.decode("utf-8", "backslashreplace"))
        return len(data)

    def flush(self) -> None:
        """Do nothing, because the log is unbuffered."""


def apply(patches: Patches) -> None:
    patches.set(sys, "stdout", NodeStream(sys.stdout))
    patches.set(sys, "stderr", NodeStream(sys.stderr))
    real_init = logging.Handler.__init__

    def init(self: logging.Handler, level: int | str = logging.NOTSET) -> None:
        real_init(self, level)
        self.planc_owner = owner = PROCESS.get()  # type: ignore[attr-defined]
        if isinstance(owner, Incarnation):
            owner.exit_handlers.log_handlers.append(weakref.ref(self))

    patches.set(logging.Handler, "__init__", init)
    patches.set(
        logging.Logger, "callHandlers", _per_process_call_handlers(_start_without_handlers(patches))
    )


def _per_process_call_handlers(foreign: list[logging.Handler]) -> Any:
    """Return a `callHandlers` that uses only the handlers of the process that is logging."""

    def call_handlers(self: logging.Logger, record: logging.LogRecord) -> None:
        process = PROCESS.get()
        incarnation = process if isinstance(process, Incarnation) else None
        found = _handlers(self) + ([] if incarnation else foreign)
        own_handlers = [handler for handler in found if _serves(handler, incarnation)]
        for handler in own_handlers:
            if record.levelno >= handler.level:
                handler.handle(record)
        if not own_handlers and logging.lastResort and record.levelno >= logging.lastResort.level:
            logging.lastResort.handle(record)

    return call_handlers


def _handlers(logger: logging.Logger) -> list[logging.Handler]:
    """Return the handlers of a logger and of the ancestors that it propagates to."""
    found: list[logging.Handler] = []
    each: logging.Logger | None = logger
    while each is not None:
        found.extend(each.handlers)
        each = each.parent if each.propagate else None
    return found


def _serves(handler: logging.Handler, incarnation: Incarnation | None) -> bool:
    """Return whether a process uses a handler: its own, or any node's on a standard stream."""
    owner = getattr(handler, "planc_owner", None)
    if isinstance(owner, Incarnation) and incarnation is not None:
        return owner is incarnation or isinstance(getattr(handler, "stream", None), NodeStream)
    return not isinstance(owner, Incarnation) and incarnation is None


def _start_without_handlers(patches: Patches) -> list[logging.Handler]:
    """Give nodes an unconfigured root logger, and return the handlers that were removed."""
    root = logging.getLogger()

    def loggers() -> list[logging.Logger]:
        named = root.manager.loggerDict.values()
        return [root, *(each for each in named if isinstance(each, logging.Logger))]

    before = {
        each: (each.level, each.handlers[:], each.propagate, each.disabled) for each in loggers()
    }

    def restore() -> None:
        for each in loggers():
            level, handlers, propagate, disabled = before.get(
                each, (logging.NOTSET, [], True, False)
            )
            each.setLevel(level)
            each.handlers[:] = handlers
            each.propagate, each.disabled = propagate, disabled

    patches.undo(restore)
    root.handlers.clear()
    return before[root][1]

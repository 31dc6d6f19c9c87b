"""Simulated event loop that records every callback, to locate nondeterminism between two runs of a
seed.

Two runs have identical traces until they diverge. The first differing callback was therefore
scheduled by nondeterministic code, and the trace gives that code's line.
"""

import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path
from types import FrameType
from typing import Any

from planc_runtime.backends.sim.halt_errors import is_program_frame, name_of
from planc_runtime.backends.sim.scheduling.callbacks import Callback
from planc_runtime.backends.sim.scheduling.event_loop import SimLoop

TRACE_VARIABLE = "PLANC_TRACE"
"""The environment variable with which `planc run --check-determinism` enables tracing."""
TRACE_FILE = "trace.txt"


class TracedLoop(SimLoop):
    """Writes one line per callback: time, process, function, and the line that scheduled it."""

    def __init__(self, path: Path) -> None:
        super().__init__()
        path.parent.mkdir(parents=True, exist_ok=True)
        self._trace = path.open("w", encoding="utf-8", errors="backslashreplace")

    def call_soon(self, *args: Any, **keywords: Any) -> Callback:  # type: ignore[override]
        return self._traced(super().call_soon(*args, **keywords))

    call_soon_threadsafe = call_soon  # type: ignore[assignment]

    def call_soon_as(self, *args: Any) -> Callback:
        return self._traced(super().call_soon_as(*args))

    def call_later(self, *args: Any, **keywords: Any) -> Callback:  # type: ignore[override]
        return self._traced(super().call_later(*args, **keywords))

    def call_at(self, *args: Any, **keywords: Any) -> Callback:  # type: ignore[override]
        return self._traced(super().call_at(*args, **keywords))

    def at(self, *args: Any, **keywords: Any) -> Callback:
        return self._traced(super().at(*args, **keywords))

    def close(self) -> None:
        super().close()
        self._trace.close()

    def _traced(self, handle: Callback) -> Callback:
        call_site = _scheduled_at(sys._getframe(2)) if handle.process.is_node else ""
        text = f"{handle.process.name}\t{name_of(handle)}\t{call_site}"
        handle.call = partial(self._run, text, handle.call)
        return handle

    def _run(self, text: str, call: Callable[..., object], *args: Any) -> None:
        self._trace.write(f"{self.now:.9f}\t{text}\n")
        call(*args)


def _scheduled_at(frame: FrameType | None) -> str:
    # Frames outside the loop belong to the code that started the run.
    while frame is not None and frame.f_code is not SimLoop._run_once.__code__:
        if is_program_frame(frame):
            return f"{frame.f_code.co_filename}:{frame.f_lineno}"
        frame = frame.f_back
    return ""

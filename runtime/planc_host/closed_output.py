"""Guard for standard output and standard error, whose reader may leave at any time.

After `planc run | head`, or when a terminal closes, each write would raise an error in the middle
of whatever planc is doing. The guard discards the rest of the output instead, and tells the code
that runs scenarios, which then stops in order.
"""

import os
import sys
lazy from collections.abc import Callable
lazy from typing import Any, TextIO

from planc_host.ci_commands import DisarmedStream

LISTENERS: list[Callable[[], None]] = []
"""The functions that are called when the output closes, from the thread that wrote to it."""
_errors: list[OSError] = []


def write_error() -> OSError | None:
    """Return the error that has closed the output of this command, if there is one."""
    return _errors[0] if _errors else None


class _GuardedStream:
    def __init__(self, stream: TextIO) -> None:
        self._stream = stream

    def write(self, text: str) -> int:
        try:
            self._stream.write(text)
        except OSError as error:
            self._discard(error)
        return len(text)

    def flush(self) -> None:
        try:
            self._stream.flush()
        except OSError as error:
            self._discard(error)

    def _discard(self, error: OSError) -> None:
        # Python flushes the stream again when it exits, and would then change the exit status.
        with open(os.devnull, "wb") as nothing:
            os.dup2(nothing.fileno(), self._stream.fileno())
        _errors.append(error)
        for listener in list(LISTENERS):
            listener()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


def guard_output() -> None:
    """Let no write to a standard stream raise an error, until `DisarmedOutput` ends."""
    _errors.clear()
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, DisarmedStream):
            stream.stream = _GuardedStream(stream.stream)  # type: ignore[assignment]

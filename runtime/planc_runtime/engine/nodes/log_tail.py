"""Reader of the first and the last lines of a node's log, for failure messages."""

import os
from pathlib import Path
from typing import NamedTuple

from planc_runtime.plan.values.excerpts import redacted
from planc_vocabulary.phrases import shorten
lazy from planc_runtime.checkers import logged_errors
lazy from planc_runtime.checkers.log_backtraces import (
    first_fatal_line,
    last_message,
    shorten_backtraces,
)
lazy from planc_runtime.checkers.log_exception_parser import fatal_exception

TAIL = 11
"""The number of lines that are shown. With their heading, they fit the terminal's evidence."""
_HEAD = 6
_SEARCHED_LINES = 50_000
"""Go can print thousands of goroutines after the reason for an exit."""
_MAX_BYTES = 8 << 20
_MAX_REASON = 300
_LINE = 4096
"""The number of bytes that are read per line."""


def last_lines(log: Path, count: int = TAIL, start: int = 0) -> list[str]:
    """Return the last lines after an offset, oldest first, or none if the log does not exist."""
    try:
        with log.open("rb") as file:
            size = file.seek(0, os.SEEK_END)
            length = min(count * _LINE, _MAX_BYTES)
            file.seek(max(start if start <= size else 0, size - length))
            content = file.read(length)
    except OSError:
        return []
    return content.decode("utf-8", errors="replace").splitlines()[-count:]


class LogEnd(NamedTuple):
    """What the end of a log says about an exit."""

    exception: str
    """The uncaught exception or panic, with its location, or "" if there is none."""
    message: str
    """The last line that is no part of a backtrace."""
    lines: tuple[str, ...]
    """The last lines, with backtraces shortened."""
    fatal_line: str
    """The first exception or fatal line before the exit that is not `message`, or else ""."""


def read_end(log: Path, root: Path, start: int = 0) -> LogEnd:
    """Read the end of a log after an offset. Locations are relative to the project's `root`."""
    lines = last_lines(log, _SEARCHED_LINES, start)
    message, fatal = _quoted(last_message(lines)), _quoted(first_fatal_line(lines))
    tail = tuple(map(redacted, shorten_backtraces(lines)[-TAIL:]))
    return LogEnd(
        redacted(fatal_exception(lines, root)), message, tail, "" if fatal == message else fatal
    )


def first_error(log: Path, start: int = 0) -> str:
    """Return the first error that a log reports after an offset, or "" if there is none."""
    return logged_errors.first_error(last_lines(log, _SEARCHED_LINES, start))


def _quoted(line: str) -> str:
    return shorten(redacted(line), _MAX_REASON)


def beginning(log: Path, start: int = 0) -> list[str]:
    """Return the first lines after an offset, as far as `excerpt` does not show them."""
    hidden = len(shorten_backtraces(last_lines(log, _SEARCHED_LINES, start))) - TAIL
    if hidden <= 0:
        return []
    try:
        with log.open("rb") as file:
            file.seek(start if start <= file.seek(0, os.SEEK_END) else 0)
            content = file.read(_HEAD * _LINE)
    except OSError:
        return []
    lines = content.decode("utf-8", errors="replace").splitlines()[:hidden]
    return [_quoted(line) for line in lines if line.strip()][:_HEAD]


def excerpt(log: Path) -> list[str]:
    """Return the last lines of a log, with backtraces shortened."""
    return [*map(redacted, shorten_backtraces(last_lines(log, _SEARCHED_LINES))[-TAIL:])]

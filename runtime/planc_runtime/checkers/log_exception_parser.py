"""Extraction of exceptions and panics, with their source locations, from node logs.

Clients see only errors such as "connection lost". The line of code that caused them is in a log.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.checkers.log_patterns import Log, lines_of
from planc_runtime.checkers.operation_formatting import plural

MAX_LINES = 200_000
"""The number of lines read from each log. A recurring exception will have appeared by then."""
MAX_REPORTED = 3
"""The number of distinct exceptions that are reported, most frequent first."""
_MAX_WIDTH = 160
_TRACEBACK_HEADER = "Traceback (most recent call last):"
_FRAME = re.compile(r'\s*File "(?P<file>[^"]+)", line (?P<line>\d+), in ')
_EXCEPTION_LINE = re.compile(r"(?P<type>[A-Za-z_][\w.]*)(: .*)?$")
_PANIC = re.compile(
    r"(panic: |fatal error: |thread '.*' panicked at |Exception in thread \"[^\"]*\" ).*"
)
"""Panics and uncaught exceptions in Go, Rust and Java."""
_CONNECTION_ERRORS = re.compile(r"Connection\w*Error|BrokenPipeError|TimeoutError|\w*CancelledError"
                        r"|IncompleteReadError|KeyboardInterrupt|SystemExit")  # fmt: skip
"""Exceptions that healthy nodes raise when a connection is closed."""
_LIBRARY_PATH = re.compile(r"[\\/]lib[\\/]python\d|[\\/](site|dist)-packages[\\/]|^<")
_NUMBER = re.compile(r"\d+")


@dataclass(frozen=True, slots=True)
class LoggedException:
    """An exception found in a log."""

    message: str
    """The type and message, such as "KeyError: 'value'"."""
    place: str = ""
    """The location in user code, such as "plans/shop/stock.py:47"."""

    def __str__(self) -> str:
        short = self.message if len(self.message) <= _MAX_WIDTH else f"{self.message[:_MAX_WIDTH]}…"
        return f"{short} ({self.place})" if self.place else short


def summarize_exceptions(logs: Sequence[Log], root: Path) -> list[str]:
    """Return one line for each of the most frequent exceptions, with its nodes and its count."""
    kinds: dict[tuple[str, str], tuple[LoggedException, dict[str, int]]] = {}
    for log in logs:
        for each in _exceptions_of(log, root):
            kind = (_NUMBER.sub("0", each.message), each.place)
            _, nodes = kinds.setdefault(kind, (each, {}))
            nodes[log.node] = nodes.get(log.node, 0) + 1
    first = sorted(kinds.values(), key=lambda each: -sum(each[1].values()))[:MAX_REPORTED]
    return [f"{', '.join(nodes)} logged {plural(sum(nodes.values()), 'time')}: {raised}"
            for raised, nodes in first]  # fmt: skip


def _exceptions_of(log: Log, root: Path) -> Iterator[LoggedException]:
    """Yield the exceptions in a log, or none if the log cannot be read."""
    try:
        texts = (line.text for line, _ in zip(lines_of(log), range(MAX_LINES), strict=False))
        yield from exceptions_in(texts, root)
    except OSError:
        return


def exceptions_in(lines: Iterable[str], root: Path) -> Iterator[LoggedException]:
    """Yield each exception in the lines, with its innermost frame in user code."""
    places: list[str] | None = None
    for line in lines:
        if _TRACEBACK_HEADER in line:
            places = []
        elif places is None:
            if match := _PANIC.match(line):
                yield LoggedException(match.group())
        elif frame := _FRAME.match(line):
            places.append(f"{_relative_path(frame['file'], root)}:{frame['line']}")
        elif not line.startswith((" ", "\t")) and (end := _EXCEPTION_LINE.match(line)):
            if not _CONNECTION_ERRORS.fullmatch(end["type"].rpartition(".")[2]):
                user_frames = [place for place in places if not _LIBRARY_PATH.search(place)]
                yield LoggedException(line, (user_frames or places or [""])[-1])
            places = None


def _relative_path(file: str, root: Path) -> str:
    """Return a path relative to the project root, if it is inside the project."""
    path = Path(file)
    return path.relative_to(root).as_posix() if path.is_relative_to(root) else file

"""Extraction of exceptions and panics, with their source locations, from node logs.

Clients see only errors such as "connection lost". The line of code that caused them is in a log.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.checkers.logs import Log, lines_of
from planc_runtime.checkers.words import plural

LINES = 200_000
"""The number of lines read from each log. A recurring exception will have appeared by then."""
TOLD = 3
"""The number of distinct exceptions that are reported, most frequent first."""
_WIDEST = 160
_BEGINS = "Traceback (most recent call last):"
_FRAME = re.compile(r'\s*File "(?P<file>[^"]+)", line (?P<line>\d+), in ')
_RAISED = re.compile(r"(?P<type>[A-Za-z_][\w.]*)(: .*)?$")
_OTHERS = re.compile(
    r"(panic: |fatal error: |thread '.*' panicked at |Exception in thread \"[^\"]*\" ).*"
)
"""Panics and uncaught exceptions in Go, Rust and Java."""
_BY_FAULTS = re.compile(r"Connection\w*Error|BrokenPipeError|TimeoutError|\w*CancelledError"
                        r"|IncompleteReadError|KeyboardInterrupt|SystemExit")  # fmt: skip
"""Exceptions that healthy nodes raise when a connection is closed."""
_OF_OTHERS = re.compile(r"[\\/]lib[\\/]python\d|[\\/](site|dist)-packages[\\/]|^<")
_NUMBER = re.compile(r"\d+")


@dataclass(frozen=True, slots=True)
class Raised:
    """An exception found in a log."""

    said: str
    """The type and message, such as "KeyError: 'value'"."""
    place: str = ""
    """The location in user code, such as "plans/shop/stock.py:47"."""

    def __str__(self) -> str:
        short = self.said if len(self.said) <= _WIDEST else f"{self.said[:_WIDEST]}…"
        return f"{short} ({self.place})" if self.place else short


def told(logs: Sequence[Log], root: Path) -> list[str]:
    """Return one line for each of the most frequent exceptions, with its nodes and its count."""
    kinds: dict[tuple[str, str], tuple[Raised, dict[str, int]]] = {}
    for log in logs:
        for each in _of(log, root):
            kind = (_NUMBER.sub("0", each.said), each.place)
            _, nodes = kinds.setdefault(kind, (each, {}))
            nodes[log.node] = nodes.get(log.node, 0) + 1
    first = sorted(kinds.values(), key=lambda each: -sum(each[1].values()))[:TOLD]
    return [f"{', '.join(nodes)} logged {plural(sum(nodes.values()), 'time')}: {raised}"
            for raised, nodes in first]  # fmt: skip


def _of(log: Log, root: Path) -> Iterator[Raised]:
    """Yield the exceptions in a log, or none if the log cannot be read."""
    try:
        texts = (line.text for line, _ in zip(lines_of(log), range(LINES), strict=False))
        yield from raised_in(texts, root)
    except OSError:
        return


def raised_in(lines: Iterable[str], root: Path) -> Iterator[Raised]:
    """Yield each exception in the lines, with its innermost frame in user code."""
    places: list[str] | None = None
    for line in lines:
        if _BEGINS in line:
            places = []
        elif places is None:
            if match := _OTHERS.match(line):
                yield Raised(match.group())
        elif frame := _FRAME.match(line):
            places.append(f"{_below(frame['file'], root)}:{frame['line']}")
        elif not line.startswith((" ", "\t")) and (end := _RAISED.match(line)):
            if not _BY_FAULTS.fullmatch(end["type"].rpartition(".")[2]):
                own = [place for place in places if not _OF_OTHERS.search(place)]
                yield Raised(line, (own or places or [""])[-1])
            places = None


def _below(file: str, root: Path) -> str:
    """Return a path relative to the project root, if it is inside the project."""
    path = Path(file)
    return path.relative_to(root).as_posix() if path.is_relative_to(root) else file

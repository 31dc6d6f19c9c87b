"""Search for forbidden log lines, such as panics, data races and failed assertions.

A line's timestamp is the time at which the engine saw it, a few tenths of a second after it was
written. An excepted window is therefore extended by one second: the effects of a fault are often
logged just after it ends.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain, islice
from pathlib import Path
from typing import Any

from planc_runtime.checkers.operation_formatting import seconds
from planc_runtime.history.log_timestamps import LogSizes
from planc_runtime.history.windows import Intervals
from planc_runtime.plan.values.patterns import python_pattern

WINDOW_MARGIN = 1.0
"""The number of seconds by which an excepted window is extended."""
SHOWN = 20
"""The maximum number of lines in the evidence."""
_MAX_LINE_BYTES = 20_000
"""The number of bytes of a line that are searched."""
_MAX_SHOWN_WIDTH = 300
_CONTEXT_CHARS = 100
"""The number of characters of a long line that are shown before the match."""
_MAX_KEPT = 50_000
"""The most results of a scan that stay in memory. A scan with more is repeated."""
_ESCAPES = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]|[\x00-\x08\x0b-\x1f\x7f]")


@dataclass(frozen=True, slots=True)
class Log:
    """The log file of one node, with the times at which it grew."""

    node: str
    path: Path
    noted: LogSizes
    _scans: dict[Any, list[Any]] = field(
        default_factory=dict, init=False, repr=False, compare=False
    )

    def scanned[Found](
        self, scan: Callable[..., Iterator[Found]], *options: Any
    ) -> Iterator[Found]:
        """Yield the results of `scan(log, *options)`, which each failure of a scenario needs."""
        if (scan, options) not in self._scans:
            found = scan(self, *options)
            first = list(islice(found, _MAX_KEPT + 1))
            if len(first) > _MAX_KEPT:
                return chain(first, found)
            self._scans[scan, options] = first
        return iter(self._scans[scan, options])


@dataclass(frozen=True, slots=True)
class Line:
    node: str
    number: int
    moment: float | None
    text: str

    @property
    def shown(self) -> str:
        when = "" if self.moment is None else f" at {seconds(self.moment)} s"
        return f"{self.node}, line {self.number}{when}: {self.text}"

    def around(self, place: int) -> Line:
        """Return the line with its text trimmed to the context of a character position."""
        if len(self.text) <= _MAX_SHOWN_WIDTH:
            return self
        start = max(min(place - _CONTEXT_CHARS, len(self.text) - _MAX_SHOWN_WIDTH), 0)
        part = self.text[start : start + _MAX_SHOWN_WIDTH]
        more = "…" if start + _MAX_SHOWN_WIDTH < len(self.text) else ""
        return replace(self, text=f"{'…' if start else ''}{part}{more}")

    def data(self) -> dict[str, Any]:
        return {"node": self.node, "line": self.number, "t": self.moment, "text": self.text}


@dataclass(frozen=True, slots=True)
class Lines:
    """Some lines of the logs, of which only the first are kept."""

    count: int = 0
    first: tuple[Line, ...] = ()
    nodes: tuple[str, ...] = ()

    @classmethod
    def of(cls, lines: Sequence[Line]) -> Lines:
        return cls(len(lines), tuple(lines[:SHOWN]), tuple(dict.fromkeys(e.node for e in lines)))

    @classmethod
    def by_time(cls, lines: Sequence[Line]) -> Lines:
        return cls.of(sorted(lines, key=lambda line: (line.moment is None, line.moment or 0.0)))


@dataclass(frozen=True, slots=True)
class Matches:
    logs: int
    searched: int = 0
    """The number of lines."""
    found: Lines = Lines()
    undated: Lines = Lines()
    """Those that match, but may be outside the window."""
    errors: tuple[str, ...] = ()
    """Why a log, or all of them, could not be searched."""


@dataclass(frozen=True, slots=True)
class Markers:
    """The lines that say that a named state was reached."""

    name: str
    logs: int
    found: Lines
    outside_window: Lines
    other_names: tuple[str, ...]
    errors: tuple[str, ...]


def find_matches(
    pattern: str,
    logs: Sequence[Log],
    *,
    ignoring_case: bool = False,
    window: Intervals | None = None,
    excepted: Sequence[Intervals] = (),
) -> Matches:
    """Search the lines inside `window` and outside `excepted`. Without a window, all count."""
    try:
        find = python_pattern(pattern, ignore_case=ignoring_case).find
    except ValueError as error:
        return Matches(len(logs), errors=(str(error),))
    wider = [_extended(spans) for spans in excepted]
    found: list[Line] = []
    undated: list[Line] = []
    unread: list[str] = []
    count = 0
    for log in logs:
        try:
            for line in lines_of(log):
                known = line.moment is not None or window is None
                if not known or _counts(line, window, wider):
                    count += known
                    if (place := find(line.text)) is not None:
                        (found if known else undated).append(line.around(place))
        except OSError as error:
            unread.append(f"the log of {log.node} could not be read: {error.strerror or error}")
    return Matches(len(logs), count, Lines.by_time(found), Lines.of(undated), tuple(unread))


def lines_of(log: Log) -> Iterator[Line]:
    """Yield the lines of a log without terminal escape sequences. Raises OSError."""
    offset = 0
    with log.path.open("rb") as file:
        for number, raw in enumerate(_rows(file.readline), 1):
            offset += raw[1]
            text = raw[0].decode("utf-8", "replace").rstrip("\r\n")
            yield Line(log.node, number, log.noted.when(offset), _ESCAPES.sub("", text))


def _rows(read: Callable[[int], bytes]) -> Iterator[tuple[bytes, int]]:
    """Yield the start and the full length of each line, using bounded memory for endless lines."""
    while row := read(_MAX_LINE_BYTES):
        length = len(row)
        while not row.endswith(b"\n") and (more := read(_MAX_LINE_BYTES)):
            length += len(more)
            if more.endswith(b"\n"):
                break
        yield row, length


def _counts(line: Line, window: Intervals | None, excepted: Sequence[Intervals]) -> bool:
    if line.moment is None:
        return window is None
    moment = line.moment
    if window is not None and not window.contains(moment):
        return False
    return not any(spans.contains(moment) for spans in excepted)


def _extended(spans: Intervals) -> Intervals:
    return Intervals.union((start, end + WINDOW_MARGIN) for start, end in spans.spans)

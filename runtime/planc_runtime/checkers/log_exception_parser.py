"""Extraction of exceptions and panics, with their source locations, from node logs.

Clients see only errors such as "connection lost". The line of code that caused them is in a log.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from pathlib import Path

from planc_runtime.checkers.log_patterns import Log, lines_of
from planc_runtime.checkers.log_traceback_parser import Raised, parse_tracebacks
from planc_runtime.plan.values.excerpts import shape_of
from planc_vocabulary.phrases import shorten

MAX_LINES = 200_000
"""The number of lines read from each log. A recurring exception will have appeared by then."""
_MAX_WIDTH = 160
_CONNECTION_ERRORS = re.compile(r"Connection\w*Error|BrokenPipeError|TimeoutError|\w*CancelledError"
                        r"|IncompleteReadError|KeyboardInterrupt|SystemExit")  # fmt: skip
"""Exceptions that healthy nodes raise when a connection is closed."""
_LIBRARY_PATH = re.compile(
    r"[\\/]lib[\\/]python\d|[\\/](site|dist)-packages[\\/]|^<|planc_runtime/|^/.*/bin/[\w-]+:"
)
_PACKAGES = re.compile(r".*[\\/](site|dist)-packages[\\/]")
_ENTRY_POINT = re.compile(r" (<module>|_run_module_as_main)$|planc_runtime/.* (_guard|_load)$")
"""The outermost frame of an exception that nothing caught, in a real or a simulated process."""
_SHUTDOWN = ("CancelledError", "SystemExit")


@dataclass(frozen=True, slots=True)
class LoggedException:
    """An exception found in a log."""

    message: str
    """The type and message, such as "KeyError: 'value'"."""
    place: str = ""
    """The location in user code, such as "plans/shop/stock.py:47"."""

    def __str__(self) -> str:
        short = shorten(self.message, _MAX_WIDTH)
        return f"{short} ({self.place})" if self.place else short


def count_exceptions(
    logs: Sequence[Log], root: Path, most: int
) -> list[tuple[LoggedException, Counter[str]]]:
    """Return the most frequent exceptions, each with its count on every node."""
    kinds: dict[tuple[str, str], tuple[LoggedException, Counter[str]]] = {}
    for log in logs:
        for each in log.scanned(_exceptions_of, root):
            _, nodes = kinds.setdefault((shape_of(each.message), each.place), (each, Counter()))
            nodes[log.node] += 1
    return sorted(kinds.values(), key=lambda each: -each[1].total())[:most]


def only_among_first(log: Log, count: int, reserved: int) -> set[str]:
    """Return the shapes of the exceptions that occur only in the first tracebacks of a log.

    The last `reserved` tracebacks never count as such.
    """
    try:
        found = parse_tracebacks(line.text for line in islice(lines_of(log), MAX_LINES))
    except OSError:
        return set()
    count = max(0, min(count, len(found) - reserved))
    first, later = (
        {shape_of(raised.message) for each in part for raised in each.all()}
        for part in (found[:count], found[count:])
    )
    return first - later


def _exceptions_of(log: Log, root: Path) -> Iterator[LoggedException]:
    """Yield the exceptions in a log, or none if the log cannot be read."""
    try:
        texts = (line.text for line, _ in zip(lines_of(log), range(MAX_LINES), strict=False))
        yield from exceptions_in(texts, root)
    except OSError:
        return


def exceptions_in(lines: Iterable[str], root: Path) -> Iterator[LoggedException]:
    """Yield each exception in the lines, with its innermost frame in user code."""
    for outermost in parse_tracebacks(lines):
        for raised in outermost.all():
            if not _CONNECTION_ERRORS.fullmatch(raised.type):
                yield _logged(raised, root)


def fatal_exception(lines: Sequence[str], root: Path) -> str:
    """Describe the innermost exception that ended a program, or return "" if its log has none."""
    found = parse_tracebacks(lines)
    fatal = [each for each in found if _is_uncaught(each)]
    last = next((line for line in reversed(lines) if line.strip()), "")
    if not fatal and found and (last == found[-1].message or last.endswith("+" + "-" * 36)):
        # The program logged the exception itself and then exited.
        fatal = found
    return _innermost(fatal[-1], root) if fatal else ""


def _is_uncaught(raised: Raised) -> bool:
    if raised.is_panic:
        return "thread" not in raised.message[:20] or bool(
            re.search("['\"]main['\"]", raised.message)
        )
    return any(_ENTRY_POINT.search(f"{file} {function}") for file, _, function in raised.frames[:1])


def _innermost(raised: Raised, root: Path) -> str:
    """Descend into groups and past cancellations, and name the root of a chain of causes."""
    if raised.members:
        members = [each for each in raised.members if each.type not in _SHUTDOWN] or raised.members
        more = f" (and {len(members) - 1} more in its group)" if len(members) > 1 else ""
        return _innermost(members[0], root) + more
    cause = raised.earlier
    if cause is not None and raised.type in _SHUTDOWN:
        return _innermost(cause, root)
    text = str(_logged(raised, root))
    if cause is None or raised.link != "cause":
        return text
    while cause.earlier is not None and cause.link == "cause" and not cause.members:
        cause = cause.earlier
    return text if cause.type in _SHUTDOWN else f"{text}, caused by {_innermost(cause, root)}"


def _logged(raised: Raised, root: Path) -> LoggedException:
    places = [f"{_relative_path(file, root)}:{line}" for file, line, _ in raised.frames]
    own = [place for place in places if not _LIBRARY_PATH.search(place)]
    installed = [e for e in places if _PACKAGES.match(e) and "planc_runtime/" not in e]
    return LoggedException(
        raised.message, _PACKAGES.sub("", (own or installed or places or [""])[-1])
    )


def _relative_path(file: str, root: Path) -> str:
    """Return a path relative to the project root, if it is inside the project."""
    path = Path(file)
    return path.relative_to(root).as_posix() if path.is_relative_to(root) else file

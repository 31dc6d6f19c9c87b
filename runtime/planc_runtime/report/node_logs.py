"""Reader of timestamped, size-limited excerpts of node logs for the HTML report.

Logs whose growth was not recorded are shown without timestamps.
"""

import os
from bisect import bisect_left
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from planc_host.text_sanitizer import strip_escapes
from planc_runtime.history.log_timestamps import LogSizes, read_log_times
from planc_runtime.results.summary import NodeSummary
from planc_vocabulary.phrases import shorten

HEAD = 64 * 1024
TAIL = 192 * 1024
"""The number of bytes that a page holds from the start (HEAD) and the end (TAIL) of each log."""
MAX_WIDTH = 2_000
"""The maximum number of characters per line."""


@dataclass(slots=True)
class Log:
    node: str
    lines: list[str] = field(default_factory=list)
    times: list[float | None] = field(default_factory=list)
    gaps: dict[int, int] = field(default_factory=dict)
    """The number of bytes that are omitted before a line, by the index of that line."""


def read_logs(
    folder: Path, nodes: Sequence[NodeSummary], share: float = 1.0, around: float | None = None
) -> list[Log]:
    """Read the logs inside the scenario's folder. `share` scales down the size of each excerpt.

    The excerpt of a long log includes the time `around`, at the cost of some of its end.
    """
    arrivals = read_log_times(folder)
    found = []
    for node in nodes:
        path = folder / node.log
        inside = path.resolve().is_relative_to(folder.resolve())
        if node.log and inside and path.is_file():
            noted = arrivals.get(path.name, LogSizes())
            found.append(_read(node.name, path, noted, share, around))
    return found


def _read(node: str, path: Path, noted: LogSizes, share: float, around: float | None) -> Log:
    log, end = Log(node), 0
    with suppress(OSError), path.open("rb") as file:
        size = file.seek(0, os.SEEK_END)
        for start, stop in _sections(size, noted, share, around):
            file.seek(start)
            data = file.read(stop - start)
            # A section may begin and end in the middle of a line.
            skipped = data.find(b"\n") + 1 if start else 0
            data = data[skipped : None if stop == size else data.rfind(b"\n") + 1]
            if start:
                log.gaps[len(log.lines)] = start + skipped - end
            _add(log, data, start + skipped, noted)
            end = start + skipped + len(data)
    return log


def _sections(
    size: int, noted: LogSizes, share: float, around: float | None
) -> list[tuple[int, int]]:
    """Return the offsets of the start, of the end, and of what was logged around a time."""
    head, tail = int(HEAD * share), int(TAIL * share)
    if size <= head + tail:
        return [(0, size)]
    wanted = [(size - tail, size)]
    if around is not None and (polls := bisect_left(noted.times, around)):
        middle = min(noted.sizes[polls - 1], size)
        before, after = max(0, middle - tail // 2), min(size, middle + tail // 4)
        wanted = sorted([(before, after), (size - tail // 4, size)])
    sections = [(0, head)]
    for start, stop in wanted:
        if start <= sections[-1][1]:
            sections[-1] = sections[-1][0], max(stop, sections[-1][1])
        else:
            sections.append((start, stop))
    return sections


def _add(log: Log, data: bytes, offset: int, noted: LogSizes) -> None:
    for line in data.splitlines(keepends=True):
        offset += len(line)
        text = strip_escapes(line.decode("utf-8", "replace").rstrip("\r\n"))
        log.lines.append(shorten(text, MAX_WIDTH))
        log.times.append(noted.when(offset))

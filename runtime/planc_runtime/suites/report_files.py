"""Observation of the XML files in a project, before and after an execution of a test command."""

import os
import time
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path

from planc_host.output_folders import is_cache_folder, is_private_folder, is_report_directory
from planc_runtime.suites.junit_cases import (
    Case,
    InvalidReport,
    parse_cases,
    starts_like_report,
)

_MAX_ENTRIES = 20_000
"""The files and folders that one search looks at. Reports are near the top of a project."""
_HEAD = 4096
_CLOCK_SLACK = 2 * 10**9


class Snapshot:
    """What some files held at one time."""

    def __init__(self, paths: Iterable[Path]) -> None:
        self._time = time.time_ns()
        self._stamps = {each: _stamp(each) for each in paths}
        self._reports = {each: content_of(each) for each in self._stamps if is_report(each)}

    def has_changed(self, path: Path) -> bool:
        if (stamp := _stamp(path)) is None:
            return False
        if path in self._stamps:
            return stamp != self._stamps[path]
        # An old file may have been beyond the limit of the first search.
        return stamp[0] >= self._time - _CLOCK_SLACK

    def cases(self, path: Path) -> list[Case]:
        with suppress(InvalidReport):
            return parse_cases(self._reports.get(path, b"")) or []
        return []


def search(folders: Iterable[Path], own: Path) -> Iterator[Path]:
    """Yield the XML files below some folders, the nearest first, except for those of planc.

    `own` is a path in the folder of the scenario.
    """
    queue, budget = deque(folders), _MAX_ENTRIES
    while queue and budget > 0:
        with suppress(OSError), os.scandir(queue.popleft()) as entries:
            for _, entry in zip(range(_MAX_ENTRIES // 4), entries, strict=False):
                budget -= 1
                if entry.is_dir(follow_symlinks=False):
                    if not _is_skipped(folder := Path(entry.path), own):
                        queue.append(folder)
                elif entry.name.endswith(".xml") and entry.is_file():
                    yield Path(entry.path)


def _is_skipped(folder: Path, own: Path) -> bool:
    if folder == own.parent or folder.name == ".git" or (folder / "pyvenv.cfg").exists():
        return True
    # A runner may write to `reports/` too, so only the folders of plans are left out there.
    if (folder / "scenarios").is_dir():
        is_in_use = folder in own.parents or is_report_directory(folder.parent)
        if is_in_use or (folder / "summary.json").exists():
            return True
    return is_private_folder(folder) or is_cache_folder(folder)


def is_report(path: Path) -> bool:
    return starts_like_report(content_of(path, _HEAD))


def content_of(path: Path, size: int = -1) -> bytes:
    with suppress(OSError):
        # Opening a named pipe would block.
        if path.is_file():
            with path.open("rb") as file:
                return file.read(size)
    return b""


def _stamp(path: Path) -> tuple[int, int] | None:
    try:
        return ((found := path.stat()).st_ctime_ns, found.st_size) if path.is_file() else None
    except OSError:
        return None


def added_cases(old: Sequence[Case], new: Sequence[Case], *, by_time: bool) -> list[Case] | None:
    """Return the entries that were added, or None if the new report lacks one of the old entries.

    With `by_time`, an entry of a suite with another timestamp is another entry.
    """

    def mark(case: Case) -> tuple[object, ...]:
        timestamp = case.suite.timestamp if by_time else ""
        return case.identity, case.outcome, case.message, case.time, timestamp

    left, added = Counter(map(mark, old)), []
    for case in new:
        if left[key := mark(case)]:
            left[key] -= 1
        else:
            added.append(case)
    return None if left.total() else added

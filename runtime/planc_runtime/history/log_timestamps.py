"""Timestamps of node log lines, reconstructed from the log sizes that the engine recorded.

The engine records each log's size at every poll in `arrivals.jsonl`. A line's time is the first
poll at which it was complete. The simulator records each write instead, in `lines.jsonl`. Logs from
other sources have no such records.
"""

import bisect
import json
from dataclasses import dataclass, field
from pathlib import Path

LINE_TIMES, POLLED_TIMES = "lines.jsonl", "arrivals.jsonl"


@dataclass(slots=True)
class LogSizes:
    """The sizes of one log, with the time at which each was observed."""

    sizes: list[int] = field(default_factory=list)
    times: list[float] = field(default_factory=list)

    def when(self, offset: int) -> float | None:
        """Return when the log was first seen to reach an offset, or None if it never was."""
        index = bisect.bisect_left(self.sizes, offset)
        return self.times[index] if index < len(self.times) else None


def has_exact_times(folder: Path) -> bool:
    return (folder / LINE_TIMES).exists()


def read_log_times(folder: Path) -> dict[str, LogSizes]:
    """Return the most exact sizes that a scenario's folder has."""
    return read_arrivals(folder / (LINE_TIMES if has_exact_times(folder) else POLLED_TIMES))


def read_arrivals(path: Path) -> dict[str, LogSizes]:
    """Return the recorded sizes by log file name, skipping malformed lines."""
    sizes_by_log: dict[str, LogSizes] = {}
    try:
        lines = path.read_text("utf-8", "replace").splitlines()
    except OSError:
        return sizes_by_log
    for line in lines:
        try:
            row = json.loads(line)
            name, size, time = str(row["log"]), int(row["size"]), float(row["t"])
        except ValueError, TypeError, KeyError:
            continue
        log_sizes = sizes_by_log.setdefault(name, LogSizes())
        # The log was truncated (`copytruncate`), so the earlier sizes describe other lines.
        if log_sizes.sizes and size < log_sizes.sizes[-1]:
            log_sizes.sizes.clear()
            log_sizes.times.clear()
        log_sizes.sizes.append(size)
        log_sizes.times.append(time)
    return sizes_by_log

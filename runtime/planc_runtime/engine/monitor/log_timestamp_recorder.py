"""Recorder of each node log's size over time, from which log lines get their timestamps.

A node writes its log directly, because a pipe through planc would change its speed. The observer
therefore records the size of each log whenever it polls the node, which dates a line as precisely
as a role. The sizes are not in the event log, because a log may contain paths and so differ between
hosts.
"""

import contextlib
import json
from collections.abc import Callable
from pathlib import Path
from typing import IO

from planc_runtime.engine.nodes.node import ClusterNode


class LogTimestamps:
    """Writer that appends a line `{"log", "size", "t"}` whenever a log has grown.

    The file is created on first use. Write errors are ignored, and the report then shows no times.
    """

    def __init__(self, path: Path, clock: Callable[[], float]) -> None:
        self._path = path
        self._clock = clock
        self._sizes: dict[Path, int] = {}
        self._file: IO[str] | None = None
        self._closed = False

    def record_size(self, node: ClusterNode) -> None:
        """Record the size of a node's log if it has changed."""
        try:
            size = node.log.size()
            if size != self._sizes.get(node.log_path, 0) and node.log.exists():
                self._sizes[node.log_path] = size
                self.grew(node.log_path.name, size, self._clock())
        except OSError:
            return

    def grew(self, name: str, size: int, now: float) -> None:
        """Record the new size of a log and the time."""
        self._write({"log": name, "size": size, "t": round(now, 6)})

    def close(self) -> None:
        """Close the file. Output during tear-down is not part of the run."""
        self._closed = True
        if self._file is not None:
            with contextlib.suppress(OSError):
                self._file.close()

    def _write(self, row: dict[str, object]) -> None:
        if self._closed:
            return
        if self._file is None:
            self._file = self._path.open("w", encoding="utf-8", newline="\n", buffering=1)
        self._file.write(json.dumps(row, ensure_ascii=False, sort_keys=True) + "\n")

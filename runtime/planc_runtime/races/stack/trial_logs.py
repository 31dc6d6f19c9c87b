"""The errors that the nodes log during one trial, without those of all the earlier ones."""

from contextlib import suppress
from math import inf
from pathlib import Path

from planc_runtime.checkers.log_patterns import Log
from planc_runtime.checkers.logged_errors import summarize_errors
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.history.log_timestamps import LogSizes

_AFTER_THE_MARK = inf, inf
"""Only the lines up to the mark get a time, and a line without one counts as the latest."""


class TrialLogs:
    def __init__(self, topology: Topology, root: Path) -> None:
        self._topology, self._root = topology, root
        self._marks: dict[str, LogSizes] = {}

    def mark(self) -> None:
        for node in self._topology.nodes():
            with suppress(OSError):
                self._marks[node.display_name] = LogSizes([node.log_path.stat().st_size], [0.0])

    def errors_since_mark(self) -> list[str]:
        logs = [
            Log(each.display_name, each.save_log(), self._marks.get(each.display_name, LogSizes()))
            for each in self._topology.nodes()
        ]
        return summarize_errors(
            logs, self._root, ready=0.0, since=0.0, healed=0.0, period=_AFTER_THE_MARK
        )

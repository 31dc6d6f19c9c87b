"""Requests to the hooks that planc loads into Python, Node.js and JVM processes.

A hook announces itself with a file that is named after its pid and contains its language and the
number of its signal. To ask for a save, planc removes that file and sends the signal. The hook
writes the file again when it has saved. If the file `freeze` exists, the process is about to be
killed, and it stops itself so that the save gives it no extra time to do its work. The hooks are in
backend_support/launch/coverage_startup.
"""

from __future__ import annotations

import signal
import time
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.linux.coverage_snapshot.process_status import ProcessStatus
from planc_runtime.linux.process import process_tree_signals, procfs
from planc_vocabulary.source_languages import Language

FREEZE = "freeze"
_POLL_INTERVAL = 0.001


@dataclass(frozen=True)
class Saver:
    pid: int
    language: Language
    signal: int
    announcement: Path

    @staticmethod
    def find(process: ProcessStatus, folder: Path) -> Saver | None:
        file = folder / str(process.inner_pid)
        try:
            language, number = file.read_text(encoding="utf-8").split()
            saver = Saver(process.pid, Language(language), int(number), file)
        except (OSError, ValueError):
            return None
        # After `exec`, the signal would terminate the process.
        return saver if process.catches(saver.signal) else None

    def request(self) -> None:
        self.announcement.unlink(missing_ok=True)
        process_tree_signals.send(self.pid, self.signal)


def wait_for(savers: Iterable[Saver], deadline: float, *, freeze: bool) -> set[int]:
    """Wait for requested saves, and return the pids of the processes that have saved."""
    pending, saved = set(savers), set()
    while pending and time.monotonic() < deadline:
        for saver in list(pending):
            if saver.announcement.exists():
                saved.add(saver.pid)
                pending.remove(saver)
                if freeze:
                    process_tree_signals.send(saver.pid, signal.SIGSTOP)
            elif (process := procfs.read(saver.pid)) is None or process.state in procfs.GONE:
                pending.remove(saver)
        time.sleep(_POLL_INTERVAL if pending else 0)
    return saved

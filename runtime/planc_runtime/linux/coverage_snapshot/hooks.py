"""Requests to the hooks that planc loads into Python, Node.js and JVM processes.

A hook announces itself with a file that is named after its pid. The file has the language, a signal
or 0, and the threads that a save needs. To ask for a save, planc removes the file and sends the
signal; a hook without a signal polls for the file. The hook writes it again when it has saved. The
hooks are in backend_support/launch/coverage_startup.

Before a crash the process is stopped, and only those threads are resumed. Otherwise the service
could use the time of the save to finish its work, which would hide a lost write. A second thread is
resumed once the first has created `PID.next`. The file `freeze` tells a hook that runs on a thread
of the service to stop that thread again.
"""

from __future__ import annotations

import signal
import time
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.linux.coverage_snapshot import tracing
from planc_runtime.linux.coverage_snapshot.process_status import ProcessStatus
from planc_runtime.linux.process import process_tree_signals, procfs
from planc_vocabulary.source_languages import Language

FREEZE = "freeze"
_STALL = 0.25
"""The seconds after which sleeping threads are taken to wait for a lock of a stopped thread."""


@dataclass(frozen=True)
class Hook:
    pid: int
    language: Language
    signal: int
    threads: tuple[int, ...]
    announcement: Path

    @staticmethod
    def find(process: ProcessStatus, folder: Path) -> Hook | None:
        file = folder / str(process.inner_pid)
        try:
            language, number, *inner = file.read_text(encoding="utf-8").split()
            ids = process.thread_ids()
            threads = tuple(ids[int(each)] for each in inner)
            hook = Hook(process.pid, Language(language), int(number), threads, file)
        except (OSError, ValueError, KeyError):
            return None
        # After `exec`, the signal would terminate the process.
        return hook if not hook.signal or process.catches(hook.signal) else None

    def request(self) -> None:
        self.announcement.unlink(missing_ok=True)
        if self.signal:
            process_tree_signals.send(self.pid, self.signal)

    def wait(self, deadline: float) -> bool:
        """Wait for the requested save of a running process, and return whether it was made."""
        while not self.announcement.exists():
            process = procfs.read(self.pid)
            if process is None or process.state in procfs.GONE or time.monotonic() > deadline:
                return False
            time.sleep(tracing.POLL_INTERVAL)
        return True

    def run_alone(self, deadline: float) -> bool:
        """Let a stopped process make the requested save, and return whether it did."""
        return tracing.as_tracer(lambda: self._run_threads(deadline))

    def _run_threads(self, deadline: float) -> bool:
        waiting, running = list(self.threads), list[int]()
        progress = time.monotonic()
        while not self.announcement.exists():
            if waiting and (not running or self.announcement.with_suffix(".next").exists()):
                running.append(waiting.pop(0))
                tracing.attach(running[-1])
            for tid in running:
                number = tracing.poll(tid)
                if number is not None and not self.announcement.exists():
                    tracing.resume(tid, 0 if number == signal.SIGSTOP else number)
                if (thread := procfs.read(tid)) is not None and thread.state != "S":
                    progress = time.monotonic()
            if time.monotonic() > min(deadline, progress + _STALL):
                return False
            time.sleep(tracing.POLL_INTERVAL)
        return True

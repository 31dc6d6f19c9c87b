"""Requests to the hooks that planc loads into Python, Node.js and JVM processes.

A hook announces itself with a file that is named after its pid. The file has the language, a signal
or 0, and the threads that a save needs. To ask for a save, planc removes the file. The hook polls
for it, and writes it again when it has saved. The hooks are in
backend_support/launch/coverage_startup.

Before a crash the process is stopped, and only those threads are resumed. Otherwise the service
could use the time of the save to finish its work, which would hide a lost write. A second thread is
resumed once the first has created `PID.next`. The file `freeze` tells a hook that runs on a thread
of the service to stop that thread again. The signal makes the first thread enter the hook. It is
sent only before a crash, because it would wake a program that waits.

After a `+`, the file lists helpers: threads of the runtime that never run the service's code. They
are resumed from the start, because a save waits for one that was stopped in the middle of its work,
such as V8's compiler.
"""

import signal
import time
from collections.abc import Container
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from planc_host.polling import poll
from planc_runtime.code_coverage.node_folder import SAVERS, V8, mark_unsaved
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
    helpers: tuple[int, ...]
    announcement: Path

    @staticmethod
    def find(process: ProcessStatus, folder: Path) -> Hook | None:
        file = folder / str(process.inner_pid)
        try:
            needed, _, optional = file.read_text(encoding="utf-8").partition("+")
            language, number, *inner = needed.split()
            ids = process.thread_ids()
            threads = tuple(ids[int(each)] for each in inner)
            helpers = tuple(ids[each] for each in map(int, optional.split()) if each in ids)
            hook = Hook(process.pid, Language(language), int(number), threads, helpers, file)
        except OSError, ValueError, KeyError:
            return None
        if not hook.signal or process.handles(hook.signal):
            return hook
        # Without the handler, the thread would run the service. After `exec`, no helper is left.
        return replace(hook, signal=0, threads=()) if helpers else None

    def request(self) -> None:
        self.announcement.unlink(missing_ok=True)

    def wait(self, deadline: float) -> bool:
        """Wait for the requested save of a running process, and return whether it was made."""
        poll(
            lambda: self.announcement.exists() or procfs.is_gone(self.pid),
            deadline=deadline,
            every=tracing.POLL_INTERVAL,
        )
        return self.announcement.exists()

    def run_alone(self, deadline: float) -> bool:
        """Let a stopped process make the requested save, and return whether it did."""
        if self.signal:
            process_tree_signals.send(self.pid, self.signal)
        return tracing.as_tracer(lambda: self._run_threads(deadline))

    def _run_threads(self, deadline: float) -> bool:
        waiting, running = list(self.threads), list[int]()
        for tid in self.helpers:
            tracing.attach(tid)
        progress = time.monotonic()
        while not self.announcement.exists():
            # A busy host can hold up this thread too, which must not look like a stall.
            now = time.monotonic()
            if waiting and (not running or self.announcement.with_suffix(".next").exists()):
                running.append(waiting.pop(0))
                tracing.attach(running[-1])
            for tid in (*running, *self.helpers):
                number = tracing.poll(tid)
                if number is not None and not self.announcement.exists():
                    tracing.resume(tid, 0 if number == signal.SIGSTOP else number)
                if (thread := procfs.read(tid)) is not None and thread.state != "S":
                    progress = time.monotonic()
            if now > min(deadline, progress + _STALL):
                return self.announcement.exists()
            time.sleep(tracing.POLL_INTERVAL)
        return True


def mark_unsaved_scripts(folder: Path, alive: Container[int]) -> None:
    """Mark the loss of each Node.js process of a node that has ended without writing its data."""
    for file in (folder / SAVERS).glob("*"):
        with suppress(OSError):
            has_ended = file.name.isdecimal() and int(file.name) not in alive
            is_script = has_ended and file.read_bytes().startswith(Language.JAVASCRIPT.encode())
            if is_script and not any((folder / V8).glob(f"coverage-{file.name}-*")):
                mark_unsaved(folder, Language.JAVASCRIPT)

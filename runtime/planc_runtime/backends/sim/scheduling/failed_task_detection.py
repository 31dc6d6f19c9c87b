"""Detection of node tasks that failed with an exception that was never retrieved.

asyncio reports such a task only when it is garbage collected, which often never happens. The
simulator scans the tasks once per virtual second, and reports those whose exception is still
unretrieved when their process ends.
"""

import traceback
from operator import attrgetter
from typing import Any

from planc_runtime.backends.sim.halt_errors import ProcessGone
from planc_runtime.backends.sim.scheduling.deterministic_task_hashes import (
    SimTask,
    all_tasks_created,
)
lazy from planc_runtime.backends.sim.processes.process import Process

SCAN_INTERVAL = 1.0
"""Virtual seconds between two scans."""


class FailedTasks:
    """Tracks the failed tasks of one world."""

    def __init__(self) -> None:
        self.remarks: list[str] = []
        """Remarks for the report, one per failed task or other notable event."""
        self._seen: dict[SimTask[Any], float] = {}
        """The time at which each failure was first seen."""

    def scan(self, now: float) -> None:
        """Record the tasks that have failed since the last scan."""
        for task in _failed_tasks():
            self._seen.setdefault(task, now)

    def report(self, process: Process, now: float) -> None:
        """Report the failed tasks of an ending process, in the remarks and in its log."""
        self.scan(now)
        for task in [task for task in self._seen if task.process is process]:
            by = self._seen.pop(task)
            if _is_unretrieved(task):
                task._log_traceback = False
                self.note(process, task, task.exception(), by)

    def note(self, process: Process, task: Any, error: BaseException | None, by: float) -> None:
        """Report that a task failed with an exception."""
        if error is None or isinstance(error, ProcessGone):
            return
        text = "".join(traceback.format_exception_only(error)).strip()
        name = getattr(task.get_coro(), "__qualname__", task.get_name())
        notice = f"the background task {name} of {process.name} died by {by:.3f} s: {text}"
        self.remarks.append(notice)
        stack = "".join(traceback.format_exception(error))
        process.log_text(f"planc: {notice}; its exception was never retrieved\n{stack}")


def _failed_tasks() -> list[SimTask[Any]]:
    """Return the node tasks that have an unretrieved exception, in creation order."""
    failed = filter(attrgetter("_log_traceback"), all_tasks_created())
    return sorted((e for e in failed if _is_unretrieved(e) and e.process.is_node), key=hash)


def _is_unretrieved(task: Any) -> bool:
    return bool(task._log_traceback and task.done() and not task.cancelled())

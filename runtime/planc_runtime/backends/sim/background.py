"""Detection of node tasks that failed with an exception that was never retrieved.

asyncio reports such a task only when it is garbage collected, which often never happens. The
simulator scans the tasks once per virtual second, and reports those whose exception is still
unretrieved when their process ends.
"""

from __future__ import annotations

import traceback
from typing import TYPE_CHECKING, Any

from planc_runtime.backends.sim.tasks import SimTask, made
from planc_runtime.backends.sim.trouble import ProcessGone

if TYPE_CHECKING:
    from planc_runtime.backends.sim.process import Process

PAUSE = 1.0
"""Virtual seconds between two scans."""


class Background:
    """Tracks the failed tasks of one world."""

    def __init__(self) -> None:
        self.told: list[str] = []
        """Remarks for the report, one per failed task or other notable event."""
        self._seen: dict[SimTask[Any], float] = {}
        """The time at which each failure was first seen."""

    def look(self, now: float) -> None:
        """Record the tasks that have failed since the last scan."""
        for task in _dead():
            self._seen.setdefault(task, now)

    def tell(self, process: Process, now: float) -> None:
        """Report the failed tasks of an ending process, in the remarks and in its log."""
        self.look(now)
        for task in [task for task in self._seen if task.process is process]:
            by = self._seen.pop(task)
            if _unasked(task):
                task._log_traceback = False
                self.note(process, task, task.exception(), by)

    def note(self, process: Process, task: Any, trouble: BaseException | None, by: float) -> None:
        """Report that a task failed with an exception."""
        if trouble is None or isinstance(trouble, ProcessGone):
            return
        said = "".join(traceback.format_exception_only(trouble)).strip()
        name = getattr(task.get_coro(), "__qualname__", task.get_name())
        told = f"the background task {name} of {process.name} died by {by:.3f} s: {said}"
        self.told.append(told)
        stack = "".join(traceback.format_exception(trouble))
        process.say(f"planc: {told}; its exception was never retrieved\n{stack}")


def _dead() -> list[SimTask[Any]]:
    """Return the node tasks that have an unretrieved exception, in creation order."""
    return sorted((task for task in made() if _unasked(task) and task.process.is_node), key=hash)


def _unasked(task: Any) -> bool:
    return bool(task._log_traceback and task.done() and not task.cancelled())

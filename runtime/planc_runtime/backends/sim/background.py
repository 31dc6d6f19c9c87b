"""Tasks of nodes that died in the background: nobody has asked how they ended.

asyncio says so only when the last reference to a task is gone, which is often never. Here the tasks
are looked through once in a virtual second, and those that nobody has asked until the end are told.
"""

from __future__ import annotations

import traceback
from typing import TYPE_CHECKING, Any

from planc_runtime.backends.sim.tasks import SimTask, made
from planc_runtime.backends.sim.trouble import ProcessGone

if TYPE_CHECKING:
    from planc_runtime.backends.sim.process import Process

PAUSE = 1.0
"""Virtual seconds between two looks."""


class Background:
    """What is known of the dead tasks of one world."""

    def __init__(self) -> None:
        self.told: list[str] = []
        """A sentence for each."""
        self._seen: dict[SimTask[Any], float] = {}
        """By when it was dead."""

    def look(self, now: float) -> None:
        """Note those that have died since the last look."""
        for task in _dead():
            self._seen.setdefault(task, now)

    def tell(self, process: Process, now: float) -> None:
        """Tell of the tasks of a process whose end has come, in its log too."""
        self.look(now)
        for task in [task for task in self._seen if task.process is process]:
            by = self._seen.pop(task)
            if _unasked(task):
                task._log_traceback = False
                self.note(process, task, task.exception(), by)

    def note(self, process: Process, task: Any, trouble: BaseException | None, by: float) -> None:
        """Write down that a task has died of an exception."""
        if trouble is None or isinstance(trouble, ProcessGone):
            return
        said = "".join(traceback.format_exception_only(trouble)).strip()
        name = getattr(task.get_coro(), "__qualname__", task.get_name())
        told = f"the background task {name} of {process.name} died by {by:.3f} s: {said}"
        self.told.append(told)
        stack = "".join(traceback.format_exception(trouble))
        process.say(f"planc: {told}; nobody had asked how it ended\n{stack}")


def _dead() -> list[SimTask[Any]]:
    """Return the tasks of nodes that ended by an exception, in order of creation."""
    return sorted((task for task in made() if _unasked(task) and task.process.is_node), key=hash)


def _unasked(task: Any) -> bool:
    return bool(task._log_traceback and task.done() and not task.cancelled())

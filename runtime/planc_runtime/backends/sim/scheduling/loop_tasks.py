"""Mixin of the simulated event loop that creates asyncio tasks and assigns each to a simulated
process.
"""

import asyncio
from collections.abc import Coroutine, Generator
from contextvars import Context
from functools import partial
from typing import TYPE_CHECKING, Any
from weakref import WeakKeyDictionary

from planc_runtime.backends.sim.processes.current_process import CONTEXT_OWNER, PROCESS
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling.deterministic_task_hashes import (
    SimFuture,
    SimTask,
    new_task,
)

if TYPE_CHECKING:

    class _Base(asyncio.BaseEventLoop):
        controller: Process
else:
    _Base = object


class TaskMixin(_Base):
    """The task methods of SimLoop."""

    def __init__(self) -> None:
        super().__init__()
        self._task_number = 0
        # Futures are created so often that a method in Python would be a noticeable cost.
        self.create_future = partial(SimFuture, loop=self)  # type: ignore[method-assign]
        self._factories: dict[Process, Any] = {}
        self._foreign: WeakKeyDictionary[asyncio.Task[Any], tuple[int, Process]] = (
            WeakKeyDictionary()
        )
        """The sequence number and owner of each task that a program's own factory created."""

    def create_task[T](
        self,
        coro: Generator[Any, None, T] | Coroutine[Any, Any, T],
        *,
        name: object = None,
        context: Context | None = None,
        **options: Any,
    ) -> asyncio.Task[T]:
        """Create a task of the running node, or else of the host that its context names."""
        self._task_number += 1
        label = f"Task-{self._task_number}" if name is None else str(name)
        process = PROCESS.get() or self.controller
        if context is not None and not process.is_node:
            labelled = context.get(CONTEXT_OWNER)
            process = labelled or process
        if self._factories and (factory := self._factories.get(process)) is not None:
            # Eager tasks are created here, so that they are ordered too.
            if factory is not asyncio.eager_task_factory:
                return self._create_with_factory(factory, process, coro, label, context, options)
            options.setdefault("eager_start", True)
        return new_task(process, coro, loop=self, name=label, context=context, **options)

    def _create_with_factory(
        self,
        factory: Any,
        process: Process,
        coro: Any,
        name: str,
        context: Context | None,
        options: dict[str, Any],
    ) -> asyncio.Task[Any]:
        if context is not None:
            options["context"] = context
        task: asyncio.Task[Any] = factory(self, coro, **options)
        if hasattr(task, "set_name"):
            task.set_name(name)
        self._foreign[task] = self._task_number, process
        return task

    def set_task_factory(self, factory: Any) -> None:
        """Set the task factory of the calling process."""
        if factory is not None and not callable(factory):
            raise TypeError("task factory must be a callable or None")
        self._factories[PROCESS.get() or self.controller] = factory

    def get_task_factory(self) -> Any:
        return self._factories.get(PROCESS.get() or self.controller)

    def owner_of_task(self, task: asyncio.Task[Any]) -> Process | None:
        """Return the process of a task, or None if `create_task` has not made it."""
        if isinstance(task, SimTask):
            return task.process
        return self._foreign[task][1] if task in self._foreign else None

    def unlisted_tasks_of(self, process: Process) -> list[asyncio.Task[Any]]:
        """Return the tasks that a process may have made with `asyncio.Task`, in any order.

        Only its context tells whose such a task is, so one without a label counts for everyone.
        """
        unlisted = (each for each in asyncio.all_tasks(self) if self.owner_of_task(each) is None)
        return [e for e in unlisted if e.get_context().get(CONTEXT_OWNER) in (process, None)]

    def tasks_of(self, process: Process | None = None) -> list[asyncio.Task[Any]]:
        """Return the unfinished tasks of one process, or of all live ones, in creation order."""
        found = []
        for task in asyncio.all_tasks(self):
            if isinstance(task, SimTask):
                number, owner = hash(task), task.process
            elif task in self._foreign:
                number, owner = self._foreign[task]
            else:
                continue
            if owner is process if process is not None else not owner.dead:
                found.append((isinstance(task, SimTask), number, task))
        return [task for *_, task in sorted(found, key=lambda each: each[:2])]

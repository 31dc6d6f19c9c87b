"""Asyncio task and future classes with deterministic hashes, so that sets of them iterate
reproducibly.

`asyncio.wait`, `TaskGroup` and `all_tasks` keep tasks in sets. The default hash is a memory
address, so the order of such a set differs between interpreter runs. These classes hash to a
sequence number instead.
"""

import asyncio
import itertools
import weakref
from typing import Any

lazy from planc_runtime.backends.sim.processes.process import Process

_numbers = itertools.count(1)
_created: list[weakref.ref[SimTask[Any]]] = []
"""Weak references to all tasks, including finished ones, which asyncio does not list."""


def restart_numbering() -> None:
    """Reset the sequence numbers. Every simulation must start with this."""
    global _numbers
    _numbers = itertools.count(1)
    _created.clear()


def all_tasks_created() -> list[SimTask[Any]]:
    """Return all tasks that are still referenced, in creation order."""
    alive = [(reference, task) for reference in _created if (task := reference()) is not None]
    _created[:] = [reference for reference, _ in alive]
    return [task for _, task in alive]


class SimFuture[T](asyncio.Future[T]):
    __slots__ = ("_number",)

    def __hash__(self) -> int:
        try:
            return self._number  # type: ignore[has-type, no-any-return]
        except AttributeError:
            self._number = next(_numbers)
            return self._number


class SimTask[T](asyncio.Task[T]):
    """A task of a process. Create it with `new_task`."""

    # The hash function is the `__int__` of the task's number. asyncio and programs hash each task
    # several times, and this way no Python code runs.
    __slots__ = ("__hash__", "process")
    process: Process


def new_task(process: Process, coro: Any, **options: Any) -> SimTask[Any]:
    """Create and number a task. An eager task runs inside its constructor, so that comes last."""
    task: Any = SimTask.__new__(SimTask)
    task.process = process
    task.__hash__ = next(_numbers).__int__
    task.__init__(coro, **options)
    _created.append(weakref.ref(task))
    return task  # type: ignore[no-any-return]


def silence(task: asyncio.Task[Any]) -> None:
    """Suppress the "destroyed but pending" warning of a task that will never run again."""
    task._log_destroy_pending = False  # type: ignore[attr-defined]

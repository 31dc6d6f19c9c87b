"""Asyncio task and future classes with deterministic hashes, so that sets of them iterate
reproducibly.

`asyncio.wait`, `TaskGroup` and `all_tasks` keep tasks in sets. The default hash is a memory
address, so the order of such a set differs between interpreter runs. These classes hash to a
sequence number instead.
"""

from __future__ import annotations

import asyncio
import itertools
import weakref
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, TypeVar

if TYPE_CHECKING:
    from planc_runtime.backends.sim.process import Process

T = TypeVar("T")

_numbers = itertools.count(1)
_created: list[weakref.ref[SimTask[Any]]] = []
"""Weak references to all tasks, including finished ones, which asyncio does not list."""
remember: Callable[[weakref.ref[SimTask[Any]]], None] = _created.append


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


class SimFuture(asyncio.Future[T]):
    __slots__ = ("_number",)

    def __hash__(self) -> int:
        try:
            return self._number  # type: ignore[has-type, no-any-return]
        except AttributeError:
            self._number = next(_numbers)
            return self._number


class SimTask(asyncio.Task[T]):
    __slots__ = ("_number", "process")
    process: Process

    def __hash__(self) -> int:
        # Most tasks are hashed exactly once, so `getattr` is cheaper than catching an exception.
        number: int = getattr(self, "_number", 0)
        if not number:
            number = self._number = next(_numbers)
        return number


class EagerTask(SimTask[T]):
    """A task that may run inside its constructor, so its process is set first."""

    __slots__ = ()

    def __init__(self, coro: Any, *, process: Process, **options: Any) -> None:
        self.process = process
        super().__init__(coro, **options)


def silence(task: asyncio.Task[Any]) -> None:
    """Suppress the "destroyed but pending" warning of a task that will never run again."""
    task._log_destroy_pending = False  # type: ignore[attr-defined]

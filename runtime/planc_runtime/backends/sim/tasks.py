"""Tasks and futures whose hash is their number of appearance.

`asyncio.wait`, `TaskGroup` and `all_tasks` keep tasks in sets. The default hash is an address in
memory, so the order of such a set differs from one run of the interpreter to the next; with these
classes it is a function of the run.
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
_made: list[weakref.ref[SimTask[Any]]] = []
"""Tasks, ended ones as well, of which asyncio keeps no list."""
remember: Callable[[weakref.ref[SimTask[Any]]], None] = _made.append


def restart_numbering() -> None:
    """Begin at one again, as every simulation must."""
    global _numbers
    _numbers = itertools.count(1)
    _made.clear()


def made() -> list[SimTask[Any]]:
    """Return all tasks that somebody still refers to, in order of creation."""
    alive = [(reference, task) for reference in _made if (task := reference()) is not None]
    _made[:] = [reference for reference, _ in alive]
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
        # Each is asked once when it is made, and most never again.
        number: int = getattr(self, "_number", 0)
        if not number:
            number = self._number = next(_numbers)
        return number


class EagerTask(SimTask[T]):
    """A task that may run before its constructor returns, and so belongs to a process before."""

    __slots__ = ()

    def __init__(self, coro: Any, *, process: Process, **options: Any) -> None:
        self.process = process
        super().__init__(coro, **options)


def silence(task: asyncio.Task[Any]) -> None:
    """Keep a task that will never run again from complaining when it is collected."""
    task._log_destroy_pending = False  # type: ignore[attr-defined]

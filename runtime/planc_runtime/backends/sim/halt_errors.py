"""Errors that halt a simulation (deadlock, livelock, stall), and the code locations they report."""

from __future__ import annotations

import asyncio
import linecache
from collections import Counter
from collections.abc import Iterable
from types import FrameType
from typing import TYPE_CHECKING, Any

from planc_runtime.errors import Inconclusive

if TYPE_CHECKING:
    from asyncio import Task

    from planc_runtime.backends.sim.callbacks import Callback

_MAX_SHOWN = 40


class ProcessGone(BaseException):
    """Unwinds the code of a process that has just ended itself (`os._exit`, SIGKILL to itself)."""


class NothingScheduled(BaseException):
    """Nothing is scheduled any more. The backend converts this to a Deadlock that lists the
    tasks.
    """


class Deadlock(Inconclusive):
    """Every task waits for an event that cannot occur."""

    def __init__(self, now: float, tasks: Iterable[Task[Any]]) -> None:
        waiting = [describe(task) for task in tasks]
        lines = waiting[:_MAX_SHOWN]
        if len(waiting) > _MAX_SHOWN:
            lines.append(f"... and {len(waiting) - _MAX_SHOWN} more")
        super().__init__(
            f"the simulation is deadlocked at {now:.6f} s: nothing is scheduled and "
            f"{len(waiting)} tasks wait\n" + "\n".join(f"  {line}" for line in lines),
            help="a task waits for an event, a queue or a reply that will never arrive; give "
            "the wait a timeout",
        )
        self.waiting = tuple(waiting)


class Livelock(Inconclusive):
    """Callbacks keep running while virtual time does not advance."""

    def __init__(self, now: float, due: Iterable[Callback]) -> None:
        owners = Counter(f"{each.process.name}: {name_of(each)}" for each in due)
        busiest = "\n".join(f"  {count} x {owner}" for owner, count in owners.most_common(10))
        super().__init__(
            f"the simulation does not advance beyond {now:.6f} s; these callbacks keep it "
            f"busy:\n{busiest}",
            help="a loop that only awaits sleep(0) spins forever in virtual time; wait for an "
            "event or for a time above zero",
        )


class Stalled(Inconclusive):
    """One callback of a node has run for too long in real time."""

    def __init__(self, node: str, line: str, seconds: float) -> None:
        super().__init__(
            f"the simulation is stalled: node {node!r} has spent {seconds:g} s at {line}",
            help="on sim, nodes can wait only for clocks, locks, queues, threads and asyncio; "
            "make the loop terminate, or run the plan with --on local",
        )


def describe(task: Task[Any]) -> str:
    """Describe a task in one line: its process, its coroutine, and where it waits."""
    coroutine = task.get_coro()
    name = getattr(coroutine, "__qualname__", type(coroutine).__name__)
    path, line = waiting_at(coroutine)
    code = linecache.getline(path, line).strip()
    owner = getattr(task, "process", None)
    prefix = f"{owner.name}: " if owner is not None else ""
    return f"{prefix}{task.get_name()} {name} waits at {path}:{line}  {code}".rstrip()


def waiting_at(coroutine: Any) -> tuple[str, int]:
    """Return the innermost line outside the standard library at which a coroutine waits."""
    place = ("?", 0)
    while coroutine is not None:
        frame = getattr(coroutine, "cr_frame", None) or getattr(coroutine, "gi_frame", None)
        if frame is None:
            break
        path = frame.f_code.co_filename
        if place == ("?", 0) or not path.startswith(_LIBRARY):
            place = (path, frame.f_lineno)
        coroutine = getattr(coroutine, "cr_await", None) or getattr(coroutine, "gi_yieldfrom", None)
    return place


def is_program_frame(frame: FrameType) -> bool:
    """Return whether a frame is in program code, as opposed to the standard library or planc."""
    return not frame.f_code.co_filename.startswith((_LIBRARY, _RUNTIME_DIR, "<frozen"))


def program_line(frame: FrameType | None) -> str:
    """Describe the innermost line of program code in a stack."""
    while frame is not None:
        if is_program_frame(frame):
            path = frame.f_code.co_filename
            line = linecache.getline(path, frame.f_lineno).strip()
            return f"{path}:{frame.f_lineno}  {line}"
        frame = frame.f_back
    return "?"


def name_of(callback: Callback) -> str:
    """Return the name of a callback's function, or of the coroutine if it steps a task."""
    function = callback.call
    owner = getattr(function, "__self__", None)
    if isinstance(owner, asyncio.Task):
        return str(getattr(owner.get_coro(), "__qualname__", owner.get_name()))
    return str(getattr(function, "__qualname__", function))


_RUNTIME_DIR = __file__.rpartition("planc_runtime")[0] + "planc_runtime/"
_LIBRARY = asyncio.__file__.rpartition("asyncio")[0]

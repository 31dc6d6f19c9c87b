"""Errors that halt a simulation (deadlock, livelock, stall), and the code locations they report."""

import asyncio
import gc
import linecache
from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from functools import partial
from types import AsyncGeneratorType, CodeType, CoroutineType, FrameType, GeneratorType
from typing import Any
lazy from asyncio import Task

from planc_host.platform_support import ON_LOCAL
from planc_runtime.backends.sim.processes.package_sharing_policy import is_installed
from planc_runtime.errors import Inconclusive
from planc_vocabulary.phrases import first_few
lazy from planc_runtime.backends.sim.scheduling.callbacks import Callback

_MAX_SHOWN = 40
_SUSPENDED = {
    CoroutineType: ("cr_frame", "cr_await"),
    GeneratorType: ("gi_frame", "gi_yieldfrom"),
    AsyncGeneratorType: ("ag_frame", "ag_await"),
}
"""The attributes with the frame of each kind of coroutine, and with the object that it awaits."""
_WRAPPERS = frozenset(
    {"anext_awaitable", "async_generator_asend", "async_generator_athrow", "coroutine_wrapper"}
)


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
        lines = first_few(waiting, _MAX_SHOWN, separator="\n  ", last="\n  ... and ")
        super().__init__(
            f"the simulation is deadlocked at {now:.6f} s: nothing is scheduled and "
            f"{len(waiting)} tasks wait\n  {lines}",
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
    """One callback of a node has blocked for too long in real time."""

    def __init__(self, node: str, line: str, seconds: float) -> None:
        super().__init__(
            f"the simulation is stalled: node {node!r} has blocked for {seconds:.0f} s at {line}",
            help="on sim, nodes can wait only for clocks, locks, queues, threads and sockets; "
            f"run the plan with {ON_LOCAL}",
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
    return next(iter(_waiting_lines(coroutine)), ("?", 0))


def _waiting_lines(awaited: Any) -> list[tuple[str, int]]:
    """Return the program lines of a chain of awaits, innermost first, or else its first line."""
    lines = []
    while awaited is not None:
        if type(awaited).__name__ in _WRAPPERS:
            # These objects have no attribute for the generator that they drive.
            awaited = next(iter(gc.get_referents(awaited)), None)
            continue
        names = _SUSPENDED.get(type(awaited))
        if names is None or (frame := getattr(awaited, names[0])) is None:
            break
        lines.append((frame.f_code.co_filename, frame.f_lineno))
        awaited = getattr(awaited, names[1])
    return [line for line in reversed(lines) if _is_program_file(line[0])] or lines[:1]


def _blamed_line(lines: Sequence[tuple[str, int]]) -> str:
    """Describe a stack, innermost first, by the project's line and the library that it calls."""
    if not lines:
        return "?"
    own = next((line for line in lines if not is_installed(line[0])), lines[0])
    inside = "" if own == lines[0] else f"  (inside {lines[0][0]}:{lines[0][1]})"
    return _source_line(*own) + inside


def is_program_frame(frame: FrameType) -> bool:
    """Return whether a frame is in program code, as opposed to the standard library or planc."""
    return _is_program_file(frame.f_code.co_filename)


def _is_program_file(path: str) -> bool:
    is_library = path.startswith((_LIBRARY, "<frozen")) and not is_installed(path)
    return not (is_library or path.startswith(_RUNTIME_DIR))


def _source_line(path: str, number: int) -> str:
    return f"{path}:{number}  {linecache.getline(path, number).strip()}"


def program_line(frame: FrameType | None, stop: Collection[CodeType] = ()) -> str:
    """Describe the innermost line of program code in a stack, inside the functions `stop`."""
    while frame is not None and frame.f_code not in stop:
        if is_program_frame(frame):
            return _source_line(frame.f_code.co_filename, frame.f_lineno or 0)
        frame = frame.f_back
    return "?"


def busy_line(frame: FrameType | None, stop: Collection[CodeType] = ()) -> str:
    """Describe a stack like `program_line`, but prefer the project's code to installed packages."""
    lines = []
    while frame is not None and frame.f_code not in stop:
        if is_program_frame(frame):
            lines.append((frame.f_code.co_filename, frame.f_lineno or 0))
        frame = frame.f_back
    return _blamed_line(lines)


def callback_line(callback: Callback) -> tuple[str, str] | None:
    """Return the node of a callback and the line of program code at which it will continue."""
    function: Any = callback.call
    owner: Any = getattr(function, "__self__", None)
    name = callback.process.name
    if isinstance(owner, asyncio.Task):
        lines = _waiting_lines(owner.get_coro())
        return (name, _blamed_line(lines)) if lines else None
    if hasattr(owner, "suspended_frame"):
        return owner.process.name, busy_line(owner.suspended_frame())
    if isinstance(owner, asyncio.BaseTransport):
        protocol = owner.get_protocol()
        function = getattr(protocol, "data_received", getattr(protocol, "datagram_received", None))
    code = getattr(function, "__code__", None)
    if code is None or not _is_program_file(code.co_filename):
        return None
    return name, _source_line(code.co_filename, code.co_firstlineno)


def name_of(callback: Callback) -> str:
    """Return the name of a callback's function, or of the coroutine if it steps a task."""
    function = callback.call
    while isinstance(function, partial):
        function = function.func
    owner = getattr(function, "__self__", None)
    if isinstance(owner, asyncio.Task):
        return str(getattr(owner.get_coro(), "__qualname__", owner.get_name()))
    # A repr can contain a memory address, which differs between two identical runs.
    return str(getattr(function, "__qualname__", type(function).__qualname__))


_RUNTIME_DIR = __file__.rpartition("planc_runtime")[0] + "planc_runtime/"
_LIBRARY = asyncio.__file__.rpartition("asyncio")[0]

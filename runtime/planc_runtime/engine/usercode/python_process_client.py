"""RPC client for the process that runs user code."""

import asyncio
import contextlib
import itertools
import pickle
import socket
from collections.abc import Awaitable, Callable, Iterator, Sequence
from pathlib import Path
from typing import Any, NoReturn, Protocol, runtime_checkable

from planc_host.system_calls.descriptors import short_socket_path
from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.engine.nodes.picklable_snapshots import RemoteObject
from planc_runtime.engine.usercode import serialization
from planc_runtime.engine.usercode.pickle_references import (
    history_ref,
    node_ref,
    object_ref,
    operation_ref,
)
from planc_runtime.errors import CannotRun, NotInstalled, StepFailed, UserCodeFailed
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.interfaces.frames import Frames, frame
from planc_runtime.interfaces.reply_class import ReplyClass

_CONNECT_TIMEOUT = 60.0
"""Seconds that the process has to connect. It needs a fraction of a second on an idle host."""

_TIMEOUTS = {"find": 60.0, "drop": 5.0, "close": 5.0}
"""The timeouts of some requests in seconds, after which the process's liveness is checked."""
_BLOCKED_MESSAGE = (
    "the plan's Python blocks its process: a call holds the interpreter lock, or an async "
    "function blocks"
)
_MAX_LOG_LINES = 10
_CRASH_MARKER = "Stack (most recent call first)"
"""The line with which faulthandler begins the stack of the crashed thread."""


class PythonProcess(Protocol):
    """A running Python process."""

    async def wait(self) -> int: ...

    async def kill(self) -> None: ...


@runtime_checkable
class HasSnapshot(Protocol):
    """An object that is sent as a snapshot of its current state."""

    def seen(self) -> Any: ...


StartProcess = Callable[[str], Awaitable[PythonProcess]]


class HistorySync:
    """Tracker of the part of the history that a Python process has received."""

    def __init__(self, history: History) -> None:
        self.history = history
        self._known = 0
        self._open: list[int] = []
        self._last: Operation | None = None

    def changes(self) -> list[tuple[Any, ...]]:
        """Return the fields of the operations that have started or completed since the last
        call.
        """
        operations = self.history.operations
        if self._last is not None and self._last.index != self._known - 1:
            # Operations of other processes have been merged in, so send everything again.
            self._known, self._open = 0, []
        self._last = operations[-1] if operations else None
        completed = [i for i in self._open if operations[i].ended >= 0]
        fresh = range(self._known, len(operations))
        self._open = [i for i in [*self._open, *fresh] if operations[i].ended < 0]
        self._known = len(operations)
        return [_fields(operations[i]) for i in [*completed, *fresh]]


class PythonProcessClient(asyncio.Protocol):
    """Connection to one Python process. Responses may arrive in any order, and cancellation is
    forwarded.
    """

    def __init__(
        self,
        host: str,
        log: Path,
        history: History,
        node: Callable[[str], Any],
        *,
        on_error: Callable[[str], None] = lambda message: None,
        on_overload: Callable[[float, float], None] = lambda start, end: None,
    ) -> None:
        self._host = host
        self._log = log
        self._sync = HistorySync(history)
        self._names = {
            node_ref.__name__: node,
            operation_ref.__name__: history.operations.__getitem__,
            history_ref.__name__: lambda: history,
        }
        self._frames = Frames()
        self._numbers = itertools.count(1)
        self._responses: dict[int, asyncio.Future[Any]] = {}
        self._descriptions: dict[int, str] = {}
        self._references_history = False
        self._transport: asyncio.Transport | None = None
        self._process: PythonProcess | None = None
        self._ended: asyncio.Task[None] | None = None
        self.lost: str | None = None
        """The reason why the process is gone."""
        self._on_error = on_error
        """Receives errors in user code that no request is waiting for."""
        self._on_overload = on_overload
        """Receives the spans in which the process was overloaded, on the event loop's clock."""

    async def open(self, folder: Path, begin: StartProcess, socket_channel: int | None) -> None:
        """Start the process, which connects to a socket in `folder`. Raises CannotRun.

        `begin` starts the process with the socket's path as an argument. The optional descriptor is
        passed to the process, and lets it open sockets on the clients' hosts.
        """
        with _listening(folder, self._host) as (listener, path):
            self._process = await begin(path)
            ended = asyncio.ensure_future(self._process.wait())
            accepted = asyncio.ensure_future(asyncio.get_running_loop().sock_accept(listener))
            try:
                await asyncio.wait(
                    {ended, accepted}, timeout=_CONNECT_TIMEOUT, return_when=asyncio.FIRST_COMPLETED
                )
                if not accepted.done():
                    raise CannotRun(
                        "the process for the plan's Python did not start",
                        help=self._describe_log(),
                    )
                line, _ = accepted.result()
            finally:
                accepted.cancel()
                ended.cancel()
        socket.send_fds(line, [b"!"], [] if socket_channel is None else [socket_channel])
        await asyncio.get_running_loop().connect_accepted_socket(lambda: self, line)
        self._ended = asyncio.create_task(self._watch(self._process))

    async def ask(self, what: str, *arguments: Any, doing: str = "") -> Any:
        """Send a request and wait for its response. `doing` names the request in a crash report.

        Raises CannotRun, StepFailed, NotSent or TimeoutError, as the user code would in this
        process.
        """
        try:
            async with asyncio.timeout(_TIMEOUTS.get(what)) as limit:
                return await self._ask(what, arguments, doing)
        except TimeoutError:
            if not limit.expired():
                raise
        if what == "find":
            await self._kill(f"the import of {doing} did not end within {_TIMEOUTS[what]:g} s")
        # A client object may block on the network while closing, which need not delay others.
        return None if await self._is_responsive() else await self._kill(_BLOCKED_MESSAGE)

    async def _ask(self, what: str, arguments: Sequence[Any], doing: str) -> Any:
        if self.lost is not None:
            raise CannotRun(self.lost, help=self._describe_log())
        number = next(self._numbers)
        self._send(number, what, arguments)
        answer = self._responses[number] = asyncio.get_running_loop().create_future()
        self._descriptions[number] = doing
        try:
            kind, value = await answer
        except asyncio.CancelledError:
            if self.lost is None:
                self._send(number, "cancel", ())
            raise
        finally:
            del self._responses[number], self._descriptions[number]
        return value if kind == "done" else _raise(kind, value)

    async def _is_responsive(self) -> bool:
        """Return whether the process still responds, by looking up a standard library function."""
        try:
            async with asyncio.timeout(_TIMEOUTS["drop"]):
                await self._ask("find", ("json:loads", [], None), "")
        except TimeoutError:
            return False
        return True

    async def _kill(self, why: str) -> NoReturn:
        """Kill the process. The next request starts a new one."""
        assert self._process is not None
        self.lost = why
        await self._process.kill()
        raise CannotRun(why, help=self._describe_log())

    async def close(self) -> None:
        """Kill the process, whatever it is doing."""
        if self._transport is not None:
            self._transport.close()
        if self._process is not None:
            await self._process.kill()
        if self._ended is not None:
            await self._ended

    # --- the connection

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self._transport = transport

    def data_received(self, data: bytes) -> None:
        for message in self._frames.feed(data):
            number, kind, value = serialization.unpack(message, self._names)
            if kind == "error":
                self._on_error(value)
            elif kind == "overload":
                self._on_overload(*value)
            elif (answer := self._responses.get(number)) is not None and not answer.done():
                answer.set_result((kind, value))

    def _send(self, number: int, what: str, arguments: Sequence[Any]) -> None:
        assert self._transport is not None
        self._references_history = False
        try:
            data = serialization.pack((number, what, *arguments), self._reduce)
            if self._references_history:
                changes = serialization.pack((0, "history", self._sync.changes()), self._reduce)
                self._transport.write(frame(changes))
        except (pickle.PicklingError, TypeError, AttributeError) as error:
            raise StepFailed(f"this cannot be passed to the plan's Python: {error}") from None
        self._transport.write(frame(data))

    def _reduce(self, obj: Any) -> Any:
        """Return how an object is pickled for the process. See `Pickler.reducer_override`."""
        history = self._sync.history
        if obj is history:
            self._references_history = True
            return history_ref, ()
        if isinstance(obj, Operation) and _is_in(history, obj):
            self._references_history = True
            return operation_ref, (obj.index,)
        if isinstance(obj, RemoteObject):
            return object_ref, (obj.number,)
        # `isinstance` would inspect the protocol again for each object of each status poll.
        if issubclass(type(obj), HasSnapshot):
            return serialization.identity, (obj.seen(),)
        if serialization.is_data(obj):
            return NotImplemented
        if (reduction := serialization.reduce_to_builtin(obj)) is not None:
            return reduction
        raise pickle.PicklingError(f"a {type(obj).__name__} is not plain data")

    async def _watch(self, process: PythonProcess) -> None:
        """Fail all pending requests when the process exits, naming the calls that were in
        progress.
        """
        status = await process.wait()
        busy = ", ".join(dict.fromkeys(filter(None, self._descriptions.values())))
        exit_text = f"signal {-status}" if status < 0 else f"status {status}"
        self.lost = self.lost or f"the plan's Python ended its process with {exit_text}" + (
            f" during {busy}" if busy else ""
        )
        for answer in self._responses.values():
            if not answer.done():
                answer.set_result(("cannot", (self.lost, self._describe_log())))

    def _describe_log(self) -> str:
        """Return the path of the process's log, with its crash trace or its last lines."""
        try:
            lines = self._log.read_text(encoding="utf-8", errors="replace").splitlines()
        except OSError:
            lines = []
        # The innermost call comes first.
        crash = next((n for n, line in enumerate(lines) if line.startswith(_CRASH_MARKER)), None)
        selected = lines[-_MAX_LOG_LINES:] if crash is None else lines[crash:][:_MAX_LOG_LINES]
        shown = "".join(f"\n    {line}" for line in selected)
        return f"its output is in {self._log}{':' if shown else ''}{shown}" if lines else ""


def _raise(kind: str, value: Any) -> NoReturn:
    """Raise the exception that the process reported."""
    match kind:
        case "not sent":
            reason, word, error_class = value
            refusal = NotSent(reason)
            refusal.word, refusal.error_class = word, ReplyClass(error_class)
            raise refusal
        case "timeout":
            raise TimeoutError
        case "cancelled":
            raise NoResponse("it cancelled itself")
        case "raised":
            raise UserCodeFailed(*value)
        case "failed":
            raise StepFailed(value[0], help=value[1])
        case "skip":
            raise NotInstalled(value[0], help=value[1])
        case "cannot":
            raise CannotRun(value[0], help=value[1])
    raise RuntimeError(value)


def _fields(operation: Operation) -> tuple[Any, ...]:
    values = {name: getattr(operation, name) for name in Operation.__slots__}
    error_class = operation.error_class and operation.error_class.value
    return tuple(
        {**values, "outcome": operation.outcome.value, "error_class": error_class}.values()
    )


def _is_in(history: History, operation: Operation) -> bool:
    known = 0 <= operation.index < len(history)
    return known and history[operation.index] is operation


@contextlib.contextmanager
def _listening(folder: Path, name: str) -> Iterator[tuple[socket.socket, str]]:
    """Listen on a Unix socket in a folder whose path may exceed the address limit of 107 bytes."""
    listener = socket.socket(socket.AF_UNIX)
    path = folder / f"{name}.sock"
    try:
        path.unlink(missing_ok=True)
        with short_socket_path(str(path)) as address:
            listener.bind(address)
        listener.listen(1)
        listener.setblocking(False)
        yield listener, str(path)
    finally:
        listener.close()
        path.unlink(missing_ok=True)

"""Transport for clients that users write in Python, as a class with one method per operation.

    class Lookup:
        def __init__(self, endpoint): ...
        async def read(self, k): ...
        async def close(self): ...        # optional

Synchronous methods may block, because each instance has its own thread. A class without async
methods is also constructed in that thread, so its driver never sees another one.

A method returns the value of an ok operation. ConnectionRefusedError or `Refused` means that the
operation definitely did not happen. Any other exception or a timeout makes the outcome unknown, and
the next operation gets a new instance. An instance is closed only after its running method has
returned.
"""

from __future__ import annotations

import asyncio
import contextlib
import inspect
from collections.abc import Callable, Sequence
from concurrent.futures import Executor
from contextvars import copy_context
from typing import Any

from planc_runtime.clients.blame import place_of, told
from planc_runtime.clients.errors import NotSent
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, Scope
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome

_CLOSING = 1.0
"""Seconds that a client's instances have to close after the workload ends."""
_MISTAKES = (NameError, ImportError, SyntaxError)
"""Exceptions that indicate a bug in the constructor rather than a network failure."""

Threads = Callable[[], Executor | None]
"""Creates the executor for one instance's blocking methods. None selects the loop's default."""


class Refused(Exception):
    """Raised by a Python client to report that the operation definitely did not happen."""


class Unmade(NotSent):
    """The client's constructor raised, so no request was sent."""

    def __init__(self, trouble: Exception) -> None:
        super().__init__(str(trouble))
        if not isinstance(trouble, ConnectionRefusedError):
            self.word = f"no client: {told(trouble)}"


class PythonWire:
    """Calls the methods of a user's class. `on_error` receives errors that no operation awaits."""

    def __init__(
        self,
        spec: ClientSpec,
        threads: Threads = lambda: None,
        troubles: Callable[[str], None] = lambda said: None,
    ) -> None:
        self._spec = spec
        self._threads = threads
        self._troubles = troubles
        self._objects: dict[str, _Object] = {}
        self._leaving: set[asyncio.Task[None]] = set()
        self.sent = True

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        made = await self._object(endpoint)
        try:
            arguments = [scope[name] for name in operation.parameters]
            return Reply(Outcome.OK, value=await made.call(operation.name, arguments))
        except ConnectionRefusedError as problem:
            raise NotSent(str(problem)) from problem
        except Refused as refusal:
            return Reply(Outcome.FAIL, error=str(refusal) or "refused")
        except TimeoutError:
            raise
        except Exception as problem:
            if is_called_wrongly(problem):
                raise self._unfit(problem) from None
            # The instance may be broken, so the next operation gets a new one.
            await self.drop(endpoint)
            return Reply(Outcome.UNKNOWN, error=told(problem))

    async def prepare(self, endpoint: Endpoint) -> None:
        """Create the instance for a node in advance. A failure is retried on first use."""
        with contextlib.suppress(Unmade):
            await self._object(endpoint)

    async def drop(self, endpoint: Endpoint) -> None:
        """Discard an instance. It is closed in the background, because closing may be slow."""
        if (made := self._objects.pop(endpoint.node, None)) is not None:
            self._leave(made)

    async def close(self) -> None:
        for made in self._objects.values():
            self._leave(made)
        self._objects.clear()
        if self._leaving:
            _, late = await asyncio.wait(self._leaving, timeout=_CLOSING)
            for task in late:
                task.cancel()

    def _leave(self, made: _Object) -> None:
        """Close an instance in the background."""
        leaving = asyncio.ensure_future(self._shut(made))
        self._leaving.add(leaving)
        leaving.add_done_callback(self._leaving.discard)

    async def _shut(self, made: _Object) -> None:
        """Close an instance. An exception is reported but does not affect any outcome."""
        try:
            await made.close()
        except Exception as trouble:
            self._troubles(f"client {self._spec.name}: close raised {told(trouble)}")

    def _unfit(self, mistake: Exception) -> CannotRun:
        """Return the error for a bug in the client class, as opposed to a failure of the system."""
        return CannotRun(f"client {self._spec.name!r} cannot be used: {told(mistake)}")

    async def _object(self, endpoint: Endpoint) -> _Object:
        """Return the instance for a node, creating it on first use.

        Raises ConstructorFailed or CannotRun.
        """
        if endpoint.node not in self._objects:
            assert self._spec.python is not None
            made = _Object(self._spec.python, self._threads())
            try:
                await made.make(endpoint)
            except asyncio.CancelledError:
                self._leave(made)
                raise
            except Exception as trouble:
                made.end_thread()
                if isinstance(trouble, _MISTAKES) or is_called_wrongly(trouble):
                    raise self._unfit(trouble) from None
                raise Unmade(trouble) from trouble
            self._objects[endpoint.node] = made
        return self._objects[endpoint.node]


class _Object:
    """One instance of the user's class and its thread. Calls are serialized."""

    def __init__(self, make: Callable[..., Any], thread: Executor | None) -> None:
        self._make = make
        self._thread = thread
        self.made: Any = None
        """The user's object, or None until it is constructed."""
        self._turn = asyncio.Lock()
        self._call: asyncio.Future[Any] | None = None
        """The most recent blocking call. It keeps running after its caller is cancelled."""
        self.blocks = blocks(make)

    async def make(self, endpoint: Endpoint) -> None:
        made = await self._in_thread(self._make, endpoint) if self.blocks else self._make(endpoint)
        self.made = await made if inspect.isawaitable(made) else made

    async def call(self, name: str, arguments: Sequence[Any]) -> Any:
        method = getattr(self.made, name)
        async with self._turn:
            if inspect.iscoroutinefunction(method):
                return await method(*arguments)
            value = await self._in_thread(method, *arguments)
            return await value if inspect.isawaitable(value) else value

    async def close(self) -> None:
        """Close the instance after its running call has finished."""
        async with self._turn:
            if self._call is not None and not self._call.done():
                await asyncio.wait([self._call])
            if self.made is None and self._call is not None and not self._call.exception():
                # The caller was cancelled while the constructor was running.
                self.made = self._call.result()
            try:
                if (close := getattr(self.made, "close", None)) is not None:
                    closing = await self._in_thread(close) if self.blocks else close()
                    if inspect.isawaitable(closing):
                        await closing
            finally:
                self.end_thread()

    def end_thread(self) -> None:
        if self._thread is not None:
            self._thread.shutdown(wait=False)

    async def _in_thread(self, call: Callable[..., Any], *arguments: Any) -> Any:
        loop, run = asyncio.get_running_loop(), copy_context().run
        self._call = loop.run_in_executor(self._thread, run, call, *arguments)
        return await asyncio.shield(self._call)


def is_called_wrongly(trouble: Exception) -> bool:
    """Return whether a call did not match the signature, so that no user code ran."""
    return isinstance(trouble, TypeError) and place_of(trouble) is None


def blocks(made: Any) -> bool:
    """Return whether a class has only synchronous methods."""
    if not isinstance(made, type):
        return False
    methods = [member for _, member in inspect.getmembers(made, inspect.isfunction)]
    return not any(inspect.iscoroutinefunction(method) for method in methods)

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

import asyncio
import contextlib
import inspect
from collections.abc import Callable, Sequence
from concurrent.futures import Executor
from contextvars import copy_context
from typing import Any

from planc_runtime.clients.errors import NotSent
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, Scope
from planc_runtime.clients.user_exception_formatting import describe_exception, user_code_location
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.interfaces.text_conversion import without_text

_CLOSE_TIMEOUT = 1.0
"""Seconds that a client's instances have to close after the workload ends."""
_PROGRAMMING_ERRORS = (NameError, ImportError, SyntaxError)
"""Exceptions that indicate a bug in the constructor rather than a network failure."""
_LOST = (ConnectionResetError, ConnectionAbortedError, BrokenPipeError, asyncio.IncompleteReadError)

ExecutorFactory = Callable[[], Executor | None]
"""Creates the executor for one instance's blocking methods. None selects the loop's default."""


class Refused(Exception):
    """Raised by a Python client to report that the operation definitely did not happen."""


class Conflict(Refused):
    """A refusal that counts as served, such as that of a cas whose value differs."""


class ConstructorFailed(NotSent):
    """The client's constructor raised, so no request was sent."""

    def __init__(self, error: Exception) -> None:
        super().__init__(str(error))
        if not isinstance(error, ConnectionRefusedError):
            self.word = f"no client: {describe_exception(error)}"
            self.error_class = ReplyClass.NOT_SENT


class PythonTransport:
    """Calls the methods of a user's class. `on_error` receives errors that no operation awaits."""

    def __init__(
        self,
        spec: ClientSpec,
        threads: ExecutorFactory = lambda: None,
        on_error: Callable[[str], None] = lambda message: None,
    ) -> None:
        self._spec = spec
        self._threads = threads
        self._on_error = on_error
        self._addresses: dict[str, str] = {}
        self._instances: dict[str, _Instance] = {}
        self._closing: set[asyncio.Task[None]] = set()
        self.sent = True

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        instance = await self._instance(endpoint)
        try:
            arguments = [without_text(scope[name]) for name in operation.parameters]
            return Reply(Outcome.OK, value=await instance.call(operation.name, arguments))
        except ConnectionRefusedError as error:
            raise NotSent(str(error)) from error
        except Refused as refusal:
            found = ReplyClass.REJECTED if isinstance(refusal, Conflict) else ReplyClass.DENIED
            return Reply(Outcome.FAIL, error=str(refusal) or "refused", error_class=found)
        except TimeoutError:
            raise
        except Exception as error:
            if is_signature_mismatch(error):
                raise self._unusable(error) from None
            # The instance may be broken, so the next operation gets a new one.
            await self.drop(endpoint)
            found = ReplyClass.CONNECTION_LOST if isinstance(error, _LOST) else ReplyClass.ERROR
            return Reply(Outcome.UNKNOWN, error=describe_exception(error), error_class=found)

    async def prepare(self, endpoint: Endpoint) -> None:
        """Create the instance for a node in advance. A failure is retried on first use."""
        with contextlib.suppress(ConstructorFailed):
            await self._instance(endpoint)

    async def drop(self, endpoint: Endpoint) -> None:
        """Discard an instance. It is closed in the background, because closing may be slow."""
        if (instance := self._instances.pop(endpoint.node, None)) is not None:
            self._close_later(instance)

    async def close(self) -> None:
        for instance in self._instances.values():
            self._close_later(instance)
        self._instances.clear()
        if self._closing:
            _, late = await asyncio.wait(self._closing, timeout=_CLOSE_TIMEOUT)
            for task in late:
                task.cancel()

    def _close_later(self, instance: _Instance) -> None:
        """Close an instance in the background."""
        close_task = asyncio.ensure_future(self._close_instance(instance))
        self._closing.add(close_task)
        close_task.add_done_callback(self._closing.discard)

    async def _close_instance(self, instance: _Instance) -> None:
        """Close an instance. An exception is reported but does not affect any outcome."""
        try:
            await instance.close()
        except Exception as error:
            self._on_error(f"client {self._spec.name}: close raised {describe_exception(error)}")

    def _unusable(self, error: Exception) -> CannotRun:
        """Return the error for a bug in the client class, as opposed to a failure of the system."""
        return CannotRun(f"client {self._spec.name!r} cannot be used: {describe_exception(error)}")

    async def _instance(self, endpoint: Endpoint) -> _Instance:
        """Return the instance for a node, creating it on first use.

        Raises ConstructorFailed or CannotRun.
        """
        address = endpoint.address
        if self._addresses.get(endpoint.node, address) != address:
            # The node has been replaced, and its instance would keep using the old address.
            await self.drop(endpoint)
        self._addresses[endpoint.node] = address
        if endpoint.node not in self._instances:
            assert self._spec.python is not None
            instance = _Instance(self._spec.python, self._threads())
            try:
                await instance.make(endpoint)
            except asyncio.CancelledError:
                self._close_later(instance)
                raise
            except Exception as error:
                instance.end_thread()
                if isinstance(error, _PROGRAMMING_ERRORS) or is_signature_mismatch(error):
                    raise self._unusable(error) from None
                raise ConstructorFailed(error) from error
            self._instances[endpoint.node] = instance
        return self._instances[endpoint.node]


class _Instance:
    """One instance of the user's class and its thread. Calls are serialized."""

    def __init__(self, make: Callable[..., Any], thread: Executor | None) -> None:
        self._make = make
        self._thread = thread
        self.made: Any = None
        """The user's object, or None until it is constructed."""
        self._lock = asyncio.Lock()
        self._call: asyncio.Future[Any] | None = None
        """The most recent blocking call. It keeps running after its caller is cancelled."""
        self.blocks = is_synchronous(make)

    async def make(self, endpoint: Endpoint) -> None:
        instance = (
            await self._in_thread(self._make, endpoint) if self.blocks else self._make(endpoint)
        )
        self.made = await instance if inspect.isawaitable(instance) else instance

    async def call(self, name: str, arguments: Sequence[Any]) -> Any:
        method = getattr(self.made, name)
        async with self._lock:
            if inspect.iscoroutinefunction(method):
                return await method(*arguments)
            value = await self._in_thread(method, *arguments)
            return await value if inspect.isawaitable(value) else value

    async def close(self) -> None:
        """Close the instance after its running call has finished."""
        async with self._lock:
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


def is_signature_mismatch(error: Exception) -> bool:
    """Return whether a call did not match the signature, so that no user code ran."""
    return isinstance(error, TypeError) and user_code_location(error) is None


def is_synchronous(instance: Any) -> bool:
    """Return whether a class has only synchronous methods."""
    if not isinstance(instance, type):
        return False
    methods = [member for _, member in inspect.getmembers(instance, inspect.isfunction)]
    return not any(inspect.iscoroutinefunction(method) for method in methods)

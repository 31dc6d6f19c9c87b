"""Python process that runs the user's Python clients and functions on request from the engine.

It is placed on a host of the test network before any user module is imported. Async calls share one
event loop, and blocking calls run in threads. The process exits as soon as its connection closes,
and its supervisor kills it otherwise.
"""

import asyncio
import faulthandler
import os
import socket
import sys
import threading
import traceback
from collections.abc import Mapping, Sequence
from concurrent.futures import Executor
from contextvars import Context, copy_context
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

from planc_host.process_variables import GUARD_VARIABLE
from planc_runtime.clients.errors import NotSent
from planc_runtime.clients.python import PythonTransport
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec
from planc_runtime.clients.user_exception_formatting import location_in_thread, user_code_location
from planc_runtime.engine.overload.detector import OverloadMonitor, busy_process
from planc_runtime.engine.usercode import serialization
from planc_runtime.engine.usercode.loader import awaited, error_for, load_client, load_reference
from planc_runtime.engine.usercode.network_host_thread_contexts import HostContexts
from planc_runtime.engine.usercode.object_store import ObjectStore
from planc_runtime.errors import CannotRun, NotInstalled, PlancError, UserCodeFailed
from planc_runtime.history.history import History
from planc_runtime.history.verdict import Verdict
from planc_runtime.interfaces.frames import Frames, frame
lazy from planc_runtime.backends.external.audit_filter import guard_python_process
lazy from planc_runtime.checkers import HISTORY_CHECKS
lazy from planc_runtime.checkers.budget import Budget
lazy from planc_runtime.detection_power import with_power
lazy from planc_runtime.engine.usercode.namespace_hosts import NamespaceHosts

_MAX_THREADS = 256
"""The maximum number of concurrent blocking calls, including those that never return."""


class HostedClient(NamedTuple):
    """A client that runs in this Python process, with the context of its host."""

    operations: Mapping[str, OperationSpec]
    wire: PythonTransport
    context: Context


class HostExecutor(NamedTuple):
    """The context and thread pool for the functions that run on one host."""

    context: Context
    threads: Executor


class RequestServer(asyncio.Protocol):
    def __init__(self, hosts: HostContexts) -> None:
        self._hosts = hosts
        self._store = ObjectStore()
        self._frames = Frames()
        self._clients: dict[int, HostedClient] = {}
        self._tasks: dict[int, asyncio.Task[None]] = {}
        self._cancelled_at: dict[str, str | None] = {}
        self._executors: dict[str, HostExecutor] = {}
        self._transport: asyncio.Transport | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self._transport = transport

    def connection_lost(self, error: Exception | None) -> None:
        os._exit(0)

    def data_received(self, data: bytes) -> None:
        for message in self._frames.feed(data):
            number, method, *arguments = serialization.unpack(message, self._store.names)
            if method == "cancel":
                if (task := self._tasks.get(number)) is not None:
                    task.cancel()
            elif method == "history":
                self._store.learn(*arguments)
            else:
                self._begin(number, method, arguments)

    def _begin(self, number: int, method: str, arguments: Sequence[Any]) -> None:
        context = None
        if method in ("ask", "prepare", "drop", "close"):
            context = self._clients[arguments[0]].context
        elif method == "call":
            context = self._executor(arguments[0]).context
        work = getattr(self, f"_{method}")(*arguments)
        task = asyncio.get_running_loop().create_task(self._answer(number, work), context=context)
        self._tasks[number] = task

    async def _answer(self, number: int, work: Any) -> None:
        try:
            answer = ("done", await work)
        except asyncio.CancelledError:
            answer = ("cancelled", None)
        except NotSent as refusal:
            answer = ("not sent", (str(refusal), refusal.word, refusal.error_class.value))
        except TimeoutError:
            answer = ("timeout", None)
        except UserCodeFailed as error:
            answer = ("raised", (error.message, error.reference, error.exception))
        except PlancError as error:
            kinds = {CannotRun: "cannot", NotInstalled: "skip"}
            kind = kinds.get(type(error), "failed")
            answer = (kind, (error.message, error.help))
        except Exception:
            answer = ("broken", traceback.format_exc())
        finally:
            self._tasks.pop(number, None)
        self._send(number, *answer)

    def report_overload(self, start: float, end: float) -> None:
        """Report an overload of this process, which matters only if it runs clients."""
        if self._clients:
            self._send(0, "overload", (start, end))

    def _send(self, number: int, kind: str, value: Any) -> None:
        assert self._transport is not None
        try:
            data = serialization.pack((number, kind, value), self._store.reduce)
        except Exception as error:
            message = f"its result cannot be sent to planc: {type(error).__name__}: {error}"
            data = serialization.pack((number, "failed", (message, "")), self._store.reduce)
        self._transport.write(frame(data))

    # --- request handlers

    async def _find(
        self, reference: str, folders: Sequence[str], operations: Sequence[str] | None
    ) -> None:
        """Import a reference, to verify that it exists."""
        hosts = list(map(Path, folders))
        if operations is None:
            load_reference(reference, hosts)
        else:
            load_client(reference, hosts, operations)

    def _executor(self, host: str) -> HostExecutor:
        if host not in self._executors:
            host_context = self._hosts.of(host)
            self._executors[host] = HostExecutor(
                host_context.context, host_context.threads(_MAX_THREADS)
            )
        return self._executors[host]

    async def _call(
        self, host: str, reference: str, arguments: Sequence[Any], folders: Sequence[str]
    ) -> Any:
        function = load_reference(reference, list(map(Path, folders)))
        threads: list[int] = []

        def call_in_thread() -> Any:
            threads.append(threading.get_ident())
            try:
                return function(*arguments)
            except Exception as error:
                # asyncio would replace a TimeoutError by a copy without its traceback.
                raise error_for(reference, error) from error

        try:
            if asyncio.iscoroutinefunction(function):
                return await awaited(reference, function, arguments)
            loop, executor = asyncio.get_running_loop(), self._executor(host).threads
            result = await loop.run_in_executor(executor, copy_context().run, call_in_thread)
            threads.clear()
            return (
                await awaited(reference, lambda: result) if asyncio.iscoroutine(result) else result
            )
        except asyncio.CancelledError as cancelled:
            where = location_in_thread(threads[0]) if threads else user_code_location(cancelled)
            self._cancelled_at[reference] = where
            raise

    async def _where(self, reference: str) -> str | None:
        """Return the line that a function had reached when its last call was cancelled."""
        if ending := [task for task in self._tasks.values() if task.cancelling()]:
            await asyncio.wait(ending)
        return self._cancelled_at.get(reference)

    async def _check_history(
        self, prop: str, history: History, reference: str, folders: Sequence[str], seed: int
    ) -> Verdict:
        """Check a history with a user-defined model, and analyze the power of the check."""
        options = {"model": load_reference(reference, list(map(Path, folders)))}

        def check() -> Verdict:
            verdict = HISTORY_CHECKS[prop](history, options=options, budget=Budget())
            return with_power(prop, verdict, history, options=options, rng=Random(seed))

        return await asyncio.get_running_loop().run_in_executor(None, check)

    async def _client(
        self,
        number: int,
        name: str,
        host: str,
        reference: str,
        folders: Sequence[str],
        operations: dict[str, tuple[str, ...]],
    ) -> None:
        """Register a client. It opens no connection before its first operation."""
        operation_specs = {
            op: OperationSpec(op, parameters) for op, parameters in operations.items()
        }
        factory = load_client(reference, list(map(Path, folders)), operation_specs)
        spec = ClientSpec(name, "python", operation_specs, python=factory)
        host_context = self._hosts.of(host)
        self._clients[number] = HostedClient(
            operation_specs,
            PythonTransport(
                spec, host_context.thread, lambda message: self._send(0, "error", message)
            ),
            host_context.context,
        )

    async def _ask(
        self, client: int, node: tuple[Any, ...], operation: str, arguments: Sequence[Any]
    ) -> tuple[str, Any, str | None, str | None]:
        hosted = self._clients[client]
        operation_spec = hosted.operations[operation]
        scope = dict(zip(operation_spec.parameters, arguments, strict=True))
        reply = await hosted.wire.ask(Endpoint(*node), operation_spec, scope)
        return (
            reply.outcome.value,
            reply.value,
            reply.error,
            reply.error_class and reply.error_class.value,
        )

    async def _prepare(self, client: int, node: tuple[Any, ...]) -> None:
        await self._clients[client].wire.prepare(Endpoint(*node))

    async def _drop(self, client: int, node: tuple[Any, ...]) -> None:
        await self._clients[client].wire.drop(Endpoint(*node))

    async def _close(self, client: int) -> None:
        await self._clients[client].wire.close()
        del self._clients[client]


async def _serve(connection: socket.socket, hosts: HostContexts) -> None:
    loop = asyncio.get_running_loop()
    _, python = await loop.connect_accepted_socket(lambda: RequestServer(hosts), connection)
    overload = OverloadMonitor(loop.time, busy_process, on_span=python.report_overload)
    overload.begin()
    await asyncio.Event().wait()


def main() -> None:
    if guard := os.environ.get(GUARD_VARIABLE):
        guard_python_process(guard)
    # A dump of all threads stops at one that is just starting, before it reaches the crashed one.
    faulthandler.enable(all_threads=False, c_stack=False)
    folder, _, name = sys.argv[1].rpartition("/")
    original_cwd = os.getcwd()
    # A socket address is limited to 107 bytes, so connect by a relative name.
    os.chdir(folder)
    connection = socket.socket(socket.AF_UNIX)
    connection.connect(name)
    os.chdir(original_cwd)
    _, descriptors, _, _ = socket.recv_fds(connection, 1, 1)
    hosts = HostContexts()
    if descriptors:
        hosts = NamespaceHosts(name.removesuffix(".sock"), descriptors[0])
    asyncio.run(_serve(connection, hosts))

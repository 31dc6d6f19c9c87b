"""The launcher of pytest sessions in a runner, which lasts for one `planc` command."""

import asyncio
import threading
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, wait
from contextlib import AbstractAsyncContextManager, ExitStack, contextmanager, suppress

from planc.errors import UsageError
from planc.execution.remote.connection import Connection
from planc.execution.remote.remote_session import RemoteSession, Site
from planc.execution.runner import session_launchers
from planc.execution.runner.pytest_supervisor import TICK, on_stop_signal
from planc.execution.runner.report_dir import as_usage_error
from planc.execution.runner.request import RunRequest

Connect = Callable[[], AbstractAsyncContextManager[Connection]]
"""Provides a connection that is not open yet."""


class Runner:
    """Runs the connection in a thread of its own, so that heartbeats never wait for the caller."""

    def __init__(self, connect: Connect, site: Site) -> None:
        self._site = site
        self._opened: Future[Connection] = Future()
        self._loop = asyncio.new_event_loop()
        self._main = self._loop.create_task(self._live(connect))
        self._thread = threading.Thread(target=self._run_loop, name="planc-runner", daemon=True)
        self.problems: list[str] = []
        """What the clean-up could not undo or remove."""

    def _run_loop(self) -> None:
        with suppress(asyncio.CancelledError):
            self._loop.run_until_complete(self._main)
        self._loop.run_until_complete(self._loop.shutdown_asyncgens())
        self._loop.close()

    async def _live(self, connect: Connect) -> None:
        try:
            async with connect() as connection:
                try:
                    await connection.open()
                    self._opened.set_result(connection)
                    await asyncio.Event().wait()
                finally:
                    self.problems = await connection.close()
        except Exception as error:
            if self._opened.done():
                self.problems.append(str(error))
            else:
                self._opened.set_exception(error)

    def open(self) -> None:
        """Start the runner, and wait until it is ready. Raises UsageError."""
        self._thread.start()
        stopped = threading.Event()
        with as_usage_error(), on_stop_signal(stopped.set):
            # On Windows, Ctrl-C does not interrupt a wait without a timeout.
            while not (self._opened.done() or stopped.is_set()):
                wait([self._opened], TICK)
            if stopped.is_set():
                raise KeyboardInterrupt
            self._opened.result()

    def launch(self, request: RunRequest, progress: int) -> RemoteSession:
        connection = self._opened.result()
        if (failure := connection.failure) is not None:
            raise UsageError(failure.message, failure.help)
        session = RemoteSession(request, self._site, progress)
        asyncio.run_coroutine_threadsafe(connection.run(session), self._loop)
        return session

    def close(self) -> None:
        with suppress(RuntimeError):  # The loop has closed after an error.
            self._loop.call_soon_threadsafe(self._main.cancel)
        self._thread.join()


@contextmanager
def sessions_in(
    connect: Connect, site: Site, backends: Iterable[str], remedy: str, log: Callable[[str], None]
) -> Iterator[None]:
    """Run the sessions of some backends in a new runner during the block.

    Raises UsageError if it cannot start, or, with `remedy`, if it leaves something behind.
    """
    runner = Runner(connect, site)
    try:
        runner.open()
        with ExitStack() as stack:
            for backend in backends:
                stack.enter_context(session_launchers.registered(backend, runner.launch))
            yield
    except BaseException:
        runner.close()
        if runner.problems:
            log(f"the clean-up is incomplete: {runner.problems[0]}\nhelp: {remedy}")
        raise
    runner.close()
    if runner.problems:
        raise UsageError(f"the clean-up is incomplete: {'; '.join(runner.problems)}", remedy)

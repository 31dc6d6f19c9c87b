"""Lifecycle of one run of a simulated node's program, from the call of `main` until its exit or
crash.

A kill must run no cleanup code, but Python runs the `finally` blocks of a suspended coroutine when
it is discarded. These coroutines are therefore kept until the scenario ends, and are then closed
where they cannot write or send anything.
"""

import asyncio
import signal
import traceback
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from typing import IO, Any

from planc_runtime.backend_support.launch.python_node_main import call_main
from planc_runtime.backends.sim.halt_errors import ProcessGone
from planc_runtime.backends.sim.host import Host
from planc_runtime.backends.sim.processes.process import Process, Resource
from planc_runtime.backends.sim.scheduling.callbacks import Callback
from planc_runtime.backends.sim.scheduling.deterministic_task_hashes import silence
from planc_runtime.backends.sim.scheduling.event_loop import SimLoop, exit_code
from planc_runtime.interfaces.node import NodeInfo

BUSY_WAIT_READS = 2_000
"""Number of clock reads at one instant after which a program counts as busy-waiting."""
BUSY_WAIT_STEP = 2e-6
"""Virtual seconds that each further clock read takes."""

_HARMLESS = frozenset({signal.SIGCHLD, signal.SIGCONT, signal.SIGURG, signal.SIGWINCH})
"""Signals that are ignored by default."""

Main = Callable[[NodeInfo], Awaitable[Any]]


class Incarnation(Process):
    """The process of a node. `exited` resolves to its exit status."""

    is_node = True

    def __init__(
        self, name: str, host: Host, loop: SimLoop, seed: str, pid: int, log: IO[bytes]
    ) -> None:
        super().__init__(name, host, loop, seed, pid)
        self.log = log
        self.wrote: Callable[[int, float], None] = lambda size, now: None
        """Called after each complete log line with the log's size and the time."""
        self.log_size = log.tell()
        self.exited: asyncio.Future[int] = loop.create_future()
        self.began = loop.now
        self.leftovers = Leftovers()
        self.ended_with = (0, 0)
        """Numbers of tasks and of open resources at exit."""
        self._main: asyncio.Task[int] | None = None
        self._requested_status: int | None = None
        """The status of a `sys.exit` outside the task of `main`."""
        self._is_interrupted = False
        """True if a `sys.exit` has ended the wait for other threads."""
        self._last_read_at = -1.0
        self._clock_reads = 0

    def read_time(self) -> float:
        """Return the time for a clock read, and advance it if the program is busy-waiting."""
        now = self.loop.now
        if self.busy_until > now:
            now = self.busy_until
        if now != self._last_read_at:
            self._last_read_at, self._clock_reads = now, 0
            return now
        self._clock_reads += 1
        if self._clock_reads < BUSY_WAIT_READS:
            return now
        self.occupy(BUSY_WAIT_STEP)
        self._last_read_at = self.now()
        return self._last_read_at

    def begin(self, main: Main, info: NodeInfo) -> None:
        """Schedule `main` as the first task of the process."""
        self.loop.create_task(self._run_main(main, info), name="planc", context=self.context.copy())

    async def _run_main(self, main: Main, info: NodeInfo) -> None:
        self._main = self.loop.create_task(self._guard(main, info), name="main")
        # A signal that main raises on its last step cancels the task after it has finished.
        await asyncio.wait([self._main])
        status = 0 if self._main.cancelled() else self._main.result()
        await self._cancel_remaining()
        if self.has_threads:
            await self._join_threads()
        self.exit_handlers.run()
        if self.busy_until > self.loop.now:
            # The process lives, and can be killed, until its blocking calls have returned.
            await asyncio.sleep(0)
        self.exit(status if self._requested_status is None else self._requested_status)

    async def _guard(self, main: Main, info: NodeInfo) -> int:
        """Run `main` and convert its result to an exit status, as the interpreter does."""
        try:
            await call_main(main, info)
        except asyncio.CancelledError:
            return 0
        except SystemExit as leaving:
            if isinstance(leaving.code, str):
                self.log_text(f"{leaving.code}\n")
            return exit_code(leaving)
        except KeyboardInterrupt, ProcessGone:
            raise
        except BaseException:
            self.log_text(traceback.format_exc())
            return 1
        return 0

    async def _cancel_remaining(self) -> None:
        """Cancel the remaining tasks and close the async generators, as asyncio.run does."""
        remaining = [
            task for task in self.loop.tasks_of(self) if task is not asyncio.current_task()
        ]
        for task in remaining:
            task.cancel()
        await asyncio.gather(*remaining, return_exceptions=True)
        generators = self.loop.generators_of(self)
        await asyncio.gather(*(each.aclose() for each in generators), return_exceptions=True)

    async def _join_threads(self) -> None:
        """Wait for the threads, first as asyncio.run does, and then as the interpreter does."""
        threads, rested = self.threads, asyncio.Event()
        threads.on_rest = rested.set
        while threads.has_jobs():
            await rested.wait()
            rested.clear()
        threads.main_has_ended = True
        threads.shut_down_pools()
        while threads.delay_exit() and not self._is_interrupted:
            await rested.wait()
            rested.clear()

    def leave(self, status: int) -> None:
        self._requested_status = status
        if self._is_joining:
            self._is_interrupted = True
            self.threads.on_rest()
        elif self._main is not None:
            self._main.cancel()
        else:
            self.exit(status)

    @property
    def _is_joining(self) -> bool:
        """True after asyncio.run would have returned, while other threads delay the exit."""
        return self.has_threads and self.threads.main_has_ended

    def deliver(self, number: int) -> None:
        """Handle a signal. This runs as a callback of the process."""
        handler = self.signals.get(number)
        if handler is not None:
            handler()
        elif number in (signal.SIGTERM, signal.SIGINT) and self._main and not self._is_joining:
            self._main.cancel()
        elif number not in _HARMLESS:
            self.exit(-number)

    def signal(self, number: int) -> None:
        """Send a signal from outside. A paused process receives it when it is resumed."""
        self.loop.call_soon_as(self, self.context.copy(), self.deliver, number)

    def log_text(self, text: str) -> None:
        """Write to the node's log. The output of a dead process is discarded."""
        if not self.dead:
            self.check_native_error()
            data = text.encode("utf-8", "backslashreplace")
            self.log.write(data)
            self.log_size += len(data)
            if data.endswith(b"\n"):
                self.wrote(self.log_size, self.now())

    def exit(self, status: int) -> None:
        """Terminate immediately without running any cleanup code. This is idempotent."""
        if self.dead:
            return
        self.check_native_error()
        self.loop.background.report(self, self.loop.now)
        tasks = (task for task in self.loop.tasks_of(self) if task is not asyncio.current_task())
        self.leftovers.tasks = list(tasks)
        self.leftovers.callbacks = [*self.held, *self.loop.drop(self)]
        self.leftovers.resources = list(self.resources)
        self.ended_with = (len(self.leftovers.tasks), len(self.resources))
        self.leftovers.tasks += self.loop.unlisted_tasks_of(self)
        for task in self.leftovers.tasks:
            silence(task)
        self.end()
        self.host.disk.node_ended()
        self.log.close()
        if not self.exited.done():
            self.exited.set_result(status)

    def dispose_leftovers(self) -> None:
        """Dispose of leftover tasks after the run, when their cleanup code can have no effect."""
        super().dispose_leftovers()
        self.run(self.leftovers.dispose)


@dataclass
class Leftovers:
    """The tasks and callbacks of a killed process. Holding them keeps their cleanup from
    running.
    """

    tasks: list[asyncio.Task[Any]] = field(default_factory=list)
    callbacks: list[Callback] = field(default_factory=list)
    resources: list[Resource] = field(default_factory=list)
    """A connection may have the only reference to its protocol, and so to a generator."""

    def dispose(self) -> None:
        for task in self.tasks:
            close: Any = getattr(task.get_coro(), "close", None)
            for _ in range(_MAX_CLOSE_ATTEMPTS):
                try:
                    close()
                    break
                except BaseException:
                    continue
        self.tasks.clear()
        self.callbacks.clear()
        self.resources.clear()


_MAX_CLOSE_ATTEMPTS = 100
"""Maximum number of attempts to close a coroutine that ignores GeneratorExit."""

"""Simulated process, which owns the callbacks, open resources and random state of a node or client.

Callbacks, open resources and random numbers belong to the process whose code is running; see
`current_process`. Nothing else distinguishes one node from another. A process is `blocked`, and its
callbacks are held, while it is paused, dead, in a blocking call, or CPU-throttled.
"""

import contextvars
import math
import random
from collections import deque
from collections.abc import Callable
from functools import partial
from itertools import repeat
from typing import Any, Protocol

from planc_runtime.backends.sim.networking import native_sockets
from planc_runtime.backends.sim.processes.current_process import CONTEXT_OWNER, PROCESS
from planc_runtime.backends.sim.processes.exit_handlers import ExitHandlers
from planc_runtime.backends.sim.scheduling.callbacks import Callback
from planc_runtime.backends.sim.scheduling.readiness import Readiness
from planc_runtime.backends.sim.scheduling.threads import ThreadScheduler
lazy from planc_runtime.backends.sim.faults.node_steps import NodeSteps
lazy from planc_runtime.backends.sim.host import Host
lazy from planc_runtime.backends.sim.processes.module_isolation import PrivateState
lazy from planc_runtime.backends.sim.scheduling.event_loop import SimLoop


class Resource(Protocol):
    """A resource that the kernel closes when its process ends."""

    def release(self) -> None: ...


class Process:
    """One run of a program on a host. The module docstring explains `blocked`."""

    is_node = False
    steps: NodeSteps | None = None
    """Set for a node in a scenario that watches I/O steps."""

    def __init__(self, name: str, host: Host, loop: SimLoop, seed: str, pid: int) -> None:
        self.name = name
        self.host = host
        self.loop = loop
        self.pid = pid
        self.random = random.Random(f"{seed}/random")
        self.entropy = random.Random(f"{seed}/entropy")
        """The source of OS randomness. It is separate so that `random.seed` does not affect it."""
        self.blocked = False
        self.dead = False
        self.pauses = 0
        self.cost = 0.0
        """Virtual seconds that each callback takes. It is above zero while the CPU is throttled."""
        self.busy_until = 0.0
        self.held: deque[Callback] = deque()
        self.handlers: dict[int, Any] = {}
        """The handlers that `signal.getsignal` returns."""
        self.last_uuid = 0
        self.own_functions: dict[Any, Any] = {}
        """Its copies of the standard library's functions that keep state in their globals."""
        self.exit_handlers = ExitHandlers()
        self.exception_handler: Any = None
        self.private_state: PrivateState | None = None
        """Its private modules and environment. With None, it uses those of the test's
        interpreter.
        """
        self.resources: dict[Resource, None] = {}
        self.signals: dict[int, Callable[[], object]] = {}
        """The callback for each signal number that the program handles."""
        self.executor: Any = None
        """The executor that was passed to `set_default_executor`."""
        self.cwd = ""
        """Its working directory. It is empty while that is the data directory."""
        self.suspended = False
        """True while the loop runs nested in a blocking call of it; see `blocking_retry_loops`."""
        self.waiting = False
        """True while its event loop waits for the network; see `event_loop_waits`."""
        self._readiness: Readiness | None = None
        self.denials = host.denials
        """The host's count of denied calls when the process last slept."""
        self.spins = (0.0, 0)
        """A virtual time, and the number of consecutive calls that failed at that time."""
        self._threads: ThreadScheduler | None = None
        self._seed = seed
        self._draining = False
        self.identify: Callable[[], Process | None] = (
            repeat(self).__next__ if self.is_node else partial(CONTEXT_OWNER.get, self)
        )
        """What `PROCESS.get` is while the process runs."""
        self.context = contextvars.Context() if self.is_node else contextvars.copy_context()
        self.context.run(self.enter)

    def enter(self) -> None:
        """Label the current context as this process's."""
        CONTEXT_OWNER.set(self)

    def run[T](self, function: Callable[..., T], /, *args: Any) -> T:
        """Call a function now as this process, whichever process is running."""
        before, PROCESS.get = PROCESS.get, self.identify
        try:
            return self.context.copy().run(function, *args)
        finally:
            PROCESS.get = before

    @property
    def threads(self) -> ThreadScheduler:
        """The process's simulated threads. They are created lazily, because most have none."""
        if self._threads is None:
            self._threads = ThreadScheduler(self, self._seed)
        return self._threads

    @property
    def has_threads(self) -> bool:
        return self._threads is not None

    @property
    def readiness(self) -> Readiness:
        """Its waits for descriptors. They are created lazily, because asyncio needs none."""
        if self._readiness is None:
            self._readiness = Readiness(self)
        return self._readiness

    def descriptors_changed(self, source: object = None) -> None:
        """Wake the waits that a change of a socket or a pipe has satisfied."""
        if self._readiness is not None:
            self._readiness.notify(source)

    def now(self) -> float:
        """Return this process's virtual time, which is ahead of the loop's during a blocking
        call.
        """
        now = self.loop.now
        return self.busy_until if self.busy_until > now else now

    def read_time(self) -> float:
        """Return the virtual time for a program that reads a clock."""
        now = self.loop.now
        return self.busy_until if self.busy_until > now else now

    def monotonic(self) -> float:
        clock = self.host.clock
        if clock.drift:
            return clock.monotonic(self.read_time())
        return clock.base + (self.read_time() - clock.anchor)

    def wall(self) -> float:
        clock = self.host.clock
        clock.reads += 1
        return clock.wall(self.read_time())

    def wall_now(self) -> float:
        """Return the wall clock for kernel use, which does not count as a read by the program."""
        return self.host.clock.wall(self.now())

    def occupy(self, seconds: float) -> None:
        """Spend virtual time in a blocking call. Nothing else runs in the calling thread
        meanwhile.
        """
        if self._threads is not None and self._threads.spend(seconds):
            return
        if seconds > 0:
            self.busy_until = self.now() + seconds
            self.blocked = True
            self._drain_soon()

    def check_native_error(self) -> None:
        """Refuse the run if C code of a node has just failed on the real network.

        Call it where a failure is reported, before other calls overwrite the thread's `errno`.
        """
        if self.is_node and not self.dead and native_sockets.take_address_error():
            self.loop.refused.append(native_sockets.refusal(self.name))

    def log_text(self, text: str) -> None:
        """Write to the log. Only nodes have one."""

    def adopt(self, resource: Resource) -> None:
        self.resources[resource] = None

    def disown(self, resource: Resource) -> None:
        self.resources.pop(resource, None)

    def pause(self) -> None:
        self.pauses += 1
        self.blocked = True

    def resume(self) -> None:
        self.pauses -= 1
        self._drain_soon()
        if self._threads is not None and not self.pauses:
            self._threads.resume()

    def throttle(self, cost: float) -> None:
        self.cost = cost
        self.blocked = True
        self._drain_soon()

    def deliver(self, number: int) -> None:
        """Handle a signal. Only nodes implement this."""
        raise SystemExit(-number)

    def leave(self, status: int) -> None:
        """Begin an orderly exit, as after `sys.exit`. Only nodes implement this."""
        raise SystemExit(status)

    def exit(self, status: int) -> None:
        """Exit with a status. Only nodes implement this."""
        raise SystemExit(status)

    def end(self) -> None:
        """Terminate immediately, dropping held callbacks and closing open resources."""
        self.dead = self.blocked = True
        self.held.clear()
        # The kernel closes its sockets now, not when a blocking call would have returned.
        self.busy_until = 0.0
        for resource in list(self.resources):
            resource.release()
        self.resources.clear()
        if self.suspended:
            self.loop.interrupt()

    def dispose_leftovers(self) -> None:
        """Dispose of leftover threads after the run."""
        if self._threads is not None:
            self._threads.dispose_leftovers()

    def hold(self, callback: Callback) -> None:
        """Hold a due callback until the process is unblocked. A dead process's callback is
        dropped.
        """
        if not self.dead:
            self.held.append(callback)
            self._drain_soon()

    def end_suspension(self) -> None:
        """Resume the blocked callback. Callbacks that were held meanwhile run after it."""
        self.suspended = False
        self._drain_soon()

    def _drain_soon(self) -> None:
        if not (self._draining or self.pauses or self.dead or self.busy_until == math.inf):
            self._draining = True
            # Use a copy of the context, because a held callback may re-enter the loop.
            kernel, due = self.loop.kernel, max(self.busy_until, self.loop.now)
            self.loop.at(due, self._drain, (), kernel.context.copy(), kernel)

    def _drain(self) -> None:
        """Run the held callbacks in order until the process is blocked again."""
        self._draining = False
        while not (self.dead or self.pauses):
            if self.busy_until > self.loop.now:
                self._drain_soon()
                return
            if self.suspended:
                self.loop.interrupt()
                return
            if not self.held:
                self.blocked = self.cost > 0
                return
            self.loop.run_callback(self.held.popleft())
            if self.cost:
                self.host.counts["stopped"] += 1
                self.occupy(self.cost)

"""A process of the simulation: one incarnation of a node, a load client, or the controller.

Whatever code schedules, opens or draws belongs to the process in whose context it runs; that is all
that tells nodes apart. A process runs freely unless its gate is shut (`blocked`): it is paused, a
blocking call or a throttled processor keeps it busy, or it is dead.
"""

from __future__ import annotations

import contextvars
import math
import random
from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Protocol

from planc_runtime.backends.sim.callbacks import Callback

if TYPE_CHECKING:
    from planc_runtime.backends.sim.loop import SimLoop
    from planc_runtime.backends.sim.machine import Machine
    from planc_runtime.backends.sim.modules import PrivateState
    from planc_runtime.backends.sim.threads import Threads


class Resource(Protocol):
    """Something that the kernel closes when its process is gone."""

    def release(self) -> None: ...


class Process:
    """One run of a program on a machine. See the module's text for `blocked`."""

    is_node = False

    def __init__(self, name: str, machine: Machine, loop: SimLoop, seed: str, pid: int) -> None:
        self.name = name
        self.machine = machine
        self.loop = loop
        self.pid = pid
        self.random = random.Random(f"{seed}/random")
        self.entropy = random.Random(f"{seed}/entropy")
        """What the operating system's generator gives: apart, so that seeding can't touch it."""
        self.blocked = False
        self.dead = False
        self.pauses = 0
        self.cost = 0.0
        """Virtual seconds that each callback takes; above zero while the processor is throttled."""
        self.busy_until = 0.0
        self.held: deque[Callback] = deque()
        self.handlers: dict[int, Any] = {}
        """What `signal.getsignal` answers."""
        self.last_uuid = 0
        self.exception_handler: Any = None
        self.space: PrivateState | None = None
        """Its own modules and variables; a process without sees those of the test's interpreter."""
        self.resources: dict[Resource, None] = {}
        self.signals: dict[int, Callable[[], object]] = {}
        """Signal number -> what the program asked to be called."""
        self.executor: Any = None
        """What `set_default_executor` was given."""
        self.cwd = ""
        """Its working directory, once it has left the data directory."""
        self.suspended = False
        """Whether the loop runs inside a blocking call of this process; see `retries`."""
        self.denials = machine.denials
        """Those of its machine when it last slept."""
        self.spins = (0.0, 0)
        """An instant, and how many of its calls in a row have failed at it."""
        self._threads: Threads | None = None
        self._seed = seed
        self._draining = False
        self.context = contextvars.copy_context()
        self.context.run(self.enter)

    def enter(self) -> None:
        """Make the running context one of this process."""
        PROCESS.set(self)

    @property
    def threads(self) -> Threads:
        """Those beside the one of its event loop. Most processes have none."""
        if self._threads is None:
            from planc_runtime.backends.sim.threads import Threads

            self._threads = Threads(self, self._seed)
        return self._threads

    @property
    def has_threads(self) -> bool:
        return self._threads is not None

    def now(self) -> float:
        """Virtual time as this process sees it: ahead of the world's while a call blocks it."""
        now = self.loop.now
        return self.busy_until if self.busy_until > now else now

    def asked(self) -> float:
        """What `now` is to a program that looks at a clock."""
        now = self.loop.now
        return self.busy_until if self.busy_until > now else now

    def monotonic(self) -> float:
        clock = self.machine.clock
        if clock.drift:
            return clock.monotonic(self.asked())
        return clock.base + (self.asked() - clock.anchor)

    def wall(self) -> float:
        clock = self.machine.clock
        clock.reads += 1
        return clock.wall(self.asked())

    def wall_now(self) -> float:
        """What the machine's clock says to its kernel, which no wrong time misleads."""
        return self.machine.clock.wall(self.now())

    def occupy(self, seconds: float) -> None:
        """Spend time in a blocking call: nothing else of the thread that calls runs meanwhile."""
        if self._threads is not None and self._threads.spend(seconds):
            return
        if seconds > 0:
            self.busy_until = self.now() + seconds
            self.blocked = True
            self._drain_soon()

    def say(self, text: str) -> None:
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
        """Take a signal. Only nodes do."""
        raise SystemExit(-number)

    def exit(self, status: int) -> None:
        """End by itself. Only nodes do."""
        raise SystemExit(status)

    def end(self) -> None:
        """Be gone at once: whatever was scheduled is dropped, the kernel closes what was open."""
        self.dead = self.blocked = True
        self.held.clear()
        if self.loop.behaviour.socket_states:
            # The kernel closes its sockets now, not when a blocking call would have returned.
            self.busy_until = 0.0
        for resource in list(self.resources):
            resource.release()
        self.resources.clear()
        if self.suspended:
            self.loop.interrupt()

    def bury(self) -> None:
        """Dispose of the threads that it left, after the run."""
        if self._threads is not None:
            self._threads.bury()

    def hold(self, callback: Callback) -> None:
        """Keep a callback that is due until the gate opens; of a dead process nothing is kept."""
        if not self.dead:
            self.held.append(callback)
            self._drain_soon()

    def end_suspension(self) -> None:
        """Go on with the blocked callback; what was held meanwhile runs after it."""
        self.suspended = False
        self._drain_soon()

    def _drain_soon(self) -> None:
        if not (self._draining or self.pauses or self.dead or self.busy_until == math.inf):
            self._draining = True
            # A copy of the context, since the loop may run again inside what was held.
            kernel, due = self.loop.kernel, max(self.busy_until, self.loop.now)
            self.loop.at(due, self._drain, (), kernel.context.copy(), kernel)

    def _drain(self) -> None:
        """Run what was held, one by one, for as long as nothing shuts the gate again."""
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
                self.machine.counts["stopped"] += 1
                self.occupy(self.cost)


PROCESS: contextvars.ContextVar[Process | None] = contextvars.ContextVar("process", default=None)


def current() -> Process | None:
    """The process whose code runs now; None outside a simulation."""
    return PROCESS.get()

"""Waits of a simulated process for its sockets and pipes to become ready, in virtual time."""

from collections.abc import Callable
from dataclasses import dataclass

from planc_runtime.backends.sim.scheduling.threads import Lock
from planc_runtime.backends.sim.unsupported import raise_unsupported
lazy from planc_runtime.backends.sim.processes.process import Process
lazy from planc_runtime.backends.sim.scheduling.callbacks import Callback

BUSY_POLLS = 200
"""Number of polls at one instant after which a program counts as busy-waiting."""
BUSY_POLL_DELAY = 0.0005
"""Virtual seconds that each further poll takes."""
REAL_INTERVAL = 0.05
"""Virtual seconds between checks of pipes, in case a write bypassed the simulator's patches."""
HELP = "use asyncio's streams, transports or an asyncio client library"


@dataclass(eq=False, slots=True)
class Watch:
    """A request to call `wake` once, as soon as `ready` returns true."""

    ready: Callable[[], object]
    source: object = None
    """The only socket that can satisfy it, or None if there are several."""
    real: bool = False
    """True if it involves a descriptor of the real kernel, such as a pipe."""
    wake: Callable[[], object] = bool


class Readiness:
    """The watches of one process."""

    def __init__(self, process: Process) -> None:
        self._process = process
        self._watches: dict[object, dict[Watch, None]] = {}
        self._timer: Callback | None = None
        self._polls = (0.0, 0)
        """A virtual time, and the number of consecutive polls at that time."""

    def add(self, watch: Watch) -> None:
        self._watches.setdefault(watch.source, {})[watch] = None
        if watch.real and self._timer is None:
            loop = self._process.loop
            self._timer = loop.kernel_at(loop.now + REAL_INTERVAL, self._check_real)

    def remove(self, watch: Watch) -> None:
        watches = self._watches.get(watch.source, {})
        watches.pop(watch, None)
        if not watches:
            self._watches.pop(watch.source, None)

    def notify(self, source: object = None) -> None:
        """Wake the watches that a change of a socket satisfies. None means any descriptor."""
        process = self._process
        if process.pauses and not process.suspended:
            process.loop.call_soon_as(process, process.context.copy(), self._wake, source)
        else:
            self._wake(source)

    def _wake(self, source: object) -> None:
        if self._process.dead:
            return
        own = () if source is None else self._watches.get(source, ())
        for watch in (*own, *self._watches.get(None, ())):
            if watch.ready():
                self.remove(watch)
                watch.wake()

    def _check_real(self) -> None:
        self._timer = None
        self._wake(None)
        for watch in self._watches.get(None, ()):
            if watch.real and not self._process.dead:
                self.add(watch)

    def wait(self, watch: Watch, timeout: float | None, call: str, *, network: bool = True) -> bool:
        """Block the calling thread until a watch is ready. Returns False after the timeout."""
        process = self._process
        if not process.is_node or (network and process.loop.active is not process):
            # The scenario's own code and a node's imports run inside a step of the scenario.
            raise_unsupported(process, f"call {call}() of a blocking socket", HELP)
        threads = process.threads
        deadline = None if timeout is None else process.now() + timeout
        while True:
            lock = Lock()
            lock.take()
            watch.wake = lock.release
            self.add(watch)
            threads.network_waits += network
            try:
                is_woken = threads.wait(lock, timeout)
            finally:
                threads.network_waits -= network
                self.remove(watch)
            if (is_ready := bool(watch.ready())) or not is_woken:
                return is_ready
            timeout = None if deadline is None else max(0.0, deadline - process.now())

    def polled(self, *, network: bool = True) -> None:
        """Count a call that returned without waiting, and let time pass if the caller spins."""
        process = self._process
        at, count = self._polls
        count = count + 1 if at == process.now() else 1
        if count > BUSY_POLLS and process.is_node and process.loop.active is process:
            self.wait(Watch(bool), BUSY_POLL_DELAY, "poll", network=network)
        self._polls = process.now(), count

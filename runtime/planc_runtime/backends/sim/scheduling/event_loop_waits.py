"""Waits of a node's event loop for a socket, or for a thread that itself waits for a socket.

Such a wait ends only if the network runs, so the rest of the simulation runs nested inside it.
Nested waits end in reverse order. If that delays a node noticeably, the scenario is refused.
"""

from planc_host.platform_support import ON_LOCAL
from planc_runtime.backends.sim.halt_errors import ProcessGone
from planc_runtime.errors import NotSupported
lazy from planc_runtime.backends.sim.processes.process import Process
lazy from planc_runtime.backends.sim.scheduling.callbacks import Callback

MAX_LATENESS = 0.25
"""Virtual seconds by which the wait of another node may delay the end of a wait."""
_HELP = (
    "move the blocking call to a thread, as in `await asyncio.to_thread(server.serve_forever)`, "
    f"or run the plan with {ON_LOCAL}"
)


class EventLoopWait:
    """One wait. A lock wakes it as it wakes a thread."""

    def __init__(self, process: Process, line: str) -> None:
        self.process = process
        self._line = line
        self._timers: list[Callback] = []

    def wake(self, due: float) -> None:
        self._timers.append(self.process.loop.kernel_at(due, self._end))

    def suspend(self, until: float | None) -> None:
        """Run the simulation until a virtual time, or until the wait is woken."""
        process = self.process
        if until is not None:
            self.wake(until)
        process.blocked = process.waiting = True
        try:
            process.loop.run_nested(process)
        finally:
            process.waiting = False
            for timer in self._timers:
                timer.cancel()
        if process.dead:
            raise ProcessGone

    def _end(self) -> None:
        loop = self.process.loop
        self.process.waiting = False
        loop.interrupt()
        self._timers.append(loop.kernel_at(loop.now + MAX_LATENESS, self._check_lateness))

    def _check_lateness(self) -> None:
        process = self.process
        if process.pauses:
            self._end()
        elif not process.dead:
            what = f"block the event loops of two nodes at once, as {process.name!r} does at"
            process.loop.refuse(NotSupported("sim", f"{what} {self._line}", help=_HELP))

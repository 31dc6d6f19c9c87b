"""The event loop of a simulation: virtual time, one order for everything, a gate per process.

It runs the callbacks of all processes in the order in which they became due (ties: in the order in
which they were scheduled) and moves the virtual time to the next one when nothing is left to do.
Nothing here waits: a simulated hour takes as long as its callbacks.
"""

from __future__ import annotations

import asyncio
import gc
from heapq import heappop
from typing import TYPE_CHECKING, Any

from planc_runtime.backends.sim import background
from planc_runtime.backends.sim.background import Background
from planc_runtime.backends.sim.callbacks import Callback
from planc_runtime.backends.sim.connecting import Connecting
from planc_runtime.backends.sim.generators import Generators
from planc_runtime.backends.sim.inline import Inline
from planc_runtime.backends.sim.modules import ModuleSwitch
from planc_runtime.backends.sim.process import PROCESS, Process
from planc_runtime.backends.sim.schedule import Schedule
from planc_runtime.backends.sim.tasking import Tasking
from planc_runtime.backends.sim.tasks import restart_numbering
from planc_runtime.backends.sim.trouble import Deadlock, Livelock, ProcessGone, StandStill, name_of
from planc_runtime.errors import NotSupported, PlancError

if TYPE_CHECKING:
    from planc_runtime.backends.sim.behaviour import Behaviour
    from planc_runtime.backends.sim.network import Network

_NEVER_ASKED = " exception was never retrieved"
"""What asyncio says of a task that it forgets."""
LIVELOCK = 5_000_000
"""Callbacks at one instant of virtual time after which the simulation is taken to be stuck."""
COLLECT_EVERY = 5_000
"""Timers between two collections of young garbage; every tenth collection is a full one."""
FULL_COLLECTION_EVERY = 10


class SimLoop(Schedule, Tasking, Connecting, Inline, Generators, asyncio.BaseEventLoop):
    """Run processes in virtual time. `kernel` and `controller` are set before it runs."""

    kernel: Process
    controller: Process
    network: Network
    behaviour: Behaviour

    def __init__(self) -> None:
        super().__init__()
        restart_numbering()
        self.processes: list[Process] = []
        """Those that live, the kernel's excepted."""
        self.active: Process | None = None
        self.modules = ModuleSwitch()
        self.livelock = LIVELOCK
        self.halted: PlancError | None = None
        """What ended the run from outside of its callbacks."""
        self.refused: list[NotSupported] = []
        """What nodes have asked for in vain, whether they took note or not."""
        self.background = Background()
        self._next_look = background.PAUSE
        self._next_collection = COLLECT_EVERY
        self._collections = 0
        self.suspensions = 0
        """How often the loop has run inside a blocking call."""
        self._depth = 0
        self._stop_wanted = False
        self.set_debug(False)

    # --- running ------------------------------------------------------------------------------

    def _run_once(self) -> None:
        """Run what is due and move the time on, over and over, until the loop is stopped."""
        due, timers, kernel = self._due, self._timers, self.kernel
        spins = 0
        while not self._stopping:
            if due:
                handle = due.popleft()
                spins += 1
            else:
                handle = self._next_timer()
                if self._sequence > self._next_collection:
                    self._collect()
                if handle.due > self.now:
                    self.now = handle.due
                    spins = 0
                    if self.now >= self._next_look:
                        self._next_look = self.now + background.PAUSE
                        self.background.look(self.now)
                while timers and timers[0][0] <= self.now:
                    another = heappop(timers)[2]
                    another.queued = False
                    if another.dropped:
                        self._cancelled -= 1
                    else:
                        due.append(another)
            if handle.dropped:
                continue
            process = handle.process
            if process.blocked:
                process.hold(handle)
                continue
            if process is not self.active and process is not kernel:
                self.activate(process)
            try:
                handle.context.run(handle.call, *handle.args)
            except BaseException as trouble:
                self._failed(handle, trouble)
            if spins > self.livelock:
                raise Livelock(self.now, due)

    def run_beside(self, process: Process) -> None:
        """Run all other processes, from inside a blocking call of one, until its time has come."""
        tasks: Any = asyncio.tasks
        if (task := asyncio.current_task(self)) is not None:
            tasks._leave_task(self, task)
        self.suspensions += 1
        self._depth += 1
        process.suspended = True
        try:
            while not process.dead and (self.now < process.busy_until or process.pauses):
                if self._stop_wanted:
                    raise ProcessGone
                self._stopping = False
                self.controller.context.copy().run(self._run_once)
        except (StandStill, Livelock) as error:
            # The node's code, through which this would pass, must not catch it.
            stuck = error if isinstance(error, Livelock) else None
            self.halt(stuck or Deadlock(self.now, self.tasks_of()))
            raise ProcessGone from None
        finally:
            # A call further out may have become due meanwhile: its turn comes after this callback.
            self._stopping = self._stop_wanted or self._depth > 1
            self._depth -= 1
            process.end_suspension()
            self.activate(process)
            if task is not None:
                tasks._enter_task(self, task)

    def interrupt(self) -> None:
        """Return to the innermost `run_beside` after the present callback."""
        self._stopping = True

    def stop(self) -> None:
        self._stop_wanted = True
        super().stop()

    def run_forever(self) -> None:
        try:
            super().run_forever()
        finally:
            self._stop_wanted = False

    def run_callback(self, handle: Callback) -> None:
        """Run one callback now, whatever its gate says."""
        if handle.dropped:
            return
        if handle.process is not self.active:
            self.activate(handle.process)
        try:
            handle.context.run(handle.call, *handle.args)
        except BaseException as trouble:
            self._failed(handle, trouble)

    def activate(self, process: Process) -> None:
        if process is not self.kernel:
            self.active = process
            if process.space is None:
                self.modules.leave()
            else:
                self.modules.switch(process.space)

    def _failed(self, handle: Callback, trouble: BaseException) -> None:
        """A callback raised: the end of a node, a user's Ctrl-C, or a message for the log."""
        process = handle.process
        if isinstance(trouble, (ProcessGone, asyncio.CancelledError)):
            # The streams of Python 3.11 let the latter out of a done-callback of theirs.
            return
        if isinstance(trouble, KeyboardInterrupt) or not process.is_node:
            if isinstance(trouble, (KeyboardInterrupt, SystemExit)):
                raise trouble
        elif isinstance(trouble, SystemExit):
            process.exit(exit_code(trouble))
            return
        context = {"message": f"Exception in callback {name_of(handle)}", "exception": trouble}
        handle.context.run(self.call_exception_handler, context)

    def set_exception_handler(self, handler: Any) -> None:
        """Set that of the process whose code asks."""
        (PROCESS.get() or self.controller).exception_handler = handler

    def get_exception_handler(self) -> Any:
        return (PROCESS.get() or self.controller).exception_handler

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        """Tell the process that the trouble belongs to; a dead one is not told."""
        concerned = context.get("task") or context.get("future")
        process = getattr(concerned, "process", None) or PROCESS.get() or self.controller
        if process.dead:
            return
        forgotten = str(context.get("message")).endswith(_NEVER_ASKED)
        if forgotten and process.is_node and isinstance(concerned, asyncio.Task):
            self.background.note(process, concerned, context.get("exception"), self.now)
        else:
            self._exception_handler = process.exception_handler
            process.context.copy().run(super().call_exception_handler, context)

    def progress(self) -> object:
        """Return what differs as long as the simulation goes on."""
        return self.now, self._sequence, self.active

    def halt(self, trouble: PlancError) -> None:
        """End the run, whatever its callbacks make of it."""
        self.halted = self.halted or trouble
        self.stop()

    def _collect(self) -> None:
        """Collect garbage cycles at points that only the run decides.

        Collecting calls finalizers and drops weak references. The interpreter would do it when it
        has made so many objects, which depends on everything that it did before.
        """
        self._next_collection = self._sequence + COLLECT_EVERY
        self._collections += 1
        gc.collect(2 if self._collections % FULL_COLLECTION_EVERY == 0 else 1)

    # --- what the base class expects of a loop with a selector ------------------------------------

    def _timer_handle_cancelled(self, handle: asyncio.TimerHandle) -> None:
        self.timer_cancelled()

    def _write_to_self(self) -> None:
        """Nothing sleeps that had to be woken."""

    def _process_events(self, event_list: list[Any]) -> None:
        """No selector, no events."""


def exit_code(trouble: SystemExit) -> int:
    """What the shell would see of `sys.exit(...)`."""
    if trouble.code is None:
        return 0
    return trouble.code & 0xFF if isinstance(trouble.code, int) else 1

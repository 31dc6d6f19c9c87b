"""The watch over the I/O steps of simulated nodes, which holds a node in the middle of a callback.

A held call waits as a blocking socket call does: a thread yields, and the event loop runs the rest
of the simulation nested inside the call. If the node is killed meanwhile, the call never returns.
"""

import sys
from collections.abc import Callable

from planc_runtime.backend_support.io_steps.attempt import Attempt
from planc_runtime.backend_support.io_steps.file_steps import FileSteps
from planc_runtime.backend_support.io_steps.watch import StepWatch
from planc_runtime.backends.sim.faults.io_steps import cannot_see
from planc_runtime.backends.sim.faults.watched_transport import AcceptedTransport, OpenedTransport
from planc_runtime.backends.sim.halt_errors import ProcessGone, program_line
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling.event_loop_waits import EventLoopWait
from planc_runtime.backends.sim.scheduling.threads import SimThread
from planc_runtime.interfaces.io_steps import BlindSpot, Unseen
from planc_vocabulary.io_steps import Verb
lazy from planc_runtime.backend_support.io_steps.holds import Hold
lazy from planc_runtime.backends.sim.scheduling.event_loop import SimLoop


class SimStepWatch(StepWatch):
    """A watch that also looks for the files that C code has written behind the simulator's back."""

    def __init__(self, loop: SimLoop) -> None:
        super().__init__(lambda: loop.now)
        self._loop = loop

    async def _refresh(self, node: str | None) -> None:
        if node is None and self.traces():
            for process in self._loop.processes:
                if process.is_node:
                    for name in process.host.disk.unseen_files():
                        cannot_see(process, Unseen.NATIVE_IO, name)


class NodeSteps:
    """The steps of one incarnation. It is a resource of the process, and so learns of its end."""

    opened_transport, accepted_transport = OpenedTransport, AcceptedTransport

    def __init__(self, process: Process, watch: StepWatch) -> None:
        self.process = process
        self.files = FileSteps([process.host.disk.root])
        self.freezes = 0
        """The number of calls after which the node is held."""
        self._watch = watch
        self._holds: list[Hold] = []
        self._waiting: list[SimThread | EventLoopWait] = []
        self._undecided = 0
        process.host.disk.errors.is_reserved = lambda: self._undecided > 0
        process.adopt(self)

    def make[T](self, attempt: Attempt | None, execute: Callable[[], T]) -> T:
        """Execute a call, and wait before and after it as long as triggers hold the node."""
        if attempt is None:
            return execute()
        process, call = self.process, _Call(self)
        self._wait_while(lambda: self.freezes > 0)
        hold = self._watch.observe(process.name, attempt, process.now(), call)
        if hold is None:
            return execute()
        self._holds.append(hold)
        hold.begin()
        self._undecided += 1
        try:
            self._wait_while(lambda: not call.may_proceed)
        finally:
            self._undecided -= 1
        disk = process.host.disk
        try:
            if call.is_refused and not (attempt.verb is Verb.WRITES and disk.errors.shortens):
                disk.refuse()
            disk.is_write_held = call.is_refused
            return execute()
        finally:
            disk.is_write_held = False
            hold.executed(process.now())
            self._wait_while(lambda: call.is_frozen)
            self._holds.remove(hold)

    def cannot_see(self, kind: Unseen, subject: str) -> None:
        self._watch.cannot_see(BlindSpot(self.process.name, kind, subject))

    def wake(self) -> None:
        for waiter in self._waiting:
            waiter.wake(self.process.loop.now)

    def release(self) -> None:
        for hold in self._holds:
            hold.node_ended()

    def _wait_while(self, is_held: Callable[[], bool]) -> None:
        process, loop = self.process, self.process.loop
        while is_held():
            if process.dead:
                raise ProcessGone
            # While a node is imported, the active process is the scenario that starts it.
            threads, active = process.threads, loop.active
            waiter = threads.running or EventLoopWait(process, program_line(sys._getframe()))
            self._waiting.append(waiter)
            # An event loop that joins a held thread must let the simulation run too.
            threads.network_waits += 1
            try:
                waiter.suspend(None)
            finally:
                threads.network_waits -= 1
                self._waiting.remove(waiter)
                if isinstance(waiter, EventLoopWait):
                    loop.active = active


class _Call:
    """A `HeldCall`."""

    def __init__(self, steps: NodeSteps) -> None:
        self._steps = steps
        self.may_proceed = self.is_refused = self.is_frozen = False

    def proceed(self, *, refuse: bool, freeze: bool) -> None:
        self.may_proceed, self.is_refused, self.is_frozen = True, refuse, freeze
        self._steps.freezes += freeze
        self._steps.wake()

    def thaw(self) -> None:
        self.is_frozen = False
        self._steps.freezes -= 1
        self._steps.wake()

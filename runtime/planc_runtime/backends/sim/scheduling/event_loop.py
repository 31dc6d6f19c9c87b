"""Deterministic event loop with virtual time, shared by all simulated processes.

It runs callbacks in order of their due time, and breaks ties by scheduling order. When nothing is
due, it advances virtual time to the next timer. It never sleeps, so a simulated hour takes only as
long as its callbacks.
"""

import asyncio
import gc
from heapq import heappop
from typing import Any

from planc_runtime.backends.sim.budgets.budget_meter import STRIDE, BudgetMeter
from planc_runtime.backends.sim.halt_errors import (
    Deadlock,
    Livelock,
    NothingScheduled,
    ProcessGone,
    name_of,
)
from planc_runtime.backends.sim.processes.current_process import PROCESS
from planc_runtime.backends.sim.processes.module_isolation import ModuleSwitch
from planc_runtime.backends.sim.processes.native_execution import NativeExecution
from planc_runtime.backends.sim.processes.process import Process
from planc_runtime.backends.sim.scheduling import failed_task_detection
from planc_runtime.backends.sim.scheduling.callbacks import Callback
from planc_runtime.backends.sim.scheduling.deterministic_task_hashes import restart_numbering
from planc_runtime.backends.sim.scheduling.failed_task_detection import FailedTasks
from planc_runtime.backends.sim.scheduling.loop_async_generators import AsyncGeneratorMixin
from planc_runtime.backends.sim.scheduling.loop_descriptors import DescriptorMixin
from planc_runtime.backends.sim.scheduling.loop_executors import ExecutorMixin
from planc_runtime.backends.sim.scheduling.loop_networking import NetworkingMixin
from planc_runtime.backends.sim.scheduling.loop_scheduling import SchedulingMixin
from planc_runtime.backends.sim.scheduling.loop_tasks import TaskMixin
from planc_runtime.errors import NotSupported, OverBudget, PlancError
from planc_vocabulary.run_budget import RunBudget
lazy from planc_runtime.backends.sim.budgets.user_code_timer import UserCodeTimer
lazy from planc_runtime.backends.sim.networking.network import Network

_NEVER_RETRIEVED = " exception was never retrieved"
"""The suffix of asyncio's message for a failed task that is garbage collected."""
COLLECT_EVERY = 5_000
"""Number of timers between two young-generation collections. Every tenth collection is full."""
FULL_COLLECTION_EVERY = 10


class SimLoop(
    SchedulingMixin,
    TaskMixin,
    NetworkingMixin,
    DescriptorMixin,
    ExecutorMixin,
    AsyncGeneratorMixin,
    asyncio.BaseEventLoop,
):
    """Runs processes in virtual time. `kernel` and `controller` must be set before it runs."""

    kernel: Process
    controller: Process
    network: Network
    native_execution: NativeExecution
    project: str | None = None
    """The root of the project, as the nodes see it."""
    user_code_timer: UserCodeTimer | None = None

    def __init__(self) -> None:
        super().__init__()
        restart_numbering()
        self.processes: list[Process] = []
        """The live processes, except for the kernel."""
        self.active: Process | None = None
        self.modules = ModuleSwitch()
        self.set_budget(RunBudget())
        self.halted: PlancError | None = None
        """The error that ended the run from outside its callbacks."""
        self.refused: list[NotSupported] = []
        """Unsupported operations that nodes attempted, even if they caught the exception."""
        self.background = FailedTasks()
        self._next_scan = failed_task_detection.SCAN_INTERVAL
        self._next_collection = COLLECT_EVERY
        self._collections = 0
        self.suspensions = 0
        """Number of times that the loop has been re-entered from a blocking call."""
        self._depth = 0
        self._stop_wanted = False
        self.set_debug(False)

    def set_debug(self, enabled: bool) -> None:
        super().set_debug(enabled)
        # Every new future calls `get_debug`, and this form runs no Python code.
        self.get_debug = bool(enabled).__bool__  # type: ignore[method-assign]

    def set_budget(self, budget: RunBudget) -> None:
        self.budget = BudgetMeter(self, budget)
        self.livelock = self.budget.instant_limit
        """Number of callbacks at one virtual instant after which the simulation is livelocked."""

    def _run_once(self) -> None:
        self.controller.run(self._run_callbacks)

    def _run_callbacks(self) -> None:
        """Run due callbacks and advance virtual time until the loop is stopped."""
        # The identity stays that of the previous callback, so the loop's own work sets another.
        running, controller, previous = vars(PROCESS), self.controller, None
        due, timers, kernel, modules = self._due, self._timers, self.kernel, self.modules
        native = self.native_execution
        spins, until_sample = 0, STRIDE
        while not self._stopping:
            if due:
                handle = due.popleft()
                spins += 1
            else:
                if not timers:
                    raise NothingScheduled
                handle = heappop(timers)[2]
                handle.queued = False
                if handle.dropped:
                    self._cancelled -= 1
                    continue
                if self._sequence > self._next_collection:
                    controller.run(self._collect)
                if handle.due > self.now:
                    # A thread of C code that has ended by now was no more than a call.
                    native.read_status()
                    if native.status.links != native.links:
                        native.look()
                    self.now = handle.due
                    spins = 0
                    if self.now >= self._next_scan:
                        self._next_scan = self.now + failed_task_detection.SCAN_INTERVAL
                        self.background.scan(self.now)
                while timers and timers[0][0] <= self.now:
                    next_timer = heappop(timers)[2]
                    next_timer.queued = False
                    if next_timer.dropped:
                        self._cancelled -= 1
                    else:
                        due.append(next_timer)
            if handle.dropped:
                continue
            until_sample -= 1
            if not until_sample:
                until_sample = STRIDE
                running["get"], previous = controller.identify, None
                self.budget.sample(handle)
            process = handle.process
            if process.blocked:
                process.hold(handle)
                continue
            if process is not previous:
                previous = process
                if process is not self.active and process is not kernel:
                    # This is `activate`, which would be a call for every third callback.
                    self.active = process
                    running["get"] = controller.identify
                    if process.private_state is None:
                        modules.leave()
                    else:
                        modules.switch(process.private_state)
                running["get"] = process.identify
            try:
                # Most callbacks have one argument, and unpacking it costs more than the call.
                if len(handle.args) == 1:
                    handle.context.run(handle.call, handle.args[0])
                else:
                    handle.context.run(handle.call, *handle.args)
            except BaseException as error:
                self._failed(handle, error)
            if spins > self.livelock:
                raise controller.run(self.budget.livelock) or Livelock(self.now, due)

    def run_nested(self, process: Process) -> None:
        """Run the other processes from inside a blocking call of one, until that call is due to
        end.
        """
        tasks: Any = asyncio.tasks
        if (task := asyncio.current_task(self)) is not None:
            tasks._leave_task(self, task)
        self.suspensions += 1
        self.budget.samples += 1
        self._depth += 1
        process.suspended = True
        try:
            while not process.dead and (
                self.now < process.busy_until or process.pauses or process.waiting
            ):
                if self._stop_wanted:
                    raise ProcessGone
                self._stopping = False
                self._run_once()
        except (NothingScheduled, Livelock, OverBudget) as error:
            # The error must not propagate through the node's code, which could catch it.
            stuck = error if isinstance(error, PlancError) else None
            self.halt(stuck or Deadlock(self.now, self.tasks_of()))
            raise ProcessGone from None
        finally:
            # An outer blocking call may have become due. It resumes after this callback.
            self._stopping = self._stop_wanted or self._depth > 1
            self._depth -= 1
            process.end_suspension()
            self.activate(process)
            if task is not None:
                tasks._enter_task(self, task)

    def interrupt(self) -> None:
        """Return to the innermost `run_nested` after the current callback."""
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
        """Run one callback now, even if its process is blocked."""
        if handle.dropped:
            return
        if handle.process is not self.active:
            self.activate(handle.process)
        before, PROCESS.get = PROCESS.get, handle.process.identify
        try:
            handle.context.run(handle.call, *handle.args)
        except BaseException as error:
            self._failed(handle, error)
        finally:
            PROCESS.get = before

    def activate(self, process: Process) -> None:
        if process is not self.kernel:
            self.active = process
            if process.private_state is None:
                self.modules.leave()
            else:
                self.modules.switch(process.private_state)

    def _failed(self, handle: Callback, error: BaseException) -> None:
        """Handle a callback's exception: a node's exit, the user's Ctrl-C, or an error to log."""
        process = handle.process
        if isinstance(error, ProcessGone):
            return
        if isinstance(error, KeyboardInterrupt) or not process.is_node:
            if isinstance(error, (KeyboardInterrupt, SystemExit)):
                raise error
        elif isinstance(error, SystemExit):
            process.leave(exit_code(error))
            return
        context = {"message": f"Exception in callback {name_of(handle)}", "exception": error}
        handle.context.run(self.call_exception_handler, context)

    def set_exception_handler(self, handler: Any) -> None:
        """Set the exception handler of the calling process."""
        (PROCESS.get() or self.controller).exception_handler = handler

    def get_exception_handler(self) -> Any:
        return (PROCESS.get() or self.controller).exception_handler

    def call_exception_handler(self, context: dict[str, Any]) -> None:
        """Pass an error to the handler of the process that owns it, unless that process is dead."""
        future = context.get("task") or context.get("future")
        process = getattr(future, "process", None) or PROCESS.get() or self.controller
        if process.dead:
            return
        unretrieved = str(context.get("message")).endswith(_NEVER_RETRIEVED)
        if unretrieved and process.is_node and isinstance(future, asyncio.Task):
            self.background.note(process, future, context.get("exception"), self.now)
        else:
            self._exception_handler = process.exception_handler
            process.run(super().call_exception_handler, context)

    def halt(self, error: PlancError) -> None:
        """End the run with an error that callbacks cannot catch."""
        self.halted = self.halted or error
        self.stop()

    def refuse(self, error: NotSupported) -> None:
        """End the run at once, and refuse the scenario."""
        self.refused.append(error)
        self.halt(error)

    def _collect(self) -> None:
        """Collect reference cycles at deterministic points.

        Collection runs finalizers and clears weak references. The interpreter triggers it by
        allocation counts, which depend on everything that it did before the run.
        """
        self._next_collection = self._sequence + COLLECT_EVERY
        self._collections += 1
        gc.collect(2 if self._collections % FULL_COLLECTION_EVERY == 0 else 1)

    # BaseEventLoop requires the following methods of a selector loop.

    def _timer_handle_cancelled(self, handle: asyncio.TimerHandle) -> None:
        self.timer_cancelled()

    def _write_to_self(self) -> None:
        """Do nothing, because this loop never sleeps."""

    def _process_events(self, event_list: list[Any]) -> None:
        """Do nothing, because this loop has no selector."""


def exit_code(error: SystemExit) -> int:
    """Return the exit status that a shell would see for `sys.exit(...)`."""
    if error.code is None:
        return 0
    return error.code & 0xFF if isinstance(error.code, int) else 1

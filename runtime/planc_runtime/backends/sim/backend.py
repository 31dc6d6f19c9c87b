"""Entry point of the `sim` backend, which runs test scenarios in a deterministic, seeded
simulator.
"""

import asyncio
import importlib
import os
import sys
from collections.abc import Awaitable, Callable
from contextlib import suppress

from planc_runtime.backends.sim.budgets.watchdog import Watchdog
from planc_runtime.backends.sim.cluster_environment import SimWorld
from planc_runtime.backends.sim.halt_errors import Deadlock, NothingScheduled, ProcessGone
from planc_runtime.backends.sim.processes.code_cache import CODE_CACHE, dataclasses_compiled_once
from planc_runtime.backends.sim.processes.garbage_collection import COLLECTION_POLICY
from planc_runtime.backends.sim.processes.package_sharing_policy import is_always_shared
from planc_runtime.backends.sim.scheduling import determinism_tracing
from planc_runtime.backends.sim.scheduling.deterministic_task_hashes import silence
from planc_runtime.backends.sim.scheduling.event_loop import SimLoop
from planc_runtime.backends.sim.stdlib_patching import install
from planc_runtime.errors import NotSupported, OutOfTime, OverBudget, RunawayInterrupt
from planc_runtime.interfaces.backend import Settings, Traits, World

_ATTEMPTS = 3
"""Number of times that a deadlocked scenario is cancelled, so that its cleanup can finish."""


class SimBackend:
    name = "sim"
    traits = Traits(simulated=True, compose=False)
    _indexed_modules = 0

    def warm_up(self) -> None:
        """See `RunsInFork`."""
        CODE_CACHE.share()
        # These packages hold no observable state, so each node may find them loaded.
        for name in CODE_CACHE.wanted():
            if name not in sys.modules:
                with suppress(Exception):
                    importlib.import_module(name)
        if self._indexed_modules != len(sys.modules):
            # Installing the patches imports what they replace, and finds the references to that.
            with install():
                SimBackend._indexed_modules = len(sys.modules)

    def writes_no_files(self, package: str) -> bool:
        """See `RunsInFork`."""
        return is_always_shared(package)

    def execute[T](self, settings: Settings, main: Callable[[World], Awaitable[T]]) -> T:
        """Run `main(world)` in virtual time.

        Raises Deadlock if nothing is scheduled while `main` still waits; `main` is cancelled first
        so that it can clean up. Raises OverBudget if the nodes exceed the run's budget, and
        Livelock if the scenario itself keeps virtual time from advancing.
        """
        with install(), dataclasses_compiled_once(), COLLECTION_POLICY.manual_collection():
            return _execute(settings, main)


def _execute[T](settings: Settings, main: Callable[[World], Awaitable[T]]) -> T:
    """Create a world, run `main` in it, and dispose of it."""
    traced = os.environ.get(determinism_tracing.TRACE_VARIABLE)
    loop = (
        determinism_tracing.TracedLoop(settings.directory / determinism_tracing.TRACE_FILE)
        if traced
        else SimLoop()
    )
    world = SimWorld(settings, loop)
    sys.meta_path.insert(0, loop.modules)
    try:
        with Watchdog(loop, world.real_sockets).watching():
            return loop.controller.context.copy().run(_run, loop, world, main)
    except OverBudget:
        if refused := world.refused:
            # A service that retries an unsupported call forever has no livelock of its own.
            raise refused[0] from None
        raise
    finally:
        loop.modules.switch(None)
        loop.controller.context.copy().run(_dispose, loop, world)
        sys.meta_path.remove(loop.modules)


def _run[T](loop: SimLoop, world: SimWorld, main: Callable[[World], Awaitable[T]]) -> T:
    """Run the loop until `main` finishes. If the loop itself fails, cancel `main` and continue."""
    task = loop.create_task(_in_world(world, main), name="scenario")
    error: BaseException | None = None
    for attempt in range(_ATTEMPTS):
        try:
            result = loop.run_until_complete(task)
        except NothingScheduled:
            error = error or Deadlock(loop.now, loop.tasks_of())
        except BaseException as failure:
            interrupt = None
            if isinstance(failure, KeyboardInterrupt) and (suspicion := loop.budget.suspicion()):
                remark = f"interrupted in a suspected {suspicion.message}"
                loop.background.remarks.append(remark)
                interrupt = RunawayInterrupt(remark)
                _pause_nodes(loop)
            if task.done():
                raise error or loop.halted or interrupt or failure from None
            error = error or loop.halted or interrupt or failure
        else:
            if error is None:
                return result
            break
        if isinstance(error, (OverBudget, NotSupported)):
            _pause_nodes(loop)
        if attempt and isinstance(error, OutOfTime):
            _unwind(loop)
        else:
            task.cancel()
    assert error is not None
    raise error


def _unwind(loop: SimLoop) -> None:
    """Raise another exception in the tasks that have caught their cancellation."""
    for each in loop.tasks_of():
        awaited = getattr(each, "_fut_waiter", None)
        is_innermost = not isinstance(awaited, asyncio.Task)
        if each.cancelling() and is_innermost and awaited and not awaited.done():
            awaited.set_exception(ProcessGone())


def _pause_nodes(loop: SimLoop) -> None:
    """Pause runaway nodes, which would otherwise keep the scenario from cleaning up."""
    for process in loop.processes:
        if process.is_node:
            process.pause()


async def _in_world[T](world: SimWorld, main: Callable[[World], Awaitable[T]]) -> T:
    try:
        return await main(world)
    finally:
        await world.close()
        await _cancel_rest(world.loop)


async def _cancel_rest(loop: SimLoop) -> None:
    """Cancel what the scenario left running, as asyncio.run does."""
    remaining = [task for task in loop.tasks_of() if task is not asyncio.current_task()]
    for task in remaining:
        task.cancel()
    await asyncio.gather(*remaining, return_exceptions=True)


def _dispose(loop: SimLoop, world: SimWorld) -> None:
    for task in loop.tasks_of():
        silence(task)
    loop.close()
    world.dispose_leftovers()

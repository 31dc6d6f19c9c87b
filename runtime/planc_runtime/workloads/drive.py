"""Driver of one workload run, which connects its generator, its scheduler and its clients."""

import asyncio
import gc
import math
import random
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator, Sequence
from contextlib import asynccontextmanager
from contextvars import Context
from typing import Any

from planc_runtime.history.history import History
from planc_runtime.interfaces.client import Connection, FailsBack
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.fault_state import FaultReader
from planc_runtime.workloads.load_client import Client, LoadContext, LoadStats, Scheduler
from planc_runtime.workloads.operation_generator import OperationGenerator
from planc_runtime.workloads.schedulers import ClosedLoop, OpenLoop
from planc_runtime.workloads.spec import LoadSpec
lazy from planc_runtime.workloads.client_ramp import RampedLoop


class Sender:
    """Factory of the parts of a load. This one sends the load as it is declared."""

    def generator(
        self,
        spec: LoadSpec,
        rng: random.Random,
        values: Iterator[int],
        clock: Callable[[], float],
        faults: FaultReader | None,
        total: float,
    ) -> OperationGenerator:
        return OperationGenerator(spec, rng, values, clock, faults, total)

    def scheduler(self, run: LoadContext, faults: FaultReader | None) -> Scheduler:
        if run.spec.rate is not None:
            return OpenLoop(run)
        return ClosedLoop(run) if run.spec.client_ramp is None else RampedLoop(run)

    client: type[Client] = Client


AS_DECLARED = Sender()


async def drive(
    spec: LoadSpec,
    connections: Sequence[Connection],
    hosts: Sequence[Context],
    *,
    history: History,
    clock: Callable[[], float],
    rng: random.Random,
    values: Iterator[int],
    processes: Iterator[int],
    seconds: float | None,
    until: asyncio.Future[float] | None = None,
    failbacks: Sequence[FailsBack | None] = (),
    sender: Sender = AS_DECLARED,
    faults: FaultReader | None = None,
    beside: Callable[[LoadContext], Coroutine[Any, Any, None]] | None = None,
) -> LoadStats:
    """Run a workload for a number of seconds or until its operation limit, and return its counters.

    It ends early when `until` completes; that future's result is the end time on `clock`.
    `connections`, `hosts` and any `failbacks` have one entry per client, whose operations run in
    the context of its host. `values` and `processes` are counters that all workloads of a
    scenario share. Operations in flight at the end are awaited until they complete or time out.
    `beside` may send further operations from the same generator, and must end with the load.
    """
    load = LoadStats(spec.name)
    async with _gc_frozen(), asyncio.TaskGroup() as tasks:
        done = asyncio.get_running_loop().create_future()
        arguments = sender.generator(spec, rng, values, clock, faults, spec.operations_in(seconds))
        run = LoadContext(spec, history.columns, clock, arguments, processes, load, tasks, done)
        scheduler = sender.scheduler(run, faults)
        placements = zip(connections, hosts, failbacks or [None] * len(hosts), strict=True)
        clients = [sender.client(run, scheduler, *each) for each in placements]
        began = clock()
        scheduler.begin(clients, math.inf if seconds is None else began + seconds)
        if beside is not None:
            tasks.create_task(beside(run))
        if until is not None:
            until.add_done_callback(lambda _: scheduler.stop())
        try:
            if spec.rate is not None:
                pace = scheduler.pace(spec.rate, began, seconds)
                await (pace if until is None else _run_until(until, pace))
            await done
        finally:
            done.cancel()
    load.outcomes[Outcome.OK] = sum(client.served_ok for client in clients)
    load.seconds = seconds if seconds is not None else clock() - began
    if until is not None and until.done() and not until.cancelled():
        load.seconds = max(0.0, until.result() - began)
    if spec.rate is None:
        load.offered = load.sent
    return load


@asynccontextmanager
async def _gc_frozen() -> AsyncIterator[None]:
    """Exclude existing objects from garbage collection during a workload.

    Scanning them takes about ten milliseconds, during which nothing is sent.
    """
    if not gc.isenabled():
        yield
        return
    gc.freeze()
    try:
        yield
    finally:
        gc.unfreeze()


async def _run_until(over: asyncio.Future[float], work: Coroutine[Any, Any, None]) -> None:
    """Do something until it is done or over."""
    task = asyncio.ensure_future(work)
    try:
        await asyncio.wait((task, over), return_when=asyncio.FIRST_COMPLETED)
    finally:
        if not task.done():
            task.cancel()
            await asyncio.wait((task,))
    if not task.cancelled():
        task.result()

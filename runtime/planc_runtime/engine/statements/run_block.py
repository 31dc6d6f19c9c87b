"""Execution of `run` and `over` blocks, which drive load and inject faults concurrently.

The statements of a block are collected while the scenario body passes through it, and they start
when the body leaves it. The block heals its faults however it ends.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import AsyncIterator, Coroutine, Sequence
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.conditions import InvariantMonitor, becomes_true
from planc_runtime.engine.inputs.workload_values import remarks, values_for
from planc_runtime.engine.loads.runner import drive_workload
from planc_runtime.engine.nodes.templates import number
from planc_runtime.engine.stage import BlockRecord
from planc_runtime.engine.startup.cluster_launcher import first_error
from planc_runtime.engine.waits import not_in_time
from planc_runtime.errors import PlancError
from planc_runtime.faults.active import uninterruptible
from planc_runtime.faults.injector import FaultInjector
from planc_runtime.faults.pending_statements import Entry
from planc_runtime.plan.actions import Action
from planc_runtime.plan.entities import Workload
from planc_runtime.plan.limit_checks import check_limit
from planc_runtime.plan.location import SourceLocation, caller_location
from planc_runtime.workloads import LoadStats
from planc_vocabulary import limits

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage


class Block:
    """The `Timeline` that a scenario body sees inside a block."""

    def __init__(self, stage: Stage) -> None:
        self._stage = stage
        self._planned: list[tuple[float, tuple[Action, ...]]] = []
        self._conditions: list[tuple[Any, bool, SourceLocation]] = []

    def at(self, seconds: Any, *actions: Action) -> None:
        self._planned.append((number(seconds, self._stage.scope()), actions))

    def do(self, *actions: Action) -> None:
        self._planned.append((0.0, actions))

    def always(self, condition: Any) -> None:
        self._conditions.append((condition, True, caller_location()))

    def never(self, condition: Any) -> None:
        self._conditions.append((condition, False, caller_location()))

    async def carry_out(
        self, workloads: Sequence[Workload], seconds: float | None, rate: Any, until: Any = None
    ) -> None:
        """Drive the load, inject the faults and monitor the invariants, then heal the faults.

        With `until`, the block ends when that condition holds, and raises an error if it never
        does.
        """
        stage = self._stage
        made = {w: await values_for(w, stage, seconds, rate) for w in workloads}
        begun = len(stage.history)
        monitors = [
            InvariantMonitor(c, wanted, stage, location) for c, wanted, location in self._conditions
        ]
        running = BlockTasks(stage, stage.world.now() + (math.inf if seconds is None else seconds))
        stage.workloads += workloads
        reached = None if until is None else asyncio.get_running_loop().create_future()
        missed: PlancError | None = None
        record = BlockRecord(stage.world.now(), 0.0, [], driven=bool(workloads))
        try:
            async with asyncio.TaskGroup() as group:
                running.group = group
                for monitor in monitors:
                    running.spawn(monitor.watch())
                for begin, actions in self._planned:
                    entries = [running.performer.plan(action) for action in actions]
                    running.spawn(running.at(begin, actions, entries))
                loads = [
                    group.create_task(
                        drive_workload(
                            w, stage, seconds=seconds, rate=rate, until=reached, generated=made[w]
                        )
                    )
                    for w in workloads
                ]
                if reached is None:
                    await self._until_over(running, loads, seconds)
                else:
                    missed = await self._until_true(until, seconds or 0.0, reached)
                record.end = stage.world.now()
                for monitor in monitors:
                    await monitor.once()
                self._cut_off(running.performer, record, early=until is not None)
                running.stop()
                # Operations that are still in flight complete against a healed system.
                await uninterruptible(running.performer.heal_opened())
            record.loads = [task.result() for task in loads]
        except BaseExceptionGroup as troubles:
            raise first_error(troubles) from None
        finally:
            record.end = record.end or stage.world.now()
            stage.blocks.append(record)
            stage.history.merge(stage.apart)
            stage.apart.clear()
            for workload in filter(made.get, workloads):
                stage.summary.remarks += remarks(workload, stage.history.operations[begun:])
            for monitor in monitors:
                monitor.judge()
            await uninterruptible(running.performer.heal_opened())
        if missed is not None:
            raise missed

    def _cut_off(self, performer: FaultInjector, record: BlockRecord, *, early: bool) -> None:
        """Report the statements that the end of the block leaves unexecuted."""
        entries = performer.entries
        if early:
            advice = "move it earlier, or use `run ... for` with a fixed duration"
            # Other blocks state their own length, and so how long their faults can last.
            entries = [*entries, *performer.durations]
        else:
            advice = "move it earlier, or make the block longer"
        ended = f"its block ended after {round(record.end - record.start, 2):g} s"
        self._stage.agenda.cut_off(entries, ended, advice)

    async def _until_true(
        self, condition: Any, seconds: float, reached: asyncio.Future[float]
    ) -> PlancError | None:
        """Wait until a condition holds and stop the load. Return the error if it never holds."""
        stage = self._stage
        since = stage.world.now()
        after, last = await becomes_true(condition, seconds, stage, since)
        if after is None:
            return not_in_time(last, seconds, since, stage)
        reached.set_result(stage.world.now())
        return None

    async def _until_over(
        self, running: BlockTasks, loads: Sequence[asyncio.Task[LoadStats]], seconds: float | None
    ) -> None:
        """Wait for the duration, or without one until the load and the statements have finished."""
        if seconds is not None:
            await asyncio.sleep(seconds)
            return
        await running.planned_done(self._planned)
        if loads:
            await asyncio.wait(loads)


class BlockTasks:
    """The tasks of a running block."""

    def __init__(self, stage: Stage, until: float) -> None:
        self._stage = stage
        self._tasks: dict[asyncio.Task[None], None] = {}
        # A dict keeps the order of cancellation deterministic, which a set would not.
        self._done = 0
        self._progress = asyncio.Event()
        self.group: asyncio.TaskGroup | None = None
        self.performer: FaultInjector = stage.performer(self.spawn, until)

    def spawn(self, work: Coroutine[Any, Any, None]) -> None:
        assert self.group is not None
        task = self.group.create_task(work)
        self._tasks[task] = None
        task.add_done_callback(lambda done: self._tasks.pop(done, None))

    async def at(self, begin: float, actions: Sequence[Action], entries: Sequence[Entry]) -> None:
        await asyncio.sleep(begin)
        for action, entry in zip(actions, entries, strict=True):
            self._stage.tell("step", **_step(action, self._stage))
            await self.performer.perform(action, entry)
        self._done += 1
        self._progress.set()

    async def planned_done(self, planned: Sequence[object]) -> None:
        while self._done < len(planned):
            self._progress.clear()
            await self._progress.wait()

    def stop(self) -> None:
        for task in list(self._tasks):
            task.cancel()


def _step(action: Action, stage: Stage) -> dict[str, str]:
    line = stage.line(action.location)
    return {"line": str(line), "text": action.describe()}


@asynccontextmanager
async def block(
    stage: Stage, workloads: Sequence[Workload], seconds: Any, rate: Any, until: Any = None
) -> AsyncIterator[Block]:
    """Collect the statements of a block, then execute them."""
    collected = Block(stage)
    yield collected
    # `--stretch` lengthens the block, but it scales neither `at` times nor `until` deadlines.
    stretch = stage.options.stretch if until is None else 1.0
    length = None if seconds is None else number(seconds, stage.scope()) * stretch
    check_limit(limits.DURATION if until is None else limits.TIME_BOUND, length or 0.0)
    await collected.carry_out(workloads, length, rate, until)

"""Execution of `run` and `over` blocks, which drive load and inject faults concurrently.

The statements of a block are collected while the scenario body passes through it, and they start
when the body leaves it. The block heals its faults however it ends.
"""

import asyncio
import math
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.inputs.workload_values import WorkloadValues, remarks
from planc_runtime.engine.loads.load_planner import LoadOrder
from planc_runtime.engine.loads.operation_proof import OperationProof
from planc_runtime.engine.loads.runner import LoadRunner
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import BlockRecord, RunPhases
from planc_runtime.engine.statements.control_flow import ControlFlow
from planc_runtime.engine.statements.early_checks import PLACE, EarlyChecks, Place
from planc_runtime.engine.task_groups import first_error
from planc_runtime.engine.temporal_condition_evaluator import Conditions, InvariantMonitor
from planc_runtime.errors import PlancError, StepFailed
from planc_runtime.faults.active_fault_registry import INSTANT_FAULTS, ActiveFaults, uninterruptible
from planc_runtime.faults.injector import FaultInjector, InjectorFactory, is_triggered
from planc_runtime.faults.interfaces import Upgrades
from planc_runtime.faults.statement_completion_tracker import SLACK, StatementOccurrence
from planc_runtime.plan.declarations.entities import Suite, Workload
from planc_runtime.plan.location import MarkedLocation, SourceLocation, caller_location, marked
from planc_runtime.plan.statements.actions import Action, At, Fault
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_runtime.results.progress_messages import Phase
from planc_runtime.workloads import LoadStats
from planc_vocabulary import limits
from planc_vocabulary.faults import FAULTS
from planc_vocabulary.measures import MEASURES

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.shards.lookups import Lookups
    from planc_runtime.interfaces.suites import RunsSuite


class Block:
    """The `Timeline` that a scenario body sees inside a block."""

    def __init__(self, context: EvalContext) -> None:
        self._context = context
        self.planned: list[tuple[float, tuple[Action, ...]]] = []
        self.places: list[Place] = []
        """One for each entry of `planned`."""
        self.at_lines: dict[Place, SourceLocation] = {}
        self.conditions: list[tuple[Any, bool, SourceLocation]] = []

    def at(self, seconds: Any, *actions: Action) -> None:
        self._add(number(seconds, self._context.scope()), actions, has_at=True)
        self.at_lines[self.places[-1]] = caller_location()

    def do(self, *actions: Action) -> None:
        self._add(0.0, actions, has_at=False)

    def _add(self, begin: float, actions: tuple[Action, ...], *, has_at: bool) -> None:
        are_faults = all(isinstance(each, Fault) and not is_triggered(each) for each in actions)
        self.places.append(Place(len(self.planned), has_at, is_immediate=are_faults and not begin))
        self.planned.append((begin, actions))

    def always(self, condition: Any, *, xfail: str = "") -> None:
        self.conditions.append((condition, True, marked(caller_location(), xfail)))

    def never(self, condition: Any, *, xfail: str = "") -> None:
        self.conditions.append((condition, False, marked(caller_location(), xfail)))


class BlockTasks:
    """The tasks of a running block."""

    def __init__(
        self,
        recorder: Recorder,
        injectors: InjectorFactory,
        until: float,
        invariants: list[InvariantMonitor],
        elapsed: Callable[[], float],
        early_checks: EarlyChecks,
    ) -> None:
        self._early_checks = early_checks
        self._invariants = invariants
        self._elapsed = elapsed
        self._scheduled = 0
        """The `at` statements that loops and branches have added since the block began."""
        self._recorder = recorder
        self._injectors = injectors
        self._tasks: dict[asyncio.Task[None], None] = {}
        # A dict keeps the order of cancellation deterministic, which a set would not.
        self._monitors: set[asyncio.Task[None]] = set()
        self._done = 0
        self.was_interrupted = False
        self._progress = asyncio.Event()
        self.group: asyncio.TaskGroup | None = None
        self.injector: FaultInjector = self._injectors(self.spawn, until)

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        assert self.group is not None
        task = self.group.create_task(work)
        self._tasks[task] = None
        task.add_done_callback(lambda done: self._tasks.pop(done, None))
        return task

    async def at(
        self,
        begin: float,
        actions: Sequence[Action],
        entries: Sequence[StatementOccurrence],
        place: Place | None,
        at_line: SourceLocation | None,
    ) -> None:
        await self.injector.wait_before(actions, begin)
        self._recorder.note_due(at_line)
        outer = PLACE.get()
        PLACE.set(place)
        try:
            for action, entry in zip(actions, entries, strict=True):
                self._recorder.emit_step(action.location, action.describe())
                await self.injector.perform(action, entry)
        except (StepFailed, Missing) as error:
            if not self._recorder.config.strategy.gives_up_failed_actions:
                raise
            self.was_interrupted = True
            self._recorder.remark(f"an action was given up: {error.message}")
        finally:
            PLACE.set(outer)
        self._done += 1
        self._progress.set()

    def start(
        self,
        begin: float,
        actions: Sequence[Action],
        place: Place | None,
        at_line: SourceLocation | None,
    ) -> None:
        """Execute some actions after `begin` seconds, beside the other statements."""
        entries = [self.injector.plan(action) for action in actions]
        self.injector.branch(self.spawn, self.at(begin, actions, entries, place, at_line), *actions)

    def schedule(self, offset: float, statement: At) -> None:
        elapsed, text = self._elapsed(), f"at {offset:g}s"
        if elapsed > offset + SLACK:
            reason = (
                f"`{text}` was reached only after {elapsed:.3g} s; "
                "move it before the lines of its block that take time"
            )
            self._recorder.pending.omit(statement.location, text, reason)
        self._scheduled += 1
        if (place := PLACE.get()) is not None:
            place = Place(place.line, has_at=True, nested_at=self._scheduled)
        self.start(max(0.0, offset - elapsed), statement.actions, place, statement.location)

    def note_check(self, location: SourceLocation | None, first_result: int, now: float) -> None:
        self._early_checks.note_check(location, first_result, self._scheduled, now)

    async def add_invariant(self, monitor: InvariantMonitor) -> None:
        """Watch a condition from now until the block ends."""
        await monitor.prepare()
        self._invariants.append(monitor)
        self.watch(monitor.watch())
        # The monitor must see the state before the next statement changes it.
        await asyncio.sleep(0)

    async def planned_done(self, planned: Sequence[object]) -> None:
        while self._done < len(planned) + self._scheduled:
            self._progress.clear()
            await self._progress.wait()

    def watch(self, monitor: Coroutine[Any, Any, None]) -> None:
        """Spawn a task that ends only with the block."""
        self._monitors.add(self.spawn(monitor))

    async def finish(self) -> None:
        """Wait for the statements, and for the durations of their faults."""
        while busy := [each for each in self._tasks if each not in self._monitors]:
            await asyncio.wait(busy)

    def stop(self) -> None:
        for task in list(self._tasks):
            task.cancel()


def _only_arms(planned: tuple[float, Sequence[Action]]) -> bool:
    begin, actions = planned
    return begin == 0 and all(map(is_triggered, actions)) and bool(actions)


def _only_injects(planned: tuple[float, Sequence[Action]]) -> bool:
    begin, actions = planned
    return begin == 0 and all(map(_outlasts_statement, actions))


def _outlasts_statement(action: Action) -> bool:
    """An upgrade or a cut would be over before the load starts."""
    if not isinstance(action, Fault):
        return False
    fault = FAULTS[action.kind]
    is_over = fault.ends_itself or not (fault.lasts or action.kind in INSTANT_FAULTS)
    return is_triggered(action) or not is_over


@dataclass(eq=False, repr=False)
class BlockRunner:
    """Runner of `run` and `over` blocks."""

    config: ScenarioConfig
    context: EvalContext
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    conditions: Conditions
    flow: ControlFlow
    injectors: InjectorFactory
    load_runner: LoadRunner
    proof: OperationProof
    workload_values: WorkloadValues
    upgrades: Upgrades
    open_suite: Callable[[Suite], Awaitable[RunsSuite]]
    conclude_suite: Callable[[RunsSuite], Awaitable[None]]
    read_counters: Callable[[], Awaitable[None]]
    lookups: Callable[[], Lookups]

    def __post_init__(self) -> None:
        self.suites: dict[Suite, RunsSuite] = {}

    @asynccontextmanager
    async def block(
        self,
        loads: Sequence[Workload | Suite],
        seconds: Any,
        rate: Any,
        until: Any = None,
        location: SourceLocation | None = None,
    ) -> AsyncIterator[Block]:
        """Collect the statements of a block, then execute them."""
        collected = Block(self.context)
        yield collected
        await self.flow.steps.claims.settle()
        targets = [each.nodes for each in loads if isinstance(each, Workload)]
        await self.context.prepare(seconds, rate, targets)
        # `--stretch` lengthens the block, but it scales neither `at` times nor `until` deadlines.
        stretch = self.config.options.stretch if until is None else 1.0
        length = None if seconds is None else number(seconds, self.context.scope()) * stretch
        check_limit(limits.DURATION if until is None else limits.TIME_BOUND, length or 0.0)
        self.context.allow_time(length or 0.0)
        workloads, suites = [each for each in loads if isinstance(each, Workload)], []
        for each in dict.fromkeys(each for each in loads if isinstance(each, Suite)):
            runner = self.suites[each] = self.suites.get(each) or await self.open_suite(each)
            if isinstance(runner.location, MarkedLocation):
                runner.has_failed = False  # A known bug must not turn off the checks of this run.
            runner.location = location
            await runner.prepare(is_load=length is not None, has_statements=bool(collected.planned))
            suites.append(runner)
        await self.read_counters()
        began, first = self.context.now(), len(self.oplog.history)
        async with self.load_runner.subscribed(workloads):
            await self.execute(collected, workloads, length, rate, until, suites)
        await self.proof.after_block()
        await self._learn_shards_of_outages(first)
        self.load_runner.check_flows(workloads, began)
        for runner in suites:
            await self.conclude_suite(runner)

    async def _keys_of_shards(self, workload: Workload, place: int) -> Sequence[int]:
        reserved = self.load_runner.reserved_keys
        if not (self.load_runner.topology.may_be_sharded and reserved.reserves(workload)):
            return ()
        first = reserved.first_of_run(workload, len(self.phases.workloads) + place)
        prefix = reserved.key_prefix(workload)
        return await self.lookups().numbers_for_each_shard(workload.on.name, prefix, first)

    async def _learn_shards_of_outages(self, first_operation: int) -> None:
        measures = (MEASURES[each] for each in self.config.declaration.facts.measures)
        if self.load_runner.topology.may_be_sharded and any(each.of_outages for each in measures):
            await self.lookups().for_outages(self.oplog.history.operations[first_operation:])

    async def execute(
        self,
        block: Block,
        workloads: Sequence[Workload],
        seconds: float | None,
        rate: Any,
        until: Any = None,
        suites: Sequence[RunsSuite] = (),
    ) -> None:
        """Drive the load, inject the faults and monitor the invariants, then heal the faults.

        With `until`, the block ends when that condition holds, and raises an error if it never
        does.
        """
        values = {
            w: await self.workload_values.values_for(w, seconds, rate, place)
            for place, w in enumerate(workloads)
        }
        of_shards = {w: await self._keys_of_shards(w, place) for place, w in enumerate(workloads)}
        await self.upgrades.prepare([*actions for _, actions in block.planned])
        first_operation = len(self.oplog.history)
        monitors = [self.conditions.monitor(*each) for each in block.conditions]
        for monitor in monitors:
            await monitor.prepare()
        early_checks = EarlyChecks(self.recorder)
        running = BlockTasks(
            self.recorder,
            self.injectors,
            self.context.now() + (math.inf if seconds is None else seconds),
            monitors,
            lambda: self.context.now() - record.start,
            early_checks,
        )
        self.phases.workloads += workloads
        # Without a duration, a workload that has no end of its own ends with the rest of the block.
        endless = [each for each in workloads if seconds is None and each.operations is None]
        stopped = endless if until is None else workloads
        reached = asyncio.get_running_loop().create_future()
        timeout_error: PlancError | None = None
        record = BlockRecord(self.context.now(), 0.0, [], driven=bool(workloads))
        self.phases.open_block = record
        self.phases.load_since = record.start if workloads else None
        if workloads or suites:
            self.recorder.show_phase(Phase.LOAD)
        self.phases.is_in_block, self.flow.timeline = True, running
        self.faults.listeners.append(early_checks.note_fault)
        try:
            async with asyncio.TaskGroup() as group:
                running.group = group

                def drive(start: asyncio.Barrier | None) -> list[asyncio.Task[LoadStats]]:
                    run, ends = self.load_runner.drive_workload, dict.fromkeys(stopped, reached)
                    order = partial(
                        LoadOrder, seconds=seconds, rate=rate, is_alone=len(workloads) == 1
                    )
                    orders = (
                        order(
                            generated=values[w],
                            may_end_early=w in ends,
                            keys_of_shards=of_shards[w],
                        )
                        for w in workloads
                    )
                    return [
                        group.create_task(run(w, each, until=ends.get(w), start=start))
                        for w, each in zip(workloads, orders, strict=True)
                    ]

                # A trigger must not miss the first operation of the load, and a suite that runs
                # once must not get ahead of its faults.
                is_early = _only_injects if suites and seconds is None else _only_arms
                if suites:
                    running.injector.load_start = asyncio.get_running_loop().create_future()
                placed = list(zip(block.planned, block.places, strict=True))
                for (begin, actions), place in placed:
                    if is_early((begin, actions)):
                        entries = list(map(running.injector.plan, actions))
                        await running.at(begin, actions, entries, place, block.at_lines.get(place))
                ended = asyncio.Event()
                commands = [group.create_task(each.drive(ended)) for each in suites]
                unwatched = monitors
                if (load_start := running.injector.load_start) is not None:
                    # A test tool can take seconds to send its first request.
                    unwatched = []
                    for monitor in monitors:
                        running.watch(monitor.watch())
                    for each in suites:
                        await each.started.wait()
                    load_start.set_result(self.context.now())
                    if seconds is not None:
                        record.start = load_start.result()
                        running.injector.end_at(record.start + seconds)
                loads = []
                if any(self.config.is_aimed or self._starts_slowly(each) for each in workloads):
                    # No fault may come before the load.
                    loads = drive(start := asyncio.Barrier(len(workloads) + 1))
                    self.phases.load_since = None
                    await start.wait()
                    record.start = self.phases.load_since = self.context.now()
                    length = math.inf if seconds is None else seconds
                    running.injector.end_at(record.start + length)
                for monitor in unwatched:
                    running.watch(monitor.watch())
                for (begin, actions), place in placed:
                    if not is_early((begin, actions)):
                        running.start(begin, actions, place, block.at_lines.get(place))
                loads = loads or drive(None)
                if workloads and self.proof.watches(block.planned):
                    running.watch(self.proof.watch())
                if until is None:
                    ending = [e for w, e in zip(workloads, loads, strict=True) if w not in endless]
                    await self._wait_for_end(block, running, [*ending, *commands], seconds)
                    if endless:
                        await running.finish()
                        reached.set_result(self.context.now())
                else:
                    timeout_error = await self._until_true(until, seconds or 0.0, reached)
                ended.set()
                record.end, self.phases.load_since = self.context.now(), None
                span = (record.start, record.end) if workloads else None
                outer = [monitor for monitor, _ in self.flow.invariants] if span else []
                for monitor in monitors:
                    await monitor.finish(span)
                for monitor in outer:
                    await monitor.look_at_load(span)
                if not running.was_interrupted:
                    self._cut_off(running.injector, record, early=until is not None)
                running.stop()
                # Operations that are still in flight complete against a healed system.
                await uninterruptible(running.injector.heal_injected())
            record.loads = [task.result() for task in loads]
            if span is not None:
                for monitor in (*monitors, *outer):
                    await monitor.look_at_late_responses(span)
        except BaseExceptionGroup as errors:
            raise first_error(errors) from None
        finally:
            record.end = record.end or self.context.now()
            self.phases.load_since, self.phases.is_in_block = None, False
            self.flow.timeline = self.phases.open_block = None
            self.faults.listeners.remove(early_checks.note_fault)
            early_checks.record_early_ones(self.context.now())
            self.phases.blocks.append(record)
            self.recorder.show_phase(Phase.STEP)
            self.oplog.history.merge(self.oplog.unmerged)
            self.oplog.unmerged.clear()
            self.oplog.forked.clear()
            for workload in filter(values.get, workloads):
                sent = self.oplog.history.operations[first_operation:]
                self.recorder.remark(*remarks(workload, sent))
            for monitor in monitors:
                monitor.record_verdict()
            await uninterruptible(running.injector.heal_injected())
        if timeout_error is not None:
            raise timeout_error

    def _starts_slowly(self, workload: Workload) -> bool:
        """Programs can take seconds to start, and so can the password hashes of logins."""
        return workload.client.token is not None or workload.client.program is not None

    def _cut_off(self, injector: FaultInjector, record: BlockRecord, *, early: bool) -> None:
        """Report the statements that the end of the block leaves unexecuted."""
        entries = injector.entries
        if early:
            advice = "move it earlier, or use `run ... for` with a fixed duration"
            # Other blocks state their own length, and so how long their faults can last.
            entries = [*entries, *injector.durations]
        else:
            advice = "move it earlier, or make the block longer"
        ended = f"its block ended after {round(record.end - record.start, 2):g} s"
        self.recorder.pending.cut_off(entries, ended, advice)

    async def _until_true(
        self, condition: Any, seconds: float, reached: asyncio.Future[float]
    ) -> PlancError | None:
        """Wait until a condition holds and stop the load. Return the error if it never holds."""
        since = self.context.now()
        after, last, dead = await self.conditions.unless_in_vain(condition, seconds, since)
        if after is not None or dead:
            reached.set_result(self.context.now())
        return self.conditions.load_expired(last, seconds, since, dead) if after is None else None

    async def _wait_for_end(
        self,
        block: Block,
        running: BlockTasks,
        loads: Sequence[asyncio.Task[Any]],
        seconds: float | None,
    ) -> None:
        """Wait for the duration, or without one until the load and the statements have finished."""
        if seconds is not None:
            await asyncio.sleep(seconds)
            return
        await running.planned_done(block.planned)
        if loads:
            await asyncio.wait(loads)
        await running.injector.finish_armed()

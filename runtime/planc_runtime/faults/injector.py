"""The fault injector (Jepsen's nemesis), which executes faults and the actions that combine
them.
"""

import asyncio
import math
from collections import Counter
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from contextvars import ContextVar
from functools import partial
from random import Random
from typing import Any, Protocol

from planc_runtime.backend_support.fault_handles import CallbackHandle
from planc_runtime.errors import Inconclusive, PlancError, StepFailed
from planc_runtime.faults.active_fault_registry import (
    DEADLINES,
    DECLARED_FAULT,
    ActiveFault,
    ActiveFaults,
    uninterruptible,
)
from planc_runtime.faults.armed_faults import ArmedFault
from planc_runtime.faults.fault_division import division_of
from planc_runtime.faults.fault_kind_dispatch import apply_fault
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.faults.hook_faults import has_no_undo
from planc_runtime.faults.interfaces import Evaluator, FaultTopology, Statements, Turns, Upgrades
from planc_runtime.faults.process_faults import UP, on_each, start
from planc_runtime.faults.statement_completion_tracker import (
    PendingStatements,
    StatementOccurrence,
    lasted_enough,
)
from planc_runtime.faults.target_resolver import (
    Targets,
    check_counts,
    is_rolling,
    resolve_nodes,
    resolve_targets,
    seconds_of,
    targets_of,
    turn_of,
)
from planc_runtime.interfaces.backend import FaultHandle
from planc_runtime.interfaces.fault_evidence import installed
from planc_runtime.interfaces.targets import ManagesPods
from planc_runtime.plan.expressions.expr import Expr, NamedValue, let, value_of
from planc_runtime.plan.statements.actions import (
    Action,
    At,
    Fault,
    ForEach,
    Heal,
    Pick,
    Repeat,
    RepeatEvery,
    RepeatUntil,
    Sequence_,
    Step,
    Together,
    When,
    Within,
)
from planc_runtime.plan.statements.expectations import drawn
from planc_runtime.plan.statements.fault_formatting import applied_text
from planc_runtime.plan.statements.upgrades import Upgrade
from planc_runtime.plan.statements.variables import Assignment, ScopedBlock
from planc_runtime.plan.values.ambiguous_names import stable_text
from planc_runtime.plan.values.evaluation_errors import Missing, NotNodes, WrongItems
from planc_runtime.plan.values.nodeset import FilteredOut
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_vocabulary import limits
from planc_vocabulary.faults import (
    FAULTS,
    FREEZING,
    HEALED_BY_START,
    HEALING_FAULTS,
    POD_FAULTS,
    SELF_HEALING,
    STARTING_FAULTS,
    affects_mocks,
)
lazy from planc_runtime.faults.pod_faults import with_colocated
lazy from planc_runtime.plan.expressions.loop_items import require_step_parts
lazy from planc_runtime.plan.statements.rules import picked, repetitions

Spawn = Callable[[Coroutine[Any, Any, None]], asyncio.Task[None]]

_LATER_ROUND: ContextVar[bool] = ContextVar("planc_later_round", default=False)
"""True once `repeat every` has finished a round. Its last round is always cut off by the block."""
_IS_CONCURRENT: ContextVar[bool] = ContextVar("planc_is_concurrent", default=False)
"""True for the statements of `together`."""

Approach = Callable[[float, Sequence[Action]], Awaitable[None]]
"""Waits some seconds for some actions."""


class FaultInjector:
    """Executor of actions.

    Inside a block, `spawn` runs a lasting fault in the background while the next statement starts.
    Without `spawn`, a statement blocks for its duration. `until` is the end of the block on the
    world's clock, after which nothing is repeated.
    """

    def __init__(
        self,
        topology: FaultTopology,
        context: Evaluator,
        pending: PendingStatements,
        faults: ActiveFaults,
        occurrences: Counter[str],
        statements: Statements,
        on_injected: Callable[[ActiveFault], Awaitable[None]],
        upgrades: Upgrades,
        turns: Turns,
        spawn: Spawn | None = None,
        until: float = math.inf,
        before_fault: Sequence[Callable[[Fault], Awaitable[None]]] = (),
        approach: Approach | None = None,
    ):
        self._approach = approach
        self._before_fault = before_fault
        self._topology = topology
        self._context = context
        self._pending = pending
        self._statements = statements
        self._on_injected = on_injected
        self._upgrades = upgrades
        self._turns = turns
        self._faults = faults
        self._occurrences = occurrences
        self._spawn = spawn
        self.end_at(until)
        self._last_action_end = context.now()
        self.injected: list[ActiveFault] = []
        self.armed: list[ArmedFault] = []
        self.entries: list[StatementOccurrence] = []
        """The statements that became due here. The block reports those that it cuts off."""
        self.durations: list[StatementOccurrence] = []
        """The faults that are to last for a stated time."""
        self.load_start: asyncio.Future[float] | None = None
        """The time before which no duration counts, if faults precede a load that starts slowly."""

    @property
    def _is_alone(self) -> bool:
        """Whether no other statement runs beside the current one, as in a scenario's own lines."""
        return self._spawn is None and not _IS_CONCURRENT.get()

    def end_at(self, until: float) -> None:
        """Set the end of the block."""
        self._until = until - 1e-6  # The margin absorbs rounding errors in sums of periods.

    def plan(self, action: Action) -> StatementOccurrence:
        """Register an action as pending."""
        entry = self._pending.add(action.location, action.describe(), once=_LATER_ROUND.get())
        entry.harmless = partial(self._is_redundant, action)
        if self._spawn is not None:
            self.entries.append(entry)
        return entry

    async def wait_before(self, actions: Sequence[Action], seconds: float) -> None:
        """Wait until some actions are due. The load may prepare to be interrupted by the first."""
        if self._approach is None:
            await asyncio.sleep(seconds)
        else:
            await self._approach(seconds, actions)

    async def perform(self, action: Action, entry: StatementOccurrence | None = None) -> None:
        """Execute an action. Raises NotSupported and the errors of its steps."""
        await _with_location(action, self._perform(action, entry or self.plan(action)))
        self._last_action_end = self._context.now()

    async def _refresh_targets(self, action: Fault | Heal) -> None:
        """On a timeline, a needless poll would let the requests finish that a fault should meet."""
        since = math.inf if self._spawn is None else self._last_action_end
        await self._context.refresh(action, since=since)
        await self._context.fetch(action)

    async def _perform(self, action: Action, entry: StatementOccurrence) -> None:
        complete = partial(self._pending.complete, entry)
        if isinstance(action, Heal) or (
            isinstance(action, Fault) and action.kind in HEALING_FAULTS
        ):
            for delay in self._faults.before_ending_statement:
                await delay()
        match action:
            case Fault():
                await self._refresh_targets(action)
                await self._fault(action, entry)
            case Heal():
                await self._refresh_targets(action)
                await self._heal(action)
                complete()
            case Step():
                await self._step(action, entry)
                complete()
            case Assignment():
                await self._statements.assign(action)
                complete()
            case At():
                await self._statements.schedule(action)
                complete()
            case ScopedBlock():
                given = await self._statements.values.arguments(action.arguments, action.location)
                complete()
                await self.perform(action.build(*given))
            case RepeatUntil(condition=goal, within=within):
                async for done in self._statements.rounds_until(goal, within, action.location):
                    entry.progress = f"it was in iteration {done + 1}"
                    await self._run_in_sequence(action.actions)
                # The rounds themselves record whether the body has run.
                self._pending.discard(entry)
            case Within():
                entry.progress = "it had begun, but not finished"
                async with self._statements.within(
                    action.seconds, action.location, is_alone=self._is_alone
                ):
                    await self._run_in_sequence(action.actions)
                complete()
            case Sequence_():
                complete()
                await self._sequence(action)
            case Together():
                complete()
                await self._together(action.actions)
            case Pick():
                complete()
                chosen = [action.choices[each] for each in await self.pick(action)]
                await self._run_in_sequence([*choice.actions for choice in chosen])
            case Repeat():
                await self._repeat_times(action, entry)
            case RepeatEvery():
                self._in_background(action, self._repeat(action, entry))
            case When():
                holds = await self._statements.when_in_block(
                    action.condition, is_alone=self._is_alone
                )
                complete()
                await self._run_in_sequence(action.then if holds else action.otherwise)
            case ForEach():
                await self._for_each(action, entry)
            case _:
                raise PlancError(f"planc does not know how to do {action!r}")

    async def _sequence(self, action: Sequence_) -> None:
        outer = DECLARED_FAULT.get()
        DECLARED_FAULT.set((action.name, len(self._faults.all)) if action.name else outer)
        try:
            await self._run_in_sequence(action.actions)
        finally:
            DECLARED_FAULT.set(outer)

    async def _step(self, step: Step, entry: StatementOccurrence) -> None:
        entry.progress = "it had begun, but not finished"
        if step.kind == "stays":
            wanted = seconds_of(step.options["seconds"], self._context, Random(0)) or 0.0
            entry.harmless = self._timer(self._context.now(), wanted)
        await self._statements.take(step, is_alone=self._is_alone)

    def _timer(self, since: float, wanted: float) -> Callable[[], bool]:
        return lambda: lasted_enough(self._context.now() - since, wanted)

    def _is_redundant(self, action: Action) -> bool:
        """Return whether the end of the block makes an action unnecessary."""
        if isinstance(action, Step):
            return action.kind in ("wait", "mark")
        if isinstance(action, Heal):
            targets: tuple[Expr, ...] = () if action.target is None else (action.target,)
        elif isinstance(action, Fault) and action.kind in HEALING_FAULTS:
            targets = action.targets
        else:
            return False
        try:
            nodes = [
                *resolve_nodes(target, self._context, self._topology, Random(0))
                for target in targets
            ]
        except Missing:
            nodes = []
        active = [each for each in self._faults.all if each.record.end is None]
        healed = [*each.nodes for each in active if (each.cause or each) in self.injected]
        if isinstance(action, Fault) and action.kind == "start":
            return all(node.state in UP or node in healed for node in nodes)
        return not any(
            each not in self.injected and (not targets or any(n in each.nodes for n in nodes))
            for each in active
        )

    async def heal_injected(self) -> None:
        """Heal the faults of this injector that are still active."""
        try:
            await self._faults.armed.disarm(self.armed)
        finally:
            await self._faults.heal_where(lambda each: (each.cause or each) in self.injected)

    async def finish_armed(self, start: int = 0) -> None:
        """Wait for the steps and durations of the faults in `armed`, from an index on."""
        if self.armed[start:]:
            await self._faults.armed.finish(self.armed[start:])

    async def _together(self, actions: Sequence[Action]) -> None:
        first_armed = len(self.armed)
        # A trigger must not miss a step that another action of the group causes.
        await self._run_in_sequence([each for each in actions if is_triggered(each)])
        await self._concurrently([each for each in actions if not is_triggered(each)])
        if self._spawn is None:
            await self.finish_armed(first_armed)

    async def _concurrently(self, actions: Sequence[Action]) -> None:
        token = _IS_CONCURRENT.set(True)
        try:
            async with asyncio.TaskGroup() as group:
                for action in actions:
                    self.branch(group.create_task, self.perform(action, self.plan(action)), action)
        except ExceptionGroup as errors:
            # A failed step has to reach the verdict as itself, not as an internal error.
            raise errors.exceptions[0] from None
        finally:
            _IS_CONCURRENT.reset(token)

    def branch(
        self,
        spawn: Spawn,
        work: Coroutine[Any, Any, None],
        *actions: Action,
        is_awaited: bool = True,
    ) -> None:
        """Spawn the execution of some actions. See `FaultTopology.branch`."""
        may_start = any(map(_may_start_node, actions))
        self._topology.branch(partial(spawn, work), may_start=may_start, is_awaited=is_awaited)

    async def _run_in_sequence(self, actions: Sequence[Action]) -> None:
        for action, entry in [(action, self.plan(action)) for action in actions]:
            await self.perform(action, entry)

    async def _repeat_times(self, action: Repeat, entry: StatementOccurrence) -> None:
        await self._context.refresh(action.times)
        await self._context.fetch(action.times)
        times = repetitions(action.times, self._context.scope())
        if action.together:
            await self._loop_together(entry, range(times), lambda _: action.actions)
        elif times > 0 and self._is_alone:
            # Nothing can cut this loop short, and a `levels off` in it may need more rounds.
            self._pending.complete(entry)
            for _ in self._statements.rounds(times):
                await self._run_in_sequence(action.actions)
        else:
            await self._loop(entry, range(times), lambda _: action.actions)

    async def _loop(
        self,
        entry: StatementOccurrence,
        values: Sequence[Any],
        body: Callable[[Any], Sequence[Action]],
    ) -> None:
        """Run a finite loop. Its entry stays open until the last iteration has begun."""
        pending = self._pending
        if not values:
            pending.discard(entry)
            pending.loop(entry.location, entry.text, 0)
        for number, value in enumerate(values, start=1):
            entry.progress = f"it was in iteration {number} of {len(values)}"
            if number == len(values):
                pending.complete(entry)
            await self._run_in_sequence(body(value))

    async def _loop_together(
        self,
        entry: StatementOccurrence,
        values: Sequence[Any],
        body: Callable[[Any], Sequence[Action]],
    ) -> None:
        """Start all rounds of a loop at once, as if each were a line of `together`."""
        count = check_limit(limits.CONCURRENT_ROUNDS, len(values))
        self._pending.discard(entry)
        self._pending.loop(entry.location, entry.text, count)
        await self._together([Sequence_(tuple(body(each)), "", entry.location) for each in values])

    def _in_background(self, action: Action, work: Coroutine[Any, Any, None]) -> None:
        if self._spawn is None:
            work.close()
            raise StepFailed("`repeat every` needs a block with an end around it: run or over")
        self.branch(self._spawn, _with_location(action, work), action, is_awaited=False)

    async def _repeat(self, action: RepeatEvery, entry: StatementOccurrence) -> None:
        rng = self._stream(action)
        clock = self._context.now
        # A round that starts as the block ends would have no effect.
        while (began := clock()) < self._until:
            period = drawn(value_of(action.period, self._context.scope(rng)), rng)
            self._pending.complete(entry)
            await self._run_in_sequence(action.actions)
            _LATER_ROUND.set(True)
            # A period of zero must not starve the event loop.
            pause = max(0.001, began + period - clock())
            await self.wait_before(action.actions if clock() + pause < self._until else (), pause)

    async def pick(self, action: Pick) -> list[int]:
        """Return the positions of the choices to execute."""
        weights = [each.share for each in action.choices]
        await self._context.refresh(action.count, weights)
        rng = self._stream(action)
        return picked(action.count, weights, self._context.scope(rng), rng)

    async def _for_each(self, action: ForEach, entry: StatementOccurrence) -> None:
        def body(value: Any) -> Sequence[Action]:
            item = let(action.name, value)
            if "," in action.name:
                require_step_parts(action.name, item)
            actions = action.body(item)
            return actions if isinstance(actions, list | tuple) else [actions]

        loop = self._loop_together if action.together else self._loop
        items = await self._statements.values.items(action.values, action.location)
        if action.only_checks and isinstance(items, FilteredOut):
            self._pending.complete(entry)
        else:
            await loop(entry, items, body)

    async def _heal(self, action: Heal) -> None:
        armed, nodes = self._faults.armed, None
        if action.target is not None:
            nodes = resolve_nodes(
                action.target, self._context, self._topology, self._stream(action)
            )
        ending = [each for each in armed.all if nodes is None or {*nodes} & {*each.targets}]
        if ending and self._spawn is None:
            await armed.wait_for_steps(ending)
        if nodes is not None:
            await armed.settle()
            # Disarming would cancel the duration of a fault that stays on other nodes.
            ending = [each for each in ending if not each.has_fired or {*each.targets} <= {*nodes}]
        await armed.disarm(ending)
        await (self._faults.heal_all() if nodes is None else self._faults.heal_of(nodes))

    async def _fault(self, fault: Fault, entry: StatementOccurrence) -> None:
        rng, pending = self._stream(fault), self._pending
        for wait in self._before_fault:
            entry.progress = "it was waiting for a request to succeed"
            await wait(fault)
        entry.progress = "it was waiting for its target"
        await self._faults.armed.settle()
        try:
            targets = await resolve_targets(fault, self._context, self._topology, rng)
            if any(each.is_mock for each in targets.all) and not affects_mocks(fault.kind):
                message = f"`{entry.text}` needs a node, but its target is a mock"
                raise NotNodes(message, help="name nodes, or choose a fault that a mock can get")
        except WrongItems:
            raise
        except Missing as missing:
            self._faults.miss(fault, missing.message)
            pending.complete(entry)  # A fault without a target is reported through its record.
            if self._is_alone:
                # The next lines would blame the system for the effect that is missing.
                raise Inconclusive(f"`{entry.text}` has no target: {missing.message}") from None
            return
        entry.progress = ""
        check_counts(fault.location, entry.text, targets_of(fault), self._context, self._pending)
        if isinstance(fault, Upgrade):
            every = seconds_of(fault.every, self._context, rng)
            with self._faults.admitting(fault):
                await self._upgrades.perform(fault, targets.all, every, entry)
            pending.complete(entry)
            return
        stated_duration = (
            None if _is_permanent(fault) else seconds_of(fault.seconds, self._context, rng)
        )
        if fault.trigger is not None:
            fallback = self._faults.armed.fallback
            await self._arm(
                fallback.moved(fault) if fallback else fault, targets, stated_duration, rng
            )
            pending.complete(entry)
            return
        if is_rolling(fault):
            rolling = self._rolling(fault, targets, stated_duration, rng, entry)
            await self._run_or_spawn(fault, rolling, _duration(fault, stated_duration) or 0.0)
            return
        if fault.kind == "resume":
            await self._faults.heal_of(targets.all, FREEZING)
            pending.complete(entry)
            return
        injected = await self._inject(fault, targets, rng)
        pending.complete(entry)
        if (duration := _duration(fault, stated_duration)) is not None:
            await self._run_or_spawn(fault, self._heal_after(fault, injected, duration), duration)

    async def _arm(
        self, fault: Fault, targets: Targets, stated_duration: float | None, rng: Random
    ) -> None:
        async def inject() -> Callable[[], Awaitable[None]]:
            injected = await self._inject(fault, targets, rng)
            if (duration := _duration(fault, stated_duration)) is None:
                return partial(asyncio.sleep, 0)
            return partial(self._heal_armed, fault, injected, duration)

        try:
            if armed := await self._faults.armed.arm(fault, targets, self._context, rng, inject):
                self.armed.append(armed)
        except Missing as missing:
            self._faults.miss(fault, missing.message)

    async def _heal_armed(self, fault: Fault, injected: ActiveFault, duration: float) -> None:
        """Heal a fault in the task of its trigger, which the running blocks may have to await."""
        task = asyncio.current_task()
        assert task is not None
        for deadline in self._faults.deadlines if fault.kind in STARTING_FAULTS else ():
            deadline.note_fault(task, duration)
        await self._heal_after(fault, injected, duration)

    async def _run_or_spawn(
        self, fault: Fault, work: Coroutine[Any, Any, None], duration: float
    ) -> None:
        if (spawn := self._spawn) is None:
            await _with_location(fault, work)
            return

        def spawn_under_deadlines(located: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
            task = spawn(located)
            for deadline in DEADLINES.get() if fault.kind in STARTING_FAULTS else ():
                deadline.note_fault(task, duration)
            return task

        self.branch(spawn_under_deadlines, _with_location(fault, work), fault, is_awaited=False)

    async def _rolling(
        self,
        fault: Fault,
        targets: Targets,
        stated_duration: float | None,
        rng: Random,
        entry: StatementOccurrence,
    ) -> None:
        """Inject a fault into one node after another.

        A turn ends when its fault is healed, and the node that it has started is ready. The next
        one also waits for the interval of `every`. Turns overlap only if they last longer than it.
        """
        every = seconds_of(fault.every, self._context, rng)
        nodes, started = targets.sides[0], list[FaultTarget]()
        for number, node in enumerate(nodes, start=1):
            began = self._context.now()
            turn = turn_of(node, fault, targets, self._context, self._topology, rng)
            injected = await self._inject(fault, turn, rng)
            entry.progress = f"it had reached {number} of {len(nodes)} nodes"
            if number == len(nodes):
                self._pending.complete(entry)
            duration = _duration(fault, stated_duration)
            if duration is not None and (every is None or duration <= every):
                await self._heal_after(fault, injected, duration)
            elif duration is not None and self._spawn is not None:
                healing = self._heal_after(fault, injected, duration)
                await self._run_or_spawn(fault, healing, duration)
            started += injected.started_nodes
            if fault.kind == "start" and any(each.state not in UP for each in nodes[number:]):
                # The node may need the peers that the next turns start.
                end = min(self._until, *(each.end for each in DEADLINES.get()), math.inf)
                await self._turns.wait_for_share(node, len(nodes) - number + 1, end)
            elif started:
                await self._turns.wait_until_back(started)
                started.clear()
            if every is not None:
                self._context.allow_time(every)
                await asyncio.sleep(max(0.0, began + every - self._context.now()))

    async def _inject(self, fault: Fault, targets: Targets, rng: Random) -> ActiveFault:
        """Apply a fault and record it, without interruption between the two."""
        with self._faults.admitting(fault):
            return await uninterruptible(self._apply_and_record(fault, targets, rng))

    async def _apply_and_record(self, fault: Fault, targets: Targets, rng: Random) -> ActiveFault:
        since = self._context.now()
        if fault.kind not in HEALING_FAULTS:
            self._faults.before_disturbance()
        if fault.kind == "drain":
            targets = with_colocated(targets, self._topology)
        applying: Awaitable[Sequence[FaultHandle]]
        if fault.kind == "start":
            applying = self._start(targets)
        else:
            applying = apply_fault(fault, targets, self._topology, rng)
        nodes = _recorded_targets(fault, targets)
        leading = (each for each in nodes if not each.is_mock and each.role == "leader")
        clusters = [each.cluster for each in self._topology.nodes()]
        leaders = [each.display_name for each in leading if clusters.count(each.cluster) > 1]
        divide = division_of(fault, targets, self._topology, rng)
        is_of_pod = fault.kind in POD_FAULTS and isinstance(self._topology.world, ManagesPods)
        if is_of_pod or fault.kind == "crash_child":
            # A pod stops serving when its removal is requested, and is gone only much later.
            # A server may exit as soon as its child is killed, which the record must explain.
            injected = await self._faults.enter_while_applying(
                fault, nodes, applying, since, divide
            )
        else:
            handles = await applying
            injected = self._faults.enter(fault, nodes, handles, since, divide)
        sides = [[each.display_name for each in side] for side in targets.sides]
        injected.record.applied = applied_text(fault, sides, targets.amounts)
        injected.record.leaders, injected.sides = leaders, targets.sides
        injected.is_permanent = _is_permanent(fault)
        if not injected.is_permanent:
            self.injected.append(injected)
        # A client may have appeared while the fault was being applied.
        await self._faults.extend_to_new_hosts()
        await self._on_injected(injected)
        if not FAULTS[fault.kind].lasts or has_no_undo(fault, targets.all):
            await self._faults.heal(injected)
        return injected

    async def _start(self, targets: Targets) -> list[FaultHandle]:
        """Start nodes, healing the faults that keep them down."""
        down = [node for node in targets.all if node.state not in UP]
        await self._faults.heal_of(targets.all, HEALED_BY_START)
        revived = [node for node in down if node.state in UP]
        rest = tuple(node for node in targets.all if node not in revived)
        restarted = [
            CallbackHandle(installed(f"{node.display_name} is running again")) for node in revived
        ]
        return [*restarted, *await on_each(rest, start)]

    async def _heal_after(self, fault: Fault, injected: ActiveFault, seconds: float) -> None:
        """Heal a fault when its duration has elapsed, counted from the time that it was applied."""
        pending = self._pending
        entry = pending.add(fault.location, fault.describe(), once=_LATER_ROUND.get())
        entry.progress = f"it was healed before its {seconds:.3g} s were over"
        since = injected.since
        if self.load_start is not None:
            since = max(since, await asyncio.shield(self.load_start))
        lasted = self._timer(since, seconds)
        entry.harmless = lambda: injected.record.end is not None or lasted()
        self.durations.append(entry)
        self._context.allow_time(seconds)
        await asyncio.sleep(max(0.0, since + seconds - self._context.now()))
        pending.complete(entry)
        await self._faults.heal(injected)

    def _stream(self, action: Action) -> Random:
        """Return the statement's own random stream, which other statements cannot disturb."""
        description = stable_text(action.describe)
        self._occurrences[description] += 1
        return self._context.rng("faults", description, self._occurrences[description])


class InjectorFactory(Protocol):
    """A function that returns the injector for a scenario body or, with `spawn`, for a block."""

    def __call__(self, spawn: Spawn | None = None, until: float = math.inf) -> FaultInjector: ...


async def _with_location(action: Action, work: Coroutine[Any, Any, None]) -> None:
    """Run part of an action, and attach the innermost plan location to its errors."""
    try:
        await work
    except PlancError as error:
        error.location = error.location or action.location
        raise


def is_triggered(action: Action) -> bool:
    """Return whether an action only arms faults, and so takes no time."""
    if isinstance(action, Sequence_):
        return bool(action.actions) and all(map(is_triggered, action.actions))
    return isinstance(action, Fault) and action.trigger is not None


def _may_start_node(action: Action) -> bool:
    """A `heal` may, and the body of a `for` is not known before it runs."""
    match action:
        case Step() | Assignment():
            return False
        case Fault():
            return action.kind in STARTING_FAULTS
        case Sequence_() | Together() | Repeat() | RepeatEvery() | RepeatUntil() | At() | Within():
            return any(map(_may_start_node, action.actions))
        case When():
            return any(map(_may_start_node, (*action.then, *action.otherwise)))
        case Pick():
            return any(_may_start_node(e) for choice in action.choices for e in choice.actions)
    return True


def _is_permanent(fault: Fault) -> bool:
    """Return whether a fault is injected `for good`, so that its block does not heal it."""
    return isinstance(fault.seconds, NamedValue) and fault.seconds.known == math.inf


def _duration(fault: Fault, stated_duration: float | None) -> float | None:
    """Return a fault's duration. The replacement of a node or a pod is healed immediately."""
    return 0.0 if fault.kind in SELF_HEALING and stated_duration is None else stated_duration


def _recorded_targets(fault: Fault, targets: Targets) -> Sequence[FaultTarget]:
    """Return the nodes to record: those that the statement singles out, not `others`."""
    return (
        next(filter(None, targets.sides), ())
        if fault.links is None and len(targets.sides) > 1
        else targets.all
    )

"""Faults that wait for an I/O step: `crash api before it sends "XADD" to redis`.

The world holds the node at the step while the fault is injected as any other is. A fault whose step
never comes is recorded as skipped, which makes its scenario inconclusive.
"""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from dataclasses import dataclass, field, replace
from random import Random
from typing import Any

from planc_runtime.errors import NotSupported, PlancError
from planc_runtime.faults.capability_checks import needed_by, require
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.faults.interfaces import Evaluator, FaultTopology
from planc_runtime.faults.process_faults import UP
from planc_runtime.faults.target_resolver import Targets, resolve_targets
from planc_runtime.faults.uninterruptible import uninterruptible
from planc_runtime.interfaces.io_steps import (
    ArmedTrigger,
    IoStep,
    StepPattern,
    Trigger,
    WatchesSteps,
)
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_vocabulary.faults import CRASHES, DOWN_KINDS, FAULTS, HOOKS
from planc_vocabulary.io_steps import AT_STEP
from planc_vocabulary.phrases import first_few, plural
lazy from planc_runtime.faults.trigger_fallback import TriggerFallback

STEP_TIMEOUT = 5.0
"""Seconds that `heal` and the end of a block without a duration wait for a step."""
_HEAD_START = 0.1
"""Seconds for which a node is held while a fault begins that needs it to run, such as `stop`."""
_START_TIMEOUT = 2.0
_MAX_LISTED = 12


@dataclass(eq=False)
class ArmedFault:
    fault: Fault
    targets: Sequence[FaultTarget]
    subjects: Sequence[FaultTarget]
    """The nodes whose steps it waits for."""
    since: float
    triggers: list[ArmedTrigger] = field(default_factory=list)
    label: str = ""
    """The evaluated label of the step that it waits for."""
    task: asyncio.Task[None] | None = None
    has_fired: bool = False
    awaits_start: bool = False
    """Whether its subjects were down when it was armed."""
    is_due: asyncio.Event = field(default_factory=asyncio.Event)
    """Set when the rest of its block is over."""
    injected: asyncio.Event = field(default_factory=asyncio.Event)
    """Set when its injection has ended, or will never begin."""


class ArmedFaults:
    """The triggered faults of a scenario. `miss` records one whose step never came."""

    def __init__(
        self, topology: FaultTopology, miss: Callable[[Fault, str, float], object]
    ) -> None:
        self._topology = topology
        self._miss = miss
        self.all: list[ArmedFault] = []
        """Those that have not been disarmed, including those that have fired."""
        self.fallback: TriggerFallback | None = None

    async def arm(
        self,
        fault: Fault,
        targets: Targets,
        context: Evaluator,
        rng: Random,
        inject: Callable[[], Coroutine[Any, Any, Callable[[], Awaitable[None]]]],
    ) -> ArmedFault | None:
        """Arm a fault, unless the same statement still waits for the same nodes. Raises Missing.

        `inject` applies the fault, and returns what is to be done after the node is released.
        A fault without a trigger waits for the rest of its block.
        """
        world = self._topology.world
        with needed_by(AT_STEP):
            require(AT_STEP, world)
        if not isinstance(world, WatchesSteps):
            raise NotSupported(world.name, "trigger a fault by a step")
        subjects: Sequence[FaultTarget] = targets.all
        triggers = list[Trigger]()
        if fault.trigger is not None:
            subjects, triggers = await _resolve(fault, targets, context, self._topology, rng)
        armed = ArmedFault(fault, targets.all, subjects, context.now())
        if any(_is_same(each, armed) and not each.has_fired for each in self.all):
            return None
        armed.awaits_start = not any(each.state in UP for each in subjects)
        self.all.append(armed)
        for trigger in triggers:
            armed.label = trigger.pattern.label
            armed.triggers.append(await world.arm(trigger))
        armed.task = asyncio.create_task(self._run(armed, inject), name="trigger")
        return armed

    async def _run(
        self,
        armed: ArmedFault,
        inject: Callable[[], Coroutine[Any, Any, Callable[[], Awaitable[None]]]],
    ) -> None:
        try:
            injecting: Coroutine[Any, Any, Callable[[], Awaitable[None]]]
            if armed.fault.trigger is not None:
                injecting = _inject_at(await _first_step(armed.triggers), armed, inject)
            else:
                await armed.is_due.wait()
                injecting = inject()
            armed.has_fired = True
            then = await uninterruptible(injecting)
        except PlancError as error:
            error.location = error.location or armed.fault.location
            raise
        finally:
            armed.injected.set()
        await then()

    async def settle(self) -> None:
        """Wait for the injections that have begun, so that the next statement sees them."""
        for armed in [each for each in self.all if each.has_fired]:
            await armed.injected.wait()

    async def wait_for_steps(self, faults: Sequence[ArmedFault]) -> None:
        """Wait until some faults have been injected, but no longer than `STEP_TIMEOUT`."""
        for armed in faults:
            armed.is_due.set()
        try:
            async with asyncio.timeout(STEP_TIMEOUT):
                for armed in faults:
                    await armed.injected.wait()
        except TimeoutError:
            await self.settle()

    async def finish(self, faults: Sequence[ArmedFault]) -> None:
        """Wait for the steps of some faults, and then for their durations."""
        await self.wait_for_steps(faults)
        await self.disarm([each for each in faults if not each.has_fired])
        if tasks := [each.task for each in faults if each.task is not None]:
            await asyncio.wait(tasks)
        await self.disarm(faults)

    async def disarm(self, faults: Sequence[ArmedFault]) -> None:
        """End the wait for a step or a duration. Raises the first error of an injection."""
        ending = [each for each in faults if each in self.all]
        self.all = [each for each in self.all if each not in ending]
        if ending:
            await uninterruptible(self._disarm(ending))

    async def _disarm(self, ending: Sequence[ArmedFault]) -> None:
        tasks = [each.task for each in ending if each.task is not None]
        for task in tasks:
            task.cancel()
        results = await asyncio.gather(*tasks, return_exceptions=True)
        for armed in ending:
            armed.injected.set()
            for trigger in armed.triggers:
                await trigger.release()
            if not armed.has_fired:
                self._miss(armed.fault, _never_came(armed), armed.since)
                if self.fallback is not None:
                    has_started = armed.awaits_start and any(e.state in UP for e in armed.subjects)
                    copies = {label for each in armed.triggers for label in each.copies}
                    self.fallback.note_miss(
                        armed.fault, armed.label, _seen(armed), copies, has_started=has_started
                    )
        for result in results:
            if isinstance(result, Exception):
                raise result


async def _resolve(
    fault: Fault, targets: Targets, context: Evaluator, topology: FaultTopology, rng: Random
) -> tuple[Sequence[FaultTarget], list[Trigger]]:
    """Return the nodes whose steps a fault waits for, and a trigger for each."""
    at = fault.trigger
    assert at is not None
    named = tuple(each for each in (at.subject, at.peer) if each is not None)
    params = {"label": at.label, "occurrence": at.occurrence}
    lookup = replace(fault, targets=named, links=None, params=params)
    found = await resolve_targets(lookup, context, topology, rng)
    subjects = (targets if at.subject is None else found).sides[0]
    if mocks := [each.name for each in subjects if each.is_mock]:
        raise Missing(f"the mock {mocks[0]} makes no steps that planc can see")
    peers = frozenset[str]()
    if at.peer is not None:
        peers = frozenset(each.machine for each in found.sides[-1])
    label, occurrence = str(found.amounts["label"]), int(found.amounts["occurrence"])
    patterns = (StepPattern(node.machine, at.verb, label, peers) for node in subjects)
    return subjects, [Trigger(at.moment, pattern, occurrence) for pattern in patterns]


def _is_same(one: ArmedFault, other: ArmedFault) -> bool:
    """Return whether a loop has reached the same statement again."""
    same_nodes = (one.targets, one.subjects) == (other.targets, other.subjects)
    same_place = one.fault.location == other.fault.location
    return same_nodes and same_place and one.fault.describe() == other.fault.describe()


async def _first_step(triggers: Sequence[ArmedTrigger]) -> IoStep:
    waits = [asyncio.ensure_future(each.reached()) for each in triggers]
    try:
        await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        return next(each for each in waits if each.done()).result()
    finally:
        for each in waits:
            each.cancel()


async def _inject_at(
    step: IoStep,
    armed: ArmedFault,
    inject: Callable[[], Coroutine[Any, Any, Callable[[], Awaitable[None]]]],
) -> Callable[[], Awaitable[None]]:
    """Inject a fault while a node is held, and release the node."""
    kind = armed.fault.kind
    node = next(each for each in armed.subjects if each.machine == step.node)
    needs_node = kind in DOWN_KINDS - CRASHES or FAULTS[kind].capability == HOOKS
    try:
        # A program can make its first step before its backend has reported the start.
        for _ in range(round(_START_TIMEOUT / 0.01)):
            if node.state in UP:
                break
            await asyncio.sleep(0.01)
        injecting = asyncio.ensure_future(inject())
        await asyncio.wait([injecting], timeout=_HEAD_START if needs_node else None)
    finally:
        for subject, trigger in zip(armed.subjects, armed.triggers, strict=True):
            # A file system that copies on write needs space even to overwrite or rename a file.
            is_full = kind == "fill_disk" and subject is node and node in armed.targets
            await trigger.release(refuse=is_full)
    return await injecting


def _seen(armed: ArmedFault) -> Counter[StepPattern]:
    return sum((Counter(each.seen) for each in armed.triggers), Counter())


def _never_came(armed: ArmedFault) -> str:
    if not (seen := _seen(armed)):
        names = ", ".join(node.display_name for node in armed.subjects)
        return f"the step never came, and {names} made no other; add a load or a call that makes it"
    # The steps with the same verb are the likeliest candidates for a correction.
    verb = armed.fault.trigger and armed.fault.trigger.verb
    patterns = sorted(seen, key=lambda each: each.verb is not verb)
    listed = [f"{_as_in_plan(each)} ({plural(seen[each], 'time')})" for each in patterns]
    steps = first_few(listed, _MAX_LISTED, last=", and ")
    return f"the step never came; these steps did: {steps}"


def _as_in_plan(pattern: StepPattern) -> StepPattern:
    return replace(pattern, peers=frozenset(each.removeprefix("mock-") for each in pattern.peers))

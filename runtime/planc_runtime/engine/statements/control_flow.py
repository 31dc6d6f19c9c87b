"""The meaning of variables, branches, loops and invariants.

The body of a scenario and the actions of its blocks both use this class, so that a line means the
same in either place. The rules that a flow shares with them are in `plan.statements.rules`.
"""

import asyncio
import itertools
from collections.abc import AsyncIterator, Awaitable, Iterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import Any, Protocol

from planc_runtime.engine.monitor.condition_sampler import Sample, sample_condition
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.statements.abort_monitor import AbortMonitor
from planc_runtime.engine.statements.step_runner import StepRunner
from planc_runtime.engine.statements.value_evaluator import ValueEvaluator
from planc_runtime.engine.temporal_condition_evaluator import Conditions, InvariantMonitor, evidence
from planc_runtime.errors import Inconclusive, StepFailed
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.compound_expr import Call
from planc_runtime.plan.expressions.expr import Expr, NamedValue, describe, prefetch, subexpressions
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.actions import At, Step
from planc_runtime.plan.statements.expectations import judges_load
from planc_runtime.plan.statements.status_reads import status_reads
from planc_runtime.plan.statements.variables import Assignment
lazy from planc_runtime.engine.statements.block_deadline import BlockDeadline
lazy from planc_runtime.plan.expressions.call_results import of_several_nodes
lazy from planc_runtime.plan.expressions.truth import is_true
lazy from planc_runtime.plan.statements.rules import Rounds, time_bound


class RunningTimeline(Protocol):
    """The `run` or `over` that is being executed."""

    async def add_invariant(self, monitor: InvariantMonitor) -> None: ...

    def note_check(self, location: SourceLocation | None, first_result: int, now: float) -> None:
        """Note a check that has just ended. See `EarlyChecks`."""

    def schedule(self, offset: float, statement: At) -> None: ...


@dataclass(eq=False, slots=True)
class ControlFlow:
    config: ScenarioConfig
    context: EvalContext
    recorder: Recorder
    conditions: Conditions
    steps: StepRunner
    aborts: AbortMonitor
    values: ValueEvaluator
    timeline: RunningTimeline | None = None
    invariants: list[tuple[InvariantMonitor, asyncio.Task[None]]] = field(default_factory=list)
    """The `always` and `never` that last until the scenario ends."""

    async def take(self, step: Step, *, is_alone: bool) -> None:
        """Execute a step of a block. It `is_alone` outside timelines and `together`."""
        match step.kind:
            case "always" | "never":
                await self.watch(step.arguments[0], step.kind == "always", step.location)
            case "abort_when":
                await self.abort_when(step.arguments[0], step.location)
            case _:
                earlier = self.recorder.run_results.next_number
                await self.steps.take(step, in_block=not is_alone)
                if self.timeline is not None and step.kind in ("expect", "eventually", "stays"):
                    self.timeline.note_check(step.location, earlier, self.context.now())

    async def assign(self, statement: Assignment) -> None:
        result: Expr
        match source := statement.source:
            case Step(kind="python", arguments=(reference, *args)):
                result = NamedValue(await self.steps.python(reference, args), None, source.location)
            case Step(kind="wait_until", arguments=(condition,)):
                last = await self.steps.wait_until(condition, source.options["within"])
                results = [condition.result_of(each) for each in last.calls]
                result = of_several_nodes(results, source.location) if results[1:] else results[0]
            case Step():
                result = await self.steps.request(source, must=False)
            case _:
                name = statement.target.describe()
                result = await self.values.fetch(name, source, statement.location)
        statement.target.store(result)

    async def schedule(self, statement: At) -> None:
        if self.timeline is None:
            raise StepFailed("`at` needs a timeline around it: run or over")
        await self.context.prepare(statement.seconds)
        self.timeline.schedule(number(statement.seconds, self.context.scope()), statement)

    def watch(
        self, condition: Any, wanted: bool, location: SourceLocation | None
    ) -> Awaitable[None]:
        """Start an invariant, and return the wait for its first observation.

        This is no coroutine, so that an edited module that forgets `await` still has its check.
        """
        monitor = self.conditions.monitor(condition, wanted, location)
        if self.timeline is not None:
            return self.timeline.add_invariant(monitor)
        task, first_look = monitor.start()
        self.invariants.append((monitor, task))
        return first_look

    async def abort_when(self, condition: Any, location: SourceLocation | None) -> None:
        if self.config.omits_measures and judges_load(condition):
            return
        self.recorder.emit_step(location, f"abort when {describe(condition)}")
        await self.aborts.watch(condition, location)

    async def when(self, condition: Any) -> bool:
        """Decide a branch, and wait briefly for the nodes that do not respond."""
        if any(isinstance(e, Call) and e.name == "failed" for e in subexpressions(condition)):
            await self.steps.claims.settle()
        await self.steps.claims.settle_before_check(condition)
        await self.steps.starting.wait_for(condition)
        found = await self.conditions.sample_now(condition)
        if found.holds is None:
            seen = "; ".join(evidence(found))
            raise (Inconclusive if found.unseen or found.is_type_error else StepFailed)(
                f"the condition of `when` could not be evaluated: {seen}"
            )
        return found.holds

    async def when_in_block(self, condition: Any, *, is_alone: bool) -> bool:
        """Decide a branch without delaying the statements that are timed against this one."""
        if is_alone and any(status_reads(condition, self.context.scope())):
            return await self.when(condition)
        await self.steps.starting.wait_for(condition)
        await self.context.refresh(condition)
        scope = self.values.scope()
        if isinstance(condition, Expr):
            await prefetch(condition, scope)
        return is_true(condition, scope)

    def rounds(self, count: int) -> Iterator[int]:
        return self.steps.rounds(count)

    @asynccontextmanager
    async def within(
        self, within: Any, location: SourceLocation | None, *, is_alone: bool
    ) -> AsyncIterator[None]:
        """Give a block a deadline. See `BlockDeadline`."""
        # The checks before the block must not use up its time.
        await self.steps.claims.settle()
        seconds = await self._deadline(within)
        explain_delay = self.conditions.extender.overload.explain_delay
        deadline = BlockDeadline(
            self.steps.starting,
            self.context.now,
            explain_delay,
            seconds,
            location,
            is_alone,
            self.recorder.config.line,
        )
        async with deadline.enforced():
            yield

    async def _deadline(self, within: Any) -> float:
        await self.context.prepare(within)
        seconds = time_bound(within, self.context.scope())
        self.context.allow_time(seconds)
        return seconds

    async def rounds_until(
        self, condition: Any, within: Any, location: SourceLocation | None
    ) -> AsyncIterator[int]:
        """Yield until a condition holds. Raises StepFailed if it is false after its time."""
        rounds = Rounds(await self._deadline(within), self.context.now)
        for count in itertools.count():
            last = await self._sample(condition, rounds.since)
            if last.holds:
                self.recorder.pending.loop(location, f"repeat until {describe(condition)}", count)
                return
            if not rounds.begin_next() or last.is_type_error:
                error = self.conditions.load_expired(last, rounds.seconds, rounds.since, "")
                error.follows_a_round = count > 0
                raise error
            yield count
            await asyncio.sleep(rounds.pause())

    async def _sample(self, condition: Any, since: float) -> Sample:
        await self.steps.claims.settle()
        await self.context.refresh(condition)
        if isinstance(condition, CallCondition):
            self.steps.late_effects.note_calls_in(condition)
            async with self.steps.claims.requesting(condition):
                return await self.conditions.sample_call(condition, since)
        return await sample_condition(condition, self.context, self.conditions.observations, since)

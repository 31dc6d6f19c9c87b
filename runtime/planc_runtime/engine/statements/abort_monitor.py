"""Monitor of the `abort when` conditions, which stops a scenario and heals all of its faults."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.monitor.condition_sampler import Quiet, Sample, sample_condition
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.temporal_condition_evaluator import Conditions, evidence
from planc_runtime.errors import Aborted, Inconclusive, PlancError, StepFailed
from planc_runtime.faults.active_fault_registry import ActiveFaults, uninterruptible
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.expr import Binary, describe, value_of
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.expectations import Measure, has_measure
from planc_runtime.plan.values.evaluation_errors import Missing
lazy from planc_runtime.checkers.measures.interval_comparison import Bounds, decide
lazy from planc_runtime.engine.watches.recent_measures import WINDOW

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.watches.measure_values import MeasureValues


INTERVAL = 1.0
"""Seconds between two evaluations of a call or a measure."""


@dataclass(eq=False, slots=True)
class _Watch:
    condition: Any
    location: SourceLocation | None
    since: float
    was_decided: bool = False
    unknown: list[str] = field(default_factory=list)

    @property
    def is_measure(self) -> bool:
        """Whether it is a plain limit. That aborts on the recorded value of any node."""
        match self.condition:
            case Binary(symbol="<" | "<=" | ">" | ">=", left=Measure(window=None), right=limit):
                return not has_measure(limit)
        return False


@dataclass(slots=True)
class AbortMonitor:
    context: EvalContext
    recorder: Recorder
    oplog: OperationLog
    faults: ActiveFaults
    conditions: Conditions
    measures: Callable[[], MeasureValues]
    _watches: dict[_Watch, asyncio.Task[None]] = field(default_factory=dict)
    _body: asyncio.Task[Any] | None = None
    _error: BaseException | None = None
    """The reason why the body has been cancelled."""
    _healing: asyncio.Task[None] | None = None

    @asynccontextmanager
    async def guarding(self) -> AsyncIterator[None]:
        """Run the scenario body. Raises Inconclusive if a condition aborts it."""
        self._body = body = asyncio.current_task()
        assert body is not None
        try:
            yield
            for watch in self._watches:
                await self.context.refresh(watch.condition, patient=False)
                await self._check(watch)
            self._report_undecided()
        except asyncio.CancelledError as cancelled:
            if self._error is None or body.uncancel():
                raise
            raise self._error.with_traceback(cancelled.__traceback__) from cancelled
        else:
            if self._error is not None:
                raise self._error
        finally:
            self._body = None
            for task in self._watches.values():
                task.cancel()
            if self._healing is not None:
                await uninterruptible(self._wait_healed(self._healing))

    async def watch(self, condition: Any, location: SourceLocation | None) -> None:
        """Start to watch a condition. It is evaluated once before the next statement."""
        await self.context.refresh(condition, patient=False)
        watch = _Watch(condition, location, self.context.now())
        if watch.is_measure and condition.left.metric is None:
            self.oplog.is_watched = True
        await self._check(watch)
        if self._error is not None:
            raise self._error
        self._watches[watch] = asyncio.create_task(self._keep_watching(watch), name="abort when")

    async def _keep_watching(self, watch: _Watch) -> None:
        is_periodic = watch.is_measure or isinstance(watch.condition, CallCondition)
        try:
            nodes = self.context.nodes_to_poll(watch.condition, over_time=True)
            with self.conditions.observations.watching(nodes):
                while self._error is None:
                    await (asyncio.sleep(INTERVAL) if is_periodic else self.context.observed())
                    await self._check(watch)
        except Exception as error:
            # The scenario must not continue without its protection.
            self.abort(error)

    async def _check(self, watch: _Watch) -> None:
        sample = (await self._sample(watch)).of_running_nodes()
        if sample.condition_error:
            invalid = (Inconclusive if sample.is_type_error else StepFailed)(sample.condition_error)
            invalid.location = watch.location
            self.abort(invalid)
        if sample.holds is None:
            watch.unknown = evidence(sample)
            return
        watch.was_decided = True
        if sample.holds:
            seen = "; ".join(filter(None, sample.seen))
            message = (
                f"aborted at {self.context.now():.3f} s, because `{describe(watch.condition)}`"
            )
            error = Aborted(f"{message} held{': ' * bool(seen)}{seen}")
            error.location = watch.location
            self.abort(error)

    async def _sample(self, watch: _Watch) -> Sample:
        condition, conditions = watch.condition, self.conditions
        if isinstance(condition, CallCondition):
            return await conditions.sample_call(condition, self.context.now())
        if not watch.is_measure:
            quiet = Quiet.of(condition, False)
            return await sample_condition(
                condition, self.context, conditions.observations, watch.since, quiet
            )
        try:
            found = self.measures().recent.measure_recent(
                condition.left, WINDOW, self.context.scope()
            )
            limit = Bounds.exactly(float(value_of(condition.right, self.context.scope())))
        except Missing as missing:
            return Sample(None, [missing.message])
        if found.value is None:
            return Sample(None, [found.reason])
        holds = any(
            decide(Bounds.exactly(value), symbol=condition.symbol, right=limit) is Result.PASSED
            for value in (found.value, *found.each.values())
        )
        return Sample(holds, [f"{condition.left.describe()} was {found.text}"])

    def abort(self, error: BaseException) -> None:
        """Heal all faults, and end the scenario's body with an error."""
        if self._error is not None or self._body is None:
            return
        self._error = error
        self.recorder.emit("mark", name="aborted")
        # The healing does not wait for the load to stop.
        self._healing = asyncio.create_task(self.faults.heal_at_once())
        if self._body is not asyncio.current_task():
            self._body.cancel()

    async def _wait_healed(self, healing: asyncio.Task[None]) -> None:
        try:
            await healing
        except PlancError as failure:
            self.recorder.remark(failure.message)
            raise

    def _report_undecided(self) -> None:
        for watch in self._watches:
            if not watch.was_decided:
                text = f"abort when {describe(watch.condition)}"
                measured = "the condition could never be evaluated, so it protected nothing"
                verdict = Verdict(Result.INCONCLUSIVE, measured, text, watch.unknown)
                self.recorder.record_expectation(watch.location, text, verdict, Concern.STEP)

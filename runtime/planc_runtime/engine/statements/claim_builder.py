"""Dispatcher that evaluates each expectation as a history check, a measurement or a plain
condition.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.judge.combinators import best, negated, worst
from planc_runtime.engine.judge.durability import DurabilityChecks
from planc_runtime.engine.judge.exposure import OverlapCheck
from planc_runtime.engine.judge.fault_evidence import with_unserved_faults
from planc_runtime.engine.judge.measures import MeasureChecks
from planc_runtime.engine.judge.properties import HistoryChecks
from planc_runtime.engine.judge.selection import shared_history
from planc_runtime.engine.monitor.condition_sampler import Sample
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.node_observation_history import Observations
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.state_machine_explorer import StateMachineExplorer
from planc_runtime.engine.temporal_condition_evaluator import (
    Conditions,
    evidence,
    not_rejected,
    require_seen_roles,
    type_error,
    unseen,
)
from planc_runtime.engine.watches.log_checks import LogChecks
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.plan.call_results import per_node
from planc_runtime.plan.compound_expr import Both, Either, Negate
from planc_runtime.plan.cross_service import Agrees, Appears
from planc_runtime.plan.entities import Workload
from planc_runtime.plan.expectations import (
    AcknowledgedWrites,
    HistoryIs,
    IllegalRefused,
    Measure,
    Near,
    NoLogLine,
    NotSlower,
    Reached,
    RunExpectation,
)
from planc_runtime.plan.expr import Binary, Expr, describe

if TYPE_CHECKING:
    from planc_runtime.engine.judge.baseline_comparison import Baselines
    from planc_runtime.engine.watches.cross_service_checks import CrossServiceChecks


@dataclass(frozen=True, slots=True)
class ExpectationEvaluator:
    """Dispatcher from each kind of expectation to its checker."""

    context: EvalContext
    oplog: OperationLog
    phases: RunPhases
    observations: Observations
    conditions: Conditions
    explorer: StateMachineExplorer
    history_checks: HistoryChecks
    log_checks: LogChecks
    measure_checks: MeasureChecks
    baselines: Callable[[], Baselines]
    cross_service_checks: Callable[[], CrossServiceChecks]
    overlap_check: OverlapCheck

    async def evaluate_expectation(self, expectation: Any, window: Window | None) -> Verdict:
        """Return the verdict on an expectation, optionally restricted to a window of the run."""
        match expectation:
            case HistoryIs():
                verdict = await self.history_checks.history_is(expectation, window)
                if not expectation.holds:
                    return verdict
                return self._exposed(verdict, expectation.workload)
            case AcknowledgedWrites():
                verdict = await DurabilityChecks(self.history_checks).acknowledged_writes(
                    expectation
                )
                return verdict if expectation.lost else self._exposed(verdict, None)
            case Appears() | Agrees():
                return await self.cross_service_checks().check(expectation)
            case IllegalRefused():
                return self._illegal()
            case Near():
                return await self.measure_checks.check_near(expectation, window)
            case NoLogLine():
                return self.log_checks.no_log_line(expectation, window)
            case Reached():
                return self.log_checks.reached(expectation, window)
            case NotSlower():
                assert isinstance(expectation.measure, Measure)
                check = partial(self.baselines().not_slower, expectation, window)
                return self.measure_checks.judged(check, expectation.measure, window)
            case Negate(inner=inner) if needs_checker(inner):
                return negated(await self.evaluate_expectation(inner, window))
            case Either(left=left, right=right) if needs_checker(left) or needs_checker(right):
                return best(
                    *[await self.evaluate_expectation(side, window) for side in (left, right)]
                )
            case Both(left=left, right=right) if needs_checker(left) or needs_checker(right):
                return worst(
                    *[await self.evaluate_expectation(side, window) for side in (left, right)]
                )
            case Binary() if needs_checker(expectation):
                return await self.measure_checks.check_comparison(expectation, window)
        check_now = partial(self._condition, expectation)
        if window is None:
            return await check_now()
        from planc_runtime.engine.watches.windowed_conditions import condition_in_window

        return await condition_in_window(
            expectation, window, self.context, self.oplog, self.phases, check_now
        )

    async def judge_again(
        self, expectation: Any, window: Window | None, earlier: Result
    ) -> Verdict:
        """Return the verdict on a property of the history, on the requests that have been sent."""
        # More requests take nothing from the power of a check that has been decided.
        is_open = earlier is Result.INCONCLUSIVE
        checks = replace(self.history_checks, gathers=False, measures_power=is_open)
        return await replace(self, history_checks=checks).evaluate_expectation(expectation, window)

    def _exposed(self, verdict: Verdict, workload: Workload | None) -> Verdict:
        """Add to the verdict on a property what the load has not exposed it to."""
        checks, history = self.history_checks, shared_history(workload, self.oplog, self.phases)
        verdict = self.overlap_check.exposed(verdict, workload)
        return with_unserved_faults(verdict, history, checks.faults, checks.topology)

    def _illegal(self) -> Verdict:
        if not self.explorer.explorations:
            wanted = "every illegal transition is refused"
            return Verdict(Result.INCONCLUSIVE, "nothing was explored", wanted)
        return worst(*(found.illegal_verdict() for found in self.explorer.explorations))

    async def _condition(self, expectation: Any) -> Verdict:
        found = await self.conditions.sample_now(per_node(expectation))
        return self.conditions.with_roles(self._verdict_on(expectation, found), expectation, found)

    def _verdict_on(self, expectation: Any, found: Sample) -> Verdict:
        wanted = describe(expectation)
        if found.unseen:
            return unseen(found, wanted)
        if found.is_type_error:
            return type_error(found, wanted)
        if found.holds is None:
            first, *rest = evidence(found) or ["it could not be evaluated"]
            return Verdict(Result.FAILED, first, wanted, rest, examples=found.examples)
        if found.holds and found.doubt:
            return not_rejected(found, wanted)
        if found.holds:
            passed = Verdict(Result.PASSED, "; ".join(found.seen), wanted)
            return require_seen_roles(
                passed, expectation, found.roles, self.context, self.observations
            )
        measured_text = "; ".join(found.seen) or "it does not hold"
        return Verdict(Result.FAILED, measured_text, wanted, examples=found.examples)


def needs_checker(thing: Any) -> bool:
    """Return whether an expression refers to the run as a whole."""
    return isinstance(thing, RunExpectation) or (
        isinstance(thing, Expr) and any(needs_checker(part) for part in thing.parts())
    )

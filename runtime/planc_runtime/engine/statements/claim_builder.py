"""The translation of an `expect` into a claim, which has the values that its line sees.

What concerns the run as a whole is left to the judge. A condition on the running system is looked
at here, because that moment does not return.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any

from planc_runtime.engine.clients.sent_operations import is_api
from planc_runtime.engine.judge.combinators import worst
from planc_runtime.engine.record.claims import (
    Claim,
    Compound,
    Durability,
    InWindow,
    Observed,
    Property,
    Seen,
    WorkloadName,
)
from planc_runtime.engine.state.eval_context import STEP_NAMES, EvalContext
from planc_runtime.engine.state.fact_collector import client_facts
from planc_runtime.engine.state.node_observation_history import Observations
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.state_machine_explorer import StateMachineExplorer
from planc_runtime.engine.temporal_condition_evaluator import (
    Conditions,
)
from planc_runtime.engine.watches.log_checks import LogChecks
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.plan.declarations.entities import Client, Workload
from planc_runtime.plan.expressions.compound_expr import Both, Either, Negate
from planc_runtime.plan.expressions.expr import Binary, NamedValue, describe, subexpressions
from planc_runtime.plan.modules.library_loader import declared
from planc_runtime.plan.statements.cross_service import Agrees, Appears
from planc_runtime.plan.statements.expectations import (
    LINE_WINDOW,
    AcknowledgedWrites,
    HistoryIs,
    IllegalRefused,
    Measure,
    Near,
    NoLogLine,
    NotSlower,
    Reached,
    RunExpectation,
    has_measure,
    placed,
)
from planc_runtime.plan.statements.variables import Variable
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_vocabulary.implied_checks import OF_LOCKS
lazy from planc_runtime.engine.statements.limit_builder import LimitBuilder
lazy from planc_runtime.engine.watches.windowed_conditions import condition_in_window

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.watches.cross_service_checks import CrossServiceChecks
    from planc_runtime.engine.watches.measure_values import MeasureValues


@dataclass(frozen=True, slots=True)
class ClaimBuilder:
    recorder: Recorder
    context: EvalContext
    oplog: OperationLog
    phases: RunPhases
    observations: Observations
    conditions: Conditions
    explorer: StateMachineExplorer
    log_checks: LogChecks
    measures: Callable[[], MeasureValues]
    cross_service_checks: Callable[[], CrossServiceChecks]

    async def claim_of(self, expectation: Any, window: Window | None) -> Claim:
        """Return the claim of an expectation, optionally restricted to a window of the run."""
        try:
            window = placed(window, self.context.scope(), self.phases.origin)
            return await self._claim(expectation, window)
        except Missing as missing:
            if not has_measure(expectation):
                raise
            return Seen(Verdict(Result.INCONCLUSIVE, missing.message, describe(expectation)))

    async def _claim(self, expectation: Any, window: Window | None) -> Claim:
        match expectation:
            case HistoryIs():
                return self._property(expectation, window)
            case AcknowledgedWrites(lost=lost):
                return Durability(self._number(), expectation.describe(), not lost, self._asks_api)
            case Near() | NotSlower() | Binary() if has_measure(expectation):
                limits = LimitBuilder(self.context, self.measures())
                if claim := await limits.claim_of(expectation, window):
                    return claim
            # That some node breaks a limit does not mean that each node meets its opposite.
            case Negate(inner=inner) if needs_checker(inner) and not _may_be_per_node(inner):
                return Compound("not", (await self.claim_of(inner, window),))
            case Either() | Both() if needs_checker(expectation):
                parts = [
                    await self.claim_of(e, window) for e in (expectation.left, expectation.right)
                ]
                return Compound("or" if isinstance(expectation, Either) else "and", tuple(parts))
        if has_measure(expectation):
            token = STEP_NAMES.set({**STEP_NAMES.get(), LINE_WINDOW: window})
            try:
                return await self.conditions.look(expectation)
            finally:
                STEP_NAMES.reset(token)
        return await self._look(expectation, window)

    def _number(self) -> int:
        return self.recorder.run_results.new_number()

    @property
    def _asks_api(self) -> bool:
        clients = (*(e.client for e in self.phases.workloads), *(e for e, _ in self.oplog.calls))
        return any(map(is_api, clients))

    def _property(self, wanted: HistoryIs, window: Window | None) -> Property:
        names = self.recorder.config.declaration.body.__globals__
        clients = declared(names, Client) if wanted.prop in OF_LOCKS else ()
        return Property(
            self._number(),
            wanted.prop,
            self._asks_api,
            wanted.holds,
            _name_of(wanted.workload),
            wanted.model,
            window,
            tuple(client_facts(each) for each in clients if each.lease is not None),
        )

    async def _look(self, expectation: Any, window: Window | None) -> Observed | InWindow:
        match expectation:
            case Appears() | Agrees():
                return await self.cross_service_checks().watch(expectation)
            case IllegalRefused():
                return Seen(self._illegal())
            case NoLogLine():
                return self.log_checks.no_log_line(expectation, window)
            case Reached():
                return self.log_checks.reached(expectation, window)
        check_now = partial(self.conditions.look, expectation)
        if window is None:
            return await check_now()
        return await condition_in_window(
            expectation, window, self.context, self.oplog, self.phases, check_now
        )

    def _illegal(self) -> Verdict:
        if not self.explorer.explorations:
            wanted = "every illegal transition is refused"
            return Verdict(Result.INCONCLUSIVE, "nothing was explored", wanted)
        return worst(*(found.illegal_verdict() for found in self.explorer.explorations))


def needs_checker(thing: Any) -> bool:
    """Return whether an expression refers to the run as a whole."""
    return has_measure(thing) or any(isinstance(e, RunExpectation) for e in subexpressions(thing))


def _may_be_per_node(thing: Any) -> bool:
    return any(
        each.target is not None if isinstance(each, Measure) else has_measure(each)
        for each in subexpressions(thing)
        if isinstance(each, Measure | NamedValue | Variable)
    )


def _name_of(workload: Workload | None) -> WorkloadName | None:
    return None if workload is None else WorkloadName(workload.name, workload.key_name)

"""The translation of a comparison with measures into a claim."""

from dataclasses import dataclass
from typing import Any

from planc_runtime.engine.record.claims import Claim, Limit, NoRegression
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.statements.expectation_kinds import MIRRORED
from planc_runtime.engine.watches.measure_values import MeasureValues, quantity_of
from planc_runtime.history.windows import Window
from planc_runtime.plan.expressions.estimates import Estimate, is_number
from planc_runtime.plan.expressions.expr import Binary, describe, evaluate
from planc_runtime.plan.statements.expectations import (
    LINE_WINDOW,
    Measure,
    Near,
    NotSlower,
    has_measure,
)
from planc_runtime.plan.values.ambiguous_names import stable_text
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.decimals import add, multiply, subtract
from planc_vocabulary.measures import OPPOSITE_SYMBOLS


@dataclass(frozen=True, slots=True)
class LimitBuilder:
    context: EvalContext
    values: MeasureValues

    async def claim_of(
        self, wanted: Near | NotSlower | Binary, window: Window | None
    ) -> Claim | None:
        """Return None if no operand is a measure's value. Raises Missing if one has no value."""
        scope = self.context.scope(names={LINE_WINDOW: window})
        if isinstance(wanted, NotSlower):
            assert isinstance(wanted.measure, Measure)
            measure = await self.values.measured(wanted.measure, window, scope)
            by = float(await evaluate(wanted.by, scope))
            return NoRegression(
                self.values.fact_collector.recorder.run_results.new_number(),
                stable_text(wanted.describe),
                measure,
                by,
            )
        if isinstance(wanted, Near):
            symbol, subject, other = "in", wanted.measure, wanted.target
        elif has_measure(wanted.left) or wanted.symbol == "in":
            symbol, subject, other = wanted.symbol, wanted.left, wanted.right
        else:
            symbol = MIRRORED.get(wanted.symbol, wanted.symbol)
            subject, other = wanted.right, wanted.left
        if symbol not in (*OPPOSITE_SYMBOLS, "in"):
            return None
        found, limit = await self._value(subject, scope), await self._value(other, scope)
        if isinstance(wanted, Near):
            spread = multiply(await evaluate(wanted.share, scope), abs(limit))
            limit = Range(subtract(limit, spread), add(limit, spread))
        ends = (limit.low, limit.high) if isinstance(limit, Range) else (limit,)
        if (symbol == "in") != isinstance(limit, Range) or not all(map(is_number, (found, *ends))):
            return None
        limits = tuple(map(quantity_of, ends))
        return Limit(wanted.describe(), quantity_of(found), describe(subject), symbol, limits)

    async def _value(self, operand: Any, scope: Scope) -> Any:
        if not isinstance(operand, Measure):
            return await evaluate(operand, scope)
        values = self.values
        return Estimate(await values.measured(operand, scope.names[LINE_WINDOW], scope), values)

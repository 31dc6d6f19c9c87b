"""An interpreter whose invariants across services end as soon as they hold.

`appears` and `agrees with` otherwise watch for their whole bound, because a duplicate may still
follow. When trials share a cluster, the checks of the later ones see such a duplicate too, so only
the last checks need to wait.
"""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any

from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.engine.verdicts.evaluator import ExpectationEvaluator
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.plan.cross_service import Agrees, Appears
from planc_runtime.plan.location import caller_location
from planc_runtime.plan.sourcemap import PlanLine

_FIRST_PAUSE, _LONGEST_PAUSE = 0.02, 0.5


class QuickChecks(Interpreter):
    def __init__(self, evaluator: ExpectationEvaluator, *parts: Any) -> None:
        super().__init__(*parts)
        self._evaluator = evaluator

    async def expect(self, expectation: Any, window: Window | None = None) -> None:
        location = caller_location()
        line = self._config.line(location)
        if isinstance(expectation, Appears | Agrees) and self._is_quick_at(line):
            now, pause = self._context.now, _FIRST_PAUSE
            deadline = now() + number(expectation.within, self._context.scope())
            expectation = replace(expectation, within=0.0)
            while now() < deadline:
                verdict = await self._evaluator.evaluate_expectation(expectation, None)
                if verdict.result is Result.PASSED:
                    return
                if self._is_hopeless(line, verdict):
                    break
                await asyncio.sleep(min(pause, max(0.0, deadline - now())))
                pause = min(2 * pause, _LONGEST_PAUSE)
        await self._steps.expect(location, expectation, window)

    def _is_quick_at(self, line: PlanLine) -> bool:
        return line.number < (self._config.options.quick_until or 0)

    def _is_hopeless(self, line: PlanLine, verdict: Verdict) -> bool:
        """Return whether more time cannot make a check pass."""
        return False

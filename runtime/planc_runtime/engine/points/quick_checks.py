"""An interpreter whose invariants across services end as soon as they hold.

`appears` and `agrees with` otherwise watch for their whole bound, because a duplicate may still
follow. When trials share a cluster, the checks of the later ones see such a duplicate too, so only
the last checks need to wait.
"""

from __future__ import annotations

import asyncio
from typing import Any

from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.engine.verdicts.cross_service_checks import CrossServiceChecks
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.plan.cross_service import Agrees, Appears
from planc_runtime.plan.expr import describe
from planc_runtime.plan.location import caller_location, marked
from planc_runtime.plan.sourcemap import PlanLine

_FIRST_PAUSE, _LONGEST_PAUSE = 0.02, 0.5


class QuickChecks(Interpreter):
    def __init__(self, cross_service_checks: CrossServiceChecks, *parts: Any) -> None:
        super().__init__(*parts)
        self._cross_service_checks = cross_service_checks
        self._waited_until = 0.0
        """The time until which a check last had to wait."""

    async def expect(
        self, expectation: Any, window: Window | None = None, *, xfail: str = ""
    ) -> None:
        location = marked(caller_location(), xfail)
        line = self._config.line(location)
        is_quick = self._is_quick_at(line) or self._cannot_fail_later(expectation)
        if not isinstance(expectation, Appears | Agrees) or not is_quick:
            return await self._steps.expect(location, expectation, window)
        now, pause, checks = self._context.now, _FIRST_PAUSE, self._cross_service_checks
        since = now()
        deadline = since + number(expectation.within, self._context.scope())
        while True:
            verdict = await checks.check_now(expectation)
            if verdict.result is Result.PASSED:
                if self._is_quick_at(line):
                    return None
                break
            if self._is_over(since, deadline) or self._is_hopeless(line, verdict):
                break
            await asyncio.sleep(min(pause, deadline - now()) if now() < deadline else pause)
            self._waited_until = now()
            pause = min(2 * pause, _LONGEST_PAUSE)
        self._on_last_verdict(verdict, since)
        return self._recorder.record_expectation(
            location, f"expect {describe(expectation)}", verdict
        )

    def _is_over(self, since: float, deadline: float) -> bool:
        """A busy host gets the time that it has lost, so that a violation needs no excuse."""
        patience = self._cross_service_checks.extender.patience(since, deadline - since)
        return patience.is_over(self._context.now())

    def _on_last_verdict(self, verdict: Verdict, since: float) -> None:
        """Observe the verdict of a check that began at a time, before it is recorded."""

    def _is_quick_at(self, line: PlanLine) -> bool:
        return line.number < (self._config.options.quick_until or 0)

    def _cannot_fail_later(self, expectation: Any) -> bool:
        is_round = self._config.options.quick_until is not None and isinstance(expectation, Appears)
        return is_round and expectation.only_awaits

    def _is_hopeless(self, line: PlanLine, verdict: Verdict) -> bool:
        """Return whether more time cannot make a check pass."""
        return False

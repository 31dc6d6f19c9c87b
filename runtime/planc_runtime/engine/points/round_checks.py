"""An interpreter for faults that follow each other in one cluster, as in the opening of a hunt.

A `heal` ends each round. The run goes on as soon as every request works again, and records how
long that took.
"""

from __future__ import annotations

from typing import Any

from planc_runtime.engine.points.quick_checks import QuickChecks
from planc_runtime.engine.recovery.check import Recovery
from planc_runtime.errors import Inconclusive
from planc_runtime.history.verdict import Result
from planc_runtime.plan.actions import Action, Heal
from planc_runtime.plan.location import caller_location, marked
from planc_vocabulary.result_kinds import ResultKind

_ONE_ATTEMPT = 0.3
"""Seconds within which a condition is considered to have held at once."""
_UNDECIDED = (ResultKind.OVERLOAD, ResultKind.SUITE_UNDECIDED, ResultKind.SUITE_UNUSABLE)


class RoundChecks(QuickChecks):
    def __init__(self, recovery: Recovery, *parts: Any) -> None:
        super().__init__(*parts)
        self._recovery = recovery

    async def eventually(self, condition: Any, within: Any, *, xfail: str = "") -> None:
        began = self._context.now()
        await self._steps.eventually(marked(caller_location(), xfail), condition, within)
        if self._context.now() - began > _ONE_ATTEMPT:
            self._waited_until = self._context.now()

    async def do(self, action: Action) -> None:
        await super().do(action)
        if not isinstance(action, Heal):
            return
        await self._recovery.check_now()
        results = self._recorder.summary.expectations
        if any(each.result is Result.FAILED for each in results):
            return
        if any(each.kind in _UNDECIDED for each in results):
            raise Inconclusive("it is unknown whether the cluster has recovered")
        self._recorder.emit(
            "round", checks=len(results), recovery=self._recovery.seconds_taken(self._waited_until)
        )

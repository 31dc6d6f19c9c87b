"""Monitor that finds out whether and when an `eventually` came true after its bound.

The scenario continues at the bound, and its history and verdict are complete before any extra time
is spent. A condition that makes requests is therefore repeated only after that.
"""

import asyncio
import contextlib
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.monitor.condition_sampler import is_plain
from planc_runtime.engine.record.entries import Aftermath
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.statements.known_symptoms import KnownSymptoms
from planc_runtime.engine.strategy import LONGEST_OVERTIME
from planc_runtime.engine.temporal_condition_evaluator import Conditions
from planc_runtime.errors import PlancError
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.plan.statements.variables import keeps_values
from planc_vocabulary.faults import FAULTS
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_runtime.engine.judge.conditions import EXTENDED_BY

_MIN_SIMULATED, _MIN_REAL = 20.0, 5.0
"""Seconds. Between these and the longest overtime, the extra time equals the bound."""
_LAST_ATTEMPT = 1.0
"""Seconds for a condition whose extra time has passed before it could be repeated."""
_ROUNDING = 1e-6


@dataclass
class _Miss:
    number: int
    condition: Any
    began: float
    within: float
    deadline: float
    is_same_claim: Callable[[], bool]
    watcher: asyncio.Task[None] | None = None
    aftermath: Aftermath | None = None


@dataclass
class MissedDeadlines:
    config: ScenarioConfig
    conditions: Conditions
    faults: ActiveFaults
    symptoms: KnownSymptoms
    _misses: list[_Miss] = field(default_factory=list)

    def add(self, failure: Finding, condition: Any, within: float) -> None:
        """Keep watching a condition whose bound has just passed."""
        now = self.conditions.context.now()
        if failure.verdict.kind is not ResultKind.MISSED_DEADLINE:
            return
        if not self.config.strategy.overtime:
            self.conditions.recorder.run_results.append(Aftermath(failure.number, ""))
            return
        if self.conditions.why_in_vain(condition):
            return
        # The extension on a busy host has already watched it after its bound.
        bound = now - failure.verdict.data.get(EXTENDED_BY, 0.0)
        began, deadline = bound - within, bound + self._extra_time(within)
        miss = _Miss(failure.number, condition, began, within, deadline, keeps_values(condition))
        self._misses.append(miss)
        if is_plain(condition):
            miss.watcher = asyncio.create_task(self._watch(miss))

    def _extra_time(self, within: float) -> float:
        if traits_of(self.config.options.backend).simulated:
            return min(max(within, _MIN_SIMULATED), LONGEST_OVERTIME)
        return min(max(within, _MIN_REAL), self.config.strategy.overtime)

    async def finish(self) -> bool:
        """Wait for the conditions of a failed scenario. Return whether the record has grown."""
        run_results = self.conditions.recorder.run_results
        misses = [each for each in self._misses if run_results.finding(each.number)]
        await asyncio.gather(*(each.watcher or self._watch(each) for each in misses))
        for aftermath in filter(None, (each.aftermath for each in misses)):
            run_results.append(aftermath)
        return any(each.aftermath for each in misses)

    def close(self) -> None:
        for miss in self._misses:
            if miss.watcher is not None:
                miss.watcher.cancel()

    def _healed_since(self, bound: float) -> str:
        """Return a fault that was active at the bound and has ended, which may explain the rest."""
        for fault in self.faults.all:
            record = fault.record
            lasted = FAULTS[fault.kind].lasts and record.hold is not InjectionStatus.SKIPPED
            if (
                lasted
                and record.end is not None
                and record.start <= bound <= record.end + _ROUNDING
            ):
                return record.name
        return ""

    async def _watch(self, miss: _Miss) -> None:
        now = self.conditions.context.now
        seconds = max(miss.deadline - now(), _LAST_ATTEMPT)
        # The verdict is settled, and an error of the condition adds nothing to it.
        with contextlib.suppress(PlancError):
            after, _, dead = await self.conditions.unless_in_vain(
                miss.condition, seconds, miss.began
            )
            if not miss.is_same_claim():
                return
            elapsed = now() - miss.began
            if after is not None:
                self.symptoms.forget(miss.condition)
            true_after = None
            if after is None:
                outcome = f"still not true after {elapsed:.1f} s" + (
                    f", when {dead}" if dead else ""
                )
            elif healed := self._healed_since(miss.began + miss.within):
                outcome = f"it was true after {elapsed:.1f} s, once `{healed}` had been healed"
            else:
                outcome = f"it was true after {elapsed:.1f} s, so the bound may be too tight"
                true_after = round(elapsed, 3)
            miss.aftermath = Aftermath(miss.number, outcome, true_after)

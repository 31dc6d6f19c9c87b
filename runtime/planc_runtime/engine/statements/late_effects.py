"""The watch over an `eventually` that is true before a fault has been felt.

Peers that ping each other every 200 ms still count as linked 50 ms after a reset. A condition that
has not been false since a recent fault is therefore watched. If it turns false, it gets its bound
once more, and must become true again.
"""

import asyncio
import contextlib
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import Any, NamedTuple

from planc_runtime.engine.clients.sent_operations import is_read
from planc_runtime.engine.monitor.condition_sampler import (
    Quiet,
    Sample,
    is_plain,
    sample_condition,
    sample_without_requests,
)
from planc_runtime.engine.nodes.node import ClusterNode, NodeMoment
from planc_runtime.engine.record.claims import Awaited
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.state.time_limit import TimeLimit
from planc_runtime.engine.temporal_condition_evaluator import Conditions
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.verdict import Result
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.statements.variables import keeps_values
from planc_vocabulary.faults import FREEZING, PARTITIONS
lazy from planc_runtime.engine.judge.conditions import judge_condition

_REAL_WATCH, _SIMULATED_WATCH = 3.0, 5.0
"""The seconds from the start of a fault in which it may still be felt for the first time."""
_SILENT, _SILENT_WATCH = PARTITIONS | FREEZING | {"cut_silently"}, 10.0
"""The same while a fault is active that a peer notices only by a timeout."""
_GAP = 0.1
_AWAITED_ROUNDS = 3
"""The rounds of a loop that wait for their watch, so that a long loop stays fast."""


class _BeforeFault(NamedTuple):
    at: float
    nodes: dict[ClusterNode, NodeMoment]


@dataclass
class LateEffects:
    conditions: Conditions
    faults: ActiveFaults
    phases: RunPhases
    time_limit: TimeLimit
    _recent: list[_BeforeFault] = field(default_factory=list)
    _changing_steps: int = 0
    """The steps since the last fault that may have changed the system."""
    _rounds: Counter[SourceLocation | None] = field(default_factory=Counter)
    _background: list[asyncio.Task[None]] = field(default_factory=list)

    def note_fault(self) -> None:
        moments = {node: node.moment() for node in self.conditions.topology.nodes()}
        self._recent = [*self._unfelt(), _BeforeFault(self.phases.now(), moments)]
        self._changing_steps = 0

    def note_step(self, step: Step | None) -> None:
        """None stands for the plan's Python."""
        self._changing_steps += step is None or not only_reads_data(step)

    def note_calls_in(self, condition: Any) -> None:
        if isinstance(condition, CallCondition):
            self.note_step(condition.step)

    async def eventually(
        self,
        location: SourceLocation | None,
        condition: Any,
        within: float,
        record_later: Callable[[Awaited], object],
        *,
        may_wait: bool,
    ) -> Awaited:
        """Return the claim. Where waiting would shift a timeline, a failure comes later."""
        began = self.phases.now()
        claim, last = await self.conditions.eventually(condition, within)
        if not _passes(claim) or not self._has_shown_nothing(condition, last):
            self.note_calls_in(condition)
            return claim
        end = min(began + within, self._recent[-1].at + self._seconds)
        watch = _Watch(
            self.conditions, condition, within, began, end, self._is_unchanged(condition)
        )
        self._rounds[location] += 1
        if may_wait and self._rounds[location] <= _AWAITED_ROUNDS:
            with self.time_limit.suspended():
                return await watch.claim_after(claim)

        async def watch_meanwhile() -> None:
            if not _passes(later := await watch.claim_after(claim)):
                record_later(later)

        self._background.append(asyncio.create_task(watch_meanwhile()))
        return claim

    async def finish(self) -> None:
        """Wait for the watches that the body has left open."""
        if self._background:
            with self.time_limit.suspended():
                await asyncio.gather(*self._background)

    def close(self) -> None:
        for task in self._background:
            task.cancel()

    @property
    def _seconds(self) -> float:
        if any(each.kind in _SILENT and each.record.end is None for each in self.faults.all):
            return _SILENT_WATCH
        return _REAL_WATCH if self.conditions.topology.world.real_time else _SIMULATED_WATCH

    def _unfelt(self) -> list[_BeforeFault]:
        return [fault for fault in self._recent if fault.at + self._seconds > self.phases.now()]

    def _has_shown_nothing(self, condition: Any, last: Sample) -> bool:
        """Return whether a true condition may only be left over from before the fault."""
        faults = self._unfelt()
        if not faults or last.follows_false or not all(call.ok for call in last.calls):
            return False
        if isinstance(condition, CallCondition):
            # A write must not take effect again. A command or a function counts as a question.
            is_repeatable = condition.step.kind in ("exec", "python") or only_reads_data(
                condition.step
            )
            return is_repeatable and not self._changing_steps
        earlier = {self._value_before(fault, condition) for fault in faults}
        # The fault or a later step may have made it true, as a crash does with "no leader".
        held_before = is_plain(condition) and True in earlier
        return False not in earlier and (held_before or not self._changing_steps)

    def _value_before(self, fault: _BeforeFault, condition: Any) -> bool | None:
        context, observations = self.conditions.context, self.conditions.observations
        with contextlib.ExitStack() as stack:
            for node, moment in fault.nodes.items():
                stack.enter_context(node.as_of(moment))
            return sample_without_requests(condition, context, observations, fault.at).holds

    def _is_unchanged(self, condition: Any) -> Callable[[], bool]:
        """Return a test of whether the plan has since done nothing that may end the condition."""

        def progress() -> tuple[int, ...]:
            faults, loads = self.faults.all, self.phases.workloads
            active = sum(fault.record.end is None for fault in faults)
            return len(faults), active, len(loads), self._changing_steps

        at_first, is_same_claim = progress(), keeps_values(condition)
        return lambda: progress() == at_first and is_same_claim()


class _Watch(NamedTuple):
    conditions: Conditions
    condition: Any
    within: float
    began: float
    end: float
    is_undisturbed: Callable[[], bool]

    async def claim_after(self, first: Awaited) -> Awaited:
        now = self.conditions.context.now
        while now() + _GAP <= self.end:
            await asyncio.sleep(_GAP)
            if not self.is_undisturbed():
                break
            if (sample := await self._sample()).holds:
                continue
            turned_after = now() - self.began
            again, last = await self.conditions.eventually(self.condition, self.within)
            again = replace(again, turned_after=turned_after)
            if not self.is_undisturbed():
                break
            if not _passes(again):
                return again
            if sample.holds is False or last.follows_false:
                return replace(again, watched=now() - self.began)
        return replace(first, watched=now() - self.began)

    async def _sample(self) -> Sample:
        conditions, condition = self.conditions, self.condition
        if isinstance(condition, CallCondition):
            return await conditions.sample_call(condition, self.began)
        quiet = Quiet.of(condition, True)
        context, observations = conditions.context, conditions.observations
        return await sample_condition(condition, context, observations, self.began, quiet)


def _passes(claim: Awaited) -> bool:
    return judge_condition(claim).result is Result.PASSED


def only_reads_data(step: Step) -> bool:
    if step.kind == "call":
        return is_read(step.arguments[0], step.arguments[1])
    method = step.arguments[0]
    return step.kind == "http" and isinstance(method, str) and method in ("GET", "HEAD")

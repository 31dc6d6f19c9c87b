"""Runner and judge of one suite in one scenario.

As a check, a suite runs once and must pass. As load, it may fail under a fault, and must pass again
afterwards. A hunt requires only the tests that passed before the first fault.
"""

from __future__ import annotations

import asyncio
import math
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace

from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.overload.patience import Patience, recovery_bound
from planc_runtime.engine.state.fault_periods import fault_periods, overlaps_any
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.suites.baseline import Baseline
from planc_runtime.engine.suites.command import SuiteCommand
from planc_runtime.engine.suites.execution import COMMAND, Execution, listed
from planc_runtime.errors import CannotRun, UnusableSuite
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.plan.location import SourceLocation
from planc_vocabulary.hunt_faults import SERVES_AGAIN
from planc_vocabulary.result_kinds import LEFT_OUT

_TIMEOUT = 300.0
_HANG_FACTOR, _HANG_MARGIN = 3, 10.0
"""A load hangs if it takes this much longer than it did before the faults."""
_ATTEMPTS = 5
"""The failures in a row that tell a lasting one from a flaky test or from stale connections."""
_HANG_WEIGHT = 2
"""The attempts that a hang counts for, because it is slow to repeat."""
_PAUSE, _BACK_OFF = 0.05, 0.1
"""Retries slow down, because a hunt starts no other cluster while they keep the host busy."""


@dataclass(slots=True)
class SuiteRunner:
    command: SuiteCommand
    recorder: Recorder
    faults: ActiveFaults
    overload: OverloadMonitor
    wait_ready: Callable[[ClusterNode], Awaitable[object]]
    location: SourceLocation | None = None
    """The latest `run` of the suite."""
    recovered_at: float = 0.0
    """The start of the execution that completed the latest recovery, unless it was immediate."""
    _baseline: Baseline = field(default_factory=Baseline)
    _slowest: float = 0.0
    _executions: list[Execution] = field(default_factory=list)
    """Those of the current or latest block."""
    _block_start: float = 0.0
    _is_load: bool = False
    _may_meet_fault: bool = False
    """A fault of the running block may take effect before it is on record."""
    _is_pending: bool = False
    """Whether it has yet to pass after its latest load."""
    _judged_faults: int = 0
    _was_interrupted: bool = False
    _has_failed: bool = False

    @property
    def _name(self) -> str:
        return self.command.suite.name

    @property
    def _is_hunted(self) -> bool:
        declaration = self.command.config.declaration
        return SERVES_AGAIN in (*declaration.plan.tags, *declaration.tags)

    @property
    def _bound(self) -> float:
        return recovery_bound(len(self.command.topology.nodes()))

    def _now(self) -> float:
        return self.command.context.now()

    # --- a block ---

    async def prepare(self, *, is_load: bool, has_statements: bool) -> None:
        """Learn which tests pass before the first fault. Raises UnusableSuite in a hunt."""
        self._is_load, self._executions = is_load, []
        if self._is_hunted:
            await self._sample(2 if is_load or has_statements else 0)
        elif is_load and has_statements and not (self.faults.all or self._baseline.executions):
            self._judge(await self._execute(), "before the faults, ", only_problems=True)
        self._block_start, self._executions = self._now(), []
        self._may_meet_fault = has_statements
        self.command.contacted.clear()

    async def drive(self, ended: asyncio.Event) -> None:
        """The last execution outlasts the block, because a test that is killed cannot clean up."""
        self.recorder.emit("workload", name=self._name, phase="start")
        await self._execute()
        while self._is_load and not ended.is_set():
            await asyncio.sleep(_PAUSE)
            await self._execute()
        self.recorder.emit("workload", name=self._name, phase="end")

    async def conclude(self) -> None:
        """Judge the executions of a block whose faults are healed."""
        self._may_meet_fault = False
        if self._is_hunted:
            await self._sample(0)
        elif not self._is_load:
            return self._judge(self._executions[-1])
        else:
            self._judge_load()
        self._is_pending = True
        nodes = self.command.topology.nodes()
        is_down = any(e.starts and not (e.running or e.restarting or e.completed) for e in nodes)
        if not is_down and self._healed_at() < math.inf:
            await self.check_recovery()
        return None

    async def _execute(self) -> Execution:
        execution = await self.command.execute(self._is_overdue)
        self._executions.append(execution)
        periods = fault_periods(self.faults)
        if not (periods or self._may_meet_fault):
            self._baseline.add(execution)
            self._slowest = max(self._slowest, execution.end - execution.start)
        elif overlaps_any(execution.start, execution.end, periods):
            self._was_interrupted |= bool(execution.failed & self._baseline.required)
        return execution

    def _is_overdue(self, start: float) -> bool:
        seconds, declared = _TIMEOUT, self.command.suite.timeout
        if declared is not None:
            seconds = number(declared, self.command.context.scope())
        elif self._slowest and self.faults.all and (self._is_load or self._is_hunted):
            seconds = _HANG_FACTOR * self._slowest + _HANG_MARGIN
        return Patience(self.overload, start, seconds).is_over(self._now())

    def _healed_at(self) -> float:
        ends = (math.inf if each.end is None else each.end for each in self.faults.windows())
        return max((*ends, *(each.record.start for each in self.faults.all)), default=0.0)

    # --- executions that must pass ---

    def _judge(self, execution: Execution, when: str = "", *, only_problems: bool = False) -> None:
        if missed := execution.failed | execution.misses(self._baseline.required):
            verdict = execution.verdict(Result.FAILED, when + execution.describe(missed), missed)
        elif doubt := self._doubt(execution) or self._missed_fault(execution):
            verdict = execution.verdict(Result.INCONCLUSIVE, doubt)
        elif only_problems:
            return
        else:
            verdict = Verdict(Result.PASSED, _passed(execution))
        self._record(verdict, Concern.SAFETY)

    def _doubt(self, execution: Execution) -> str:
        if execution.doubt:
            return f"the command tested nothing: {execution.doubt}"
        if execution.skipped and self.faults.all and not self._baseline.executions:
            return (
                f"a fault may be why tests were skipped: {listed(execution.skipped)}; "
                f"add `run {self._name}` before the first fault"
            )
        return ""

    def _missed_fault(self, execution: Execution) -> str:
        for each in () if self._is_load else self.faults.windows():
            is_early = each.end is not None and each.end < (execution.contact or 0.0)
            if each.start >= self._block_start and (is_early or each.start > execution.end):
                first, last = (
                    e - self._block_start for e in (execution.contact or 0, execution.end)
                )
                return (
                    f"the command did not meet `{each.name}`: it used the cluster from "
                    f"{first:.1f} s to {last:.1f} s of the block"
                )
        return ""

    def _judge_load(self) -> None:
        excused = [e._replace(end=e.end + self._bound) for e in fault_periods(self.faults)]
        for each in self._executions:
            if not (self._has_failed or overlaps_any(each.start, each.end, excused)):
                self._judge(each, "without a fault, ", only_problems=True)
        if (failed := [each for each in self._executions if each.failed]) and not self._has_failed:
            total = plural(len(self._executions), "execution")
            self.recorder.summary.remarks.append(
                f"{self._name} failed in {len(failed)} of {total} "
                f"under faults, which counts only in a `run` without a duration: "
                f"{failed[0].describe(failed[0].failed)}"
            )

    # --- the baseline of a hunt ---

    async def _sample(self, count: int) -> None:
        baseline = self._baseline
        if fault_periods(self.faults):
            return
        while baseline.executions < count:
            await self._execute()
        for _ in range(2 * _ATTEMPTS):
            if baseline.worn_out - {COMMAND}:
                await self._execute()
        if self._executions and not baseline.is_usable(self._executions[-1]):
            last = next((e for e in reversed(self._executions) if e.failed), self._executions[-1])
            verdict = last.verdict(Result.INCONCLUSIVE, last.describe(last.failed), last.failed)
            raise UnusableSuite(
                f"{self._name} cannot pass twice without a fault: {verdict.measured}",
                help="\n".join(verdict.evidence),
            )

    # --- recovery ---

    async def check_recovery(self) -> None:
        """Repeat the suite until each test has passed since the faults, and record the verdict."""
        has_new_faults = self._is_load and len(self.faults.all) > self._judged_faults
        if self._has_failed or not (self._is_pending or (self._is_hunted and has_new_faults)):
            return
        self._is_pending, self._judged_faults = False, len(self.faults.all)
        healed = min(self._healed_at(), self._now())
        missed = await self._missed_since(healed)
        last = self._executions[-1]
        if missed:
            measured = f"{self._now() - healed:.0f} s after the last fault, {last.describe(missed)}"
            verdict = last.verdict(Result.FAILED, measured, missed)
            verdict = await self._controlled(verdict) if self._is_hunted else verdict
        elif doubt := self._doubt(last):
            verdict = last.verdict(Result.INCONCLUSIVE, doubt)
        else:
            left_out = self._baseline.left_out
            verdict = Verdict(Result.PASSED, _passed(last))
            remark = f"left out, because they fail without a fault: {listed(left_out)}"
            if left_out and remark not in self.recorder.summary.remarks:
                self.recorder.summary.remarks.append(remark)
        data = {**verdict.data, LEFT_OUT: [*self._baseline.left_out.items()]}
        self._record(replace(verdict, data=data), Concern.LIVENESS)

    async def _missed_since(self, since: float) -> set[str]:
        """Return the tests that fail in every execution after a time, until the bound."""
        patience, attempts, began = Patience(self.overload, since, self._bound), 0, since
        done = [each for each in self._executions if each.start >= since]
        missed: set[str] | None = None
        while missed is None or (missed and (attempts < _ATTEMPTS or not patience.is_over(began))):
            if not done:
                await (asyncio.sleep(_BACK_OFF * attempts) if attempts else self._wait_for_nodes())
            execution = done.pop(0) if done else await self._execute()
            missed, began = self._still_missed(missed, execution), execution.start
            self.recovered_at = began if attempts else self.recovered_at
            attempts += _HANG_WEIGHT if execution.status is None else 1
        return missed

    def _still_missed(self, earlier: set[str] | None, execution: Execution) -> set[str]:
        missed = execution.misses(self._baseline.required)
        if not (self._is_hunted and self._baseline.executions):
            # Outside a hunt, all tests must pass in one execution.
            return missed | execution.failed
        missed |= {COMMAND} if self._baseline.has_new_failures(execution) else set()
        return missed if earlier is None else missed & earlier

    async def _wait_for_nodes(self) -> None:
        for node in (each for each in self.command.topology.nodes() if each.running):
            with suppress(CannotRun):
                await self.wait_ready(node)

    async def _controlled(self, failure: Verdict) -> Verdict:
        """Tell a stuck service from a test that trips over its own leftover data."""
        own = self.command.suite.on.name
        callers = [
            each
            for each in self.command.topology.nodes()
            if each.running and each.declaration is not None
            if each.cluster == own or each.declaration.depends
        ]
        last = self._executions[-1]
        if not self._was_interrupted or last.status is None or last.contact is None:
            return failure
        for node in callers:
            await node.kill()
        with suppress(CannotRun):
            for node in callers:
                await node.start()
                await self.wait_ready(node)
        restart = f"a restart of {', '.join(dict.fromkeys(each.cluster for each in callers))}"
        before = last.misses(self._baseline.required) or last.failed
        for _ in range(_ATTEMPTS):
            execution = await self._execute()
            if before & execution.passed or not self._still_missed(None, execution):
                return replace(failure, measured=f"{failure.measured}; {restart} helps")
        doubt = f"an interrupted test may have left data behind, since {restart} does not help"
        return last.verdict(Result.INCONCLUSIVE, f"{doubt}: {failure.measured}", before)

    def _record(self, verdict: Verdict, concern: Concern) -> None:
        self._has_failed |= verdict.result is not Result.PASSED
        # A hunt recognizes the same violation by its text, whichever load has shown it.
        location = None if self._is_hunted else self.location
        self.recorder.record_expectation(location, f"{self._name} passes again", verdict, concern)


def _passed(execution: Execution) -> str:
    if execution.report is None:
        return "the command exited with status 0"
    skipped = f", {len(execution.skipped):,} skipped" if execution.skipped else ""
    return f"{plural(len(execution.report.passed), 'test')} passed{skipped}"

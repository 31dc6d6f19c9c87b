"""Runner and judge of one suite in one scenario.

As a check, a suite runs once and must pass. As load, it may fail under a fault, and must pass again
afterwards. A hunt requires only the tests that passed before the first fault.
"""

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from planc_runtime.checkers.operation_formatting import plural
from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.nodes.template_rendering import number
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.overload.patience import Patience, recovery_bound
from planc_runtime.engine.record.entries import FailedExecutions
from planc_runtime.engine.state.fault_periods import (
    fault_periods,
    overlaps_any,
    periods_of,
)
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.errors import UnusableSuite
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.mutate.controls_for_commands import CommandCheck
from planc_runtime.plan.location import SourceLocation
from planc_runtime.suites import doubts, fault_meeting
from planc_runtime.suites.baseline import Baseline
from planc_runtime.suites.blind_passes import BlindPassCheck
from planc_runtime.suites.command import SuiteCommand
from planc_runtime.suites.execution import COMMAND, Execution
from planc_runtime.suites.passes import Passes, Site
from planc_runtime.suites.relevance import irrelevance
from planc_runtime.suites.traffic import Traffic

_TIMEOUT = 300.0
_HANG_FACTOR, _HANG_MARGIN = 3, 10.0
"""A load hangs if it takes this much longer than it did before the faults."""
_SAMPLES = 10
"""The most executions in which a test that has stopped passing may turn out to be flaky."""
_PAUSE = 0.05


@dataclass(eq=False, slots=True)
class SuiteRunner:
    command: SuiteCommand
    recorder: Recorder
    faults: ActiveFaults
    overload: OverloadMonitor
    controls: ControlHooks
    started: asyncio.Event = field(default_factory=asyncio.Event)
    """Set when the times of the block begin to count."""
    location: SourceLocation | None = None
    """The latest `run` of the suite."""
    baseline: Baseline = field(default_factory=Baseline)
    _slowest: float = 0.0
    executions: list[Execution] = field(default_factory=list)
    """Those of the current or latest block."""
    history: list[Execution] = field(default_factory=list)
    """Those of the whole scenario."""
    passes: Passes = field(default_factory=Passes)
    _block_start: float = 0.0
    is_load: bool = False
    _may_meet_fault: bool = False
    """A fault of the running block may take effect before it is on record."""
    was_interrupted: bool = False
    has_failed: bool = False
    blind_pass_check: BlindPassCheck = field(init=False)

    def __post_init__(self) -> None:
        self.blind_pass_check = BlindPassCheck(
            self.command, self.overload, self.history, self.would_pass, self.recorder, self.faults
        )

    @property
    def name(self) -> str:
        return self.command.suite.name

    @property
    def judges_each_test(self) -> bool:
        return self.command.config.strategy.judges_each_test

    @property
    def cluster(self) -> str:
        return self.command.suite.on.name

    def _now(self) -> float:
        return self.command.context.now()

    # --- a block ---

    async def prepare(self, *, is_load: bool, has_statements: bool) -> None:
        """Learn which tests pass before the first fault. Raises UnusableSuite in a hunt."""
        self.is_load, self.executions = is_load, []
        if not self.history:
            self.passes.first_claim = self.recorder.run_results.next_number
        if self.judges_each_test:
            await self._sample(2 if is_load or has_statements else 0)
        elif is_load and has_statements and not (self.faults.all or self.baseline.executions):
            self._judge_first(await self.execute())
        self._block_start, self.executions = self._now(), []
        self._may_meet_fault = has_statements
        self.started.clear()

    async def drive(self, ended: asyncio.Event) -> None:
        """The last execution outlasts the block, because a test that is killed cannot clean up."""
        self.recorder.emit("workload", name=self.name, phase="start")
        await self.execute()
        self.started.set()
        while self.is_load and not ended.is_set():
            await asyncio.sleep(_PAUSE)
            await self.execute()
        self.recorder.emit("workload", name=self.name, phase="end")

    async def conclude(self, faults: Sequence[ActiveFault], nodes: int) -> bool:
        """Judge the executions of a block, given the faults that can have reached its cluster.

        `nodes` counts those that take part in its recovery. Return whether the command must pass
        again after the faults.
        """
        self._may_meet_fault = False
        if self.judges_each_test:
            await self._sample(0)
        elif self.is_load:
            self._judge_load(faults, recovery_bound(nodes))
        else:
            self._judge(self.executions[-1])
        return self.judges_each_test or self.is_load

    async def execute(self) -> Execution:
        execution = await self.command.execute(self._is_overdue, on_traffic=self._notice_start)
        self.executions.append(execution)
        self.history.append(execution)
        periods = fault_periods(self.faults)
        if not (periods or self._may_meet_fault):
            self.baseline.add(execution)
            self._slowest = max(self._slowest, execution.end - execution.start)
        elif overlaps_any(execution.start, execution.end, periods):
            self.was_interrupted |= bool(execution.failed & self.baseline.required)
        return execution

    def _notice_start(self, traffic: Traffic) -> None:
        """Under a fault, the command may wait for any node, and only a later `at` may end that."""
        if self.started.is_set():
            return
        active = [each for each in self.faults.all if each.record.end is None]
        is_hidden = any(fault_meeting.hides_attempts(each, traffic) for each in active)
        if is_hidden or (traffic.exchanges if active else traffic.use_of().spans):
            self.started.set()

    def _is_overdue(self, start: float) -> bool:
        seconds, declared = _TIMEOUT, self.command.suite.timeout
        if declared is not None:
            seconds = number(declared, self.command.context.scope())
        elif self._slowest and self.faults.all and (self.is_load or self.judges_each_test):
            seconds = _HANG_FACTOR * self._slowest + _HANG_MARGIN
        return Patience(self.overload, start, seconds).is_over(self._now())

    # --- executions that must pass ---

    def _judge(self, execution: Execution, when: str = "", *, only_problems: bool = False) -> None:
        if missed := execution.failed | execution.misses(self.baseline.required):
            verdict = self.failure(execution, when, missed)
        elif doubt := self._doubt(execution) or self._missed_fault(execution):
            verdict = execution.verdict(Result.INCONCLUSIVE, doubt)
        elif only_problems:
            return
        else:
            verdict = self._pass(execution)
        self.record(verdict, self.site(Concern.SAFETY))

    def _judge_first(self, execution: Execution) -> None:
        """The known bug of a load is in its recovery, which a broken load cannot show."""
        if self._is_known_bug and (failed := execution.failed):
            problem = execution.describe(failed)
            measured = f"`xfail` excuses no load that fails before the faults: {problem}"
            verdict = execution.verdict(Result.INCONCLUSIVE, measured, failed)
            return self.record(verdict, self.site(Concern.SAFETY))
        return self._judge(execution, "before the faults, ", only_problems=True)

    def failure(self, execution: Execution, when: str, missed: set[str]) -> Verdict:
        measured = when + execution.describe(missed)
        if doubt := irrelevance(
            execution, measured, self.history, self.faults.all, is_known_bug=self._is_known_bug
        ):
            return execution.verdict(Result.INCONCLUSIVE, doubt, missed)
        return execution.verdict(Result.FAILED, measured, missed)

    @property
    def _is_known_bug(self) -> bool:
        return self.recorder.is_scenario_marked or bool(self.recorder.known_bug_at(self.location))

    def overlooks_errors(self, execution: Execution) -> bool:
        return doubts.overlooks_errors(execution, self.history, self.faults.all)

    def _pass(self, execution: Execution) -> Verdict:
        self.passes.rest_on(execution.claimed)
        remarks = [*doubts.remarks_on(execution, self.command.suite)]
        if not (self.is_load or self.judges_each_test):
            for each in fault_meeting.faults_since(self.faults.all, self._block_start):
                remarks += fault_meeting.qualifications(each, execution.traffic, self.name)
        return Verdict(Result.PASSED, _passed(execution), remarks=remarks)

    def _doubt(self, execution: Execution) -> str:
        suite, has_baseline = self.command.suite, bool(self.baseline.executions)
        return doubts.doubt_about(
            execution, suite, self.history, self.faults.all, has_baseline=has_baseline
        )

    def _missed_fault(self, execution: Execution) -> str:
        faults = () if self.is_load else self._missed_faults([execution])
        return next(iter(faults), "")

    def _missed_faults(self, executions: Sequence[Execution]) -> Iterator[str]:
        traffic = [each.traffic for each in executions]
        for each in fault_meeting.faults_since(self.faults.all, self._block_start):
            if fault_meeting.is_missed(each, traffic):
                yield fault_meeting.describe_miss(each, traffic)

    def _judge_load(self, faults: Sequence[ActiveFault], bound: float) -> None:
        excused = [e._replace(end=e.end + bound) for e in periods_of(faults)]
        for each in self.executions:
            if not (self.has_failed or overlaps_any(each.start, each.end, excused)):
                self._judge(each, "without a fault, ", only_problems=True)
        if not self.has_failed and (miss := next(self._missed_faults(self.executions), None)):
            self.recorder.remark(f"only the recovery of {self.name} is judged, and {miss}")
        if (failed := [each for each in self.executions if each.failed]) and not self.has_failed:
            total, failure = len(self.executions), failed[0].describe(failed[0].failed)
            self.recorder.run_results.append(
                FailedExecutions(self.name, len(failed), total, failure)
            )

    # --- the baseline of a hunt ---

    async def _sample(self, count: int) -> None:
        baseline = self.baseline
        if fault_periods(self.faults):
            return
        while baseline.executions < count:
            await self.execute()
        for _ in range(_SAMPLES):
            if baseline.worn_out - {COMMAND}:
                await self.execute()
        if self.executions and not baseline.is_usable(self.executions[-1]):
            last = next((e for e in reversed(self.executions) if e.failed), self.executions[-1])
            verdict = last.verdict(Result.INCONCLUSIVE, last.describe(last.failed), last.failed)
            raise UnusableSuite(
                f"{self.name} cannot pass twice without a fault: {verdict.measured}",
                help="\n".join(verdict.evidence),
            )

    # --- for the check of recovery ---

    @property
    def is_judged_by_test(self) -> bool:
        """Outside a hunt, all tests must pass in one execution."""
        return self.judges_each_test and bool(self.baseline.executions)

    def missed_in(self, execution: Execution) -> set[str]:
        """Return the tests that had to pass in an execution, and did not."""
        missed = execution.misses(self.baseline.required)
        if not self.is_judged_by_test:
            return missed | execution.failed
        return missed | ({COMMAND} if self.baseline.has_new_failures(execution) else set())

    def verdict_without_failures(self, execution: Execution) -> Verdict:
        if doubt := self._doubt(execution):
            return execution.verdict(Result.INCONCLUSIVE, doubt)
        return self._pass(execution)

    def site(self, concern: Concern) -> Site:
        check = CommandCheck(self.name, self._block_start if self.is_load else None)
        return Site(self.location, concern, check)

    def record(self, verdict: Verdict, site: Site) -> None:
        self.has_failed |= verdict.result is not Result.PASSED
        # A hunt recognizes the same violation by its text, whichever load has shown it.
        text = f"{self.name} passes again"
        if self.judges_each_test:
            found = self.recorder.record_implicit(text, verdict, site.concern, site.location)
        else:
            with self.controls.check(site.location, site.check):
                found = self.recorder.record_expectation(site.location, text, verdict, site.concern)
        if verdict.result is Result.PASSED:
            self.passes.entries.append((site, found))

    # --- for the check that it could have failed ---

    def would_pass(self, execution: Execution) -> bool:
        """Return whether the status and the report are as good as those that got a pass."""
        required = self.baseline.required if self.is_judged_by_test else self.passes.tests
        if execution.status is None or execution.misses(required or set(), as_claimed=True):
            return False
        if self.is_judged_by_test:
            return not self.baseline.has_new_failures(execution)
        return execution.has_tests and not execution.failed

    def verdict_against_stub(self, execution: Execution) -> Verdict:
        if self.would_pass(execution):
            return Verdict(Result.PASSED, _passed(execution))
        missed = execution.failed | execution.misses(self.passes.tests or set(), as_claimed=True)
        return execution.verdict(Result.FAILED, execution.describe(missed), missed)


def _passed(execution: Execution) -> str:
    if execution.report is None:
        return "the command exited with status 0"
    skipped = f", {len(execution.skipped):,} skipped" if execution.skipped else ""
    return f"{plural(len(execution.report.passed), 'test')} passed{skipped}"

"""The properties and the checks of logs that planc's later requests can still refute.

`expect history is linearizable` is judged at its line, but the next line may add final reads, and
the check of the recovery may add probes. Each property is therefore judged again, until the plan
itself acts on the system. That makes the order of adjacent expectations irrelevant.
A final read can also make a node log a line, so `no log line matches` stays open too.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.plan.call_conditions import CallCondition
from planc_runtime.plan.expectations import AcknowledgedWrites, HistoryIs
from planc_runtime.plan.location import SourceLocation
from planc_runtime.results.summary import ExpectationSummary
from planc_vocabulary.final_read_properties import OF_FINAL_STATE
from planc_vocabulary.result_kinds import ResultKind

Property = HistoryIs | AcknowledgedWrites


@dataclass(slots=True)
class _OpenProperty:
    location: SourceLocation | None
    wanted: Property
    window: Window | None
    result: Result
    recorded: ExpectationSummary
    judged: int
    """The length of the history that it has been judged on."""
    faults_at_steps: int
    """Their number at its line. The call of a later `expect` may trigger another."""

    @property
    def is_of_final_state(self) -> bool:
        return isinstance(self.wanted, AcknowledgedWrites) or self.wanted.prop in OF_FINAL_STATE

    @property
    def on_violation(self) -> Result:
        """Its result if the checker finds a violation, which a plan may also expect."""
        wanted = self.wanted
        holds = not wanted.lost if isinstance(wanted, AcknowledgedWrites) else wanted.holds
        return Result.FAILED if holds else Result.PASSED


@dataclass(slots=True)
class _OpenLogCheck:
    location: SourceLocation | None
    repeat: Callable[[], Awaitable[Verdict]]
    recorded: ExpectationSummary
    judged: tuple[int, int]
    """The state of the final reads when it last read the logs."""


@dataclass(slots=True)
class OpenProperties:
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    judge: Callable[[Property, Window | None, Result], Awaitable[Verdict]]
    """Judges a property on the requests that have been sent, given its earlier result."""
    on_close: Callable[[], None]
    _open: list[_OpenProperty] = field(default_factory=list)
    _log_checks: list[_OpenLogCheck] = field(default_factory=list)
    _progress: tuple[int, ...] = ()

    def add(
        self,
        location: SourceLocation | None,
        wanted: Property,
        window: Window | None,
        result: Result,
    ) -> None:
        """Keep open the property whose result has just been recorded."""
        recorded, length = self.recorder.summary.expectations[-1], len(self.oplog.history)
        faults = len(self.faults.at_steps())
        self._open.append(_OpenProperty(location, wanted, window, result, recorded, length, faults))

    def add_log_check(
        self, location: SourceLocation | None, repeat: Callable[[], Awaitable[Verdict]]
    ) -> None:
        """Keep open the check of the logs whose pass has just been recorded."""
        recorded = self.recorder.summary.expectations[-1]
        self._log_checks.append(_OpenLogCheck(location, repeat, recorded, self._reads()))

    def close_log_checks(self) -> None:
        """Make their results final, because the plan's own call may provoke a line on purpose."""
        self._log_checks = []

    def close(self) -> None:
        """Make the results final, because the plan sends a request of its own."""
        self._open = []
        self.close_log_checks()
        self.on_close()

    def close_for(self, condition: object) -> None:
        """Make the results final if a line waits for a request of the plan."""
        if isinstance(condition, CallCondition):
            self.close()

    def close_if_overtaken(self) -> None:
        """Make the results final if a load or a fault has followed the last expectation."""
        if self._progress != self._current_progress():
            self.close()

    async def after_expectation(self) -> None:
        """Judge the properties again, if an expectation has added requests."""
        # A check of the final state may repeat reads, which the others must then cover.
        for each in sorted(self._open, key=lambda each: not each.is_of_final_state):
            # Such a check has gathered its own evidence, and knows what kept it from that.
            await self._judge_again(each, only_violations=each.is_of_final_state)
        for check in list(self._log_checks):
            await self._read_logs_again(check)
        self._progress = self._current_progress()

    async def after_probes(self) -> None:
        """Judge the last properties of a scenario again, if the check of the recovery has asked."""
        # Nothing reads back what the extension of a load has written.
        is_extended = any(each.start >= self.phases.body_end for each in self.phases.blocks)
        for each in sorted(self._open, key=lambda each: not each.is_of_final_state):
            # A line that has failed for lack of a violation has cut that check short.
            if each.result is not Result.FAILED and not (is_extended and each.is_of_final_state):
                await self._judge_again(each, only_violations=True)
        self.close()

    async def _judge_again(self, each: _OpenProperty, *, only_violations: bool) -> None:
        is_settled = each.result is each.on_violation or each.judged == len(self.oplog.history)
        is_overtaken = len(self.faults.at_steps()) > each.faults_at_steps
        if is_settled or is_overtaken or not self.recorder.holds(each.recorded):
            return
        verdict = await self.judge(each.wanted, each.window, each.result)
        each.judged = len(self.oplog.history)
        is_bad = verdict.result is each.on_violation or verdict.kind is ResultKind.OVERLOAD
        if verdict.result is not each.result and (is_bad or not only_violations):
            each.result = verdict.result
            each.recorded = self.recorder.revise(each.recorded, each.location, verdict)
        elif each.recorded.result is Result.PASSED:
            known = {excuse.name for excuse in each.recorded.excuses}
            each.recorded.excuses += [e for e in verdict.excuses if e.name not in known]

    async def _read_logs_again(self, check: _OpenLogCheck) -> None:
        if check.judged == self._reads() or not self.recorder.holds(check.recorded):
            return
        check.judged = self._reads()
        verdict = await check.repeat()
        if verdict.result is Result.FAILED:
            # The recorder then drops the earlier result, which ends the repetitions.
            self.recorder.revise(check.recorded, check.location, verdict)

    def _reads(self) -> tuple[int, int]:
        """Return a value that changes whenever an expectation may have sent final reads."""
        # The final reads of what calls wrote are not in the history, so each property counts too.
        return len(self.oplog.history), len(self._open)

    def _current_progress(self) -> tuple[int, ...]:
        faults, phases = self.faults.all, self.phases
        active = sum(each.record.end is None for each in faults)
        return len(faults), active, len(phases.blocks), phases.is_in_block, len(self.oplog.history)

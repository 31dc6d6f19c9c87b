"""Recorder of a scenario's events and claims, which announces their results as they arise."""

import re
import sys
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace
from pathlib import PurePosixPath
from types import FrameType
from typing import Any

from planc_runtime.backend_support.tenancy import Tenancy
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine import stopwatch
from planc_runtime.engine.judge.dispatch import judge_observed
from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.judge.run_results import RunResults
from planc_runtime.engine.record.claims import Claim, Heading, Observed, Seen, Strength
from planc_runtime.engine.record.entries import Derived, Doubted, SeenAgain, Stated
from planc_runtime.engine.scenario_config import ScenarioConfig, locate_scenario
from planc_runtime.engine.state.event_log import EventLog
from planc_runtime.engine.state.notifier import Notifier
from planc_runtime.engine.state.run_notes import UNMEASURED, Accounts, Description, RunNotes
from planc_runtime.faults.statement_completion_tracker import PendingStatements
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.plan.location import MarkedLocation, SourceLocation
from planc_runtime.plan.values.evaluation_errors import Undecided
from planc_runtime.results.progress_messages import Phase
from planc_runtime.results.summary import (
    NO_UNEXPECTED_EXIT,
    ExpectationSummary,
    PartSummary,
    Reason,
    ScenarioSummary,
)
from planc_runtime.session.request import ANY_CHECK
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.scenario_runs import Run
lazy from planc_runtime.engine.state.debugger_frame import with_plain_values
lazy from planc_runtime.session.debugger import inspect_frame

_MARK = re.compile(r'''\s+xfail\s*"(?:[^"\\]|\\.)*"''')
"""The mark in a quoted line. Trends and reports know a check by its text, with or without it."""

LINE_LISTENERS: ContextVar[tuple[Callable[[SourceLocation | None], None], ...]] = ContextVar(
    "planc_line_listeners", default=()
)
"""The lines beside a block run in other tasks, so its listener does not hear of them."""


class Recorder:
    def __init__(
        self,
        config: ScenarioConfig,
        summary: ScenarioSummary,
        events: EventLog,
        notes: RunNotes | None = None,
    ) -> None:
        self.config = config
        self._events = events
        self.summary = summary
        """It is only read here. `summarize` builds it."""
        self.notes = notes or RunNotes()
        self.pending = PendingStatements()
        self.window_boundary = Notifier()
        """Notifies at each fault and mark, where a window of the run begins or ends."""
        self.quiet = False
        """True to suppress the events of steps and expectations, as during many small trials."""
        self.end_scenario: Callable[[], None] | None = None
        """Ends the scenario's body early. It is set while the body runs."""
        self.on_failure: Callable[[str], None] | None = None
        """Gets the line of a check as soon as it fails, unless that failure is expected."""
        self.before_turn: Callable[[], None] | None = None
        """Writes the events that must precede the start or the end of a node or a fault."""
        self.has_ended_early = False
        """Whether a violation has ended the body, because no other result is of interest."""
        self.has_deferred_exit = False
        """Whether a node has exited, and its round goes on because it may start that node."""
        self.has_failed_since_fault = False
        """A known bug counts, because it does the same damage."""
        self.has_looked_since_fault = False
        """Whether a request or a check of the plan has followed the last fault or heal."""
        self.is_searching = False
        """True in a trial of `find largest`, which expects some of its checks to fail."""
        self.part: PartSummary | None = None
        """The titled part to which a result belongs that is recorded now."""
        self.is_recording = True
        self._announced: set[tuple[str, str]] = set()

    @property
    def run_results(self) -> RunResults:
        return self.notes.run_results

    @property
    def accounts(self) -> Accounts:
        return self.notes.accounts

    @property
    def description(self) -> Description:
        return self.notes.accounts.description

    @property
    def results(self) -> list[ExpectationSummary]:
        """The results so far. The summary gets them when the run has ended."""
        return [each.shown for each in self.run_results.findings]

    @contextmanager
    def off_the_record(self) -> Iterator[None]:
        """Keep what happens in the block out of the scenario's events and its summary."""
        kept = self.summary, self.notes
        self.summary = self.summary.model_copy(deep=True)
        self.notes = RunNotes(self.run_results.aside())
        self.is_recording = False
        try:
            yield
        finally:
            self.summary, self.notes = kept
            self.is_recording = True

    @contextmanager
    def in_part(self, part: PartSummary | None) -> Iterator[None]:
        """Record for a part. A check that outlasts its line must remember the part for this."""
        outer, self.part = self.part, part
        try:
            yield
        finally:
            self.part = outer

    def leave_unmeasured(self) -> None:
        """Note that a stress run leaves a check to the run with the declared load."""
        self.notes.is_partial = True
        self.doubt_part(UNMEASURED)

    def require_declared_load(self) -> None:
        """See `SystemView`."""
        if self.summary.run is Run.STRESS:
            self.leave_unmeasured()
            self.notes.needs_declared_load = True
            raise Undecided(
                "this line is about the declared load, which a stress run does not send"
            )

    def doubt_part(self, text: str) -> None:
        """Keep the current part from passing, because one of its checks has no result."""
        if self.part is not None and text not in self.part.doubts:
            self.part.doubts.append(text)

    def emit(self, kind: str, /, *, is_routine: bool = False, **fields: Any) -> None:
        """Write an event. The display of progress does not hear of a routine one."""
        if kind == "expectation" or (kind == "fault" and fields["phase"] != "reach"):
            self.has_looked_since_fault = kind == "expectation"
        if self.quiet and kind in ("step", "expectation"):
            return
        if self.before_turn is not None and kind in ("fault", "node", "restarting"):
            self.before_turn()
        if self.is_recording and is_routine:
            self._events.add_unannounced(kind, fields)
        elif self.is_recording:
            self._events.add(kind, **fields)
        if kind == "step":
            self.notes.step_starts = self.notes.step_starts[1], self._events.now()
        self.has_failed_since_fault &= kind != "fault"
        if kind in ("fault", "mark"):
            self.window_boundary.notify_all()

    def emit_step(
        self, location: SourceLocation | None, text: str, *, is_routine: bool = False
    ) -> None:
        line = str(self.config.line(location))
        self.note_line(location)
        self.notes.results_before.setdefault(line, self.run_results.next_number)
        self.emit("step", line=line, text=text, is_routine=is_routine)

    def note_line(self, location: SourceLocation | None) -> None:
        """Tell the enclosing `within` blocks that a line begins."""
        for listener in LINE_LISTENERS.get():
            listener(location)

    def note_due(self, location: SourceLocation | None) -> None:
        """Record that the time of an `at` line has come."""
        if location and (line := str(self.config.line(location))) not in self.description.came_due:
            self.description.came_due.append(line)

    def emit_look(
        self, location: SourceLocation | None, text: str, *, is_routine: bool = False
    ) -> None:
        """Emit a step that asks the system something."""
        self.has_looked_since_fault = True
        self.emit_step(location, text, is_routine=is_routine)

    def show_phase(self, phase: Phase, statement: SourceLocation | None = None) -> None:
        if not self.quiet:
            is_shown = self.config.options.progress is not None
            text = self.config.line(statement).text.strip() if is_shown else ""
            self.config.show_phase(phase, text)

    @contextmanager
    def in_phase(
        self, phase: Phase, statement: SourceLocation | None, *, is_routine: bool = False
    ) -> Iterator[None]:
        """The time of a routine statement is counted, but the statement is not displayed."""
        self.note_line(statement)
        if is_routine and not self.quiet:
            stopwatch.announce(phase)
            yield
            stopwatch.announce(Phase.STEP)
        else:
            self.show_phase(phase, statement)
            yield
            self.show_phase(Phase.STEP)

    @property
    def counts_failures(self) -> bool:
        """Whether a check without `xfail` that failed now would fail this run."""
        return self._is_failure_unexpected and not self.quiet

    @property
    def _is_failure_unexpected(self) -> bool:
        options = self.config.options
        is_marked = self.is_scenario_marked or (options.has_xfail_mark and not options.ignore_xfail)
        return self.is_recording and not (is_marked or self.is_searching)

    def announce(self, location: SourceLocation | None, text: str, measured: str) -> None:
        """Show the user a violation whose result is recorded only later."""
        if not self.known_bug_at(location):
            line = self.config.line(location)
            self._announce(str(line), line.text or text, measured)

    def announce_exit(self, measured: str) -> None:
        line = locate_scenario(self.config.declaration)
        self._announce(str(line), NO_UNEXPECTED_EXIT, measured)

    def announce_failures(self) -> None:
        """Show the failures so far. The verdict may wait for a second run or another scenario."""
        for each in self.summary.expectations:
            if each.result is Result.FAILED:
                self._announce(each.line, each.text, each.measured)

    def note_failure(self, line: str) -> None:
        if self.on_failure is not None and self._is_failure_unexpected:
            self.on_failure(line)

    def _announce(self, line: str, text: str, measured: str) -> None:
        self.note_failure(line)
        listener = self.config.options.progress
        if listener is None or not self.counts_failures or (line, text) in self._announced:
            return
        self._announced.add((line, text))
        is_evicted = Tenancy.current is not None and Tenancy.current.eviction is not None
        if not is_evicted and self.notes.claims.get(line) is not Strength.WITNESS:
            listener({"kind": "failing", "line": line, "text": text, "measured": measured})

    def note(self, text: str) -> None:
        """Record an incidental error that does not affect the observations."""
        self.emit("note", text=text)

    def remark(self, *texts: str) -> None:
        """Add the remarks that the run does not have yet."""
        self.run_results.remark(*texts)

    def close(self) -> None:
        self._events.close()

    def record_strength(self, location: SourceLocation | None, claim: Strength) -> None:
        self.notes.claims[str(self.config.line(location))] = claim

    def check_failed(self, location: SourceLocation | None) -> None:
        """End the scenario if the caller only asked whether this check fails."""
        wanted, end = self.config.strategy.stop_at, self.end_scenario
        if wanted is None or end is None or self.quiet:
            return
        line, plan = self.config.line(location), self.config.declaration.plan.source
        in_plan = PurePosixPath(line.file).name == PurePosixPath(plan).name
        if wanted == ANY_CHECK or (line.number == wanted and in_plan):
            self.end_scenario, self.has_ended_early = None, True
            end()

    def node_exited(self, *, is_after_step: bool, started_under_fault: bool) -> None:
        """Handle an unexpected exit. After a fault at a step, it ends a scenario on real servers.

        The scenario has failed, and each later check would wait for that node until its bound.
        A plan may start a node again that could not start under a fault, and then check its data.
        """
        may_start = "start" in self.config.declaration.facts.faults
        is_allowed = self.config.strategy.allows_start_under_fault_to_fail
        if is_allowed and started_under_fault and may_start:
            self.has_deferred_exit = True
            return
        self.check_failed(self.config.declaration.location)
        is_real = not traits_of(self.config.options.backend).simulated
        # `xfail` on the scenario excuses only a run that has reached its checks.
        if (
            is_after_step
            and is_real
            and not (self.quiet or self.is_scenario_marked)
            and (end := self.end_scenario)
        ):
            self.end_scenario = None
            end()

    def state(
        self,
        location: SourceLocation | None,
        text: str,
        claim: Claim,
        concern: Concern = Concern.SAFETY,
        *,
        is_block: bool = False,
    ) -> int:
        """Add a claim to the record, and return its number. `text` replaces a missing line."""
        heading = self.heading_of(location, text, is_block=is_block)
        return self._state(heading, claim, concern)

    def heading_of(
        self, location: SourceLocation | None, text: str, *, is_block: bool = False
    ) -> Heading:
        line = self.config.line(location)
        quoted = _MARK.sub("", line.text) if isinstance(location, MarkedLocation) else line.text
        quoted = quoted.removesuffix("{").rstrip() if is_block else quoted
        return self._heading(str(line), quoted or text, location)

    def _heading(self, line: str, text: str, marked: SourceLocation | None) -> Heading:
        part = self.part.title if self.part else None
        return Heading(line, text, known_bug=self.known_bug_at(marked), part=part)

    def begin_derived(self, count: int) -> None:
        """Note that the next claims follow from the trials that have just been stored."""
        first = self.run_results.next_number
        self.run_results.append(Derived(first, first + count, self._events.now()))

    def record_at_once(
        self,
        location: SourceLocation | None,
        text: str,
        claim: Claim,
        concern: Concern = Concern.SAFETY,
        *,
        is_block: bool = False,
    ) -> Finding:
        """State a claim that contains all its evidence, and return its result."""
        number = self.state(location, text, claim, concern, is_block=is_block)
        if not isinstance(claim, Observed):
            self.run_results.record.note(
                replace(self.run_results.record.progress, now=self._events.now())
            )
            self.run_results.examine(number)
        return self.publish(number, location)

    def record_expectation(
        self,
        location: SourceLocation | None,
        text: str,
        verdict: Verdict,
        concern: Concern = Concern.SAFETY,
        *,
        is_block: bool = False,
    ) -> Finding:
        """Record the verdict of a check that decides by itself."""
        return self.record_at_once(location, text, Seen(verdict), concern, is_block=is_block)

    def record_implicit(
        self, text: str, verdict: Verdict, concern: Concern, cause: SourceLocation | None = None
    ) -> Finding:
        """Record what a check has found that no statement asks for, at the scenario's line.

        A mark on the statement `cause` applies to it.
        """
        line = locate_scenario(self.config.declaration)
        location = cause if self.known_bug_at(cause) else None
        number = self._state(self._heading(str(line), text, location), Seen(verdict), concern)
        return self.publish(number, location)

    def see_again(self, number: int, location: SourceLocation | None, claim: Observed) -> None:
        """Record what a later look has found against a line that has passed."""
        if self.has_passed(number) and judge_observed(claim).result is not Result.PASSED:
            self.run_results.append(SeenAgain(number, claim, self._events.now()))
            self.publish(number, location)

    def has_passed(self, number: int) -> bool:
        """A claim that a search has withdrawn has not."""
        finding = self.run_results.finding(number)
        return finding is not None and finding.result is Result.PASSED

    def doubt(self, reason: Reason) -> None:
        """Record something besides a claim that keeps the run from passing."""
        self.run_results.append(Doubted(reason))

    @property
    def is_scenario_marked(self) -> bool:
        """Whether `xfail` on the whole scenario is in effect."""
        return bool(self.config.declaration.xfail) and not self.config.options.ignore_xfail

    def known_bug_at(self, location: SourceLocation | None) -> str:
        """Return the reason of the mark that excuses a check, or an empty string."""
        if isinstance(location, MarkedLocation) and not self.config.options.ignore_xfail:
            return location.known_bug
        return ""

    @property
    def has_failed(self) -> bool:
        return self.run_results.has_failure

    @property
    def is_decided(self) -> bool:
        """Whether the scenario has failed for good, in this run or in its stress run."""
        return self.has_failed or self.config.has_failed_before

    @property
    def may_defer(self) -> bool:
        """Whether this stress run may leave an outage open. A running system would keep it."""
        return self.config.may_defer and not self.notes.is_running_system

    def line_of(self, location: SourceLocation | None) -> str:
        return str(self.config.line(location))

    @property
    def has_open_check(self) -> bool:
        """Whether a check is inconclusive for a reason that no other run makes up for."""
        results = ((each.result, each.kind) for each in self.results)
        return (Result.INCONCLUSIVE, ResultKind.CHECK) in results

    def _state(self, heading: Heading, claim: Claim, concern: Concern) -> int:
        number, heading = self.run_results.new_number(), replace(heading, concern=concern)
        self.run_results.append(Stated(number, heading, claim, self._events.now()))
        return number

    def publish(self, number: int, location: SourceLocation | None) -> Finding:
        """Tell everybody of a result that is new, and return it."""
        finding = self.run_results.finding(number)
        assert finding is not None
        line, text, verdict = finding.heading.line, finding.heading.text, finding.verdict
        self.has_failed_since_fault |= verdict.result is Result.FAILED and self.is_recording
        self.remark(*verdict.remarks)
        result = finding.result
        self.emit(
            "expectation", line=line, text=text, result=result.value, measured=verdict.measured
        )
        if result is Result.FAILED:
            self._announce(line, text, verdict.measured)
            # An evicted simulation is repeated with the same history, so it loses no finding.
            is_real = not traits_of(self.config.options.backend).simulated
            if (
                finding.heading.concern is Concern.SAFETY
                and Tenancy.current is not None
                and is_real
            ):
                Tenancy.current.note_violation()
            self.check_failed(location)
        if self.config.options.debug and result is Result.FAILED and not self.quiet:
            self._debug_here(f"{line}: {text}: {verdict.measured}")
        return finding

    def debug_error(self, error: BaseException) -> None:
        """With `--pdb`, open a debugger in the scenario body at the step that failed."""
        if not self.config.options.debug:
            return
        stack = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
        inside = [frame for frame in stack if frame.f_code is self.config.declaration.body.__code__]
        _open_debugger((inside or stack)[-1], self.summary.because)

    def _debug_here(self, message: str) -> None:
        """Open a debugger in the scenario body, or here if the body has already returned."""
        here = frame = sys._getframe()
        while (
            frame.f_code is not self.config.declaration.body.__code__ and frame.f_back is not None
        ):
            frame = frame.f_back
        inside = frame.f_code is self.config.declaration.body.__code__
        _open_debugger(frame if inside else here, message)


def _open_debugger(frame: FrameType, message: str) -> None:
    inspect_frame(with_plain_values(frame), f"planc: {message}; c goes on, q ends the run")

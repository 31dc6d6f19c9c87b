"""Translation of the exception that ends a run early into its ending, a result and a text."""

import os
import re
import traceback

from planc_runtime.engine.judge.run_results import RunResults
from planc_runtime.engine.record.claims import Heading
from planc_runtime.engine.record.entries import Doubted, Stopped
from planc_runtime.engine.scenario_config import locate_scenario
from planc_runtime.engine.state.run_notes import EndingError, RunNotes
from planc_runtime.engine.summary.builder import summarize
from planc_runtime.engine.summary.verdict_text import refusal
from planc_runtime.engine.temporal_condition_evaluator import WaitTimedOut
from planc_runtime.errors import (
    Aborted,
    BuildFailed,
    Inconclusive,
    KnownSymptom,
    NotInstalled,
    NotSupported,
    OldOutputUsed,
    OutOfTime,
    OverBudget,
    Overloaded,
    PlancError,
    RunawayInterrupt,
    StepFailed,
    UnusableSuite,
    UserCodeFailed,
)
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.interfaces.exchange import NeverWorked, QuotingError, examples_in
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.plan.sourcemap import PlanLine, end_of_loop, locate, section_of, statements_after
from planc_runtime.plan.values.evaluation_errors import Missing, WrongItems, WrongType
from planc_runtime.results.summary import (
    WITHIN_BUDGET,
    Reason,
    ScenarioSummary,
    ScenarioVerdict,
    StatementSummary,
)
from planc_runtime.results.verdict_rule import AS_EXPECTED, Ending, set_verdict
from planc_vocabulary.phrases import plural
from planc_vocabulary.result_kinds import FAULTS_SINCE, IS_CHECK, ROLE_READINGS, ResultKind

_KINDS = {
    Aborted: ResultKind.ABORTED,
    KnownSymptom: ResultKind.KNOWN_SYMPTOM,
    NeverWorked: ResultKind.WORKLOAD_REJECTED,
    Overloaded: ResultKind.OVERLOAD,
    UnusableSuite: ResultKind.SUITE_UNUSABLE,
    UserCodeFailed: ResultKind.USER_CODE,
}
"""The kinds of the errors that end a scenario, other than a plain failed step."""
_MISTAKES_IN_CODE = frozenset({"NameError", "ImportError", "ModuleNotFoundError"})
"""No answer of a system can cause these, unlike a KeyError or a TypeError."""


class Excluded(NotSupported):
    """The plan or the command leaves the scenario out on purpose."""

    def __init__(self, reason: str) -> None:
        super().__init__("", "")
        self.message = reason


def is_scenario_error(error: BaseException) -> bool:
    """Return whether an exception maps to a verdict, rather than being a bug or an interrupt."""
    return isinstance(error, PlancError)


def record_error(
    summary: ScenarioSummary,
    notes: RunNotes,
    error: BaseException,
    declaration: ScenarioDeclaration,
) -> None:
    """Record the error that ended a scenario early. Only the first error counts.

    It also overrides a pass, because a run whose results could not be written has not passed.
    """
    run_results = notes.run_results
    if isinstance(error, RunawayInterrupt):
        run_results.append(Doubted(Reason(kind=ResultKind.RUNAWAY, text=str(error))))
    if isinstance(error, OldOutputUsed):
        run_results.append(Doubted(Reason(kind=ResultKind.OLD_OUTPUT, text=error.message)))
    has_passed = summary.verdict is ScenarioVerdict.PASSED
    summarize(summary, run_results, notes.accounts)
    if notes.ending not in (Ending.UNDECIDED, Ending.INTERRUPTED) and not has_passed:
        return
    location = _body_location(error, declaration)
    is_timeout = isinstance(error, PlancError) and error.is_timeout
    notes.ending_error = EndingError(location.line if location else None, is_timeout)
    ending, because = _record(summary, notes, error, location, declaration)
    if location is not None:
        if isinstance(error, PlancError) and error.follows_a_round:
            location = end_of_loop(location)
        notes.accounts.description.not_reached = [
            StatementSummary(line=str(line), text=line.text)
            for line in statements_after(location, declaration.plan.source)
        ]
    if has_passed and ending is Ending.INTERRUPTED:
        # An interrupt that comes after the checks has not cut the run short.
        summary.because = because
    else:
        run_results.append(Stopped(ending, because))
        notes.accounts.context.clear()
        summarize(summary, run_results, notes.accounts)


def record_failed_clean_up(summary: ScenarioSummary) -> None:
    """Turn a pass into an error. Any other verdict keeps its cause, which came first."""
    failures = dict.fromkeys(str(each) for each in summary.clean_up if each.outcome == "failed")
    summary.reasons += [Reason(kind=ResultKind.CLEAN_UP_FAILED, text=text) for text in failures]
    if failures and (summary.verdict in AS_EXPECTED or summary.skip):
        summary.skip = None
        set_verdict(summary, Ending.ERROR, "\n".join(filter(None, (*failures, summary.because))))


def record_skip(
    summary: ScenarioSummary, run_results: RunResults, cause: NotSupported, because: str
) -> None:
    """Record whether the plan or a missing capability keeps a scenario from running."""
    summary.skip = "declared" if isinstance(cause, Excluded) else "unavailable"
    if cause.fault:
        kind = ResultKind.FAULT_UNSUPPORTED
        run_results.append(Doubted(Reason(kind=kind, text=because, fault=cause.fault)))


def _record(
    summary: ScenarioSummary,
    notes: RunNotes,
    error: BaseException,
    location: SourceLocation | None,
    declaration: ScenarioDeclaration,
) -> tuple[Ending, str]:
    """Add the result or the reason that an error amounts to. Return the ending and its text."""
    is_direct = location is not None and location.line not in section_of(location).blocks
    # A block executes when the body leaves it, so the error's own location is more precise.
    if isinstance(error, PlancError) and isinstance(error.location, SourceLocation):
        location = error.location
    where = None if location is None else locate(location, declaration.plan.source)
    match error:
        case NotSupported():
            because = refusal(error) if isinstance(error, NotInstalled) else error.message
            record_skip(summary, notes.run_results, error, because)
            return Ending.SKIPPED if isinstance(error, Excluded) else Ending.UNSUPPORTED, because
        case OverBudget():
            line = locate_scenario(declaration)
            heading = Heading(str(line), WITHIN_BUDGET, Concern.LIVENESS, leads=True)
            notes.run_results.observe(heading, violation := _over_budget(error))
            return Ending.FAILED_STEP, f"{line}: {WITHIN_BUDGET}: {violation.measured}"
        case WrongItems():
            line = where or locate_scenario(declaration)
            return Ending.ERROR, f"{line}: {error.as_error_of_plan}\n{error.help}"
        case UserCodeFailed() if error.exception in _MISTAKES_IN_CODE:
            line = where or locate_scenario(declaration)
            return Ending.ERROR, f"{line}: the plan's Python has a mistake: {error.message}"
        case Inconclusive() | StepFailed() | Missing():
            line = where or locate_scenario(declaration)
            step = _ended_step(error)
            part = next((e.title for e in summary.parts if e.line and not e.has_ended), None)
            if _is_check(error, summary, line, is_direct=is_direct):
                step.data[IS_CHECK] = True
            if isinstance(error, QuotingError) and error.role_readings:
                step.data[ROLE_READINGS] = error.role_readings
            if isinstance(error, OutOfTime) and error.is_in_python:
                # The scenario has completed a whole step since any earlier fault ended.
                step.data[FAULTS_SINCE] = notes.step_starts[0]
            concern = Concern.LIVENESS if isinstance(error, WaitTimedOut) else Concern.STEP
            notes.run_results.observe(Heading(str(line), line.text, concern, part=part), step)
            ending = Ending.FAILED_STEP if step.result is Result.FAILED else Ending.INCOMPLETE
            return ending, f"{line}: {error.message}"
        case PlancError():
            if isinstance(error, BuildFailed):
                reason = Reason(kind=ResultKind.BUILD_FAILED, text=error.message)
                notes.run_results.append(Doubted(reason))
            message = error.message if where is None else f"{where}: {error.message}"
            return Ending.ERROR, "\n".join(part for part in (message, error.help) if part)
        case Exception():
            message = "".join(traceback.format_exception_only(error)).strip()
            return Ending.ERROR, f"planc itself failed: {message}"
        case _:
            cause = KeyboardInterrupt if isinstance(error, RunawayInterrupt) else type(error)
            count = summary.failure_count
            found = f" after it had found {plural(count, 'failure')}" if count else ""
            return Ending.INTERRUPTED, f"the run was interrupted ({cause.__name__}){found}"


def _is_check(
    error: PlancError, summary: ScenarioSummary, line: PlanLine, *, is_direct: bool
) -> bool:
    """Return whether a failed step sets up nothing: it is an `assert` or the last statement.

    A step inside a block still precedes the checks at the end of that block.
    """
    if not isinstance(error, StepFailed) or isinstance(error, OutOfTime):
        return False
    is_last = is_direct and [each.line for each in summary.statements[-1:]] == [str(line)]
    return error.is_check or is_last


def _ended_step(error: PlancError) -> Verdict:
    """Return the verdict on the step that ended the scenario."""
    unproven = isinstance(error, Inconclusive | WrongType)
    kind = next((k for type_, k in _KINDS.items() if isinstance(error, type_)), ResultKind.STEP)
    raised = error if isinstance(error, UserCodeFailed) else None
    return Verdict(
        result=Result.INCONCLUSIVE if unproven else Result.FAILED,
        kind=kind,
        symptom=raised.exception if raised else "",
        data={"function": raised.reference} if raised else {},
        measured=error.message,
        evidence=[error.help] if error.help else [],
        examples=examples_in(error),
    )


def _over_budget(error: OverBudget) -> Verdict:
    """Return a livelock or a message storm as the violation of an implicit expectation."""
    return Verdict(
        result=Result.FAILED,
        kind=ResultKind.RUNAWAY,
        measured=_short_paths(error.message),
        wanted=f"no livelock, message storm or unbounded allocation; {error.help}",
        evidence=[_short_paths(line) for line in error.evidence],
        data=error.data | {"line": _short_paths(str(error.data["line"]))},
    )


def _short_paths(text: str) -> str:
    """Make the paths in a text relative to the working directory or to the installed packages."""
    return re.sub(rf"\S*/(site|dist)-packages/|(?<!\S){re.escape(os.getcwd())}/", "", text)


def _body_location(error: BaseException, declaration: ScenarioDeclaration) -> SourceLocation | None:
    """Return the line of the scenario body that an exception passed through."""
    code = declaration.body.__code__
    for frame, line in traceback.walk_tb(error.__traceback__):
        if frame.f_code is code:
            return SourceLocation(code.co_filename, line)
    # An error that was raised `from None` has only a context.
    cause = error.__cause__ or error.__context__
    return None if cause is None else _body_location(cause, declaration)

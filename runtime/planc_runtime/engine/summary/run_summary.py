"""Derivation of a scenario's overall verdict and summary from its expectations and errors."""

from __future__ import annotations

import os
import re
import traceback
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from math import inf
from typing import Any

from planc_runtime.checkers.log_patterns import WINDOW_MARGIN, Log
from planc_runtime.engine import replay_command
from planc_runtime.engine.clients.second_logins import SecondLogins
from planc_runtime.engine.monitor.merged_log import LINE_TIMES, POLLED_TIMES
from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.monitor.unexpected_exits import UnexpectedExits
from planc_runtime.engine.nodes.template_rendering import plain, render_template
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.options import Options, Test
from planc_runtime.engine.scenario_config import ScenarioConfig, locate_scenario
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.summary.violation_log_lines import lines_near
from planc_runtime.engine.temporal_condition_evaluator import WaitTimedOut
from planc_runtime.engine.verdicts.http_warnings import status_remarks
from planc_runtime.engine.verdicts.inconclusive_reasons import InconclusiveReasons, lag_p99
from planc_runtime.engine.verdicts.load_errors import (
    count_errors,
    count_turned_away,
    failed_commands,
)
from planc_runtime.engine.verdicts.replaced_pods import untested_replacements
from planc_runtime.errors import (
    Aborted,
    BuildFailed,
    CannotRun,
    Inconclusive,
    NotInstalled,
    NotSupported,
    OverBudget,
    Overloaded,
    PlancError,
    RunawayInterrupt,
    StepFailed,
    UnusableSuite,
    UserCodeFailed,
)
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.log_timestamps import LogSizes, read_arrivals
from planc_runtime.history.verdict import Concern, Result
from planc_runtime.interfaces.backend import (
    HasRemarks,
    HasWeakerModes,
    ReportsBreakage,
    ReportsUnsupported,
)
from planc_runtime.interfaces.exchange import examples_in
from planc_runtime.interfaces.external_nodes import HasOtherLogs
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_runtime.plan.scope import Missing, Scope
from planc_runtime.plan.sourcemap import PlanLine, locate, statements_after, statements_of
from planc_runtime.results.summary import (
    WITHIN_BUDGET,
    ExpectationSummary,
    NodeSummary,
    OmissionSummary,
    Reason,
    ScenarioSummary,
    ScenarioVerdict,
    StatementSummary,
    WorkloadSummary,
)
from planc_runtime.workloads import LoadStats
from planc_vocabulary.result_kinds import ResultKind

NO_UNEXPECTED_EXIT = "no node ends by itself"
"""The implicit expectation of every scenario. Stored results identify it by this text."""
_EXPLAINED = 3
"""The number of violations for which the logs are searched."""
_KINDS = {
    Aborted: ResultKind.ABORTED,
    Overloaded: ResultKind.OVERLOAD,
    UnusableSuite: ResultKind.SUITE_UNUSABLE,
    UserCodeFailed: ResultKind.USER_CODE,
}
"""The kinds of the errors that end a scenario, other than a plain failed step."""


class Excluded(NotSupported):
    """The plan excludes this backend."""

    def __init__(self, reason: str) -> None:
        super().__init__("", "")
        self.message = reason


def initial_summary(
    declaration: ScenarioDeclaration, parameters: Mapping[str, Any], options: Options, test: Test
) -> ScenarioSummary:
    """Return the summary of a scenario that is about to start. Its initial verdict is
    interrupted.
    """
    plan = declaration.plan
    seeds = (options.seed, declaration.seed, plan.seed, 0)
    seed = next(seed for seed in seeds if seed is not None) + test.repeat
    scope = Scope(dict(parameters))
    summary = ScenarioSummary(
        plan=plan.key,
        plan_title=plan.title,
        about=plan.about,
        source=plan.source,
        title=render_template(declaration.title, scope),
        test=test.name,
        params={name: plain(value, scope) for name, value in parameters.items()},
        units=dict(declaration.units),
        line=str(locate(declaration.location, plan.source)) if declaration.location else "",
        backend=options.backend,
        seed=seed,
        simulator=replay_command.simulator_version(declaration, options),
        planted=options.plant,
        control=options.control,
        repeat=test.repeat,
        owner=plan.owner,
        severity=declaration.severity or plan.severity,
        tags=list(dict.fromkeys([*plan.tags, *declaration.tags])),
        covers=list(declaration.covers),
        catches=list(declaration.catches),
        known_bug=declaration.xfail,
    )
    code = declaration.body.__code__
    location = SourceLocation(code.co_filename, code.co_firstlineno)
    summary.statements = [
        StatementSummary(line=str(line), text=line.text)
        for line in statements_of(location, plan.source)
    ]
    summary.replay = replay_command.command(summary, options.stretch, options.allow_hosts)
    return summary


def is_scenario_error(error: BaseException) -> bool:
    """Return whether an exception maps to a verdict, rather than being a bug or an interrupt."""
    return isinstance(error, PlancError)


def record_error(
    summary: ScenarioSummary, error: BaseException, declaration: ScenarioDeclaration
) -> None:
    """Record the error that ended a scenario early. Only the first error counts.

    It also overrides a pass, because a run whose results could not be written has not passed.
    """
    if isinstance(error, RunawayInterrupt):
        summary.reasons.append(Reason(kind=ResultKind.RUNAWAY, text=str(error)))
    if summary.verdict not in (ScenarioVerdict.INTERRUPTED, ScenarioVerdict.PASSED):
        return
    location = _body_location(error, declaration)
    # A block executes when the body leaves it, so the error's own location is more precise.
    error_location = error.location if isinstance(error, PlancError) else None
    error_location = error_location if isinstance(error_location, SourceLocation) else location
    where = None if error_location is None else locate(error_location, declaration.plan.source)
    match error:
        case NotInstalled():
            _skip(summary, error, _refusal(error))
        case NotSupported():
            _skip(summary, error, error.message)
        case OverBudget():
            _over_budget(summary, error, declaration)
        case Inconclusive() | StepFailed() | Missing():
            _ended_step(summary, error, where or locate_scenario(declaration))
        case CannotRun() | PlancError():
            summary.verdict = ScenarioVerdict.ERROR
            message = error.message if where is None else f"{where}: {error.message}"
            summary.because = "\n".join(part for part in (message, error.help) if part)
            if isinstance(error, BuildFailed):
                summary.reasons.append(Reason(kind=ResultKind.BUILD_FAILED, text=error.message))
        case Exception():
            summary.verdict = ScenarioVerdict.ERROR
            message = "".join(traceback.format_exception_only(error)).strip()
            summary.because = f"planc itself failed: {message}"
        case _:
            cause = KeyboardInterrupt if isinstance(error, RunawayInterrupt) else type(error)
            summary.because = f"the run was interrupted ({cause.__name__})"
    if location is not None:
        summary.not_reached = [
            StatementSummary(line=str(line), text=line.text)
            for line in statements_after(location, declaration.plan.source)
        ]


def _skip(summary: ScenarioSummary, cause: NotSupported, because: str) -> None:
    summary.verdict, summary.because = ScenarioVerdict.SKIPPED, because
    summary.skip = "declared" if isinstance(cause, Excluded) else "unavailable"
    if cause.fault:
        kind = ResultKind.FAULT_UNSUPPORTED
        summary.reasons.append(Reason(kind=kind, text=because, fault=cause.fault))


def _ended_step(summary: ScenarioSummary, error: PlancError, line: PlanLine) -> None:
    """Record the step that ended the scenario like an expectation, with its line and its error."""
    unproven = isinstance(error, Inconclusive)
    summary.verdict = ScenarioVerdict.INCONCLUSIVE if unproven else ScenarioVerdict.FAILED
    summary.because = f"{line}: {error.message}"
    kind = next((k for type_, k in _KINDS.items() if isinstance(error, type_)), ResultKind.STEP)
    raised = error if isinstance(error, UserCodeFailed) else None
    summary.expectations.append(
        ExpectationSummary(
            line=str(line),
            text=line.text,
            result=Result.INCONCLUSIVE if unproven else Result.FAILED,
            concern=Concern.LIVENESS if isinstance(error, WaitTimedOut) else Concern.STEP,
            kind=kind,
            symptom=raised.exception if raised else "",
            data={"function": raised.reference} if raised else {},
            measured=error.message,
            evidence=[error.help] if error.help else [],
            examples=examples_in(error),
        )
    )


def _over_budget(
    summary: ScenarioSummary, error: OverBudget, declaration: ScenarioDeclaration
) -> None:
    """Record a livelock or a message storm as the violation of an implicit expectation."""
    violation = ExpectationSummary(
        line=str(locate_scenario(declaration)),
        text=WITHIN_BUDGET,
        result=Result.FAILED,
        concern=Concern.LIVENESS,
        kind=ResultKind.RUNAWAY,
        measured=_short_paths(error.message),
        wanted=f"no livelock, message storm or unbounded allocation; {error.help}",
        evidence=[_short_paths(line) for line in error.evidence],
        data=error.data | {"line": _short_paths(str(error.data["line"]))},
    )
    summary.expectations.insert(0, violation)
    summary.verdict, summary.because = ScenarioVerdict.FAILED, _because([violation])


def _short_paths(text: str) -> str:
    """Make the paths in a text relative to the working directory or to the installed packages."""
    return re.sub(rf"\S*/(site|dist)-packages/|(?<!\S){re.escape(os.getcwd())}/", "", text)


def _body_location(error: BaseException, declaration: ScenarioDeclaration) -> SourceLocation | None:
    """Return the line of the scenario body that an exception passed through."""
    code = declaration.body.__code__
    for frame, line in traceback.walk_tb(error.__traceback__):
        if frame.f_code is code:
            return SourceLocation(code.co_filename, line)
    # Before Python 3.11.4, a timeout has the cancellation as its context rather than its cause.
    cause = error.__cause__ or error.__context__
    return None if cause is None else _body_location(cause, declaration)


@dataclass(frozen=True, slots=True)
class ScenarioOutcome:
    """Builder of the verdict and the summary at the end of a run."""

    config: ScenarioConfig
    topology: Topology
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    exits: UnexpectedExits
    observer: Observer
    inconclusive: InconclusiveReasons
    second_logins: SecondLogins

    def conclude(self, unreached: Sequence[Reason] = ()) -> None:
        """Determine the verdict. Failed outranks inconclusive, which outranks passed."""
        summary = self.recorder.summary
        interrupted = summary.verdict is ScenarioVerdict.INTERRUPTED and summary.because
        world = self.topology.world
        if isinstance(world, ReportsBreakage) and (lost := world.broken) and not interrupted:
            # Nodes that were lost with the backend have not failed.
            summary.verdict, summary.because = ScenarioVerdict.ERROR, lost
            return
        if isinstance(world, ReportsUnsupported) and world.refused and not interrupted:
            # The backend refused a feature, so the nodes' later behaviour is not representative.
            _skip(summary, world.refused[0], _refusal(world.refused[0]))
            return
        self.observer.check_exits()
        has_failure = any(each.result is Result.FAILED for each in summary.expectations)
        if summary.verdict is ScenarioVerdict.SKIPPED and has_failure:
            # A later step that this backend cannot execute does not undo a failure.
            summary.remarks.append(f"the rest was skipped: {summary.because}")
            summary.verdict, summary.skip = ScenarioVerdict.INTERRUPTED, None
        decided = summary.verdict in (ScenarioVerdict.FAILED, ScenarioVerdict.INCONCLUSIVE)
        if interrupted or not (decided or summary.verdict is ScenarioVerdict.INTERRUPTED):
            return
        step_failed = summary.verdict is ScenarioVerdict.FAILED
        self._fail_unexpected_exits()
        failed = [e for e in summary.expectations if e.result is Result.FAILED]
        cut_short = untested_replacements(self.topology, self.oplog, self.phases, self.faults)
        found = (
            *self.inconclusive.reasons(),
            *self.second_logins.reasons(),
            *unreached,
            *cut_short,
        )
        reasons = list({(each.kind, str(each)): each for each in found}.values())
        summary.reasons += reasons
        # Otherwise a step has ended the scenario and set the reason.
        if not decided or (failed and not step_failed):
            conclude_from_results(summary)
        self._mention_expected_exits()
        self._mention_faults(step_failed=step_failed)
        self._mention_rejected_load()
        if summary.verdict is ScenarioVerdict.FAILED:
            for node in (each for each in self.topology.nodes() if each.failed_probe):
                summary.because += f"\n{node.name} was not ready: {node.failed_probe}"
        if summary.verdict in (ScenarioVerdict.FAILED, ScenarioVerdict.INCONCLUSIVE):
            self._mention_logs(failed)

    def _mention_logs(self, failed: list[ExpectationSummary]) -> None:
        """Add the errors that the nodes logged, and their log lines about each violation."""
        # Imported late, because a run that passes does not need it.
        from planc_runtime.checkers.logged_errors import summarize_errors

        summary, folder = self.recorder.summary, self.config.folder
        times = read_arrivals(folder / LINE_TIMES) or read_arrivals(folder / POLLED_TIMES)
        logs = [
            Log(node.name, node.save_log(), times.get(node.log_path.name, LogSizes()))
            for node in self.topology.nodes()
        ]
        ready = self.phases.ready_at
        since = min((each.record.start for each in self.faults.all), default=ready)
        errors = self.config.errors.ranked(self._settled_at)
        got_errors = any(e.examples for e in failed) or not all(e.is_routine for e in errors)
        summary.logged = summarize_errors(
            logs,
            self.config.root,
            ready=round(ready, 6),
            since=since,
            healed=self._settled_at,
            any_line=got_errors and bool(self.faults.all),
            accepted=self.oplog.server_errors.accepted([x for e in failed for x in e.examples]),
            unaccepted=self.oplog.server_errors.unaccepted,
        )
        operations, faults = (
            self.oplog.history.operations,
            [each.record for each in self.faults.all],
        )
        for failure in [each for each in failed if each.kind is not ResultKind.UNEXPECTED_EXIT][
            :_EXPLAINED
        ]:
            failure.log_lines = lines_near(failure, operations, logs, faults, self.phases.now())

    @property
    def _settled_at(self) -> float:
        """The time after which an error has outlasted the faults."""
        ends = (each.record.end or each.record.start for each in self.faults.all)
        return max(ends, default=-inf) + WINDOW_MARGIN

    def _fail_unexpected_exits(self) -> None:
        """Add a failed expectation for each node that exited without a cause in the plan."""
        line = str(locate_scenario(self.config.declaration))
        exit_failures = [
            ExpectationSummary(
                line=line,
                text=NO_UNEXPECTED_EXIT,
                result=Result.FAILED,
                kind=ResultKind.UNEXPECTED_EXIT,
                symptom=exited.symptom,
                measured=f"{exited.node} {exited.description}",
                wanted="no node exits, unless the scenario or the service is `mortal`",
                evidence=[f"the last lines of {exited.log}:", *exited.last]
                if exited.last
                else [f"{exited.log} is empty"],
            )
            for exited in self.exits.all
            if not exited.cause
        ]
        self.recorder.summary.expectations[:0] = exit_failures

    def _mention_expected_exits(self) -> None:
        """List the exits that the plan caused or allowed, if the scenario did not pass."""
        if self.recorder.summary.verdict in (ScenarioVerdict.FAILED, ScenarioVerdict.INCONCLUSIVE):
            for exited in self.exits.all:
                if exited.cause:
                    self.recorder.summary.because += f"\n{exited}"

    def _mention_faults(self, *, step_failed: bool) -> None:
        """Name the fault before a failed step, and the faults that the plan allows to be idle."""
        summary, faults = self.recorder.summary, self.faults.all
        # The line of a stack's shared recovery check does not show which fault it followed.
        is_stack = any(node.service.compose for node in self.topology.nodes())
        if step_failed and faults and (is_stack or len({e.record.line for e in faults}) > 1):
            last = faults[-1].record
            summary.because += f"\nthe last fault was `{last.name}` at {last.line}"
        if self.config.declaration.idle_faults:
            summary.idle_faults = [
                StatementSummary(line=each.line, text=each.name)
                for each in self.inconclusive.ineffective_faults()
            ]
            if not any(each.kind is ResultKind.FAULT_WITHOUT_EFFECT for each in summary.reasons):
                idle = ", ".join(f"`{each.text}`" for each in summary.idle_faults)
                # The terminal shows only the first remarks.
                summary.remarks[:0] = [f"no effect, as allowed: {idle}"] if idle else []

    def _mention_rejected_load(self) -> None:
        """Name the responses of a workload without any success, unless the verdict does."""
        summary = self.recorder.summary
        described = self.inconclusive.rejected_load.descriptions()
        summary.remarks[:0] = [text for text in described if text not in summary.because]

    def fill_in(self) -> None:
        """Complete the summary with the run's duration, faults, workloads and nodes."""
        summary = self.recorder.summary
        self.recorder.notes.turned_away = count_turned_away(self.oplog, self.phases, self.faults)
        self.recorder.notes.errors = count_errors(self.oplog, self.faults)
        if self.topology.world.real_time and not self.topology.key_suffix:
            # Imported late, because a simulation does not need it.
            from planc_runtime.engine.verdicts.leftover_data import began_with_data

            self.recorder.notes.began_with_data = began_with_data(self.oplog.history)
        summary.remarks += self.recorder.notes.remarks
        summary.errors = self.config.errors.ranked(self._settled_at)
        summary.duration = self.phases.now()
        summary.faults = [error.record for error in self.faults.all]
        summary.killed_nodes = [e.machine for e in self.topology.nodes() if e.had_forced_stop]
        summary.exits = [each.summary() for each in self.exits.all]
        for workload in dict.fromkeys(self.phases.workloads):
            summary.remarks += status_remarks(workload, self.oplog.history.operations)
            summary.remarks += failed_commands(workload, self.oplog.history.operations)
        summary.remarks += self.second_logins.remarks(had_faults=bool(summary.faults))
        if isinstance(self.topology.world, HasRemarks):
            summary.remarks = list(dict.fromkeys((*summary.remarks, *self.topology.world.remarks)))
        world, has_passed = self.topology.world, summary.verdict is ScenarioVerdict.PASSED
        if not has_passed and isinstance(world, HasWeakerModes) and (weakness := world.weakness()):
            summary.remarks.insert(0, weakness)
        summary.not_executed = [
            OmissionSummary(
                line=str(self.config.line(entry.location)), text=entry.text, reason=entry.reason
            )
            for entry in self.recorder.pending.omitted()
        ]
        loads = [load for block in self.phases.blocks for load in block.loads]
        summary.workloads = [_workload(load) for load in loads]
        summary.nodes = [
            NodeSummary(
                name=node.name,
                service=node.service.name,
                address=node.placement.address,
                log=f"logs/{node.save_log().name}",
            )
            for node in self.topology.nodes()
        ]
        if isinstance(world := self.topology.world, HasOtherLogs):
            logs = world.other_logs
            summary.other_logs = [NodeSummary(name=e.name, log=f"logs/{e.path.name}") for e in logs]


def conclude_from_results(summary: ScenarioSummary) -> None:
    """Set the verdict that the expectations and the reasons of a summary amount to."""
    failed = [e for e in summary.expectations if e.result is Result.FAILED]
    unknown = [e for e in summary.expectations if e.result is Result.INCONCLUSIVE]
    if failed:
        summary.verdict, summary.because = ScenarioVerdict.FAILED, _because(failed)
    elif unknown or summary.reasons:
        summary.verdict = ScenarioVerdict.INCONCLUSIVE
        summary.because = _inconclusive_because(unknown, summary.reasons)
    else:
        summary.verdict, summary.because = ScenarioVerdict.PASSED, ""


def _refusal(error: NotSupported) -> str:
    message = error.message
    return message if error.help in message else f"{message}; {error.help}"


def _inconclusive_because(unknown: list[ExpectationSummary], reasons: list[Reason]) -> str:
    """Lead with a suspected violation, which advice about a busy host would otherwise hide."""
    if not reasons:
        return _because(unknown)
    suspected = [f"{each.line}: {each.measured}" for each in unknown if each.data.get("suspected")]
    return "\n".join([*suspected[:1], "; ".join(map(str, reasons))])


def _because(expectations: list[ExpectationSummary]) -> str:
    first = expectations[0]
    more = f" (and {len(expectations) - 1} more)" if len(expectations) > 1 else ""
    return f"{first.line}: {first.text}: {first.measured}{more}"


def _workload(load: LoadStats) -> WorkloadSummary:
    seconds = load.seconds or 1.0
    return WorkloadSummary(
        name=load.name,
        offered=load.offered / seconds if load.open_loop else None,
        reached=load.sent / seconds,
        operations=sum(load.outcomes.values()),
        ok=load.outcomes[Outcome.OK],
        fail=load.outcomes[Outcome.FAIL],
        unknown=load.outcomes[Outcome.UNKNOWN],
        send_lag_p99=lag_p99(load),
    )

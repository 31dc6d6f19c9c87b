"""Result types for one generated test case of `planc hunt`, and the reader that builds them from
its summary and event log.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path, PurePosixPath

from planc.execution.runner.result import RunProgress
from planc.execution.runner.violation_classification import SAFETY
from planc.hunt.incidents.opening_rounds import (
    EpisodeOutcome,
    Round,
    is_in_rounds,
    read_rounds,
    reported_rounds,
    undecided_in_rounds,
)
from planc.hunt.plans.syntax_node_helpers import CHECKS
from planc.hunt.schedules.failover_measurement import Failover, measure_failover
from planc.hunt.schedules.state_coverage import StateCoverage, measure_coverage
from planc.hunt.trials.trial import PlanFile, Trial
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.traversal import walk, with_fields
from planc_runtime.results.damage import Damage, damage_of
from planc_runtime.results.events import Event, read_events
from planc_runtime.results.failed_starts import failed_to_start
from planc_runtime.results.failure_points import Exploration
from planc_runtime.results.failure_text import Row, evidence_rows
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.story_builder import story_of
from planc_runtime.results.summary import (
    WITHIN_BUDGET,
    ExitSummary,
    ExpectationSummary,
    Reason,
    ScenarioSummary,
)
from planc_runtime.results.verdict_rule import Ending, Result, verdict_of
from planc_vocabulary.faults import DOWN_KINDS
from planc_vocabulary.result_kinds import LEFT_OUT, NODE, UNWATCHED, ResultKind
from planc_vocabulary.rolled_back import RolledBack

ViolationKey = n.Node | str
NOT_STARTED = "not started"
"""The verdict of a run that the executor declined, because the hunt is ending."""
UNFINISHED = ("interrupted", NOT_STARTED)
RUN_ENDS = "the run ends"
"""The implicit check that a run violates if its process stops responding."""
_IDLE_FAULTS = frozenset(
    {ResultKind.FAULT_NOT_APPLIED, ResultKind.FAULT_WITHOUT_EFFECT, ResultKind.FAULT_WITHOUT_LOAD}
)
"""The reasons that only say that a generated fault has missed."""
_LACK_OF_LOAD = frozenset(
    {ResultKind.VACUOUS, ResultKind.WORKLOAD_IDLE, ResultKind.WORKLOAD_UNANSWERED}
    | {ResultKind.WORKLOAD_REJECTED}
)
"""The results that a repetition with more load may replace without hiding a defect."""


@dataclass(frozen=True)
class TrialViolation:
    """A check that failed in a trial."""

    text: str
    measured: str
    check: n.Node | None = None
    """The statement, or None if the trial's plan has none, as for a node that exits by itself."""
    concern: str = SAFETY
    symptom: str = ""
    """How the check failed, such as the type of an exception. Different bugs often differ in it."""
    evidence: tuple[Row, ...] = ()
    """The rest of its story, as `planc run` tells it."""
    kind: ResultKind = ResultKind.CHECK
    node: str = ""
    """The node that has exited, or that does not answer, if the violation is of that kind."""
    is_unwatched: bool = False
    """Whether it is a missed deadline of which nobody knows if the condition came true later."""
    is_hang: bool = False
    """Whether the run's process stopped responding, so that each replay would take as long."""
    has_only_missing_items: bool = False
    """Whether it is an `appears` in which nothing is wrong except that items have not arrived."""
    damage: Damage = Damage.OUTAGE
    """The default is that of a run that hangs, which has no stored result."""

    @property
    def key(self) -> ViolationKey:
        """Identifies the same check in other trials, in which it is on another line."""
        return self.check or self.text

    @property
    def is_runaway(self) -> bool:
        return self.kind is ResultKind.RUNAWAY


@dataclass(frozen=True)
class Doubt:
    """Something that would keep even a run without a violation from passing."""

    text: str
    check: str | None = None
    """The source text of the check that is undecided, if the doubt is about one."""
    kind: ResultKind | None = None


@dataclass(frozen=True)
class TrialResult:
    verdict: str
    violations: tuple[TrialViolation, ...] = ()
    """Those of checks that the hunt has inferred come last."""
    reason: str = ""
    simulated_seconds: float = 0.0
    coverage: StateCoverage = field(default_factory=StateCoverage)
    failover: Failover | None = None
    excess_down: int = 0
    """The number of nodes that were down at once, if the clusters need not tolerate so many."""
    seconds: float = 0.0
    """The wall-clock time of the run."""
    is_aborted: bool = False
    """Whether an `abort when` condition has ended the run."""
    is_vacuous: bool = False
    """Whether it is inconclusive only because the history gave some checks nothing to examine."""
    is_overloaded: bool = False
    """Whether the runtime has found that a busy host may explain the result."""
    unsupported_fault: str = ""
    """The kind of fault because of which the backend has skipped the run."""
    has_missed_fault: bool = False
    """Whether a fault was not injected, as when the step of its trigger did not come."""
    rolled_back: tuple[RolledBack, ...] = ()
    """The changes that the power cuts of a failed trial undid."""
    faults: tuple[FaultSummary, ...] = field(default=(), compare=False)
    """The records of the faults of a failed trial, or of one with a script."""
    exits: tuple[ExitSummary, ...] = field(default=(), compare=False)
    """The exits of a failed trial that planc did not request, also those that the plan allows."""
    has_only_idle_faults: bool = False
    """Whether every check held, although no fault is known to have been applied."""
    fault_count: int = 0
    """The number of faults that the run has reached."""
    doubts: tuple[Doubt, ...] = ()
    folder: Path | None = field(default=None, compare=False)
    """The run's logs and history. The next run of the same thread replaces them."""
    exploration: Exploration | None = field(default=None, compare=False)
    """What a run that explores failure points has added to those of its trial."""
    is_of_trial_loop: bool = field(default=False, compare=False)
    """Whether trials at failure points shared its cluster, so that no plan has run as written."""
    kept: Path | None = field(default=None, compare=False)
    """A copy of `folder` that outlasts the hunt."""
    rounds: tuple[Round, ...] = ()
    """One for each episode, or schedule in a shared cluster, that began."""
    build_failed: bool = False
    failed_to_start: bool = False
    """Whether it could not run because its cluster did not start, before any fault."""
    old_programs: tuple[str, ...] = ()
    has_unusable_suite: bool = False
    """Whether a test command could not pass twice without a fault."""
    left_out: tuple[tuple[str, str], ...] = ()
    """The tests of such commands that the run ignored, each with the reason."""
    unstored_failure: str = ""
    """What a run had announced as failed, if it was killed before it could store the evidence."""

    @property
    def failed_round(self) -> int:
        """The index of the episode to which a failure is attributed."""
        outcomes = [each.outcome for each in self.rounds]
        return (
            outcomes.index(EpisodeOutcome.FAILED)
            if EpisodeOutcome.FAILED in outcomes
            else len(outcomes)
        )

    def as_hang(self, measured: str) -> TrialResult:
        """Return an interrupted run as a failure in the last round that had begun."""
        hang = TrialViolation(
            RUN_ENDS, measured, None, "liveness", kind=ResultKind.RUNAWAY, is_hang=True
        )
        is_open = bool(self.rounds) and self.rounds[-1].outcome is EpisodeOutcome.NOT_TRIED
        rounds = (*self.rounds[:-1], Round(EpisodeOutcome.FAILED)) if is_open else self.rounds
        return replace(self, verdict="failed", violations=(hang,), rounds=rounds)

    def reproduced(self, violation: TrialViolation) -> TrialViolation | None:
        """Return this trial's occurrence of a violation, if it has one with the same symptom."""
        for each in self.violations:
            is_alike = each.symptom == violation.symptom or (
                each.kind is violation.kind and (each.is_unwatched or violation.is_unwatched)
            )
            if each.key == violation.key and is_alike:
                return each
        return None


def read_trial_result(
    trial: Trial, plan: PlanFile, outcome: ScenarioResult, folder: Path
) -> TrialResult:
    """Evaluate a scenario's folder for a hunt.

    Unlike in a normal run, a generated fault may miss its target or have no effect.
    """
    summary = ScenarioSummary.find(folder)
    if summary is None:
        return TrialResult("error", reason=outcome.because)
    if outcome.unavailable:
        # The hunt has generated the trial, so it drops what the backend cannot do.
        outcome = replace(outcome, verdict="skipped", because=outcome.because.partition("\n")[0])
    # After an error of the backend, the nodes' behaviour is not representative.
    violations = _violations(trial, summary, plan) if outcome.verdict != "error" else ()
    undecided = [each for each in summary.expectations if each.result != "passed"]
    undecided = [*undecided_in_rounds(summary).values()] if is_in_rounds(trial) else undecided
    reasons = [each for each in summary.reasons if not _omits_no_check(each, plan)]
    doubts = [each for each in reasons if each.kind not in _IDLE_FAULTS]
    verdict = outcome.verdict
    if violations or verdict in ("failed", "inconclusive"):
        # A failed step is no violation. It only keeps the checks after it from being evaluated.
        results = [Result.FAILED for _ in violations] + [Result.INCONCLUSIVE for _ in undecided]
        ending = _ending(trial, summary, outcome)
        verdict = verdict_of(results, reasons, ending, tolerated=_IDLE_FAULTS).value
    reason = outcome.because
    if unusable := [each for each in undecided if each.kind is ResultKind.SUITE_UNUSABLE]:
        reason = unusable[0].measured
    elif verdict == "inconclusive" and undecided:
        # The runtime would lead with the faults that were idle.
        reason = f"`{undecided[0].text or undecided[0].line}`: {undecided[0].measured}"
    elif verdict == "inconclusive" and doubts:
        reason = str(doubts[0])
    events = list(read_events(folder))
    kinds = {each.kind for each in undecided} | {each.kind for each in doubts}
    return TrialResult(
        verdict,
        violations,
        "" if verdict == "passed" else reason,
        summary.duration,
        measure_coverage(events),
        measure_failover(events),
        _excess_down(trial, summary.faults),
        build_failed=summary.build_failed,
        failed_to_start=verdict == "error" and failed_to_start(summary, events),
        old_programs=tuple(summary.old_programs),
        is_aborted=ResultKind.ABORTED in kinds,
        has_unusable_suite=ResultKind.SUITE_UNUSABLE in kinds,
        left_out=_left_out(summary),
        is_vacuous=bool(undecided) and kinds <= _LACK_OF_LOAD,
        is_overloaded=ResultKind.OVERLOAD in kinds,
        unsupported_fault=next((each.fault for each in summary.reasons if each.fault), ""),
        folder=folder,
        rounds=_rounds(trial, plan, summary, events, violations),
        rolled_back=tuple(e for fault in summary.faults if violations for e in fault.rolled_back),
        faults=tuple(summary.faults) if violations or trial.script else (),
        exits=tuple(summary.exits) if violations else (),
        has_only_idle_faults=bool(summary.faults)
        and outcome.verdict == "inconclusive"
        and not (undecided or doubts or any(e.hold == "installed" for e in summary.faults)),
        fault_count=len(summary.faults),
        doubts=(
            *(Doubt(f"`{each.text}`: {each.measured}", each.text, each.kind) for each in undecided),
            *(
                Doubt(e.text, kind=e.kind)
                for e in doubts
                if e.kind is not ResultKind.NOTHING_EVALUATED
            ),
        ),
        has_missed_fault=any(e.kind is ResultKind.FAULT_NOT_APPLIED for e in summary.reasons)
        and any(each.hold == "skipped" for each in summary.faults),
    )


def read_interrupted_run(
    trial: Trial, plan: PlanFile, reports: Path, progress: RunProgress
) -> TrialResult:
    """Return the result of a run that was stopped, with the violations that it had recorded."""
    for path in reports.rglob("summary.json"):
        if (summary := ScenarioSummary.find(path.parent)) is None:
            continue
        violations = _violations(trial, summary, plan) + tuple(
            TrialViolation(WITHIN_BUDGET, each.text, concern="liveness", kind=each.kind)
            for each in summary.reasons
            if each.kind is ResultKind.RUNAWAY
        )
        events = list(read_events(path.parent))
        rounds = _rounds(trial, plan, summary, events, violations)
        if violations or rounds:
            return TrialResult(
                "failed" if violations else "interrupted",
                violations,
                excess_down=_excess_down(trial, summary.faults),
                faults=tuple(summary.faults) if violations else (),
                exits=tuple(summary.exits) if violations else (),
                fault_count=len(summary.faults),
                folder=path.parent,
                rounds=rounds,
                left_out=_left_out(summary),
            )
    return with_reported_results(TrialResult("interrupted"), trial, progress)


def with_reported_results(result: TrialResult, trial: Trial, progress: RunProgress) -> TrialResult:
    """Add what a run that has left no files had reported while it ran."""
    rounds = reported_rounds(progress.rounds, len(trial.earlier) + 1)
    failures = (failure for each in progress.running.values() for _, failure in each.failures)
    failure = next((f"`{each.text}`: {_printable(each.measured)}" for each in failures), "")
    fault_count = sum(len(each.faults) for each in progress.rounds)
    return replace(result, rounds=rounds, fault_count=fault_count, unstored_failure=failure)


def _rounds(
    trial: Trial,
    plan: PlanFile,
    summary: ScenarioSummary,
    events: Sequence[Event],
    violations: Sequence[TrialViolation],
) -> tuple[Round, ...]:
    if not is_in_rounds(trial):
        return ()
    return read_rounds(plan, summary, events, has_failed=bool(violations))


def _left_out(summary: ScenarioSummary) -> tuple[tuple[str, str], ...]:
    return tuple(e for each in summary.expectations for e in each.data.get(LEFT_OUT, ()))


def _statements(plan: PlanFile) -> dict[str, n.Node]:
    """Return the checks and waits of a plan by their location, as the runtime writes it."""
    file = PurePosixPath(plan.path).name
    nodes = (
        each
        for each in _outside_flows(plan)
        if isinstance(each, (*CHECKS, n.WaitUntil, n.RepeatUntil, n.Run, n.Within))
    )
    return {f"{file}:{node.span.line}": _unmarked(node) for node in nodes}


def _outside_flows(plan: PlanFile) -> Iterator[n.Node]:
    """The checks of a flow belong to its load, so a trial can neither select nor drop them."""
    tree, _ = parse(from_text(plan.text, plan.path))
    return walk(tuple(each for each in tree.declarations if not isinstance(each, n.Client)))


def _unmarked(node: n.Node) -> n.Node:
    """A saved finding must still be recognized after its check was marked as a known bug."""
    mark: n.KnownBug | None = getattr(node, "xfail", None)
    if mark is None:
        return node
    return with_fields(node, span=node.span._replace(end=mark.span.start), xfail=None)


def _violations(
    trial: Trial, summary: ScenarioSummary, plan: PlanFile
) -> tuple[TrialViolation, ...]:
    """Return the failed checks with their statements. The runtime has no source file to quote."""
    failed = [each for each in summary.expectations if each.result == "failed"]
    statements = _statements(plan) if failed else {}
    violations = []
    for each in failed:
        statement = statements.get(PurePosixPath(each.line).name)
        check = statement if isinstance(statement, CHECKS) else None
        is_step = each.concern == "step" or isinstance(
            statement, n.WaitUntil | n.RepeatUntil | n.Run | n.Within
        )
        # The runtime reports an exception in the plan's Python as a failed step.
        if is_step and each.kind is not ResultKind.USER_CODE:
            continue
        text = plan.text[check.span.start : check.span.end] if check else each.text
        measured = each.measured.partition("\n")[0]
        if check is not None and not isinstance(check, n.Expect) and each.evidence:
            # For a condition over time, `measured` only states when it failed.
            measured = f"{'; '.join(each.evidence[:2])} ({measured})"
        story = each.story or story_of(each, summary.faults, summary.errors)
        evidence = (*evidence_rows(story), *(Row("note", note) for note in story.notes))
        text = " ".join((text or _subject(each)).split())
        violations.append(
            TrialViolation(
                text,
                _printable(measured),
                check,
                each.concern.value,
                each.symptom,
                evidence,
                each.kind,
                node=each.data.get(NODE, ""),
                is_unwatched=UNWATCHED in each.data,
                has_only_missing_items=_has_only_missing_items(each),
                damage=damage_of(each),
            )
        )
    return tuple(sorted(violations, key=lambda each: each.check in trial.base.inferred_checks))


def _has_only_missing_items(failed: ExpectationSummary) -> bool:
    counts = failed.data.get("violations")
    return isinstance(counts, dict) and {kind for kind in counts if counts[kind]} == {"missing"}


def _printable(text: str) -> str:
    """Make a node's output fit for a terminal and for a comment in a plan."""
    return "".join(each if each.isprintable() else " " for each in text)


def _subject(failed: ExpectationSummary) -> str:
    """Return the name of a check without a source text. Stored findings are recognized by it."""
    if failed.kind is ResultKind.USER_CODE:
        return f"python {str(failed.data.get('function', '')).partition(':')[0]}"
    return failed.kind.value.replace("_", " ")


def _omits_no_check(reason: Reason, plan: PlanFile) -> bool:
    """Return whether a reason is about a statement that was not executed and has no check."""
    is_omission = reason.kind is ResultKind.NOT_EXECUTED
    return is_omission and PurePosixPath(reason.line).name not in _lines_with_checks(plan)


def _ending(trial: Trial, summary: ScenarioSummary, outcome: ScenarioResult) -> Ending:
    """Return whether a run that did not pass has tested enough for a hunt to let it pass."""
    # A hunt can tolerate only a cause that the summary names.
    has_cause = bool(summary.reasons) or any(e.result != "passed" for e in summary.expectations)
    # An episode reports itself whether its fault was injected.
    is_injected = trial.reports_rounds or any(fault.hold != "skipped" for fault in summary.faults)
    is_tested = outcome.verdict == "inconclusive" and is_injected and not summary.not_reached
    # A triggered fault is the whole point of a trial with a script.
    may_pass = has_cause and is_tested and trial.script is None
    return Ending.COMPLETED if may_pass else Ending.INCOMPLETE


def _lines_with_checks(plan: PlanFile) -> set[str]:
    """Return the locations of the checks, and of the statements that contain one."""
    file = PurePosixPath(plan.path).name
    holders = (
        node for node in _outside_flows(plan) if any(isinstance(e, CHECKS) for e in walk(node))
    )
    return {f"{file}:{node.span.line}" for node in holders}


def _excess_down(trial: Trial, faults: Sequence[FaultSummary]) -> int:
    """Return the most nodes that were down at once, or 0 if the fault models allow that many.

    Faults that were generated apart can overlap if one of them is delayed.
    """
    if not any(fault.nodes_down and not fault.from_scenario for fault in trial.schedule):
        return 0
    outages = [each for each in faults if each.kind in DOWN_KINDS and each.hold == "installed"]
    excess = 0
    for time in (each.start for each in outages):
        active = (e for e in outages if e.start <= time < (e.end or float("inf")))
        down = {*each.targets for each in active}
        for model in trial.base.fault_models:
            count = sum(model.spelling_of(node) is not None for node in down)
            excess = max(excess, count if count > model.max_down else 0)
    return excess

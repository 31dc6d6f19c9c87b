"""Result types for one generated test case of `planc hunt`, and the reader that builds them from
its summary and event log.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath

from planc.hunt.failover_measurement import Failover, measure_failover
from planc.hunt.fault_model import DOWN_KINDS
from planc.hunt.state_coverage import StateCoverage, measure_coverage
from planc.hunt.syntax_node_helpers import CHECKS
from planc.hunt.trial import PlanFile, Trial
from planc.runner.violation_classification import SAFETY, violations_of
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.traversal import walk
from planc_runtime.results.events import Event, FaultEvent, StatusEvent, read_events
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.summary import FaultSummary, ScenarioSummary

ViolationKey = n.Node | str
NOT_STARTED = "not started"
"""The verdict of a run that the executor declined, because the hunt is ending."""


@dataclass(frozen=True)
class TrialViolation:
    """A check that failed in a trial."""

    text: str
    measured: str
    check: n.Node | None = None
    """The statement, or None if the trial's plan has none, as for a node that exits by itself."""
    concern: str = SAFETY

    @property
    def key(self) -> ViolationKey:
        """Identifies the same violation in other trials, in which it is on another line."""
        return self.check or self.text


@dataclass(frozen=True)
class TrialResult:
    verdict: str
    violations: tuple[TrialViolation, ...] = ()
    """Safety violations first, then those of inferred checks."""
    reason: str = ""
    simulated_seconds: float = 0.0
    coverage: StateCoverage = field(default_factory=StateCoverage)
    failover: Failover | None = None
    timeline: tuple[str, ...] = ()
    """For a failed trial, one line for each injected fault and each new leader."""

    def reproduced(self, violation: TrialViolation) -> TrialViolation | None:
        """Return this trial's occurrence of a violation, if it has one."""
        return next((each for each in self.violations if each.key == violation.key), None)


def read_trial_result(
    trial: Trial, plan: PlanFile, outcome: ScenarioResult, folder: Path
) -> TrialResult:
    """Evaluate a scenario's folder for a hunt.

    Unlike in a normal run, faults without an effect and calls without a response are expected.
    """
    summary = ScenarioSummary.find(folder)
    if summary is None:
        return TrialResult("error", reason=outcome.because)
    verdict, reason = outcome.verdict, outcome.because
    failed = list(_violations(summary, plan)) if verdict == "failed" else []
    inferred = [e for e in failed if e.check in trial.base.inferred_checks and e.concern != "step"]
    violations = [*(e for e in failed if e.concern == SAFETY and e not in inferred), *inferred]
    if violations and _exceeded_fault_model(trial, summary.faults):
        violations, reason = [], "more nodes were down at once than the cluster must tolerate"
    if verdict in ("failed", "inconclusive") and not violations:
        results = [each.result for each in summary.expectations]
        held = not failed and (not results or "passed" in results)
        injected = any(fault.hold == "installed" for fault in summary.faults)
        verdict = "passed" if held and injected else "inconclusive"
    events = list(read_events(folder))
    return TrialResult(
        verdict,
        tuple(violations),
        reason,
        summary.duration,
        measure_coverage(events),
        measure_failover(events),
        tuple(_timeline(events)) if violations else (),
    )


def read_interrupted_run(trial: Trial, plan: PlanFile, reports: Path) -> TrialResult:
    """Return the result of a run that was stopped, with the violations that it had recorded."""
    for path in reports.rglob("summary.json"):
        summary = ScenarioSummary.find(path.parent)
        if summary and (failed := [e for e in _violations(summary, plan) if e.concern != "step"]):
            return TrialResult("failed", tuple(failed))
    return TrialResult("interrupted")


def _violations(summary: ScenarioSummary, plan: PlanFile) -> Iterator[TrialViolation]:
    """Yield the violations with their statements. The runtime has no source file to quote from."""
    tree, _ = parse(from_text(plan.text, plan.path))
    checks = {str(node.span.line): node for node in walk(tree) if isinstance(node, CHECKS)}
    lines = plan.text.split("\n")
    for violation in violations_of(summary):
        file, _, line = violation.line.rpartition(":")
        is_own = PurePosixPath(file).name == PurePosixPath(plan.path).name
        check = checks.get(line) if is_own else None
        text = " ".join(lines[check.span.line - 1].split()) if check else violation.text
        measured = violation.measured
        if check is not None and not isinstance(check, n.Expect):
            # For a condition over time, `measured` only states when it failed.
            for each in summary.expectations:
                if each.line == violation.line and each.evidence:
                    measured = f"{'; '.join(each.evidence[:2])} ({measured})"
                    break
        yield TrialViolation(text, measured, check, violation.concern)


def _exceeded_fault_model(trial: Trial, faults: Sequence[FaultSummary]) -> bool:
    """Return whether more nodes were down at once than the schedule allowed.

    Faults that were generated apart can overlap if one of them has to wait for a leader.
    """
    models = trial.base.fault_models
    if not any(fault.nodes_down and not fault.from_scenario for fault in trial.schedule):
        return False
    if all(model.max_down >= len(model.nodes) for model in models):
        return False
    limit = sum(min(model.max_down, len(model.nodes)) for model in models)
    outages = [each for each in faults if each.kind in DOWN_KINDS and each.hold == "installed"]

    def nodes_down(time: float) -> int:
        return sum(len(e.targets) for e in outages if e.start <= time < (e.end or float("inf")))

    return any(nodes_down(outage.start) > limit for outage in outages)


def _timeline(events: Sequence[Event]) -> Iterator[str]:
    roles: dict[str, str] = {}
    for event in events:
        match event:
            case StatusEvent(node=node, role=str(role)):
                if role == "leader" and roles.get(node) != role:
                    yield f"{event.t:6.2f} s  {node} leads"
                roles[node] = role
            case FaultEvent(phase="start", fault_kind=str(kind), targets=[first, *others]):
                role = f" ({roles[first]})" if not others and first in roles else ""
                yield f"{event.t:6.2f} s  {kind.replace('_', ' ')} {', '.join(event.targets)}{role}"

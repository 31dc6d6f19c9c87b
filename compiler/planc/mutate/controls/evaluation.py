"""Evaluation of whether each expectation detected an injected defect (a negative control), by
comparison with the unmodified run.
"""

from collections.abc import Iterator, Mapping
from pathlib import Path
from urllib.parse import quote

from planc.mutate.controls.results import Pair, Result, ScenarioControls
from planc.mutate.controls.scenario_result_reader import CheckResult, ScenarioRun
from planc_runtime.results.negative_control_record import ExpectationControls

_CHECKED = ("passed", "failed", "inconclusive")


def wanted_runs(healthy: ScenarioRun) -> dict[str, str]:
    """Return the argument of `--control` for each control that is worth a run."""
    return {} if healthy.record is None or _is_inconclusive(healthy) else healthy.record.runs


def _is_inconclusive(healthy: ScenarioRun) -> bool:
    """Return whether the whole run is inconclusive, as when a fault was not applied."""
    results = {check.result for check in healthy.checks.values()}
    return healthy.verdict not in _CHECKED or (
        healthy.verdict != "passed" and results <= {"passed"}
    )


def evaluate(
    healthy: ScenarioRun, controlled: Mapping[str, ScenarioRun], root: Path
) -> ScenarioControls:
    """Evaluate the runs in `controlled`, by control. `root` is the folder of the results."""
    pairs = tuple(_pairs(healthy, controlled, root)) if healthy.has_run else ()
    return ScenarioControls(
        plan=healthy.summary.plan,
        source=healthy.summary.source,
        line=healthy.summary.line,
        title=healthy.summary.title + _case_suffix(healthy),
        backend=healthy.summary.backend,
        healthy=healthy.verdict,
        because=healthy.because,
        replay=healthy.summary.replay,
        report=_report_link(healthy, root),
        pairs=pairs,
        unavailable=healthy.summary.is_unavailable,
    )


def _case_suffix(run: ScenarioRun) -> str:
    _, bracket, case = run.summary.test.partition("[")
    return f" [{case}" if bracket else ""


def _report_link(run: ScenarioRun, root: Path) -> str:
    page = run.folder.parent.parent.relative_to(root) / "index.html"
    return f"{quote(page.as_posix())}#{quote(run.folder.name)}"


def _pairs(
    healthy: ScenarioRun, controlled: Mapping[str, ScenarioRun], root: Path
) -> Iterator[Pair]:
    entries = healthy.record.expectations if healthy.record else {}
    for line, check in healthy.checks.items():
        entry = entries.get(line, ExpectationControls())
        if not entry.controls:
            yield Pair(line, check.text, "", Result.NO_CONTROL, entry.exempt)
        for control, terms in entry.controls.items():
            run = controlled.get(control)
            obstacle = _health_problem(check, healthy) or terms.obstacle
            if terms.unprovoked and check.result != "failed":
                yield Pair(line, check.text, control, Result.NOT_PROVOKED, terms.unprovoked)
            elif obstacle or run is None:
                reason = obstacle or "the run under the control did not take place"
                result = Result.NOT_APPLIED if obstacle else Result.INCONCLUSIVE
                yield Pair(line, check.text, control, result, reason)
            else:
                result, detail = _outcome(line, healthy, run, shared=terms.shared)
                replay, page = run.summary.replay, _report_link(run, root)
                yield Pair(line, check.text, control, result, detail, replay, page)


def _health_problem(check: CheckResult, healthy: ScenarioRun) -> str:
    if check.result != "passed":
        return f"the expectation does not pass on the healthy system: {check.result}"
    return (
        f"the healthy run is inconclusive: {healthy.because}" if _is_inconclusive(healthy) else ""
    )


def _outcome(
    line: str, healthy: ScenarioRun, run: ScenarioRun, *, shared: bool
) -> tuple[Result, str]:
    if not run.has_run:
        return Result.NOT_APPLIED, f"the run was skipped: {run.because}"
    if run.record is None:
        return Result.INCONCLUSIVE, f"the run ended with `{run.verdict}`: {run.because}"
    if idle := run.record.idle:
        return Result.NOT_APPLIED, idle
    check, reached = run.checks.get(line), line in run.record.reached
    if check is not None and reached and check.result == "failed":
        return Result.DETECTED, check.measured
    if shared and (other := _new_failure(healthy, run)) is not None:
        return Result.COVERED, f"the scenario fails at {other.line}: {other.text}"
    if check is None:
        return Result.NOT_APPLIED, f"the scenario ended before this line: {run.because}"
    if not reached:
        return Result.NOT_APPLIED, "the control did not affect the requests that this line checks"
    if neutralized := run.record.neutralized:
        return Result.NOT_APPLIED, neutralized
    return Result.SURVIVED if check.result == "passed" else Result.INCONCLUSIVE, check.measured


def _new_failure(healthy: ScenarioRun, run: ScenarioRun) -> CheckResult | None:
    """Return an expectation or a step that fails only under the control."""
    already_failing = {line for line, check in healthy.checks.items() if check.result != "passed"}
    failed = (each for each in run.checks.values() if each.result == "failed")
    return next((each for each in failed if each.line not in already_failing), None)

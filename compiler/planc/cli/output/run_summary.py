"""Terminal summary of a finished `planc run`, and the mapping of its result to an exit status."""

import sys
from collections.abc import Iterator
from pathlib import Path

from planc.cli.output import verdicts
from planc.cli.output.transcript import Transcript
from planc.errors import UsageError
from planc.execution.runner.report_dir import LOG, display_path, log_tail
from planc.execution.runner.report_pipeline import RunReports
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import (
    BAD_USAGE,
    INTERRUPTED,
    NO_TESTS,
    RunResult,
    signal_name,
    totals,
)
from planc.execution.runner.time_account import TimeAccount
from planc.exit_status import CLEAN, FINDINGS, INCONCLUSIVE
from planc.project.project import Compiled
from planc_host.text_sanitizer import sanitize
from planc_runtime.results.manifest import COBERTURA, RUN_COVERAGE, line_number, omission_totals
from planc_vocabulary.phrases import plural
lazy from planc_host.installation import pytest_advice
lazy from planc_runtime.report import RunCoverage

MAX_LISTED_FILES = 5
LOG_TAIL_LINES = 40
"""The number of lines of pytest's output that are shown if it could not run."""
_NOTABLE_SHARE = 0.1
"""The share of the time from which the slowest statement is named."""


def show_run(
    result: RunResult,
    request: RunRequest,
    compiled: Compiled,
    run: RunReports,
    transcript: Transcript,
) -> None:
    """Print the rest of the transcript, the totals and the paths of the reports."""
    # Parallel xdist workers finish scenarios in any order.
    outcomes = sorted(result.outcomes, key=lambda each: (each.plan, line_number(each.line)))
    if not outcomes:
        return
    reports, omitted = run.folder, omission_totals(run.summary.did_not_run if run.summary else ())
    console = transcript.console
    if kept := sum(each.folder in run.kept for each in outcomes):
        print(f"`--lf` keeps {plural(kept, 'result')} of the earlier run:", flush=True)
    transcript.finish(outcomes)
    verdicts.suggest_recording(console, outcomes, reports, request.root)
    if request.repeat > 1:
        verdicts.show_flakes(console, outcomes)
        verdicts.show_exemptions(console, outcomes)
        console.print()
    elif len(outcomes) > 1:
        # A log is read from its end, and the failures may be far above.
        for outcome in (each for each in outcomes if not each.ok):
            verdicts.show_verdict(console, outcome, request.backend)
    verdicts.show_replays(console, outcomes, compiled)
    not_run = f", {', '.join(omitted)}," if omitted else ""
    print(f"{totals(outcomes)}{not_run} in {result.wall:.1f} s", end="")
    print(f" on {verdicts.backends(outcomes, request.backend)}, {verdicts.seeds(outcomes)}")
    if stale := len(run.kept.keys() - {each.folder for each in outcomes}):
        print(f"note: `--lf` has neither repeated nor counted {stale} of the earlier results")
    if transcript.verbose and result.progress.time.runs:
        print(sanitize(f"time:   {describe_time(result.progress.time, result.wall)}"))
    if (page := reports / "index.html").exists():
        print(f"report: {display_path(page)}")
    keys = dict.fromkeys([*(plan.key for plan in compiled.plans), *(e.plan for e in outcomes)])
    files = [path for key in keys if (path := reports / key / "junit.xml").exists()]
    if len(files) > MAX_LISTED_FILES:
        print(f"junit:  {display_path(reports)}/*/**/junit.xml ({len(files)} files)")
    else:
        for path in files:
            print(f"junit:  {display_path(path)}")
    if run.coverage is not None:
        for line in _coverage_lines(run.coverage, reports):
            print(sanitize(line))


def describe_time(time: TimeAccount, wall: float) -> str:
    """Return the seconds of each phase of the runs, with the largest first."""
    total = sum(time.phases.values())
    ranked = sorted(time.phases.items(), key=lambda each: -each[1])
    phases = ", ".join(f"{name} {seconds:.0f} s" for name, seconds in ranked if round(seconds))
    at_once = f", up to {time.peak} at once" if time.peak > 1 else ""
    runs = f"{total:.0f} s in {plural(time.runs, 'run')}{at_once}"
    parts = [f"{runs} ({phases})" if phases else runs]
    if outside := round(max(0.0, wall - time.busy)):
        parts.append(f"{outside} s outside of them")
    text, seconds = max(time.statements.items(), key=lambda each: each[1], default=("", 0.0))
    if seconds >= max(1.0, _NOTABLE_SHARE * total):
        parts.append(f"longest wait, {seconds:.0f} s: {text}")
    return "; ".join(parts)


def _coverage_lines(coverage: RunCoverage, reports: Path) -> Iterator[str]:
    total, plans = coverage.total, coverage.plans
    if total.files:
        shown = {key: plans[key] for key in plans if len(plans) <= MAX_LISTED_FILES}
        for key, measured in (shown | {RUN_COVERAGE: total}).items():
            place = display_path(reports / key / COBERTURA) if measured.files else key
            yield f"coverage: {place} ({measured.lines})"
    if count := total.fault_only_lines:
        page = display_path(reports / RUN_COVERAGE / "index.html")
        yield f"coverage: {page} ({plural(count, 'line')} ran only with faults)"
    yield from (f"coverage: {note}" for note in coverage.notes)


def status_of(result: RunResult, reports: Path, root: Path | None = None) -> int:
    """Return the exit status of a run without gates. Raises UsageError if it did not complete."""
    if result.completed:
        failing_verdicts = {each.verdict for each in result.outcomes if not each.ok}
        if result.status == 0 and not failing_verdicts:
            return CLEAN
        return INCONCLUSIVE if failing_verdicts == {"inconclusive"} else FINDINGS
    if result.progress.error:
        raise UsageError(result.progress.error, result.progress.help)
    if result.interrupted or (result.status == INTERRUPTED and result.started):
        raise UsageError("the run was interrupted", "everything it had started was stopped")
    if result.status == NO_TESTS:
        raise UsageError("no scenario was selected", "`planc list` shows names, tags and bugs")
    help = f"its output is in {display_path(reports / LOG)}"
    if result.status < 0:
        raise UsageError(f"the run was killed by {signal_name(-result.status)}", help)
    print(log_tail(reports / LOG, LOG_TAIL_LINES), file=sys.stderr)
    # pytest exits with 1 if it cannot import a plug-in that `-p` names.
    is_early = result.status == 1 and not result.started
    if (result.status == BAD_USAGE or is_early) and not result.ended_abruptly:
        help += "; to ignore the project's `addopts` and conftest.py, "
        help += f"set `pytest: isolated` in planc.yaml{pytest_advice(root or Path.cwd())}"
    what = "ended abruptly" if result.ended_abruptly else "could not run"
    raise UsageError(f"pytest {what} (exit status {result.status})", help)

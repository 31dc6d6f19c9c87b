"""The end of a run: its verdicts shown, its exit status, and what to say where it did not end."""

from __future__ import annotations

import contextlib
import signal
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli import CLEAN, FINDINGS, INCONCLUSIVE
from planc.cli.console import rich_console, text_width
from planc.cli.output import verdicts
from planc.diagnostics import Severity
from planc.errors import UsageError
from planc.project.project import Compiled, key_of
from planc.runner.report_dir import LOG, display_path
from planc.runner.result import ScenarioResult
from planc.runner.session import INTERRUPTED, RunRequest, RunResult
from planc_vocabulary.report_dir import ReportDir

if TYPE_CHECKING:
    from planc.pipeline import Result

MANY = 5
"""Files whose paths are still listed one by one."""
TAIL = 40
"""Lines of pytest's own output that are shown when it could not run."""
NO_TESTS = 5
"""pytest's exit status when nothing was selected."""
UNWRITTEN = 2
"""The exit status of what makes reports when it can't."""


def conclude(ended: RunResult, settings: RunRequest, compiled: Compiled, repeat: int) -> int:
    """Show what came out and return planc's exit status."""
    if ended.progress.expected is None and not ended.outcomes:
        never_began(settings.reports, [plan.key for plan in compiled.plans], _obstacle(ended))
    elif not ended.progress.finished:
        assemble(settings)
    if ended.progress.running or not ended.progress.finished:
        _add_unfinished(ended, settings, compiled)
    outcomes = sorted(ended.outcomes, key=place_in_plan)
    console = rich_console(width=text_width())
    if outcomes:
        verdicts.show_failures(console, outcomes, settings.reports)
        console.print()
        table = verdicts.show_table if repeat == 1 else verdicts.show_flakes
        table(console, outcomes)
        _show_paths(ended, settings, compiled)
    return status_of(ended, settings)


def assemble(settings: RunRequest, *options: str) -> str:
    """Make the reports of a run that did not make its own; return what was in the way."""
    command = [sys.executable, "-m", "planc_runtime.report", str(settings.reports), *options]
    done = subprocess.run(
        command, check=False, capture_output=True, cwd=settings.root, text=True, errors="replace"
    )
    return done.stderr.strip() if done.returncode == UNWRITTEN else ""


def broken(result: Result, reports: Path) -> None:
    paths = dict.fromkeys(each.span.path for each in result.diagnostics
                          if each.severity is Severity.ERROR)  # fmt: skip
    plans = [key_of(plan.path) for plan in result.plans]
    with contextlib.suppress(OSError):
        # Those of another run that goes on now are its own.
        if reports.is_dir() and (place := ReportDir.alone(reports)) is not None:
            with place:
                never_began(reports, plans, f"{' and '.join(paths)} cannot be compiled")


def never_began(reports: Path, plans: Sequence[str], because: str) -> None:
    """Say in reports that are there that this run did not begin: they would look like its own."""
    if (reports / "index.html").is_file():
        command = [sys.executable, "-m", "planc_runtime.report", str(reports)]
        command += ["--never-began", because, "--plans", *plans]
        subprocess.run(command, check=False, capture_output=True)


def _obstacle(ended: RunResult) -> str:
    if ended.progress.trouble:
        return ended.progress.trouble
    if ended.interrupted:
        return "it was interrupted before the first scenario"
    if ended.status == NO_TESTS:
        return "no scenario was selected"
    return "pytest could not run"


def _add_unfinished(ended: RunResult, settings: RunRequest, compiled: Compiled) -> None:
    """Add the scenarios that were running when the run ended: they did not say how they ended."""
    if ended.progress.expected is not None:
        known = {outcome.folder for outcome in ended.outcomes}
        left = verdicts.left_behind(settings.reports, [plan.key for plan in compiled.plans])
        ended.outcomes.extend(each for each in left if each.folder not in known)


def _show_paths(ended: RunResult, settings: RunRequest, compiled: Compiled) -> None:
    print()
    missed = len(verdicts.did_not_run(settings.reports))
    left_out = f", {missed} did not run," if missed else ""
    print(f"{verdicts.totals(ended.outcomes)}{left_out} in {ended.wall:.1f} s", end="")
    print(f" on {settings.backend}, {verdicts.seeds(ended.outcomes)}")
    print(f"report: {display_path(settings.reports / 'index.html')}")
    files = [settings.reports / plan.key / "junit.xml" for plan in compiled.plans]
    files = [path for path in files if path.exists()]
    if len(files) > MANY:
        print(f"junit:  {display_path(settings.reports)}/*/**/junit.xml ({len(files)} files)")
        return
    for path in files:
        print(f"junit:  {display_path(path)}")


def place_in_plan(outcome: ScenarioResult) -> tuple[str, int]:
    """Order outcomes as the plans do; several processes finish them in any order."""
    line = outcome.line.rpartition(":")[2]
    return outcome.plan, int(line) if line.isdecimal() else 0


def status_of(ended: RunResult, settings: RunRequest) -> int:
    """Return the exit status of a run; raises UsageError when it could not run to its end."""
    if ended.progress.trouble:
        raise UsageError(ended.progress.trouble, ended.progress.help)
    if ended.interrupted or (ended.status == INTERRUPTED and ended.progress.running):
        raise UsageError("the run was interrupted", "everything it had started was cleaned up")
    if ended.status == NO_TESTS:
        raise UsageError("no scenario was selected", "`planc list` shows names, tags and bugs")
    if ended.status == 0:
        return CLEAN
    if ended.status == 1 and ended.outcomes:
        not_green = {each.verdict for each in ended.outcomes} - {"passed", "skipped"}
        return INCONCLUSIVE if not_green == {"inconclusive"} else FINDINGS
    if ended.status < 0:
        raise UsageError(
            f"the run was killed by {_signal_name(-ended.status)}", _log_help(settings)
        )
    print(_tail(settings.reports / LOG), file=sys.stderr)
    raise UsageError(f"pytest could not run (exit status {ended.status})", _log_help(settings))


def _signal_name(number: int) -> str:
    try:
        return signal.Signals(number).name
    except ValueError:
        return f"signal {number}"


def _log_help(settings: RunRequest) -> str:
    return f"its output is in {display_path(settings.reports / LOG)}"


def _tail(log: Path) -> str:
    try:
        lines = log.read_text(encoding="utf-8", errors="replace").splitlines()
    except OSError:
        return ""
    return "\n".join(lines[-TAIL:])

"""Terminal output of scenario results: the verdict table, flake rates, and failures with their
evidence.
"""

from __future__ import annotations

import re
import textwrap
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import groupby
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli.output.progress import STYLE
from planc.commands.init.init_command import LEARNED_TITLE, init_command
from planc.execution.runner.determinism_check import Difference
from planc.execution.runner.flake_rates import by_scenario, flake_rates
from planc_host.system_calls.paths import relative_path
from planc_host.text_sanitizer import sanitize
from planc_runtime.results.failure_text import CommandRow, Row, failure_rows, failures_of
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.summary import ScenarioSummary
from planc_runtime.results.verdict_rule import Result
from planc_vocabulary.result_kinds import ResultKind

if TYPE_CHECKING:
    from rich.console import Console

SEEDS = 20
SKIP_REASONS = 3
_INSTALL_COMMAND = re.compile(r"`[^`]*\b(?:pip install|uv tool install|pipx inject) [^`]*`")
"""It must stay on one line to be copied."""
_WITH_UNIT = re.compile(r"(\d) (?=(?:s|ms|µs|min)\b)")


def show_table(console: Console, outcomes: Sequence[ScenarioResult]) -> None:
    """Print one line per scenario."""
    from rich.table import Table
    from rich.text import Text

    table = Table(box=None, pad_edge=False, header_style="bold", show_edge=False)
    table.add_column("verdict", no_wrap=True)
    table.add_column("time", justify="right", no_wrap=True)
    for name in ("plan", "scenario"):
        table.add_column(name, overflow="fold")
    for outcome in outcomes:
        title = Text(outcome.title)
        if outcome.unavailable:
            title.append(f"\nunavailable: {_first_line(outcome.because)}", "yellow")
        elif outcome.verdict == "xfailed":
            # The second line is the failure, which may not be the one that the reason describes.
            for line in sanitize(outcome.because).splitlines()[:2]:
                title.append(f"\n{line}", "yellow")
        elif outcome.verdict == "skipped":
            title.append(f"\n{_first_line(outcome.because)}", "bright_black")
        elif outcome.verdict == "passed" and outcome.reach:
            title.append(f"\nreached: {_first_line(outcome.reach)}", "bright_black")
        if outcome.added:
            title.append(f"\nadded: {outcome.added}", "bright_black")
        for remark in outcome.remarks:
            title.append(f"\n{_first_line(remark)}", "yellow")
        table.add_row(
            Text(outcome.verdict, STYLE.get(outcome.verdict, "")),
            f"{outcome.wall:.1f} s",
            Text(outcome.plan),
            title,
        )
    console.print(table)


def show_exemptions(console: Console, outcomes: Sequence[ScenarioResult]) -> None:
    """Print the skips, known bugs and repetitions, which the table of flake rates leaves out."""
    for runs in by_scenario(outcomes).values():
        exempt = [each for each in runs if each.verdict in ("skipped", "xfailed")]
        for first in exempt[:1]:
            count = f"{first.verdict} in {len(exempt)} of {len(runs)} runs"
            text = f"{first.line}  {first.title}: {count}: {_first_line(first.because)}"
            _print(console, text, 2, STYLE[first.verdict])
        for each in runs:
            for text in each.discarded_runs:
                _print(console, f"{each.line}  seed {each.seed}: {_first_line(text)}", 2, "yellow")


def show_unavailable(console: Console, outcomes: Sequence[ScenarioResult], backend: str) -> None:
    """Warn that scenarios were skipped for lack of a program or a capability.

    The exit status does not show that, so such a run could be mistaken for a complete one.
    """
    reasons = Counter(_first_line(each.because) for each in outcomes if each.unavailable)
    if not reasons:
        return
    count = f"{reasons.total()} of {len(outcomes)} scenario{'s' * (len(outcomes) > 1)}"
    headline = f"warning: {count} did not run on {backend}, so nothing was checked there"
    _print(console, headline, 2, "bold yellow")
    for reason, number in reasons.most_common(SKIP_REASONS):
        _print(console, f"  {number} skipped: {reason}", 4, "yellow")
    advice = f"`planc check --on {backend}` predicts most such skips"
    _print(console, f"  {advice}; `--fail-on-unavailable` fails such a run", 4, "yellow")


def _first_line(text: str) -> str:
    return sanitize(text).partition("\n")[0]


def show_flakes(console: Console, outcomes: Sequence[ScenarioResult]) -> None:
    """Print how often each scenario did not pass, with the 95 % Wilson interval."""
    from rich.table import Table
    from rich.text import Text

    table = Table(box=None, pad_edge=False, header_style="bold", show_edge=False)
    table.add_column("scenario", overflow="fold")
    for name in ("runs", "not passed", "flake rate", "95 % interval"):
        table.add_column(name, justify="right", no_wrap=True)
    for row in flake_rates(outcomes):
        low, high = row.interval
        table.add_row(
            Text(f"{row.line}  {row.title}"),
            str(row.runs),
            str(row.failures),
            f"{row.rate:.1%}",
            f"{low:.1%} to {high:.1%}",
        )
    console.print(table)


def show_failures(console: Console, outcomes: Sequence[ScenarioResult], reports: Path) -> None:
    """Print one failure of each scenario, with its cause, examples and replay command.

    Lines are wrapped at the console's width. The command is not, so that it can be copied.
    """
    for runs in by_scenario(outcomes).values():
        failed = sorted(
            (e for e in runs if not e.ok), key=lambda e: (e.verdict != "failed", e.seed)
        )
        if not failed:
            continue
        outcome, summary = failed[0], ScenarioSummary.find(reports / failed[0].folder)
        run = f"  (in the {summary.run} run)" if summary and summary.run else ""
        console.print()
        _print(console, f"{outcome.line}  {outcome.title}{run}", 2, "bold")
        if summary is None:
            rows = [Row("", f"{outcome.verdict}: {outcome.because}")]
        else:
            known = {"verdict": outcome.verdict, "because": outcome.because}
            rows = failure_rows(summary.model_copy(update=known))
        for row in rows:
            if isinstance(row, CommandRow):
                console.print(sanitize(f"  {row}"), style="cyan", soft_wrap=True)
                continue
            style = None if row.label else STYLE.get(outcome.verdict)
            indent = len(row.label) + (2 if row.label.strip() else 6)
            _print(console, textwrap.indent(str(row), "  "), indent, style)
        for line in _seeds_by_cause(failed, reports) if len(runs) > 1 else ():
            _print(console, f"  {line}", 4)
        if outcome.replay:
            console.print(f"  replay: {outcome.replay}", style="cyan", soft_wrap=True)


def suggest_recording(
    console: Console, outcomes: Sequence[ScenarioResult], reports: Path, root: Path
) -> None:
    """Name the command that updates a learned plan, if that may no longer fit its application."""
    summaries = (ScenarioSummary.find(reports / each.folder) for each in outcomes if not each.ok)
    if any(each and _may_be_outdated(each, root) for each in summaries):
        advice = (
            "if the application's requests or tables have changed, record again to update the plan:"
        )
        command = init_command(Path(relative_path(root, Path.cwd())), "--record", "COMMAND")
        _print(console, advice, 2, "yellow")
        console.print(f"  {command}  # or --har FILE", style="cyan", soft_wrap=True, markup=False)


def _may_be_outdated(summary: ScenarioSummary, root: Path) -> bool:
    """Such a plan cannot read a query, or fails before its first fault."""
    has_checksums = (root / f"{summary.source}.sum").exists()
    early_kinds = {ResultKind.STEP, ResultKind.MISSED_DEADLINE} if not summary.faults else set()
    return (has_checksums or summary.plan_title == LEARNED_TITLE) and any(
        each.kind in early_kinds
        or (each.kind, each.result) == (ResultKind.CHECK, Result.INCONCLUSIVE)
        for each in summary.expectations
    )


def _seeds_by_cause(failed: Sequence[ScenarioResult], reports: Path) -> Iterator[str]:
    """List the seeds of the first failure, and then those of any that ended in another way."""
    causes: dict[tuple[str, ...], list[ScenarioResult]] = {}
    for each in failed:
        summary = ScenarioSummary.find(reports / each.folder)
        first = [e.line + e.text for e in failures_of(summary)[:1]] if summary else []
        causes.setdefault((each.verdict, *first), []).append(each)
    for place, runs in enumerate(causes.values()):
        reason = f": {_first_line(runs[0].because)}" if place else ""
        yield f"{runs[0].verdict} with seed{'s' * (len(runs) > 1)} {_listed_seeds(runs)}{reason}"


def _listed_seeds(runs: Sequence[ScenarioResult]) -> str:
    parts = []
    for _, group in groupby(enumerate(each.seed for each in runs), lambda e: e[1] - e[0]):
        row = [str(seed) for _, seed in group]
        parts += row if len(row) < 3 else [f"{row[0]} to {row[-1]}"]
    return ", ".join(parts[:SEEDS]) + (" and others" if len(parts) > SEEDS else "")


def _without_breaks(found: re.Match[str]) -> str:
    return found[0].replace(" ", "\N{NO-BREAK SPACE}")


def _print(console: Console, text: str, indent: int, style: str | None = None) -> None:
    """Print text wrapped at spaces. A word that is wider than the console is not split."""
    for line in sanitize(text).splitlines() or [""]:
        protected = _WITH_UNIT.sub("\\1\N{NO-BREAK SPACE}", line)
        protected = _INSTALL_COMMAND.sub(_without_breaks, protected)
        shown = textwrap.fill(
            protected, console.width, subsequent_indent=" " * indent, break_long_words=False,
            break_on_hyphens=False, drop_whitespace=True, replace_whitespace=False,
        )  # fmt: skip
        # Quote again, because wrapping may have moved a CI command to the start of a line.
        shown = sanitize(shown.replace("\N{NO-BREAK SPACE}", " "))
        console.print(shown, style=style, soft_wrap=True)


def crowding(outcomes: Sequence[ScenarioResult], at_once: int, cores: int) -> str:
    """Return a note if real processes failed while more scenarios ran than there are cores."""
    at_once = min(at_once, len(outcomes))
    if at_once <= cores or all(each.ok for each in outcomes):
        return ""
    return (
        f"note: {at_once} scenarios at a time shared {cores} core{'s' * (cores > 1)}, which may "
        "have caused delays and timeouts: replay the scenario alone, lower `-n`, or give it "
        "`tags exclusive`"
    )


def seeds(outcomes: Sequence[ScenarioResult]) -> str:
    """Return "seed 7", or the range of the seeds."""
    known = sorted({outcome.seed for outcome in outcomes})
    if not known:
        return "no seed"
    return f"seed {known[0]}" if len(known) == 1 else f"seeds {known[0]} to {known[-1]}"


def show_missed(bug: str, outcomes: Sequence[ScenarioResult]) -> None:
    """Print the scenarios that pass with a bug that they claim to catch.

    A scenario with a table catches the bug if any of its rows does.
    """
    verdicts: dict[tuple[str, str], list[ScenarioResult]] = {}
    for each in outcomes:
        verdicts.setdefault((each.plan, each.function), []).append(each)
    for runs in verdicts.values():
        if {each.verdict for each in runs} == {"passed"}:
            print(f"finding: {runs[0].line}  `{runs[0].title}` claims to catch `{bug}`,")
            print("  and passes although it is planted, so it does not detect that bug")


def show_differences(differences: Sequence[Difference], count: int) -> None:
    """Print the result of `--check-determinism` for `count` scenarios."""
    print()
    if not differences:
        scenarios = "1 scenario" if count == 1 else f"{count} scenarios"
        print(f"deterministic: {scenarios} ran identically with two hash seeds")
    for difference in differences:
        print(f"{difference.outcome.line}  {difference.outcome.title}")
        print("  not deterministic: " + "\n    ".join(difference.lines))

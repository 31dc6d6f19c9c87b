"""Terminal output of scenario results: the verdict table, flake rates, and failures with their
evidence.
"""

from __future__ import annotations

import re
import textwrap
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli.output.progress import STYLE
from planc.runner.determinism_check import Difference
from planc.runner.flake_rates import by_scenario, flake_rates
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, StatementSummary
from planc_vocabulary.text_sanitizer import sanitize

if TYPE_CHECKING:
    from rich.console import Console

EVIDENCE_LINES = 12
"""The maximum number of lines of evidence. The report has all of them."""
REMARKS = 3
"""The maximum number of remarks per scenario. Its summary.json has all of them."""
Failure = ExpectationSummary | StatementSummary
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
        for remark in outcome.remarks[:REMARKS]:
            title.append(f"\n{_first_line(remark)}", "yellow")
        table.add_row(
            Text(outcome.verdict, STYLE.get(outcome.verdict, "")),
            f"{outcome.wall:.1f} s",
            Text(outcome.plan),
            title,
        )
    console.print(table)


def show_exemptions(console: Console, outcomes: Sequence[ScenarioResult]) -> None:
    """Print the skips and the known bugs, which the table of flake rates does not explain."""
    for runs in by_scenario(outcomes).values():
        exempt = [each for each in runs if each.verdict in ("skipped", "xfailed")]
        for first in exempt[:1]:
            count = f"{first.verdict} in {len(exempt)} of {len(runs)} runs"
            text = f"{first.line}  {first.title}: {count}: {_first_line(first.because)}"
            _print(console, text, 2, STYLE[first.verdict])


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
    for reason, number in reasons.most_common(REMARKS):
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
    """Print each failure with its location, values, evidence and replay command.

    Lines are wrapped at the console's width. The command is not, so that it can be copied.
    """
    for outcome in outcomes:
        if outcome.ok:
            continue
        style = STYLE.get(outcome.verdict)
        summary = ScenarioSummary.find(reports / outcome.folder)
        failures = _failures(summary)
        console.print()
        _print(console, f"{outcome.line}  {outcome.title}{_run_of(summary)}", 2, "bold")
        reason = _without_repeated_failure(outcome.because, failures)
        # An exit that the plan allows is only context, so it follows the failures.
        exits = summary.exits if summary else ()
        is_context = outcome.verdict == "failed" and reason != outcome.because
        is_allowed_exit = is_context and any(each.cause for each in exits)
        reason = reason.replace("\n", "\n    ")
        reason, background = ("", reason) if is_allowed_exit else (reason, "")
        _print(console, f"  {outcome.verdict}{': ' if reason else ''}{reason}", 4, style)
        for failure in failures:
            for line, indent in _lines(failure):
                _print(console, line, indent)
        if background:
            _print(console, f"  note: {background}", 4)
        for line in summary.describe_rollbacks() if summary else ():
            _print(console, f"  note: {line}", 4)
        if outcome.replay:
            console.print(f"  replay: {outcome.replay}", style="cyan", soft_wrap=True)


def _run_of(result: ScenarioSummary | ExpectationSummary | None) -> str:
    return f"  (in the {result.run} run)" if result and result.run else ""


def _failures(summary: ScenarioSummary | None) -> list[Failure]:
    """Return the expectations of a scenario that did not pass, and the statements not reached."""
    if summary is None:
        return []
    return [
        *(each for each in summary.expectations if each.result != "passed"),
        *summary.not_reached,
    ]


def _without_repeated_failure(because: str, failures: Sequence[Failure]) -> str:
    """Remove the first line of a reason if it only repeats one of the failures."""
    first, _, rest = because.partition("\n")
    repeated = any(first.startswith(f"{each.line}: {each.text}: ") for each in failures)
    return rest if repeated else because


def _lines(failure: Failure) -> Iterator[tuple[str, int]]:
    """Yield the lines for a failure, each with the indentation of its continuation lines."""
    head = f"  {failure.line}  {failure.text}"
    if not isinstance(failure, ExpectationSummary):
        yield f"{head}  (not reached)", 6
        return
    yield head + _run_of(failure), 6
    yield f"      measured: {failure.measured}", 16
    if failure.wanted:
        yield f"      wanted:   {failure.wanted}", 16
    evidence = failure.evidence
    shown = EVIDENCE_LINES if len(evidence) > EVIDENCE_LINES + 1 else len(evidence)
    for line in evidence[:shown]:
        yield f"      {line}", 10
    if len(evidence) > shown:
        yield f"      ... {len(evidence) - EVIDENCE_LINES} more lines are in the report", 10
    for line in failure.log_lines:
        yield f"      {line}", 19


def _print(console: Console, text: str, indent: int, style: str | None = None) -> None:
    """Print text wrapped at spaces. A word that is wider than the console is not split."""
    for line in sanitize(text).splitlines() or [""]:
        protected = _WITH_UNIT.sub("\\1\N{NO-BREAK SPACE}", line)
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

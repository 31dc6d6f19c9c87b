"""What stands at the end of a run: the verdicts, the failures with their evidence, the paths."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli.output.progress import STYLE
from planc.runner.determinism import Difference
from planc.runner.flake_rates import flake_rates
from planc_runtime.results.progress import ScenarioResult
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, StatementSummary
from planc_vocabulary.text_sanitizer import sanitize

if TYPE_CHECKING:
    from rich.console import Console

EVIDENCE_LINES = 12
"""More than this stands in the report."""
REMARKS = 3
"""More of one scenario stand in its summary.json."""
Failure = ExpectationSummary | StatementSummary
_WITH_UNIT = re.compile(r"(\d) (?=(?:s|ms|µs|min)\b)")


def show_table(console: Console, outcomes: Sequence[ScenarioResult]) -> None:
    """Print a line for each scenario; why one is not green stands above, in full."""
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
        elif outcome.verdict == "skipped":
            title.append(f"\n{_first_line(outcome.because)}", "bright_black")
        for remark in outcome.remarks[:REMARKS]:
            title.append(f"\n{_first_line(remark)}", "yellow")
        table.add_row(
            Text(outcome.verdict, STYLE.get(outcome.verdict, "")),
            f"{outcome.wall:.1f} s",
            Text(outcome.plan),
            title,
        )
    console.print(table)


def _first_line(text: str) -> str:
    return sanitize(text).partition("\n")[0]


def show_flakes(console: Console, outcomes: Sequence[ScenarioResult]) -> None:
    """Print how often each scenario was not green, with Wilson's interval of 95 %."""
    from rich.table import Table
    from rich.text import Text

    table = Table(box=None, pad_edge=False, header_style="bold", show_edge=False)
    table.add_column("scenario", overflow="fold")
    for name in ("runs", "not green", "flake rate", "95 % interval"):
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
    """Print each failure: the plan's lines, measured and wanted, the smallest evidence, replay.

    Lines are broken where the console ends; a command never is, so that it can be copied.
    """
    for outcome in outcomes:
        if outcome.ok:
            continue
        style = STYLE.get(outcome.verdict)
        failures = _failures(reports / outcome.folder)
        console.print()
        _print(console, f"{outcome.line}  {outcome.title}", 2, "bold")
        said = _beyond(outcome.because, failures).replace("\n", "\n    ")
        # An exit that the plan allows is background. It follows the failures that decided.
        exits = said.startswith("node ") and "`mortal`" in said.partition("\n")[0]
        said, background = ("", said) if exits else (said, "")
        _print(console, f"  {outcome.verdict}{': ' if said else ''}{said}", 4, style)
        for failure in failures:
            for line, indent in _lines(failure):
                _print(console, line, indent)
        if background:
            _print(console, f"  note: {background}", 4)
        if outcome.replay:
            console.print(f"  replay: {outcome.replay}", style="cyan", soft_wrap=True)


def _failures(folder: Path) -> list[Failure]:
    """Return the expectations of a scenario that did not pass, and the statements not reached."""
    summary = ScenarioSummary.find(folder)
    if summary is None:
        return []
    return [
        *(each for each in summary.expectations if each.result != "passed"),
        *summary.not_reached,
    ]


def _beyond(because: str, failures: Sequence[Failure]) -> str:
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
    yield head, 6
    yield f"      measured: {failure.measured}", 16
    if failure.wanted:
        yield f"      wanted:   {failure.wanted}", 16
    evidence = failure.evidence
    shown = EVIDENCE_LINES if len(evidence) > EVIDENCE_LINES + 1 else len(evidence)
    for line in evidence[:shown]:
        yield f"      {line}", 10
    if len(evidence) > shown:
        yield f"      ... {len(evidence) - EVIDENCE_LINES} more lines are in the report", 10


def _print(console: Console, text: str, indent: int, style: str | None = None) -> None:
    """Print text broken at spaces; a word that is wider than the console stays whole."""
    for line in sanitize(text).splitlines() or [""]:
        kept = _WITH_UNIT.sub("\\1\N{NO-BREAK SPACE}", line)
        shown = textwrap.fill(
            kept, console.width, subsequent_indent=" " * indent, break_long_words=False,
            break_on_hyphens=False, drop_whitespace=True, replace_whitespace=False,
        )  # fmt: skip
        # Last of all: a line may begin with a command only since it was broken.
        shown = sanitize(shown.replace("\N{NO-BREAK SPACE}", " "))
        console.print(shown, style=style, soft_wrap=True)


def crowding(outcomes: Sequence[ScenarioResult], at_once: int, cores: int) -> str:
    """Return what to know of real processes that failed among more scenarios than cores."""
    at_once = min(at_once, len(outcomes))
    if at_once <= cores or all(each.ok for each in outcomes):
        return ""
    return (
        f"note: {at_once} scenarios at a time shared {cores} core{'s' * (cores > 1)}. What was late"
        " or timed out may be their doing: replay it alone, lower `-n`, or give it `tags exclusive`"
    )


def seeds(outcomes: Sequence[ScenarioResult]) -> str:
    """Return "seed 7", or from which to which they go."""
    known = sorted({outcome.seed for outcome in outcomes})
    if not known:
        return "no seed"
    return f"seed {known[0]}" if len(known) == 1 else f"seeds {known[0]} to {known[-1]}"


def show_missed(bug: str, outcomes: Sequence[ScenarioResult]) -> None:
    """Name the scenarios that pass with a bug that they say they catch.

    A scenario with a table catches it with any of its rows.
    """
    verdicts: dict[tuple[str, str], list[ScenarioResult]] = {}
    for each in outcomes:
        verdicts.setdefault((each.plan, each.function), []).append(each)
    for runs in verdicts.values():
        if {each.verdict for each in runs} == {"passed"}:
            print(f"finding: {runs[0].line}  `{runs[0].title}` says that it catches `{bug}`,")
            print("  and passes although it is planted: nothing shows that it would notice")


def show_differences(differences: Sequence[Difference], count: int) -> None:
    """Print the result of `--check-determinism` for `count` scenarios."""
    print()
    if not differences:
        scenarios = "1 scenario" if count == 1 else f"{count} scenarios"
        print(f"deterministic: {scenarios} ran identically with two hash seeds")
    for difference in differences:
        print(f"{difference.outcome.line}  {difference.outcome.title}")
        print("  not deterministic: " + "\n    ".join(difference.lines))

"""Terminal output of scenario results: verdicts, failures, skips and flake rates."""

from collections.abc import Iterator, Sequence
from itertools import groupby
from pathlib import Path

lazy from rich.console import Console
lazy from rich.table import Table
lazy from rich.text import Text

from planc.cli.console import print_wrapped
from planc.execution.runner.flake_rates import by_scenario, flake_rates
from planc_host.system_calls.paths import relative_path
from planc_host.text_sanitizer import sanitize
from planc_runtime.results.failure_text import failure_lines
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.reported_stories import failures_of
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_runtime.results.verdict_rule import Result
from planc_vocabulary.backend_choice import offered_backends
from planc_vocabulary.failure_rates import FailureRate, rate_in
from planc_vocabulary.phrases import join_words, noun_for, plural
from planc_vocabulary.result_kinds import REFUSED_CALL, UNREADABLE, ResultKind
lazy from planc.execution.runner.determinism_check import Difference
lazy from planc.project.init_command import LEARNED_TITLE, init_command
lazy from planc.project.project import Compiled
lazy from planc_runtime.report import in_short

SEEDS = 20
STYLE = {
    "passed": "green",
    "failed": "bold red",
    "error": "bold magenta",
    "inconclusive": "yellow",
    "interrupted": "bold magenta",
    "xfailed": "yellow",
    "skipped": "bright_black",
}


def show_verdict(console: Console, outcome: ScenarioResult, backend: str, number: str = "") -> None:
    """Print the one line of a scenario. It is not wrapped, so that a search finds all of it.

    `backend` is that of the whole run, and the line names only another one.
    """
    line = Text(number)
    line.append(f"{outcome.verdict:<7} ", STYLE.get(outcome.verdict, ""))
    line.append(sanitize(f"{outcome.line}  {outcome.title}"), "" if outcome.ok else "bold")
    place = f" on {outcome.backend}" if outcome.backend not in ("", backend) else ""
    line.append(f" ({outcome.wall:.1f} s{place})", "bright_black")
    console.print(line, soft_wrap=True)


def show_parts(console: Console, outcome: ScenarioResult, indent: int) -> None:
    width = max((len(verdict) for verdict, *_ in outcome.parts), default=0)
    if outcome.has_run:
        for verdict, title, wall, doubt in outcome.parts:
            line = Text(" " * indent)
            line.append(f"{verdict:<{width}}  ", STYLE.get(verdict, "bright_black"))
            line.append(sanitize(title))
            line.append(f" ({wall:.1f} s)" if wall else "", "bright_black")
            console.print(line, soft_wrap=True)
            if doubt:
                margin = indent + width + 2
                print_wrapped(console, " " * margin + _first_line(doubt), margin, STYLE[verdict])


def show_exemptions(console: Console, outcomes: Sequence[ScenarioResult]) -> None:
    """Print the skips, known bugs and repetitions, which the table of flake rates leaves out."""
    for runs in by_scenario(outcomes).values():
        exempt = [each for each in runs if each.verdict in ("skipped", "xfailed")]
        for first in exempt[:1]:
            count = f"{first.verdict} in {len(exempt)} of {len(runs)} runs"
            text = f"{first.line}  {first.title}: {count}: {_first_line(first.because)}"
            print_wrapped(console, text, 2, STYLE[first.verdict])
        for each in runs:
            for text in (e for e in each.discarded_runs if e not in each.routine_remarks):
                print_wrapped(
                    console, f"{each.line}  seed {each.seed}: {_first_line(text)}", 2, "yellow"
                )


def _first_line(text: str) -> str:
    return sanitize(text).partition("\n")[0]


def show_flakes(console: Console, outcomes: Sequence[ScenarioResult]) -> None:
    """Print how often each scenario did not pass, with the 95 % Wilson interval."""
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


def show_replays(console: Console, outcomes: Sequence[ScenarioResult], compiled: Compiled) -> None:
    """Say what the runs of each finding with a recorded failure rate show."""
    tags = {(plan.key, each.test): each.tags for plan in compiled.plans for each in plan.scenarios}
    for runs in by_scenario(outcomes).values():
        first, verdicts = runs[0], [each.verdict for each in runs]
        if (saved := rate_in(tags.get((first.plan, first.function), ()))) is None:
            continue
        if "failed" in verdicts:
            result = f"it failed in {FailureRate(verdicts.count('failed'), len(runs))}"
        elif (passes := verdicts.count("passed")) >= saved.passes_needed:
            result = f"it passed {passes} of {len(runs)} runs, which is enough to show a fix"
        elif passes:
            result = f"it passed {passes} of the {saved.passes_needed} runs that would show a fix"
        else:
            continue
        print_wrapped(
            console, f"{first.line}  {result}; when it was saved, it failed in {saved}", 2
        )


def show_failure(
    console: Console, outcome: ScenarioResult, summary: ScenarioSummary | None, *, verbose: bool
) -> None:
    """Print why a scenario did not pass, and the command that replays it.

    Lines are wrapped at the console's width. The command is not, so that it can be copied.
    """
    summary = summary or ScenarioSummary(plan=outcome.plan, source="", title="", test="")
    verdict = ScenarioVerdict(outcome.verdict)
    known = {"verdict": verdict, "because": outcome.because, "replay": outcome.replay}
    styles = {"heading": STYLE.get(outcome.verdict), "command": "cyan"}
    for line in failure_lines(summary.model_copy(update=known), console.width, verbose=verbose):
        console.print(line.text, style=styles.get(line.role), soft_wrap=True)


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
        print_wrapped(console, advice, 2, "yellow")
        console.print(f"  {command}  # or --har FILE", style="cyan", soft_wrap=True, markup=False)


def _may_be_outdated(summary: ScenarioSummary, root: Path) -> bool:
    """Such a plan cannot read a query, has a refused call, or fails before its first fault."""
    has_checksums = (root / f"{summary.source}.sum").exists()
    if summary.exits or not (has_checksums or summary.plan_title == LEARNED_TITLE):
        return False
    if any(REFUSED_CALL in each.data for each in summary.expectations):
        return True
    if failed := {each.kind for each in summary.expectations if each.result is Result.FAILED}:
        return not summary.faults and bool(failed & {ResultKind.STEP, ResultKind.MISSED_DEADLINE})
    return any(UNREADABLE in each.data for each in summary.expectations)


def seeds_by_cause(failed: Sequence[ScenarioResult], reports: Path) -> Iterator[str]:
    """List the seeds of the first failure, and then those of any that ended in another way."""
    causes: dict[tuple[str, ...], list[ScenarioResult]] = {}
    reasons: dict[tuple[str, ...], str] = {}
    for each in failed:
        summary = ScenarioSummary.find(reports / each.folder)
        first = [e.line + e.text for e in failures_of(summary)[:1]] if summary else []
        causes.setdefault(cause := (each.verdict, *first), []).append(each)
        reasons.setdefault(cause, in_short(summary) if summary and first else each.because)
    for place, (cause, runs) in enumerate(causes.items()):
        reason = f": {_first_line(reasons[cause])}" if place else ""
        yield f"{runs[0].verdict} with {noun_for(len(runs), 'seed')} {_listed_seeds(runs)}{reason}"


def _listed_seeds(runs: Sequence[ScenarioResult]) -> str:
    parts = []
    for _, group in groupby(enumerate(each.seed for each in runs), lambda e: e[1] - e[0]):
        row = [str(seed) for _, seed in group]
        parts += row if len(row) < 3 else [f"{row[0]} to {row[-1]}"]
    return ", ".join(parts[:SEEDS]) + (" and others" if len(parts) > SEEDS else "")


def crowding(outcomes: Sequence[ScenarioResult], at_once: int, cores: int) -> str:
    """Return a note if real processes failed while more scenarios ran than there are cores."""
    at_once = min(at_once, len(outcomes))
    if at_once <= cores or all(each.ok for each in outcomes):
        return ""
    return (
        f"note: {at_once} scenarios at a time shared {plural(cores, 'core')}, which may "
        "have caused delays and timeouts: replay the scenario alone, lower `-n`, or give it "
        "`tags exclusive`"
    )


def backends(outcomes: Sequence[ScenarioResult], first: str) -> str:
    """Return "sim and local", or the run's `first` backend if no scenario has run."""
    used = {each.backend or first for each in outcomes if each.has_run} or {first}
    return join_words([each for each in offered_backends(first, is_chosen=False) if each in used])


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
            print(f"problem: {runs[0].line}  `{runs[0].title}` claims to catch `{bug}`,")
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

"""Plain-text rendering of verdicts, for the terminal and for JUnit."""

import re

from planc_host.text_sanitizer import sanitize
from planc_runtime.report.model import WORST_FIRST, RunReport
from planc_runtime.results.failure_text import failure_text, states_failure
from planc_runtime.results.manifest import DID_NOT_RUN, omission_totals
from planc_runtime.results.reported_stories import stories_of
from planc_runtime.results.summary import (
    ExpectationSummary,
    ScenarioSummary,
    ScenarioVerdict,
    excuse_lines,
)
from planc_vocabulary.phrases import shorten
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_runtime.results.findings import findings_of

SENTENCE = 300
"""The maximum length of a one-sentence reason."""
_NEXT_SENTENCE = re.compile(r"(?<=[\w)'`])\. (?=[A-Z])")


def describe(summary: ScenarioSummary) -> str:
    """Describe why a scenario did not pass: the plan's lines, followed by the evidence."""
    lines = [f"{summary.line}  scenario {summary.title!r}".strip()]
    lines += failure_text(summary).splitlines()
    lines += [f"network of {condition}" for condition in summary.conditions]
    lines += excuse_lines(summary)
    lines += filter(None, [summary.seed_search])
    lines += (each for each in summary.remarks if not summary.is_routine(each))
    if summary.replay:
        lines += ["", f"replay: {summary.replay}"]
    return sanitize("\n".join(lines))


def in_short(summary: ScenarioSummary) -> str:
    """Return the first sentence of a scenario's cause, without logs and stack traces.

    The cause of a failure is its worst finding, even if a later step has ended the run.
    """
    first, _ = _split_reason(summary)
    if summary.verdict is ScenarioVerdict.FAILED:
        if others := findings_of(summary)[1:]:
            first, _ = _split(_quoted(stories_of(summary)[0].worst))
            return f"{shorten(first, SENTENCE)} (and {len(others)} more)"
        for cause, *_ in (each.rounds for each in stories_of(summary)[:1]):
            if not states_failure(summary.because, cause):
                first, _ = _split(_quoted(cause))
    return shorten(first, SENTENCE)


def _quoted(failure: ExpectationSummary) -> str:
    # The promise that no node exits adds nothing to the exit.
    promise = "" if failure.kind is ResultKind.UNEXPECTED_EXIT else failure.text
    return ": ".join(filter(None, (failure.line, promise, failure.measured)))


def idle_faults(summary: ScenarioSummary) -> str:
    """List the faults that had no effect under `allow idle-faults`, with their lines."""
    return sanitize("; ".join(f"{each.text} ({each.line})" for each in summary.idle_faults))


def more_details(summary: ScenarioSummary) -> str:
    """Return the rest of the reason, such as the end of a log, a stack trace or other exits."""
    first, rest = _split_reason(summary)
    return rest if len(first) <= SENTENCE else "\n".join(part for part in (first, rest) if part)


def _split_reason(summary: ScenarioSummary) -> tuple[str, str]:
    if summary.verdict is ScenarioVerdict.XFAILED:
        line, _, more = sanitize(summary.because.strip()).partition("\n")
        return line, more
    return _split(summary.because)


def _split(reason: str) -> tuple[str, str]:
    """Return the first sentence of a reason, and the rest."""
    line, _, more = sanitize(reason.strip()).partition("\n")
    first, *others = _NEXT_SENTENCE.split(" ".join(line.split()), maxsplit=1)
    return first.removesuffix(":"), "\n".join(part for part in (*others, more) if part)


def totals(run: RunReport) -> str:
    """Return the counts in one line: "1 failed, 11 passed"."""
    if run.never_began:
        return DID_NOT_RUN
    named = [f"{run.counts[v]} {v}" for v in WORST_FIRST if run.counts[v]]
    named += omission_totals(run.did_not_run)
    return ", ".join(named) or "no scenarios"


def table(run: RunReport) -> str:
    """Return all verdicts, a line each, grouped by plan."""
    lines: list[str] = []
    for plan in run.current:
        lines.append(f"{plan.source}  {plan.title}")
        for scenario in plan.scenarios:
            summary = scenario.summary
            lines.append(f"  {summary.verdict:<12} {seconds(summary.wall):>8}  {summary.title}")
            if summary.because and summary.verdict is not ScenarioVerdict.PASSED:
                lines.append(f"  {'':<12} {'':>8}  {in_short(summary)}")
    return "\n".join([*lines, totals(run)])


def format_value(value: float, unit: str) -> str:
    """Return a measured number with its unit: "143 ms", "99.87 %", "1.2 /s"."""
    if unit == "s":
        return seconds(value)
    if unit == "ratio":
        return f"{100 * value:.2f} %"
    return f"{value:{',.0f' if abs(value) >= 1000 else '.4g'}} {unit}".strip()


def seconds(value: float) -> str:
    """Format a duration, such as "340 ms", "12.3 s" or "2 min 5 s"."""
    if 0 < value < 0.01:
        return f"{value * 1000:.2f} ms"
    if value < 1:
        return f"{value * 1000:.0f} ms"
    if value < 120:
        return f"{value:.1f} s"
    minutes, rest = divmod(round(value), 60)
    return f"{minutes} min {rest} s"

"""Formatting of the results of `planc hunt` as progress lines, a terminal summary, a Markdown
report and an exit status.
"""

from __future__ import annotations

import math
import textwrap
import time
from collections.abc import Iterator, Sequence

from planc.exit_status import CANNOT_RUN, CLEAN, FINDINGS, INCONCLUSIVE
from planc.hunt.base_scenario import BaseScenario
from planc.hunt.plurals import plural
from planc.hunt.points.coverage import overall_statement
from planc.hunt.state_coverage import StateCoverage
from planc.hunt.stats import HuntStats, RunPurpose
from planc_runtime.results.failure_points import TrialOutcome

_WITHOUT_VERDICT = {
    "inconclusive": "inconclusive",
    "interrupted": "did not finish",
    "error": "could not run",
    "skipped": "skipped",
}
_WIDTH = 130
_INCOMPLETE = "the hunt is inconclusive, because not every point was tried with every check"
_CONCLUSIONS = {
    CLEAN: "nothing was found",
    INCONCLUSIVE: "the hunt is inconclusive, because not every schedule finished and passed",
    CANNOT_RUN: "nothing could run",
}


def exit_status(stats: HuntStats) -> int:
    if stats.findings or stats.known_findings.keys() - stats.known_bugs.keys():
        return FINDINGS
    if stats.known_bugs:
        return INCONCLUSIVE  # A known bug hides any other that breaks its check in the same way.
    if stats.only_points:
        if not any(each.is_traced for each in stats.points):
            return CANNOT_RUN
        is_complete = all(each.is_complete for each in stats.points)
        has_trials = any(each.trials for each in stats.points)
        return CLEAN if is_complete and has_trials else INCONCLUSIVE
    verdicts = set(stats.outcomes)
    if any(each.count(TrialOutcome.INCONCLUSIVE) for each in stats.points):
        return INCONCLUSIVE
    if verdicts == {"passed"} and stats.opening.is_clean and not stats.abort_reason:
        return CLEAN
    return CANNOT_RUN if verdicts and verdicts <= {"error", "skipped"} else INCONCLUSIVE


def progress_line(stats: HuntStats) -> str:
    now, seconds = time.monotonic(), stats.simulated_seconds
    simulated = f"{seconds / 3600:.1f} h" if seconds >= 3600 else f"{seconds / 60:.1f} min"
    calibrations = stats.purposes[RunPurpose.CALIBRATION]
    trials = sum(each.decided_trials for each in stats.points)
    new_states = sum(each > now - 60 for each in stats.new_state_times.copy())
    parts = [
        "" if stats.only_points else plural(stats.purposes[RunPurpose.SCHEDULE], "schedule"),
        plural(stats.purposes[RunPurpose.REPLAY], "replay"),
        f"{plural(trials, 'trial')} at points" if trials else "",
        plural(calibrations, "calibration") if calibrations else "",
        f"{simulated} {'simulated' if stats.is_simulated else 'in scenarios'}",
        f"{stats.runs * 60 / max(now - stats.started, 1.0):.0f} runs/min",
        f"{plural(new_states, 'new state')} in the last minute",
        plural(len(stats.findings), "finding"),
        f"shrinking {len(stats.shrinking)}" if stats.shrinking else "",
    ]
    return ", ".join(filter(None, parts))


def terminal_summary(stats: HuntStats, bases: Sequence[BaseScenario]) -> Iterator[str]:
    """Yield what fits on one screen. The report has the whole lines, and the lists."""
    if exit_status(stats) != CANNOT_RUN:
        yield from stats.opening.terminal_lines()
    lines = [each.statement() for each in stats.points]
    if lines and not stats.only_points:
        lines = [overall_statement(stats.points)]
    if stats.unsupported and not stats.only_points:
        kinds = ", ".join(stats.unsupported).replace("_", " ")
        lines.append(f"not injected, because the backend lacks them: {kinds}")
    for line in (*lines, *_closing_lines(stats, bases)):
        yield from textwrap.wrap(
            line,
            _WIDTH,
            subsequent_indent="  ",
            max_lines=2,
            placeholder=" …",
            break_long_words=False,
            break_on_hyphens=False,
        )


def summary_lines(
    stats: HuntStats, coverage: StateCoverage, bases: Sequence[BaseScenario]
) -> Iterator[str]:
    """Yield the lines of the report. `coverage` includes that of the corpus, if there is one."""
    yield from (each.full_statement() for each in stats.points)
    if not stats.only_points:
        yield from _gaps_of_schedules(stats, coverage, bases)
    yield from _closing_lines(stats, bases)


def _closing_lines(stats: HuntStats, bases: Sequence[BaseScenario]) -> Iterator[str]:
    if late := len(stats.opening.missing(late=True)):
        yield f"not tried: {plural(late, 'longer incident')}, which the report names"
    if not any(base.has_checks for base in bases):
        yield "these scenarios have no invariants, so the hunt checked only for recovery"
    yield progress_line(stats)
    yield from _outcome_lines(stats)


def _gaps_of_schedules(
    stats: HuntStats, coverage: StateCoverage, bases: Sequence[BaseScenario]
) -> Iterator[str]:
    models = [model for base in bases for model in base.fault_models]
    kinds_by_node: dict[str, dict[str, frozenset[str]]] = {}
    for model in models:
        # A cluster of one is described by its node, and all larger ones by their roles.
        only_node = model.nodes[0] if len(model.nodes) == 1 else ""
        kinds_by_role = kinds_by_node.setdefault(only_node, {})
        kinds = model.usable_kinds.difference(stats.unsupported)
        for role in model.roles:
            kinds_by_role[role] = kinds_by_role.get(role, frozenset()) | kinds
    for only_node, kinds_by_role in kinds_by_node.items() if coverage.injections else ():
        for gap in coverage.describe_gaps(kinds_by_role, only_node):
            yield f"not covered: {gap}"
    for kind, reason in stats.unsupported.items():
        yield f"not injected: {kind.replace('_', ' ')}: {reason}"
    injected = {kind for kind, _ in stats.coverage.injections}
    missed = {kind for each in models for kind in each.unclaimed} - injected - {*stats.unsupported}
    if missed and not stats.findings:
        yield f"not injected: {', '.join(sorted(missed)).replace('_', ' ')}: the hunt ended first"


def _outcome_lines(stats: HuntStats) -> Iterator[str]:
    for location, reason in stats.excluded.items():
        yield f"excluded: {location}: {reason}"
    yield from sorted(stats.old_programs)
    if stats.abort_reason:
        yield f"the hunt was stopped: {stats.abort_reason}"
    if stats.duplicates:
        yield plural(stats.duplicates, "duplicate failure")
    for verdict, description in _WITHOUT_VERDICT.items():
        if verdict in stats.last_reasons:
            # The first of several reasons is enough.
            reason = stats.last_reasons[verdict].partition("; ")[0].partition("\n")[0]
            yield f"{stats.outcomes[verdict]} {description}; last reason: {reason}"
    for path, check in stats.known_findings.items():
        yield f"found before: {path}: `{check}` does not hold"
        if path in stats.known_bugs:
            yield f"  known bug: {stats.known_bugs[path]}"
    missing = len(stats.opening.missing())
    if missing and exit_status(stats) != CANNOT_RUN and not stats.abort_reason:
        seconds = 5 * math.ceil(stats.opening.seconds_needed / 5 or 1)
        yield (
            f"the opening is incomplete: it needs about {seconds} s for "
            f"{plural(missing, 'more incident')}; raise `--for` or `--runs`"
        )
    elif stats.known_bugs and exit_status(stats) == INCONCLUSIVE:
        yield "nothing new was found, but a known bug may hide a similar one"
    elif stats.only_points and exit_status(stats) == INCONCLUSIVE:
        is_late = any(each.is_cut_short for each in stats.points)
        advice = "; allow more time with `--for`" if is_late else ""
        yield f"{_INCOMPLETE}{advice}"
    elif not (stats.outcomes or stats.only_points) and exit_status(stats) != FINDINGS:
        yield "no schedule has run; allow more time with `--for`"
    elif exit_status(stats) == INCONCLUSIVE and any(
        e.count(TrialOutcome.INCONCLUSIVE) for e in stats.points
    ):
        yield "the hunt is inconclusive, because a trial at a failure point was; see the report"
    elif conclusion := _CONCLUSIONS.get(exit_status(stats)):
        yield conclusion


def markdown_report(
    stats: HuntStats,
    coverage: StateCoverage,
    bases: Sequence[BaseScenario],
    command: str,
    overview: Sequence[str] = (),
) -> str:
    """Return the summary, followed by a table of injections by fault and role."""
    models = [model for base in bases for model in base.fault_models]
    roles = sorted({role for _, role in coverage.injections}.union(*(e.roles for e in models)))
    kinds = sorted(
        {kind for kind, _ in coverage.injections}.union(*(e.usable_kinds for e in models))
    )
    lines = ["# Hunt", "", f"`{command}`", "", *stats.opening.markdown_lines(), ""]
    lines += (
        f"- found `{e.plan.path}`: `{e.violation.text}` does not hold" for e in stats.findings
    )
    lines += (f"- {' '.join(line.split())}" for line in summary_lines(stats, coverage, bases))
    if stats.points:
        lines += ["", "[Diagrams of the failure points](hunted/points/index.html)"]
    lines += ["", "## Checks and faults", "", *(f"    {line}" for line in overview)]
    lines += ["", "## Coverage", ""]
    lines += [
        f"{len(coverage.states):,} states were observed. Injections by the target's role:",
        "",
    ]
    lines += [f"| fault | {' | '.join(roles)} |", "| --- |" + " ---: |" * len(roles)]
    for kind in kinds:
        counts = (str(coverage.injections[kind, role] or "never") for role in roles)
        lines.append(f"| {kind.replace('_', ' ')} | {' | '.join(counts)} |")
    return "\n".join([*lines, ""])

"""Formatting of the results of `planc hunt` as progress lines, a terminal summary and a Markdown
report.
"""

import math
import os
import textwrap
import time
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from urllib.parse import quote

from planc.exit_status import CANNOT_RUN, CLEAN, FINDINGS
from planc.hunt.exit_rule import Gap, exit_status, gaps
from planc.hunt.finding_list import listed_entries
from planc.hunt.findings.listed_entry import ListedEntry
from planc.hunt.findings.standing import Standing
from planc.hunt.incidents.opening_matrix import Cell
from planc.hunt.incidents.opening_rounds import EpisodeOutcome
from planc.hunt.markdown_text import as_text
from planc.hunt.points.coverage import describe_trial, overall_statement
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.schedules.state_coverage import StateCoverage
from planc.hunt.stats import HuntStats, RunPurpose
from planc.syntax import nodes as n
from planc.tools.diff.render.markdown import code, plain
from planc_host.text_sanitizer import sanitize
from planc_runtime.results.failure_points import TrialOutcome
from planc_runtime.results.findings import list_heading
from planc_vocabulary.faults import DAMAGING
from planc_vocabulary.output_terms import explain_terms
from planc_vocabulary.phrases import first_few, join_words, plural
from planc_vocabulary.spellings import name_of

_WITHOUT_VERDICT = {
    "inconclusive": "inconclusive",
    "interrupted": "did not finish",
    "error": "could not run",
    "skipped": "skipped",
}
_WIDTH, _LIST_WIDTH = 130, 100
_LISTED_CHECKS = 10
"""The number of skipped checks that the terminal names. The report names all."""
_HEADINGS = {
    Standing.FINDING: "Findings",
    Standing.ADVISORY: "Advisories",
    Standing.KNOWN_BUG: "Known bugs",
    Standing.ACCEPTED: "Accepted advisories",
}
_INCOMPLETE = "the opening (the table above) is incomplete"
_GAPS = {
    Gap.STOPPED: "it was stopped",
    Gap.INCOMPLETE_POINTS: "not every point was tried with every check",
    Gap.NOTHING_JUDGED: "no check has decided after a fault",
    Gap.UNEXPLAINED_FAILURE: "a failure could not be confirmed",
    Gap.UNDECIDED_RUN: "a schedule under tolerated faults gave no verdict",
    Gap.UNDECIDED_POINT: "a trial at a failure point gave no verdict",
    Gap.UNDECIDED_OVERLAPS: "a scenario with `explore together` gave no verdict",
}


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
        plural(stats.count(Standing.FINDING), "finding"),
        *_other_entries(stats),
        f"shrinking {len(stats.shrinking)}" if stats.shrinking else "",
    ]
    return ", ".join(filter(None, parts))


def _other_entries(stats: HuntStats) -> Iterator[str]:
    if advisories := stats.count(Standing.ADVISORY):
        yield "1 advisory" if advisories == 1 else f"{advisories} advisories"
    if known := stats.count(Standing.KNOWN_BUG):
        yield plural(known, "known bug")
    if accepted := stats.count(Standing.ACCEPTED):
        yield f"{accepted} accepted"


def terminal_summary(stats: HuntStats, bases: Sequence[BaseScenario]) -> Iterator[str]:
    """Yield what fits on one screen. The report has the whole lines, and the lists."""
    yield from _finding_lines(listed_entries(stats, Standing.FINDING))
    if exit_status(stats) != CANNOT_RUN:
        yield from stats.opening.terminal_lines(stats.findings)
    lines = [each.statement() for each in stats.points]
    if lines and not stats.only_points:
        lines = [overall_statement(stats.points)]
    if stats.unsupported and not stats.only_points:
        kinds = ", ".join(map(name_of, stats.unsupported))
        lines.append(f"not injected, because the backend lacks them: {kinds}")
    for line in lines:
        yield from _wrapped(line)
    yield from _listed_checks("not checked", _skipped_checks(bases))
    yield from _listed_checks("not checked at some failure points", _skipped_at_points(stats))
    for line in _closing_lines(stats, bases):
        yield from _wrapped(line)
    # These lines are not wrapped, because users copy from them.
    for standing in (each for each in Standing if each is not Standing.FINDING):
        for entry in listed_entries(stats, standing):
            yield f"{standing.value}: {plain(entry.headline)}"
            yield from (f"  {plain(each)}" for each in entry.details)
    if exit_status(stats) != CANNOT_RUN:
        yield from textwrap.wrap(_never_tried(stats, bases), _LIST_WIDTH, subsequent_indent="  ")
    yield from _wrapped(conclusion_of(stats))


def _finding_lines(findings: Sequence[ListedEntry]) -> Iterator[str]:
    """Yield the list, and then the worst finding in full. Users copy from these lines."""
    if not findings:
        return
    yield f"{list_heading(len(findings))}:"
    digits = len(str(len(findings)))
    for number, each in enumerate(findings, 1):
        yield f"  {number:>{digits}}. {each.id}  {each.damage}: {plain(each.headline)}"
        if each.report:
            yield f"{' ' * digits}    report: {plain(each.report)}"
    if findings[0].details and findings[1:]:
        yield "the first in full:"
    yield from (f"  {sanitize(each)}" for each in findings[0].details)


def _never_tried(stats: HuntStats, bases: Sequence[BaseScenario]) -> str:
    """Name the kinds of faults that the hunt could have injected, and did not."""
    models = [*base.fault_models for base in bases]
    kinds = {kind for each in models for kind in each.usable_kinds | each.unclaimed}
    kinds |= {kind for each in models for kind in each.tolerated.kinds & DAMAGING}
    kinds |= _kinds_in([*stats.opening.missing(), *stats.opening.missing(late=True)])
    # A run that was repeated or interrupted is in the table, but not in the coverage.
    untried = (
        EpisodeOutcome.NOT_TRIED,
        EpisodeOutcome.NO_TARGET,
        EpisodeOutcome.ACCEPTED,
        EpisodeOutcome.UNSUPPORTED,
    )
    tried = _kinds_in(each for each in stats.opening.cells if each.result.outcome not in untried)
    kinds -= tried - DAMAGING  # Such an incident skips its fault if the node has no files.
    kinds.difference_update(stats.unsupported, (kind for kind, _ in stats.coverage.injections))
    if stats.only_points or not kinds:
        return ""
    return f"faults that were never tried: {', '.join(sorted(map(name_of, kinds)))}"


def _kinds_in(cells: Iterable[Cell]) -> set[str]:
    planned = (e for cell in cells for e in cell.trial.schedule if not e.from_scenario)
    return {e.kind for each in planned for e in each.statements if isinstance(e, n.Fault)}


def _omitted_actions(bases: Sequence[BaseScenario]) -> Iterator[str]:
    if places := dict.fromkeys(place for base in bases for place in base.omitted_actions):
        yield (
            f"actions left out: {', '.join(places)}; a hunt keeps those in a scenario's main "
            "`run` that share no block with a fault"
        )


def _listed_checks(label: str, skipped: Iterable[tuple[str, str]]) -> list[str]:
    if not (checks := [f"`{text}`" for text in dict(skipped)]):
        return []
    rest = ", which the report names" if len(checks) > _LISTED_CHECKS else ""
    return _wrapped(f"{label}: {first_few(checks, _LISTED_CHECKS)}{rest}", None)


def _wrapped(line: str, max_lines: int | None = 2) -> list[str]:
    return textwrap.wrap(
        line,
        _WIDTH,
        subsequent_indent="  ",
        max_lines=max_lines,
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


def _skipped_checks(bases: Sequence[BaseScenario]) -> Iterator[tuple[str, str]]:
    """Yield the text of each check of the plans that the hunt leaves out, with the reason."""
    for base in bases:
        skipped = (each for each in base.notes if not each.is_checked)
        yield from ((each.text, f"{base.location}: {each.reason}") for each in skipped)


def _skipped_at_points(stats: HuntStats) -> Iterator[tuple[str, str]]:
    for subject in stats.points:
        reasons = dict.fromkeys(subject.omitted_checks, "it fails without a fault")
        if subject.exploration is not None:
            reasons |= subject.exploration.undecided_checks
        yield from ((e, f"at the points of {subject.name}: {why}") for e, why in reasons.items())


def _closing_lines(stats: HuntStats, bases: Sequence[BaseScenario]) -> Iterator[str]:
    cells = stats.opening.cells
    if (missing := stats.opening.missing()) and exit_status(stats) == CLEAN:
        yield f"{_INCOMPLETE}: {_time_needed(stats)}"
        if planned := sum(each.is_in_plan for each in missing):
            yield f"`planc run` covers {planned} of these incidents, because the plans have them"
    if late := len(stats.opening.missing(late=True)):
        yield f"not tried: {plural(late, 'longer incident')}, which the report names"
    if earlier := sum(each.is_earlier for each in cells):
        yield f"not tried, but passed in an earlier hunt: {plural(earlier, 'incident')}"
    if accepted := sum(each.result.outcome is EpisodeOutcome.ACCEPTED for each in cells):
        yield f"not tried, because the plan accepts the failure: {plural(accepted, 'incident')}"
    yield from _omitted_actions(bases)
    yield from map(plain, stats.overlaps.lines())
    if bases and not any(base.has_checks for base in bases):
        yield "these scenarios have no invariants, so the hunt checked only for recovery"
    yield progress_line(stats)
    yield from _outcome_lines(stats)


def _gaps_of_schedules(
    stats: HuntStats, coverage: StateCoverage, bases: Sequence[BaseScenario]
) -> Iterator[str]:
    models = [*base.fault_models for base in bases]
    kinds_by_node: dict[str, dict[str, frozenset[str]]] = {}
    for model in models:
        # A cluster of one is described by its node, and all larger ones by their roles.
        only_node = model.nodes[0] if len(model.nodes) == 1 else ""
        kinds_by_role = kinds_by_node.setdefault(only_node, {})
        kinds = model.usable_kinds.difference(stats.unsupported)
        for role in model.roles:
            kinds_by_role[role] = kinds_by_role.get(role, frozenset()) | kinds
    if not coverage.injections:
        kinds_by_node.clear()
    for only_node, kinds_by_role in kinds_by_node.items():
        for gap in coverage.describe_gaps(kinds_by_role, only_node):
            yield f"not covered: {gap}"
    for kind, reason in stats.unsupported.items():
        yield f"not injected: {name_of(kind)}: {reason}"
    if untried := _never_tried(stats, bases):
        yield untried


def _outcome_lines(stats: HuntStats) -> Iterator[str]:
    for location, reason in (stats.excluded | stats.withdrawn).items():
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
    episodes = Counter(each.excuse for each in stats.opening.cells if each.excuse)
    # An episode that has a cluster of its own is also one of the runs.
    for excuse, count in (episodes | stats.excused_runs).items():
        yield f"{count} undecided {excuse.value}, which does not affect the exit status"
    at_points = sum(
        e.count(TrialOutcome.INCONCLUSIVE) - len(e.undecided_trials) for e in stats.points
    )
    if at_points and not stats.only_points:
        yield (
            f"{plural(at_points, 'trial')} at points without a verdict, which does not affect the "
            "exit status; the report says why"
        )


def conclusion_of(stats: HuntStats) -> str:
    """Return the reason for the exit status, unless the findings above it are the reason."""
    status, gap = exit_status(stats), next(gaps(stats), None)
    if status == CANNOT_RUN:
        return "nothing could run"
    if status == FINDINGS and (count := len(stats.opening.missing())):
        # `--first` may have ended the hunt, and then more time would not help.
        return f"{_INCOMPLETE}: it has not judged {plural(count, 'incident')}"
    if gap is Gap.INCOMPLETE_OPENING:
        return f"{_INCOMPLETE}: {_time_needed(stats)}"
    if status == FINDINGS:
        return "" if stats.count(Standing.FINDING) else "`--strict` makes advisories fail the hunt"
    if status == CLEAN or gap is None:
        return _clean_result(stats) + _how_little(stats)
    if gap is Gap.NOTHING_JUDGED and not (
        stats.outcomes or stats.only_points or stats.only_overlaps
    ):
        return "no schedule has run; allow more time with `--for`"
    if gap is Gap.UNDECIDED_POINT:
        subject = next(each for each in stats.points if each.undecided_trials)
        trial = subject.undecided_trials[0]
        what = describe_trial(trial, subject.points[trial.point])
        return f"the hunt is inconclusive, because {_GAPS[gap]}: {trial.reason} ({what})"
    is_late = gap is Gap.INCOMPLETE_POINTS and any(each.is_cut_short for each in stats.points)
    advice = "; allow more time with `--for`" if is_late else ""
    return f"the hunt is inconclusive, because {_GAPS[gap]}{advice}"


def _time_needed(stats: HuntStats) -> str:
    seconds = 5 * math.ceil(stats.opening.seconds_needed / 5 or 1)
    incidents = plural(len(stats.opening.missing()), "more incident")
    return f"it needs about {seconds} s for {incidents}; raise `--for` or `--runs`"


def _left_out(stats: HuntStats) -> str:
    """Return the words that tell a reader which incidents of the opening a pass does not cover."""
    missing = stats.opening.missing()
    if not missing or all(each.is_in_plan for each in missing):
        return ""
    total = sum(not each.episode.is_late for each in stats.opening.cells)
    return f"{total - len(missing)} of {plural(total, 'incident')} of the opening"


def _clean_result(stats: HuntStats) -> str:
    if stats.count(Standing.KNOWN_BUG):
        return "no promise of the plans was broken, except by known bugs"
    return "no promise of the plans was broken" if stats.findings else "nothing was found"


def _how_little(stats: HuntStats) -> str:
    """Return the words that keep a reader from trusting a hunt that has left most of its work."""
    parts = [*filter(None, [_left_out(stats)])]
    late = sum(each.episode.is_late for each in stats.opening.cells)
    if 2 * (tried := late - len(stats.opening.missing(late=True))) < late:
        parts.append(f"{tried} of {plural(late, 'longer incident')}")
    known = sum(len(each.trials) for each in stats.points)
    unfinished = [each for each in stats.points if each.is_cut_short]
    left = sum(each.count(TrialOutcome.NOT_TRIED) - each.passed_earlier for each in unfinished)
    untraced = sum(not each.is_traced for each in unfinished)
    if 2 * left > known or 2 * untraced > len(stats.points):
        total = f"at least {known}" if untraced else known
        parts.append(f"{known - left} of {total} trials at points" if known else "no failure point")
    return f", but the hunt has tried little: {join_words(parts)}" if parts else ""


def _markdown_entries(entries: Iterable[ListedEntry], folder: Path) -> Iterator[str]:
    for entry in entries:
        name = code(entry.id) if entry.id else ""
        if entry.report:
            address = quote(os.path.relpath(entry.report, folder), safe="/#%")
            name = f"[{name or 'report'}]({address})"
        yield f"- {entry.damage}: {as_text(entry.headline)} {name}".rstrip()
        yield from (f"  - {as_text(each)}" for each in entry.details)


def markdown_report(
    stats: HuntStats,
    coverage: StateCoverage,
    bases: Sequence[BaseScenario],
    command: str,
    overview: Sequence[str] = (),
    folder: Path = Path(),
) -> str:
    """Return the summary and a table of injections by fault and role, for a file in `folder`."""
    models = [*base.fault_models for base in bases]
    roles = sorted({role for _, role in coverage.injections}.union(*(e.roles for e in models)))
    kinds = sorted(
        {kind for kind, _ in coverage.injections}.union(*(e.usable_kinds for e in models))
    )
    lines = ["# Hunt", "", code(command), ""]
    if conclusion := conclusion_of(stats):
        lines += [as_text(conclusion), ""]
    for standing, heading in _HEADINGS.items():
        if entries := listed_entries(stats, standing):
            lines += [f"## {heading}", "", *_markdown_entries(entries, folder), ""]
    if any(map(stats.count, Standing)):
        lines += ["## What was tried", ""]
    lines += [*stats.opening.markdown_lines(stats.findings), ""]
    lines += (f"- {as_text(line)}" for line in summary_lines(stats, coverage, bases))
    if checks := dict.fromkeys((*_skipped_checks(bases), *_skipped_at_points(stats))):
        lines += ["", "## Skipped checks", ""]
        lines += (f"- {code(plain(text))} ({as_text(why)})" for text, why in checks)
    if stats.points:
        lines += ["", "[Diagrams of the failure points](hunted/points/index.html)"]
    lines += ["", "## Checks and faults", ""]
    lines += (f"    {line}" for each in overview for line in each.splitlines())
    lines += ["", "## Coverage", ""]
    lines += [
        f"{len(coverage.states):,} states were observed. Injections by the target's role:",
        "",
    ]
    lines += [f"| fault | {' | '.join(map(as_text, roles))} |", "| --- |" + " ---: |" * len(roles)]
    for kind in kinds:
        counts = (str(coverage.injections[kind, role] or "never") for role in roles)
        lines.append(f"| {name_of(kind)} | {' | '.join(counts)} |")
    if terms := explain_terms(lines):
        lines += ["", "## Terms", "", *(f"- {as_text(each)}" for each in terms)]
    return "\n".join([*lines, ""])

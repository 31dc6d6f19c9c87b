"""View models that prepare scenario and plan results for the HTML report templates."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import TYPE_CHECKING
from urllib.parse import quote

from planc_runtime.history.verdict import Result
from planc_runtime.report import (
    annotated_source,
)
from planc_runtime.report.case_comparison_tables import Table, tables
from planc_runtime.report.error_tables import ErrorTable, error_tables
from planc_runtime.report.fault_coverage import FaultCoverage, Hit, fault_coverage, hits
from planc_runtime.report.finding_list import ListedFinding, list_findings
from planc_runtime.report.inline_assets import PICTURES, embedded
from planc_runtime.report.model import WORST_FIRST, PlanReport, ScenarioReport
from planc_runtime.report.node_role_timeline import UNKNOWN, ScenarioEvents, class_of, read_events
from planc_runtime.report.plain_text import seconds
from planc_runtime.report.timeline_data import PageShares, shares_of, timeline_data
from planc_runtime.report.verdict_explanation import Explanation, explain_verdict
from planc_runtime.results.coverage_totals import Coverage
from planc_runtime.results.failure_text import Row, background_rows, cited_rows, reason_rows
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.manifest import line_number
from planc_runtime.results.part_verdicts import PartResult, part_results
from planc_runtime.results.reported_stories import ReportedStory, stories_of
from planc_runtime.results.summary import ExpectationSummary, ScenarioSummary, ScenarioVerdict
from planc_runtime.results.times_of_interest import FurtherStack, further_stack_of, shown_at
from planc_vocabulary.output_terms import explain_terms
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_runtime.report.conflict_diagram import first_conflict
lazy from planc_runtime.report.counterexample_diagram import draw as draw_counterexample_diagram
lazy from planc_runtime.report.cycle_diagram import draw as draw_cycle_diagram
lazy from planc_runtime.report.metric_chart import charts

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.report import counterexample_diagram, cycle_diagram
    from planc_runtime.report.conflict_diagram import Conflict
    from planc_runtime.report.metric_chart import Chart
    from planc_runtime.results.findings import Finding

MAX_PICTURES = 12
LARGEST_PICTURE = 2 * 1024 * 1024
"""The maximum size in bytes of an embedded image. Larger files are only linked."""


@dataclass(frozen=True)
class Link:
    text: str
    href: str


@dataclass(frozen=True)
class FaultRow:
    fault: FaultSummary
    family: str
    role: str
    """The roles of the fault's targets when it was injected."""


@dataclass(frozen=True)
class CounterexampleView:
    """The diagram of one failed expectation: bars, a cycle, or neither."""

    expectation: ExpectationSummary
    bars: counterexample_diagram.Diagram | None
    graph: cycle_diagram.Graph | None


@dataclass(frozen=True)
class FindingView:
    finding: Finding
    anchor: str
    """Its id, unless an earlier scenario of the page has the finding too."""
    at: float | None
    """Its time on the timeline, if it has one there."""
    stack: FurtherStack | None
    stack_logs: Sequence[Link]


@dataclass(frozen=True)
class ScenarioView:
    summary: ScenarioSummary
    anchor: str
    number: int
    open: bool
    wall: str
    simulated: str
    """The duration in virtual time, on the simulator."""
    conflict: Conflict | None
    drawn_story: ReportedStory | None
    """The story that the conflict already tells, so that its text is collapsed."""
    sentences: Explanation
    findings: Sequence[FindingView]
    stories: Sequence[ReportedStory]
    """Those of the findings, followed by the others."""
    reason: Sequence[Row]
    cited: Sequence[Row]
    background: Sequence[Row]
    errors: Sequence[ErrorTable]
    proofs: Sequence[CounterexampleView]
    charts: Sequence[Chart]
    faults: Sequence[FaultRow]
    source: Sequence[annotated_source.Line]
    states: Mapping[str, str]
    results: Sequence[str]
    """The result to show for each expectation."""
    packed: str
    """The timeline's packed data. It is empty if the page has too many scenarios."""
    logs: Sequence[tuple[str, Link | None]]
    pictures: Sequence[Link]
    """The images that the plan's user code saved."""
    links: Sequence[Link]
    hits: Sequence[Hit]

    @property
    def replay(self) -> str:
        """The command that runs the whole scenario again, unless each story has its own."""
        commands = [each.story.replay for each in self.stories]
        is_covered = (commands and all(commands)) or self.summary.replay in commands
        return "" if is_covered else self.summary.replay

    @property
    def parts(self) -> list[tuple[PartResult, str]]:
        """Each titled part with its duration."""
        return [
            (e, seconds(e.summary.wall) if e.summary.wall else "")
            for e in part_results(self.summary)
        ]

    def section_of(self, expectation: ExpectationSummary) -> FindingView | None:
        """Return the finding that shows the evidence of a result, if each has its own section."""
        return self.finding_of(expectation) if self.findings[1:] else None

    def finding_of(self, expectation: ExpectationSummary) -> FindingView | None:
        for each in self.findings:
            if any(result is expectation for result in each.finding.reported.results):
                return each
        return None

    @property
    def rows_of_findings(self) -> int:
        return sum(len(each.finding.reported.results) for each in self.findings)

    def draws_race(self, expectation: ExpectationSummary) -> bool:
        """Return whether a result is a race whose picture is at the top of the scenario."""
        return _is_drawn_race(expectation, self.stories)


@dataclass(frozen=True)
class PlanView:
    plan: PlanReport
    href: str
    """The URL of the plan's page, relative to the reports folder."""
    root: str
    """The relative path from the plan's page to the reports folder, such as "../../"."""
    wall: str
    scenarios: Sequence[ScenarioView]
    tables: Sequence[Table]
    tiles: Sequence[tuple[str, int]]
    source: Sequence[annotated_source.Line]
    exposure: FaultCoverage
    links: Sequence[Link]
    coverage: str
    findings: Sequence[ListedFinding]

    @property
    def lead(self) -> ScenarioView | None:
        """The scenario that a page shows first: that of the worst finding, or any that failed."""
        if self.findings:
            worst = self.findings[0].scenarios[0].summary
            return next(each for each in self.scenarios if each.summary is worst)
        failed = (each for each in self.scenarios if each.summary.verdict is ScenarioVerdict.FAILED)
        return next(failed, None)

    @property
    def terms(self) -> list[str]:
        """The explanation of each of planc's own terms that the results use."""
        summaries = (each.summary for each in self.scenarios)
        return explain_terms(
            text
            for each in summaries
            for text in (each.verdict, each.because, each.runs_line, *each.caveats, *each.remarks)
        )


def view(plan: PlanReport, measured: Coverage | None) -> PlanView:
    """Build the view model of a plan's page."""
    shares, listed = shares_of(plan), list_findings([plan])
    firsts = {each.finding.id: each.scenarios[0].name for each in listed}
    scenarios = [
        _scenario(plan, each, shares, number, firsts) for number, each in enumerate(plan.scenarios)
    ]
    found = [*each.hits for each in scenarios]
    return PlanView(
        plan=plan,
        href=f"{quote(plan.key)}/index.html",
        root="../" * (plan.key.count("/") + 1),
        wall=seconds(sum(each.summary.wall for each in plan.scenarios)),
        scenarios=scenarios,
        tables=tables(plan),
        tiles=[(v, plan.counts[v]) for v in WORST_FIRST if plan.counts[v]],
        source=_whole(plan, scenarios),
        exposure=fault_coverage(found, [each.summary for each in plan.scenarios]),
        links=_existing_file_links(plan.folder, plan.folder, _PLAN_FILES),
        coverage=measured.lines.percent if measured and measured.files else "",
        findings=listed,
    )


_PLAN_FILES = (
    ("junit.xml", "JUnit"),
    ("summary.json", "summary"),
    ("history.jsonl", "history"),
    ("events.jsonl", "events"),
    ("coverage/index.html", "coverage"),
    ("coverage.xml", "coverage XML"),
)
_SCENARIO_FILES = (
    ("summary.json", "summary"),
    ("history.jsonl", "history"),
    ("replica-reads.jsonl", "last reads of the replicas"),
    ("events.jsonl", "events"),
    ("log.txt", "log of all nodes"),
    ("messages.jsonl", "messages between nodes"),
    ("data", "data of the nodes"),
)


def _scenario(
    plan: PlanReport,
    scenario: ScenarioReport,
    shares: PageShares,
    number: int,
    firsts: Mapping[str, str],
) -> ScenarioView:
    """`firsts` has the name of the first scenario of the page with each finding, by its id."""
    summary, folder = scenario.summary, scenario.folder
    scenario_events = read_events(folder, summary)
    source = annotated_source.read_source(folder)
    states = annotated_source.states(summary, scenario_events.reached, source)
    virtual = summary.backend == "sim" and summary.duration > 0
    conflict, stories = _conflict(summary), stories_of(summary)
    stories[: len(scenario.findings)] = (each.reported for each in scenario.findings)
    drawn = conflict.expectation if conflict else None
    anchor, has_timeline = quote(scenario.name, safe=""), scenario.name in shares.drawn
    results = [annotated_source.result_of(each, summary, source) for each in summary.expectations]
    # The record of a block passes if its trials have run, whatever they have found.
    overruled = {
        e.line for e, shown in zip(summary.expectations, results, strict=True) if shown != e.result
    }
    scenario_events.moments = [e for e in scenario_events.moments if e.line not in overruled]
    return ScenarioView(
        summary=summary,
        anchor=anchor,
        number=number,
        open=scenario.name in shares.opened,
        wall=seconds(summary.wall),
        simulated=seconds(summary.duration) if virtual else "",
        conflict=conflict,
        drawn_story=next((each for each in stories if each.rounds[0] is drawn), None),
        sentences=explain_verdict(summary),
        findings=[
            FindingView(
                each,
                each.id if firsts[each.id] == scenario.name else f"{each.id}-{anchor}",
                shown_at(each.reported, scenario_events.length) if has_timeline else None,
                stack := further_stack_of(each.reported),
                _stack_logs(plan, scenario, stack) if stack else (),
            )
            for each in scenario.findings
        ],
        stories=stories,
        reason=reason_rows(summary),
        errors=error_tables(summary),
        cited=cited_rows(summary),
        background=[] if summary.verdict is ScenarioVerdict.PASSED else background_rows(summary),
        proofs=[
            _counterexample(each, summary)
            for each in summary.expectations
            if (each.evidence or each.log_lines) and not _is_drawn_race(each, stories)
        ],
        charts=_charts(summary, scenario_events.length),
        faults=[_fault_row(fault, scenario_events) for fault in summary.faults],
        source=_excerpt(source, summary, states),
        states=states,
        results=results,
        packed=timeline_data(scenario, scenario_events, shares) if has_timeline else "",
        logs=[(node.name, _log(plan, scenario, node.log)) for node in summary.logs],
        pictures=_pictures(folder / "files"),
        links=[
            *_existing_file_links(plan.folder, folder, _SCENARIO_FILES),
            *_saved_file_links(plan.folder, folder),
        ],
        hits=hits(summary, scenario_events),
    )


def _conflict(summary: ScenarioSummary) -> Conflict | None:
    if summary.verdict is not ScenarioVerdict.FAILED:
        return None
    return first_conflict(summary)


def _is_drawn_race(result: ExpectationSummary, stories: Sequence[ReportedStory]) -> bool:
    return result.kind is ResultKind.RACE and any(each.rounds[0] is result for each in stories)


def _counterexample(
    expectation: ExpectationSummary, summary: ScenarioSummary
) -> CounterexampleView:
    evidence = expectation.data.get("evidence")
    if not isinstance(evidence, dict):
        return CounterexampleView(expectation, None, None)
    graph = draw_cycle_diagram(evidence)
    bars = None if graph else draw_counterexample_diagram(evidence, summary.faults)
    return CounterexampleView(expectation, bars, graph)


def _charts(summary: ScenarioSummary, length: float) -> Sequence[Chart]:
    if not any("series" in each.data for each in summary.expectations):
        return ()
    return charts(summary.expectations, summary.faults, length)


def _fault_row(fault: FaultSummary, scenario_events: ScenarioEvents) -> FaultRow:
    roles = [scenario_events.role_under(fault, target) for target in fault.targets]
    known = dict.fromkeys(role for role in roles if role and role != UNKNOWN)
    return FaultRow(fault, class_of(fault), ", ".join(known))


# --- annotated source ---


def _name(summary: ScenarioSummary) -> str:
    """Return the plan's file name as locations use it, such as "first.plan"."""
    return summary.line.rpartition(":")[0] or Path(summary.source).name


def _notes(summaries: Sequence[ScenarioSummary]) -> dict[str, list[str]]:
    notes: dict[str, list[str]] = {}
    for summary in summaries:
        for expectation in summary.expectations:
            line_notes = notes.setdefault(expectation.line, [])
            # The top of the scenario tells its failures.
            is_reported = expectation.result is Result.FAILED
            if expectation.measured and not is_reported and expectation.measured not in line_notes:
                line_notes.append(expectation.measured)
        for fault in summary.faults:
            line_notes = notes.setdefault(fault.line, [])
            on = f"on {', '.join(fault.targets)}" if fault.targets else str(fault.hold)
            if on not in line_notes:
                line_notes.append(on)
    return notes


def _excerpt(
    lines: Sequence[str], summary: ScenarioSummary, states: Mapping[str, str]
) -> Sequence[annotated_source.Line]:
    """Return the scenario's own lines of the plan."""
    first = line_number(summary.line)
    if not lines or not 0 < first <= len(lines):
        return ()
    begin, end = annotated_source.extent(lines, first)
    notes = _notes([summary])
    for line, reason in annotated_source.untested_calls(summary, lines).items():
        notes.setdefault(line, []).append(f"not tested, because {reason}")
    every = annotated_source.marked(lines, _name(summary), states, notes)
    return every[begin - 1 : end]


def _whole(plan: PlanReport, scenarios: Sequence[ScenarioView]) -> Sequence[annotated_source.Line]:
    """Return the whole plan, with each line's worst state over all scenarios."""
    for scenario in plan.scenarios:
        lines = annotated_source.read_source(scenario.folder)
        if lines:
            found = annotated_source.worst(each.states for each in scenarios)
            return annotated_source.marked(lines, _name(scenario.summary), found, {})
    return ()


# --- links ----------------------------------------------------------------------------------------


def _log(plan: PlanReport, scenario: ScenarioReport, log: str) -> Link | None:
    """Link a log only if it exists inside the scenario's folder."""
    path = scenario.folder / log
    inside = path.resolve().is_relative_to(scenario.folder.resolve())
    if not log or not inside or not path.is_file():
        return None
    return Link("log", _href(plan.folder, path))


def _stack_logs(plan: PlanReport, scenario: ScenarioReport, stack: FurtherStack) -> list[Link]:
    files = filter(_has_content, sorted((scenario.folder / stack.folder).glob("*.log")))
    names = (f"{stack.folder}/{each.name}" for each in files)
    return [Link(name, log.href) for name in names if (log := _log(plan, scenario, name))]


def _existing_file_links(base: Path, folder: Path, files: Sequence[tuple[str, str]]) -> list[Link]:
    return [
        Link(text, _href(base, folder / name))
        for name, text in files
        if _has_content(folder / name)
    ]


def _saved_file_links(base: Path, folder: Path) -> list[Link]:
    """Link the files that the plan's user code saved."""
    found = sorted((folder / "files").glob("*"))
    return [Link(path.name, _href(base, path)) for path in found if path.is_file()]


def _pictures(folder: Path) -> list[Link]:
    found = (path for path in sorted(folder.glob("*")) if path.suffix.lower() in PICTURES)
    small = (path for path in found if path.is_file() and path.stat().st_size <= LARGEST_PICTURE)
    return [Link(path.stem, embedded(path)) for path in islice(small, MAX_PICTURES)]


def _has_content(path: Path) -> bool:
    return path.exists() and (path.is_dir() or path.stat().st_size > 0)


def _href(base: Path, path: Path) -> str:
    return quote(path.relative_to(base).as_posix())

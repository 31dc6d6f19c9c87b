"""Rendering of the HTML index and plan pages, each a single file that works offline.

Text from a plan, a node or a log is either escaped by Jinja's autoescape or packed as base64 data.
Reports are often opened from a build server, so the Content Security Policy allows only the page's
own script and no external content.

To stay fast, the script draws operations on a canvas, and renders only the visible time range and
log lines. `tests/runtime/report/test_browser.py` opens a page with 100,000 operations in Chromium
and zooms it.
"""

import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import cache
from itertools import cycle
from pathlib import Path
from typing import Any

from jinja2 import Environment, PackageLoader, StrictUndefined
from jinja2.bccache import Bucket, FileSystemBytecodeCache
from markupsafe import Markup, escape

from planc_host.text_sanitizer import name_controls
from planc_runtime.report import inline_assets
from planc_runtime.report.failure_groups import FailureGroup, group_failures
from planc_runtime.report.fault_coverage import fault_coverage
from planc_runtime.report.finding_list import list_findings
from planc_runtime.report.model import WORST_FIRST, RunReport
from planc_runtime.report.plain_text import in_short, more_details, seconds, totals
from planc_runtime.report.severity_counts import DEFAULT_SEVERITY, by_severity
from planc_runtime.report.sparklines import Spark, spark
from planc_runtime.report.timeline_data import MAX_TIMELINES
from planc_runtime.report.trend_charts import curves
from planc_runtime.report.trend_store import Trend, store_error
from planc_runtime.report.view_models import Link, PlanView, view
from planc_runtime.results.coverage_totals import Coverage
from planc_runtime.results.failure_text import reported_rows
from planc_runtime.results.manifest import RUN_COVERAGE
from planc_runtime.results.quality_gate_results import GateResults
from planc_vocabulary.phrases import plural
lazy from planc_runtime.report.coverage_table import CoverageTable
lazy from planc_runtime.report.race_picture import race_picture
lazy from planc_runtime.results.findings import list_heading

__all__ = ["PlanView", "render_index", "render_plan", "view"]

BYTECODE = Path(__file__).parent / "templates" / "__pycache__"


def render_plan(view: PlanView, gates: GateResults | None = None) -> str:
    line = _gates_line(gates, view.root)
    return _page("plan", view=view, gates=line)


def render_index(
    run: RunReport,
    views: Sequence[PlanView],
    trends: Mapping[str, Trend] | None = None,
    gates: GateResults | None = None,
    code: CoverageTable | None = None,
) -> str:
    tiles = [(verdict, run.counts[verdict]) for verdict in WORST_FIRST if run.counts[verdict]]
    of = {each.plan.key: each for each in views}
    groups = [
        [of[plan.key] for plan in plans if plan.key in of]
        for plans in (run.worst_first, run.earlier)
    ]
    known = trends or {}
    sparks = {
        v.plan.key: spark(known[v.plan.key]) if v.plan.key in known else Spark() for v in views
    }
    found = [*each.hits for v in groups[0] for each in v.scenarios]
    over_all = fault_coverage(found, [each.summary for each in run.scenarios])
    listed = list_findings(run.current)
    worst = of.get(listed[0].plan.key) if listed else None
    return _page(
        "index",
        run=run,
        listed=listed,
        leading=worst if worst and worst.lead and worst.lead.conflict else None,
        current=groups[0],
        earlier=groups[1],
        causes=_causes(run, groups[0], has_list=bool(listed[1:])),
        tiles=tiles,
        severities=by_severity(run),
        sparks=sparks,
        exposure=over_all,
        code=code,
        totals=totals(run),
        gates=_gates_module().card(gates) if gates else "",
    )


def render_trends(
    run: RunReport, trends: Mapping[str, Trend], gates: GateResults | None = None
) -> str:
    """Render trends.html, which charts each measure over successive runs."""
    drawn = [
        (plan, trends[plan.key].conditions, curves(plan.key, trends[plan.key]))
        for plan in run.plans
    ]
    without_chart = [plan for plan, _, found in drawn if not found]
    drawn = [each for each in drawn if each[2]]
    drawn.sort(key=lambda each: (each[0] not in run.current, each[2][0].goes != "worse"))
    return _page(
        "trends",
        run=run,
        plans=drawn,
        has_medians=any(curve.before is not None for *_, found in drawn for curve in found),
        has_power=any(curve.is_power for *_, found in drawn for curve in found),
        without_chart=without_chart,
        error=store_error(trends),
        gates=_gates_line(gates, ""),
    )


def render_controls(matrix: Mapping[str, Any]) -> str:
    """Return the page for the matrix.json of `planc mutate --controls`."""
    return _page("controls", matrix=matrix)


def render_coverage_index(title: str, root: str, coverage: Coverage, rows: Sequence[object]) -> str:
    """`root` is the relative path to the report directory."""
    return _page("coverage_index", title=title, root=root, coverage=coverage, rows=rows)


def render_coverage_file(
    title: str, root: str, row: object, lines: Sequence[object], *, is_current: bool
) -> str:
    return _page(
        "coverage_file", title=title, root=root, row=row, lines=lines, is_current=is_current
    )


def _page(template: str, /, **values: object) -> str:
    """Autoescape keeps control characters, which HTML forbids and a browser drops or hides."""
    page = _environment().get_template(f"{template}.html.j2").render(values)
    return name_controls(page, "&lt;{}&gt;")


def _causes(
    run: RunReport, views: Sequence[PlanView], *, has_list: bool
) -> list[tuple[FailureGroup, list[Link]]]:
    """Return the failure groups with links, or nothing if the plan's own list already shows the
    same. `has_list` says that the page begins with the list of findings.
    """
    places = {
        report.folder: Link(shown.summary.title, f"{view.href}#{shown.anchor}")
        for view in views
        for report, shown in zip(view.plan.scenarios, view.scenarios, strict=True)
    }
    found = group_failures(each for each in run.scenarios if not (has_list and each.findings))
    if all(len(each.scenarios) == 1 for each in found) and len(views) == 1:
        return []
    return [(each, [places[one.folder] for one in each.scenarios]) for each in found]


def _gates_line(gates: GateResults | None, root: str) -> Markup:
    """Render the one-line summary of the gates. `root` is the relative path to the index."""
    return Markup(_gates_module().line(gates, root) if gates else "")


def _gates_module() -> Any:
    return _environment().get_template("gates.html.j2").module


def ticked(text: str) -> Markup:
    """Convert a sentence to markup, rendering text between backticks as code."""
    parts = [
        Markup("<code>{}</code>").format(part) if is_code else escape(part)
        for is_code, part in zip(cycle((False, True)), text.split("`"), strict=False)
    ]
    return Markup("").join(parts) if len(parts) % 2 else escape(text)


def compile_templates() -> None:
    """Compile all templates, for this process and for the bytecode cache."""
    for name in _environment().list_templates(["j2"]):
        _environment().get_template(name)


class TemplateCache(FileSystemBytecodeCache):
    """Jinja's cache, next to the templates like the bytecode of Python modules."""

    def __init__(self) -> None:
        super().__init__(str(BYTECODE), f"%s.{sys.implementation.cache_tag}.jinja")

    def dump_bytecode(self, bucket: Bucket) -> None:
        if sys.dont_write_bytecode:
            return
        # In a read-only installation, the templates are compiled on every run.
        with suppress(OSError):
            BYTECODE.mkdir(exist_ok=True)
            super().dump_bytecode(bucket)


@cache
def _environment() -> Environment:
    environment = Environment(
        loader=PackageLoader("planc_runtime.report"),
        autoescape=True,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        bytecode_cache=TemplateCache(),
    )
    environment.filters["seconds"] = seconds
    environment.filters["plain"] = lambda text: " ".join(text.split())
    environment.filters["ticked"] = ticked
    environment.filters["in_short"] = in_short
    environment.filters["story_rows"] = reported_rows
    # These functions are not named here, so that a run without findings does not load them.
    environment.filters["race_picture"] = lambda data: race_picture(data)
    environment.filters["list_heading"] = lambda count: list_heading(count)
    environment.filters["behind"] = more_details
    environment.filters["rate"] = lambda value: "–" if value is None else f"{value:,.1f}/s"
    environment.filters["plural"] = plural
    environment.filters["number"] = lambda value: f"{value:,}"
    environment.filters["at"] = lambda value: "–" if value is None else f"{value:.3f} s"
    environment.globals["style"] = Markup(inline_assets.style())
    environment.globals["coverage_style"] = Markup(inline_assets.coverage_style())
    environment.globals["coverage_pages"] = RUN_COVERAGE
    environment.globals["script"] = Markup(inline_assets.script(inline_assets.SCRIPTS))
    environment.globals["usual"] = DEFAULT_SEVERITY
    environment.globals["drawn"] = MAX_TIMELINES
    environment.globals["policy"] = inline_assets.policy(inline_assets.SCRIPTS)
    environment.globals["coverage_script"] = Markup(
        inline_assets.script(inline_assets.COVERAGE_SCRIPTS)
    )
    environment.globals["coverage_policy"] = inline_assets.policy(inline_assets.COVERAGE_SCRIPTS)
    return environment

"""The command `planc show`: draws the clusters, timelines and state machines of plans."""

import sys
from collections.abc import Sequence

from planc.cli.arguments import Parser, one_of
from planc.cli.output.diagnostics import resolve_plans
from planc.errors import UsageError, suggestion
from planc.exit_status import CLEAN, FINDINGS
from planc.project.project import Project
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc.tools.show import Diagrams, SourceText, build_diagrams
from planc.tools.show.checklist import with_checklists
lazy from planc.model import Plan
lazy from planc.tools.show import mermaid, svg, terminal_renderer

FORMATS = ("text", "mermaid", "svg")


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "show",
        "Draw the clusters, scenarios and state machines of plans.",
        examples=["planc show plans/store.plan", "planc show --format svg > plans.svg"],
        statuses={FINDINGS: "a plan has errors"},
    )
    parser.paths()
    parser.add_argument(
        "--scenario", metavar="TITLE", help="draw only the scenario with this title"
    )
    parser.add_argument(
        "--format",
        "--output-format",
        type=one_of("format", FORMATS),
        default="text",
        metavar="|".join(FORMATS),
        help="the output format (default: text)",
    )
    options = parser.read(arguments)
    snapshot = resolve_plans(Project.of(options.paths), options.paths)
    if snapshot is None:
        return FINDINGS
    plans = chosen(list(snapshot.plans.values()), options.scenario)
    source_text, revision = SourceText(snapshot.sources), Revision(snapshot)
    diagrams = [with_checklists(build_diagrams(e, source_text), e, revision) for e in plans]
    sys.stdout.write(_render(diagrams, options.format))
    return CLEAN


def chosen(plans: list[Plan], title: str | None) -> list[Plan]:
    """Keep only the scenario with this title, if a title is given."""
    if title is None:
        return plans
    narrowed = [
        plan.changed(scenarios=tuple(each for each in plan.scenarios if each.name == title))
        for plan in plans
    ]
    narrowed = [plan for plan in narrowed if plan.scenarios]
    if not narrowed:
        known = [each.name for plan in plans for each in plan.scenarios]
        raise UsageError(
            f'there is no scenario "{title}" in these plans',
            suggestion(title, known, "`planc list` shows the titles"),
        )
    return narrowed


def _render(diagrams: list[Diagrams], output_format: str) -> str:
    if output_format == "svg":
        return svg.render(diagrams)
    render = mermaid.render if output_format == "mermaid" else terminal_renderer.render
    return "\n".join(render(each) for each in diagrams)

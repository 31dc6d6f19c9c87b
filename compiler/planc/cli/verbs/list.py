"""The command `planc list`: lists a project's plans and scenarios with their tags, catalogue
coverage and requirements.
"""

from collections.abc import Sequence
from dataclasses import asdict
from typing import Any

lazy from rich.text import Text

from planc.cli.arguments import Parser, one_of
from planc.cli.console import print_json, rich_console
from planc.cli.output.diagnostics import show_diagnostics
from planc.errors import UsageError
from planc.exit_status import CLEAN, FINDINGS
from planc.project.project import Compiled, CompiledPlan, Project, compiled_plans
from planc.project.requirements_catalogue import (
    CatalogueRow,
    markdown,
    read_catalogue,
    rows_with_scenarios,
)
from planc_host.text_sanitizer import sanitize

FORMATS = ("text", "json", "markdown")


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "list",
        "List plans and their scenarios, with tags, covered rows and planted bugs.",
        examples=["planc list plans/", "planc list --rows --format markdown"],
        statuses={FINDINGS: "a plan has errors"},
    )
    parser.paths()
    parser.add_argument(
        "--format",
        "--output-format",
        type=one_of("format", FORMATS),
        default="text",
        metavar="|".join(FORMATS),
        help="the output format (default: text)",
    )
    parser.add_argument(
        "--rows",
        action="store_true",
        help="list the catalogue's rows with the scenarios that cover each",
    )
    options = parser.read(arguments)
    if options.format == "markdown" and not options.rows:
        raise UsageError("`--format markdown` is for rows", "add `--rows`")
    project = Project.of(options.paths)
    descriptions = read_catalogue(project) if options.rows else None
    result = project.check(options.paths)
    if result.has_errors:
        show_diagnostics(result, "full")
        return FINDINGS
    compiled = compiled_plans(result)
    if options.rows:
        _show_rows(rows_with_scenarios(compiled.plans, descriptions), options.format)
    elif options.format == "json":
        print_json([as_json(plan) for plan in compiled.plans])
    else:
        _show(compiled)
    return CLEAN


def as_json(plan: CompiledPlan) -> dict[str, Any]:
    return {**asdict(plan), "module": None}


def _show_rows(rows: Sequence[CatalogueRow], output_format: str) -> None:
    if output_format == "json":
        print_json([asdict(row) for row in rows])
        return
    if output_format == "markdown":
        print("\n".join(markdown(rows)))
        return
    console = rich_console()
    for row in rows:
        console.print(Text.assemble((row.id, "bold"), f"  {row.says}".rstrip()), soft_wrap=True)
        for coverage in row.covered_by:
            console.print(
                Text(f"    {coverage.plan}:{coverage.line}  {coverage.scenario}"), soft_wrap=True
            )
            for name, values in (
                ("on", coverage.system),
                ("catches", ", ".join(coverage.catches)),
                ("xfail", sanitize(coverage.known_bug)),
            ):
                if values:
                    console.print(Text(f"        {name} {values}", "bright_black"), soft_wrap=True)
        if not row.covered_by:
            console.print(Text("    no scenario covers it", "yellow"), soft_wrap=True)
    buggy = sum(any(each.known_bug for each in row.covered_by) for row in rows)
    covered = sum(bool(row.covered_by) for row in rows) - buggy
    console.print(
        f"{len(rows)} rows, {covered} covered" + f", {buggy} with a known bug" * bool(buggy)
    )


def _show(compiled: Compiled) -> None:
    console = rich_console()
    for plan in compiled.plans:
        head = Text(plan.source, "bold")
        head.append(f"  {plan.title}")
        console.print(head, soft_wrap=True)
        for scenario in plan.scenarios:
            console.print(Text(f"  {scenario.line:>4}  {scenario.title}"), soft_wrap=True)
            for name, values in (
                ("tests", (f"{scenario.test} ({scenario.cases} cases)",) if scenario.cases else ()),
                ("tags", scenario.all_tags),
                ("covers", scenario.covers),
                ("catches", scenario.catches),
                ("xfail", (sanitize(scenario.known_bug),) if scenario.known_bug else ()),
                ("needs", scenario.needs),
            ):
                if values:
                    line = Text(f"        {name:<8}{', '.join(values)}", "bright_black")
                    console.print(line, soft_wrap=True)
    scenarios = sum(len(plan.scenarios) for plan in compiled.plans)
    console.print(f"{len(compiled.plans)} plans, {scenarios} scenarios")

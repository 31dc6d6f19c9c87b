"""The command `planc eject`: converts a scenario to a standalone test, leaving the plan
unchanged.
"""

import os
from collections.abc import Sequence
from pathlib import Path

from planc import model as m
from planc.cli.arguments import Parser
from planc.cli.output.diagnostics import resolve_plans
from planc.errors import UsageError, suggestion
from planc.exit_status import CLEAN, FINDINGS
from planc.project.project import Project
from planc_host.path_containment import is_below
lazy from planc.emit.python_names import name_all
lazy from planc.pipeline.eject import eject

FOLDER = "ejected"


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "eject",
        "Convert a scenario to a standalone pytest module. The plan is not changed.",
        examples=['planc eject "reads see the latest write" --to tests/test_reads.py'],
        statuses={FINDINGS: "a plan has errors"},
    )
    parser.add_argument(
        "scenario", metavar="SCENARIO", help="the title of the scenario, or the name of its test"
    )
    parser.paths("plan files or folders to search (default: plans/)")
    parser.add_argument(
        "--to", metavar="FILE", help=f"the file to write (default: {FOLDER}/test_NAME.py)"
    )
    options = parser.read(arguments)
    project = Project.of(options.paths)
    found = resolve_plans(project, options.paths)
    if found is None:
        return FINDINGS
    plan, scenario, test = _find(list(found.plans.values()), options.scenario)
    path = _target(project, options.to, test)
    _write(project, path, plan, scenario)
    _print_next_steps(path, plan, scenario)
    return CLEAN


def _find(plans: list[m.Plan], query: str) -> tuple[m.Plan, m.Scenario, str]:
    """Find a scenario by its title or test name. Raises UsageError unless exactly one matches."""
    candidates = [
        (plan, scenario, test)
        for plan in plans
        for scenario, test in zip(plan.scenarios, name_all(plan)[1], strict=True)
    ]
    found = [each for each in candidates if query in (each[1].name, each[2])]
    if not found:
        known = [name for _, scenario, test in candidates for name in (scenario.name, test)]
        help = suggestion(query, known, "`planc list` shows the titles")
        raise UsageError(f"there is no scenario `{query}`", help)
    if len(found) > 1:
        plan_paths = ", ".join(plan.path for plan, _, _ in found)
        raise UsageError(
            f"several plans have a scenario `{query}`: {plan_paths}", "name the plan too"
        )
    return found[0]


def _target(project: Project, given: str | None, test: str) -> str:
    """Return the module's path relative to the root. An existing file is never overwritten."""
    root = project.root.absolute()
    path = Path(given).absolute() if given else root / FOLDER / f"{test}.py"
    relative = os.path.relpath(path, root).replace(os.sep, "/")
    if relative.startswith("../"):
        raise UsageError(
            f"`{given}` is outside the project",
            "choose a path in the project, because services are found from its root",
        )
    if path.suffix != ".py" or not path.name.startswith("test_"):
        raise UsageError(f"pytest would not find `{relative}`", "call it test_SOMETHING.py")
    if is_below(relative, project.config.generated):
        raise UsageError(
            f"`{relative}` is in the folder of generated modules",
            "choose a folder of your own with --to",
        )
    if path.exists():
        raise UsageError(f"`{relative}` exists already", "choose another file with --to")
    return relative


def _write(project: Project, path: str, plan: m.Plan, scenario: m.Scenario) -> None:
    text = eject(plan, scenario, path)
    destination = project.root / path
    try:
        destination.parent.mkdir(parents=True, exist_ok=True)
        destination.write_text(text, encoding="utf-8", newline="\n")
    except OSError as error:
        raise UsageError(f"cannot write `{path}`: {error.strerror}") from error


def _print_next_steps(path: str, plan: m.Plan, scenario: m.Scenario) -> None:
    first, last = scenario.span.line, scenario.span.end_line
    print(f"wrote {path}; you can edit it, because planc will not change it again")
    print(f"run it with: pytest {path}")
    print(f"remove lines {first} to {last} of {plan.path} and run `planc compile`;")
    print("until then the scenario runs twice")

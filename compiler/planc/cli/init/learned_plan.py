"""The steps of `planc init` that a Compose stack and a start command share."""

import os
import posixpath
from collections.abc import Iterable
from pathlib import Path

from planc.cli.init.new_files import (
    compile_new_plan,
    next_steps,
    write_all,
)
from planc.cli.init.secret_notices import keep_secrets
from planc.errors import UsageError
from planc.init.printable_text import printable
from planc.init.printing.plan_files import PlanFiles
from planc.init.printing.plan_summary import is_unlearned, plan_notes, summary_lines
from planc.init.project_files import StackProject
from planc_host.atomic_files import write_source

IF_EXISTS = "run it with `planc run`, update it with --record or --har, or rename it"


def save(folder: Path, project: StackProject) -> None:
    """Write the new files, and those that replace others."""
    root, path = Path(os.path.abspath(folder)), project.plan_path
    files = PlanFiles(root, path)
    holder = project.files if path in project.files else project.replaced
    if project.plan and not project.errors and files.sums not in project.replaced:
        learned_load = project.plan.facts.learned_load
        is_recorded = learned_load.bound.is_recorded and bool(learned_load.writes)
        texts = files.fresh(holder[path], is_recorded=is_recorded)
        holder[path] = texts.pop(path)
        project.replaced |= texts
    for name in [each for each in project.replaced if not os.path.lexists(root / each)]:
        project.files[name] = project.replaced.pop(name)
    write_all(folder, {name: each.encode() for name, each in project.files.items()}, IF_EXISTS)
    for name, text in project.replaced.items():
        _rewrite(folder / name, text)
    compile_new_plan(folder / path)


def _rewrite(path: Path, text: str) -> None:
    try:
        if path.read_bytes() != text.encode():
            write_source(path, text)
            print(f"changed {path}")
    except OSError as error:
        raise UsageError(
            f"cannot write `{path}`: {error.strerror}; it is unchanged",
            "check the permissions and the free space of the folder",
        ) from error


def _checks_nothing(project: StackProject) -> bool:
    is_new = project.plan_path in project.files
    return is_new and project.plan is not None and is_unlearned(project.plan)


def suggest_runs(folder: Path, options: str) -> None:
    next_steps(
        folder,
        {
            f"planc run{options}": "runs the plan, and checks the writes",
            f"planc hunt{options} --for 5m": "tries many more faults",
        },
    )


def describe(folder: Path, project: StackProject) -> None:
    assert project.plan is not None
    plan = project.plan
    if project.has_edits:
        print(f"{project.plan_path} keeps your edits, which this summary does not show")
    print(*summary_lines(plan), sep="\n")
    library = posixpath.join(posixpath.dirname(project.plan_path), *project.named[:1])
    notes = plan_notes(plan, project.plan_path, library)
    print_notes([*project.left_out.values(), *plan.facts.notes, *notes])
    text = "\n".join(map(str, plan.trial_lines(use="")))
    steps = plan.facts.learned_load.bound.steps
    keep_secrets(Path(os.path.abspath(folder)), project, text, plan.draft.variables, steps)


def print_notes(notes: Iterable[str]) -> None:
    for note in dict.fromkeys(notes):
        print(f"note: {printable(note)}")


def conclude(folder: Path, project: StackProject) -> None:
    """Print what the user has to do about a plan that has just been saved."""
    assert project.plan is not None
    while project.plan.facts.warnings:
        print(f"warning: {printable(project.plan.facts.warnings.pop(0))}")
    for line in project.report:
        print(printable(line))
    if _checks_nothing(project):
        print(f"{project.plan_path} checks no write, so a run of it cannot pass")
    elif names := [str(folder / each) for each in (*project.files, *project.replaced)]:
        print(f"commit {', '.join(names)} and {folder / project.config.generated}/")

"""The command `planc lint`: warns about weak or suspicious plans, without running them."""

import os
import sys
from collections.abc import Iterable, Sequence
from dataclasses import replace
from pathlib import Path

from planc.cli.arguments import DOCUMENT_FORMATS, Parser
from planc.cli.console import colored, print_formatted
from planc.diagnostics import Diagnostics, Severity
from planc.diagnostics.codes import register_codes
from planc.diagnostics.render import render
from planc.errors import UsageError
from planc.exit_status import CLEAN, FINDINGS
from planc.lint import RuleFailed, Selection, UnknownRule
from planc.pipeline.lint_driver import LintResult, apply_fixes, lint_files
from planc.project.lint_selection import selection_of
from planc.project.plan_writer import rewrite
from planc.project.project import Project
from planc_vocabulary.phrases import plural
lazy from planc.project.requirements_catalogue import read_catalogue


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "lint",
        "Warn about weak or suspicious plans. Nothing is run.",
        examples=["planc lint plans/", "planc lint --ignore fault-after-load --fix"],
        statuses={FINDINGS: "a plan has a warning or an error"},
    )
    parser.paths()
    parser.section("rules")
    parser.option("--select", action="append", default=[], metavar="RULE,...",
                  help="run only these rules (default: from planc.yaml, else most)")  # fmt: skip
    parser.option("--ignore", action="append", default=[], metavar="RULE,...",
                  help="skip these rules")  # fmt: skip
    parser.option("--list", action="store_true", help="list the rules and exit")
    parser.section("output")
    parser.option("--fix", action="store_true", help="apply the fixes that keep a plan's meaning")
    parser.output_format()
    options = parser.read(arguments)
    project = Project.of(options.paths)
    try:
        selection = selection_of(project, _names(options.select), _names(options.ignore))
        if options.list:
            return _list(selection)
        return _lint(project, options.paths, selection, options.fix, options.output_format)
    except (UnknownRule, RuleFailed) as error:
        raise UsageError(error.message, error.help) from error


def _names(given: Sequence[str]) -> tuple[str, ...]:
    return tuple(name.strip() for each in given for name in each.split(",") if name.strip())


def _list(selection: Selection) -> int:
    rules = replace(selection, select=selection.select or tuple(selection.known())).rules()
    width = max((len(each.name) for each in rules), default=0)
    for each in rules:
        marks = " (only if selected)" * (not each.is_default) + " (fix)" * each.fixable
        print(f"{each.name:<{width}}  {each.summary}{marks}")
    return CLEAN


def _lint(
    project: Project, paths: Sequence[str], selection: Selection, fix: bool, output_format: str
) -> int:
    root = str(project.root.absolute())
    files = project.files(paths)
    relative = [_relative_path(root, path) for path in files]
    rows = _catalogue_rows(project)
    if fix:
        plans = (project.root / project.config.plans).rglob("*.plan")
        others = [Path(os.path.relpath(path, root)).as_posix() for path in plans]
        linted = apply_fixes(root, relative, selection, catalogue=rows, others=others)
    else:
        linted = lint_files(root, relative, selection, catalogue=rows)
    for path, text in linted.texts.items():
        rewrite(Path(root, path), text)
    register_codes(each.code() for each in selection.rules())
    _show(linted, len(files), output_format, project.root)
    serious = [each for each in linted.found if each.severity is not Severity.NOTE]
    return FINDINGS if serious or linted.errors else CLEAN


def _catalogue_rows(project: Project) -> Iterable[str] | None:
    """Return the rows of the project's catalogue, if planc.yaml names one."""
    if project.config.catalogue is None:
        return None
    return read_catalogue(project)


def _relative_path(root: str, path: Path) -> str:
    relative = os.path.relpath(path.absolute(), root).replace(os.sep, "/")
    if relative.startswith("../"):
        raise UsageError(f"`{relative}` is outside the project", "name plans of this project")
    return relative


def _show(linted: LintResult, files: int, output_format: str, root: Path) -> None:
    diagnostics = Diagnostics([*linted.errors, *linted.found])
    plain = output_format == "full"
    if linted.fixed and plain:
        print(f"{plural(linted.fixed, 'problem')} fixed")
    if diagnostics or output_format in DOCUMENT_FORMATS:
        text = render(
            diagnostics,
            linted.sources,
            output_format,
            color=colored(sys.stdout),
            verb="lint",
            root=root,
        )
        print_formatted(text, output_format)
    elif plain:
        print(f"{plural(files, 'file')} linted: nothing to report")

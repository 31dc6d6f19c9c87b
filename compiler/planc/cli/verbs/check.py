"""The command `planc check`: reports all errors in plans without running anything.

Editors and commit hooks call it very often. The usual call, with unchanged plan files and no
options, therefore avoids importing argparse and everything else that it does not need.
"""

import os
import sys
lazy from collections.abc import Sequence

from planc.exit_status import CLEAN, FINDINGS
from planc_vocabulary.phrases import plural
lazy from planc import pipeline
lazy from planc.cli.arguments import Parser
lazy from planc.cli.output.diagnostics import show_diagnostics
lazy from planc.config import ConfigError
lazy from planc.pipeline import Result
lazy from planc.project.plan_writer import fix_errors
lazy from planc.project.project import Project


def main(arguments: Sequence[str]) -> int:
    if arguments and all(map(_is_plan_file, arguments)):
        try:
            return _report_result(pipeline.check(arguments), "full")
        except ConfigError:
            pass  # The slow path reports the error.
    return _with_options(arguments)


def _is_plan_file(argument: str) -> bool:
    """Return whether an argument is an existing plan file."""
    return not argument.startswith("-") and argument.endswith(".plan") and os.path.isfile(argument)


def _with_options(arguments: Sequence[str]) -> int:
    parser = Parser(
        "check",
        "Report all errors in plans. Nothing is run.",
        examples=["planc check", "planc check plans/store.plan --on local"],
        statuses={FINDINGS: "a plan has errors"},
    )
    parser.paths()
    parser.backend("also report what this backend cannot do on this host")
    parser.option("--fix", action="store_true", help="first apply the fixes that keep the meaning")
    parser.output_format()
    options = parser.read(arguments)
    on = [options.on] if options.on else []
    project = Project.of(options.paths)
    result = project.check(options.paths, on)
    if options.fix and result.has_errors:
        for path in fix_errors(result):
            print(f"fixed {path}", file=sys.stderr)
        result = project.check(options.paths, on)
    return _report_result(result, options.output_format)


def _report_result(result: Result, output_format: str) -> int:
    if result.clean and output_format in ("full", "concise", "github"):
        if output_format == "full":
            number = len(result.plans)
            print(f"{plural(number, 'file')} checked: nothing to report")
        return CLEAN
    show_diagnostics(result, output_format)
    return FINDINGS if result.has_errors else CLEAN

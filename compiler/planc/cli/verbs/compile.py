"""The command `planc compile`: compiles plans to pytest modules, or checks that those are
current.
"""

from collections.abc import Sequence

from planc.cli.arguments import HUMAN_FORMATS, Parser
from planc.cli.output.diagnostics import show_diagnostics
from planc.exit_status import CLEAN, FINDINGS
from planc.project.project import Project, write_modules
from planc_vocabulary.phrases import plural
lazy from planc import pipeline
lazy from planc.pipeline import Result
lazy from planc.pipeline.drift_diagnostics import drift_diagnostics


def main(arguments: Sequence[str]) -> int:
    parser = Parser(
        "compile",
        "Compile plans to pytest modules.",
        examples=["planc compile", "planc compile plans/ --check"],
        statuses={FINDINGS: "a plan has errors; with --check or --diff, a module is out of date"},
    )
    parser.paths()
    parser.add_argument(
        "--check",
        action="store_true",
        help="write nothing, and exit with 1 if a module is out of date",
    )
    parser.add_argument(
        "--diff", action="store_true", help="write nothing, and print the changes as a unified diff"
    )
    parser.output_format()
    options = parser.read(arguments)
    result = Project.of(options.paths).generate(options.paths)
    if result.has_errors:
        show_diagnostics(result, options.output_format, "compile")
        return FINDINGS
    if options.diff:
        return _differences(result)
    if options.check:
        return _compare(result, options.output_format)
    return _write(result, options.output_format)


def _differences(result: Result) -> int:
    """Print the pending changes as a unified diff."""
    drifts = pipeline.drift(result)
    print(pipeline.diff(drifts), end="")
    return FINDINGS if drifts else CLEAN


def _compare(result: Result, output_format: str) -> int:
    """Report each module that is out of date, with the fix."""
    drifts = pipeline.drift(result)
    result.add(drift_diagnostics(result, drifts))
    show_diagnostics(result, output_format, "compile")
    if not drifts and output_format == "full":
        number = sum(plan.text is not None for plan in result.plans)
        print(f"{plural(number, 'module')} up to date")
    return FINDINGS if drifts else CLEAN


def _write(result: Result, output_format: str) -> int:
    drifts = write_modules(result, upgrades=True)
    show_diagnostics(result, output_format, "compile")
    if result.has_errors:
        return FINDINGS
    if output_format not in HUMAN_FORMATS:
        return CLEAN
    for each in drifts:
        print(f"{'removed' if each.kind == 'orphaned' else 'wrote'} {each.path}")
    modules = sum(plan.text is not None for plan in result.plans)
    changed = sum(bool(each.plan) for each in drifts)
    print(f"{plural(modules, 'module')}, {changed} changed")
    return CLEAN

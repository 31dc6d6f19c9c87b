"""Helpers that compile plans for a subcommand and print the compiler's diagnostics in the requested
format.
"""

import sys
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path

from planc.cli.console import colored, print_formatted
from planc.project.project import Compiled, Project, compiled_plans, write_modules
lazy from planc.cli.arguments import DOCUMENT_FORMATS
lazy from planc.diagnostics import Diagnostic, Diagnostics
lazy from planc.diagnostics.render import render
lazy from planc.pipeline import Result
lazy from planc.source import Span, load
lazy from planc.tools.diff import Snapshot


def compile_plans(
    project: Project,
    paths: Sequence[str],
    output_format: str,
    on_errors: Callable[[Result], None] = lambda result: None,
) -> Compiled | None:
    """Write the modules and print the diagnostics. Return None if there are errors."""
    result = project.generate(paths)
    if not result.has_errors:
        write_modules(result)
    show_diagnostics(result, output_format)
    if result.has_errors:
        on_errors(result)
        return None
    return compiled_plans(result)


def show_diagnostics(result: Result, output_format: str, verb: str = "check") -> None:
    if result.clean and output_format not in DOCUMENT_FORMATS:
        return
    diagnostics = Diagnostics(result.diagnostics)
    if not diagnostics and output_format not in DOCUMENT_FORMATS:
        return
    paths = {span.path for each in diagnostics for span in _spans(each)}
    root = Path(result.root)
    sources = {path: load(root / path, root) for path in paths}
    text = render(
        diagnostics, sources, output_format, color=colored(sys.stdout), verb=verb, root=root
    )
    print_formatted(text, output_format)


def resolve_plans(project: Project, paths: Sequence[str]) -> Snapshot | None:
    """Return the models of the plans, or print their errors and return None."""
    snapshot = project.snapshot(paths)
    if not snapshot.broken:
        return snapshot
    errors = Diagnostics(each for of_plan in snapshot.broken.values() for each in of_plan)
    print(render(errors, snapshot.sources, color=colored(sys.stderr)), end="", file=sys.stderr)
    return None


def _spans(diagnostic: Diagnostic) -> Iterable[Span]:
    yield diagnostic.span
    yield from (related.span for related in diagnostic.related)

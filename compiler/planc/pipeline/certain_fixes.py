"""Drivers of advice for text in memory: `planc check --fix`, and the errors of `planc fmt`."""

from collections.abc import Sequence

from planc.diagnostics import Diagnostic
from planc.lint.fixes import apply, select_edits
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc.source import SourceFile

_MAX_ROUNDS = 5
"""A fix can reveal further errors, so the fixed text is checked again."""


def fixed_texts(root: str, paths: Sequence[str]) -> dict[str, str]:
    """Return the new text of each of these files that has a certain fix. Nothing is written."""
    texts: dict[str, str] = {}
    for _ in range(_MAX_ROUNDS):
        build = Build(EditedInputs(root, texts), None)
        certain = []
        for path in paths:
            build.analyzer.plan(path)
            # A file that could not be decoded exactly must not be written back.
            if not build.source(path).problems:
                # The new text must not depend on the speed of the host.
                found = build.diagnostics(path, has_deadline=False)
                certain += [each for each in found if each.is_certain and each.span.path == path]
        if not certain:
            break
        for path, edits in select_edits(certain).items():
            texts[path] = apply(build.source(path).text, edits)
    return texts


def with_advice(root: str, source: SourceFile, errors: list[Diagnostic]) -> list[Diagnostic]:
    """Return a file's syntax errors with the advice that `planc check` gives for them."""
    if source.problems:
        return errors
    build = Build(EditedInputs(root, {source.path: source.text}), None)
    build.analyzer.plan(source.path)
    lines = {(source.path, each.span.line) for each in errors}
    found = build.diagnostics(source.path)
    return [each for each in found if (each.span.path, each.span.line) in lines] or errors

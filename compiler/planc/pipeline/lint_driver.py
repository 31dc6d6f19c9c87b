"""Driver for `planc lint`, which prepares the input of the rules and applies their fixes.

Fixes are applied in memory, in rounds. A round that introduces an error is discarded. The caller
writes each file once, after the last round.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from planc.analysis.library_model_builder import model_of
from planc.cache import Inputs
from planc.diagnostics import Diagnostic, Diagnostics, Edit, Severity
from planc.lint import File, Selection, Subject, lint
from planc.lint.fixes import apply, select_edits
from planc.pipeline.build import Build
from planc.source import SourceFile
from planc.tools.format import NotFormatted, format_file, format_source
from planc_host.cache_files import content_hash

MAX_FIX_ROUNDS = 20
"""Each round of fixes lints the result of the previous round."""

Progress = Callable[[int, int], None]


class EditedInputs(Inputs):
    """A project's files, with some replaced by in-memory text."""

    def __init__(self, root: str, texts: Mapping[str, str]) -> None:
        super().__init__(root)
        self.unsaved = tuple(texts)
        for path, text in texts.items():
            data = text.encode()
            self._found[path] = data, content_hash(data)


@dataclass(frozen=True)
class LintResult:
    found: Diagnostics
    """The lint findings."""
    errors: Diagnostics
    """The compile errors. Files with errors are not linted."""
    sources: Mapping[str, SourceFile]
    texts: Mapping[str, str] = field(default_factory=dict)
    """The fixed text of each changed file, by path."""
    fixed: int = 0
    """The number of findings that were fixed."""


def lint_files(
    root: str,
    paths: Iterable[str],
    selection: Selection | None = None,
    *,
    catalogue: Iterable[str] | None = None,
    texts: Mapping[str, str] | None = None,
    progress: Progress = lambda done, all: None,
) -> LintResult:
    """Lint the files at `paths`, relative to the root. May raise UnknownRule or RuleFailed."""
    rows = None if catalogue is None else frozenset(catalogue)
    build = Build(EditedInputs(root, texts or {}), None)
    unique_paths = list(dict.fromkeys(paths))
    plans, files, errors = [], [], []
    for done, path in enumerate(unique_paths, 1):
        model = build.model(path)
        reachable_files = {each.path: each for each in build.project.load(path).reach()}
        invalid = [each for each in build.diagnostics(path) if each.severity is Severity.ERROR]
        errors += invalid
        if not any(each.span.path == path for each in invalid):
            files.append(_file(build, path))
        if model is not None and not invalid:
            plans.append(
                Subject(model, {each: _file(build, each) for each in reachable_files}, rows)
            )
        progress(done, len(unique_paths))
    found = lint(plans, files, selection)
    sources = {path: build.source(path) for path in build.project.files}
    return LintResult(found, Diagnostics(errors), sources, texts or {})


def _file(build: Build, path: str) -> File:
    tree, root = build.project.load(path).tree, Path(build.inputs.root)
    return File(path, tree, build.source(path), root, partial(model_of, build.analyzer, path))


def apply_fixes(
    root: str,
    paths: Iterable[str],
    selection: Selection | None = None,
    *,
    catalogue: Iterable[str] | None = None,
    others: Iterable[str] = (),
) -> LintResult:
    """Apply fixes in memory until none remain.

    A plan that another plan imports is left alone, because a rule sees only the file's own uses
    of a declaration. `others` are further plans that may import one.
    """
    paths = list(paths)
    imported = _imported_plans(root, {*paths, *others})
    rows = None if catalogue is None else frozenset(catalogue)
    current = lint_files(root, paths, selection, catalogue=rows)
    fixed = 0
    for _ in range(MAX_FIX_ROUNDS):
        texts, count = _apply_fix_round(current, imported)
        if not count:
            break
        after = lint_files(root, paths, selection, catalogue=rows, texts=texts)
        if _error_keys(after) - _error_keys(current):
            break
        current, fixed = after, fixed + count
    return LintResult(current.found, current.errors, current.sources, current.texts, fixed)


def _imported_plans(root: str, paths: set[str]) -> set[str]:
    build = Build(EditedInputs(root, {}), None)
    used = {e.path for path in paths for e in build.project.load(path).reach() if e.path != path}
    return {path for path in used & paths if build.model(path) is not None}


def _error_keys(linted: LintResult) -> set[tuple[str, str]]:
    return {(each.span.path, each.message) for each in linted.errors}


def _apply_fix_round(linted: LintResult, kept: set[str]) -> tuple[dict[str, str], int]:
    """Apply one round of fixes. Return the new texts and the number of fixed findings."""
    edits = select_edits(each for each in linted.found if each.span.path not in kept)
    texts = dict(linted.texts)
    for path, each in edits.items():
        texts[path] = _edited(linted.sources[path], each)
    done = [each for each in linted.found if _is_applied(each, edits)]
    return texts, len(done)


def _edited(source: SourceFile, edits: Iterable[Edit]) -> str:
    """Apply edits. A file that was formatted stays so, although an edit may shift its columns."""
    text = apply(source.text, edits)
    try:
        return format_source(text) if format_file(source) == source.text else text
    except NotFormatted:
        return text


def _is_applied(diagnostic: Diagnostic, edits: Mapping[str, list[Edit]]) -> bool:
    return bool(diagnostic.fix) and all(
        edit in edits.get(edit.span.path, ()) for edit in diagnostic.fix
    )

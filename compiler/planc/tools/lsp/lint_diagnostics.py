"""Adapter that runs the linter for the language server and describes its rules for hover and
completion.

Only built-in rules run here. Plug-in rules from planc.yaml are left to `planc lint`, because
opening a directory in an editor must not import code that it names.
"""

import logging
from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path

from planc import model as m
from planc.analysis import Analyzer
from planc.analysis.library_model_builder import model_of
from planc.config import ConfigError
from planc.config.loader import load_config
from planc.diagnostics import Diagnostic, Severity
from planc.lint import File, Selection, Subject, all_rules
from planc.lint import lint as run_rules
from planc.source import SourceFile

log = logging.getLogger("planc.tools.lsp")


def lint(
    analyzer: Analyzer, plans: Mapping[str, m.Plan | None], sources: Mapping[str, SourceFile]
) -> list[Diagnostic]:
    """Return the lint findings. Files with errors are skipped, because rules assume valid input."""
    project = analyzer.project
    invalid = {each.span.path for each in project.problems.all() if each.severity is Severity.ERROR}

    def file(path: str) -> File:
        model = partial(model_of, analyzer, path)
        return File(path, project.load(path).tree, sources[path], project.root, model)

    subjects, files = [], []
    for path, plan in plans.items():
        reachable = {each.path for each in project.load(path).reach()}
        if path not in invalid:
            files.append(file(path))
        if (
            plan is not None
            and not invalid & reachable
            and analyzer.is_error_free(project.load(path))
        ):
            subjects.append(Subject(plan, {each: file(each) for each in reachable}))
    try:
        return list(run_rules(subjects, files, selection(project.root)))
    except Exception:
        log.exception("lint failed")
        return []


def selection(root: Path) -> Selection:
    """Return the built-in rules that planc.yaml selects."""
    try:
        settings = load_config(root).lint
    except ConfigError:
        return Selection()
    known = all_rules()
    select, ignore = (tuple(name for name in settings.get(key, ()) if name in known)
                      for key in ("select", "ignore"))  # fmt: skip
    return Selection(select, ignore)


def rules() -> Iterator[tuple[str, str]]:
    """Yield the name and summary of each rule."""
    yield from ((each.name, each.summary) for each in all_rules().values())


def describe_rule(name: str) -> str:
    """Return a rule's summary and rationale as Markdown, or "" if it is not built in."""
    found = all_rules().get(name)
    return f"**{found.name}**: {found.summary}\n\n{found.why}" if found else ""

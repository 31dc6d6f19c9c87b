"""Trial compilation of a file with edits, which shows whether a suggestion works in its place."""

from collections.abc import Sequence
from dataclasses import dataclass
from time import thread_time

from planc.analysis import Analyzer, Project
from planc.diagnostics import Diagnostic, Edit, Severity
from planc.lint.fixes import apply
from planc.source import SourceFile
from planc.syntax import parse
from planc.syntax.nodes import File

_MAX_CHARACTERS = 600_000
"""The amount of text that all trials of one file may compile, even without a deadline."""
_MIN_COST = 4_000


class OutOfTrials(Exception):
    """The file has had its share of trial compilations."""


@dataclass(frozen=True, slots=True)
class CheckedText:
    text: str
    errors: list[Diagnostic]
    """The errors in the edited file."""


class Trials:
    """Compiles variants of one file. The trees of its libraries are reused."""

    def __init__(self, project: Project, source: SourceFile, deadline: float) -> None:
        self.project = project
        self.source = source
        self.budget = _MAX_CHARACTERS
        self._deadline = deadline
        """The thread's CPU time by which the trials end, so that a busy host changes no advice."""
        self._last_duration = 0.0

    def require_budget(self) -> None:
        """Raise OutOfTrials unless there is room for another trial."""
        if self.budget < 0 or thread_time() + self._last_duration > self._deadline:
            raise OutOfTrials

    def run(self, edits: Sequence[Edit]) -> CheckedText:
        text, path = apply(self.source.text, edits), self.source.path
        self.budget -= max(len(text), _MIN_COST)
        self.require_budget()
        began = thread_time()

        def read(wanted: str) -> tuple[File, list[Diagnostic]]:
            if wanted == path:
                return parse(SourceFile(path, text))
            known = self.project.files.get(wanted)
            return (known.tree, known.diagnostics) if known else self.project.read(wanted)

        trial = Project(self.project.root, read, self.project.data)
        Analyzer(trial).plan(path)
        found = trial.problems.all()
        self._last_duration = thread_time() - began
        return CheckedText(
            text, [e for e in found if e.severity is Severity.ERROR and e.span.path == path]
        )

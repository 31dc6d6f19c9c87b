"""Report what would go wrong in a run, with a severity that says how certain that is."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from enum import IntEnum

from planc.analysis.problems import Problems
from planc.diagnostics import Severity, did_you_mean
from planc.source.span import Span
from planc_vocabulary.limits import Limit


class Reach(IntEnum):
    """Whether a run gets to the statement that is being checked."""

    ALWAYS = 0
    BY_CHANCE = 1
    UNKNOWN = 2
    """It is behind a condition that may be there to prevent the very error."""


class Findings:
    """Collects the findings of one file, each location once."""

    def __init__(self, problems: Problems, path: str, *, strict: bool = False) -> None:
        self._problems = problems
        self._path = path
        self.strict = strict
        """Whether the plan has to run on a backend, as for `check --on`, not only compile."""
        self._reported: set[tuple[str, Span]] = set()
        self.reach = Reach.ALWAYS
        self.origin: Span | None = None
        """The latest location in this file on the way to what is being checked."""

    @contextmanager
    def reached(self, reach: Reach) -> Iterator[None]:
        before, self.reach = self.reach, max(self.reach, reach)
        try:
            yield
        finally:
            self.reach = before

    def visit(self, span: Span) -> None:
        if span.path == self._path:
            self.origin = span

    def failure(self, name: str, span: Span, message: str, help: str, sure: bool = True) -> None:
        """Report a step that cannot succeed; `sure` is false if that depends on a draw."""
        if self.reach is Reach.ALWAYS and sure:
            self._report(name, span, message, help, Severity.ERROR)
        elif self.reach is not Reach.UNKNOWN:
            message = f"this fails in some runs: {message}"
            severity = Severity.ERROR if self.strict else Severity.WARNING
            self._report("may-not-run", span, message, help, severity)

    def unknown(self, name: str, span: Span, message: str, word: str, known: Iterable[str]) -> None:
        names = list(dict.fromkeys(known))
        listed = ", ".join(f"`{each}`" for each in names[:8]) or "none"
        self.failure(name, span, message, did_you_mean(word, names) or f"there is {listed}")

    def within(self, limit: Limit, value: object, span: Span) -> bool:
        """Report a number that breaks a limit, and return whether it is within the limit."""
        message = limit.violation(value) if isinstance(value, int | float) else None
        if message is not None:
            self._report("limit-exceeded", span, message, limit.fix, Severity.ERROR)
        return message is None

    def _report(self, name: str, span: Span, message: str, help: str, severity: Severity) -> None:
        if span.path != self._path and self.origin is not None:
            # Other plans share the library and may use it correctly, so the error is this file's.
            span, message = self.origin, f"{message} (at {span.path}:{span.line})"
        if (name, span) not in self._reported:
            self._reported.add((name, span))
            self._problems.report(name, span, message, help=help, severity=severity)

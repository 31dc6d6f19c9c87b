"""Collector that reports predicted run-time failures as errors or warnings, according to their
certainty.
"""

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from enum import IntEnum

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.diagnostics import Severity, did_you_mean
from planc.source.span import Span
from planc_vocabulary.limits import Limit
from planc_vocabulary.phrases import available_names


class Reach(IntEnum):
    """The certainty that a run reaches the statement that is being checked."""

    ALWAYS = 0
    RANDOMLY = 1
    UNKNOWN = 2
    """The statement is guarded by a condition that may exist to prevent this error."""


class Findings:
    """Collects the findings of one file, and reports each location once."""

    def __init__(self, problems: DiagnosticSink, path: str, *, strict: bool = False) -> None:
        self._problems = problems
        self._path = path
        self.strict = strict
        """Whether the plan must be runnable on a backend, as for `check --on`, and not only
        valid.
        """
        self._reported: set[tuple[str, Span]] = set()
        self.reach = Reach.ALWAYS
        self.origin: Span | None = None
        """The last location in this file on the path to the statement that is being checked."""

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
        """Report a step that cannot succeed. `sure` is false if that depends on a random choice."""
        if self.reach is Reach.ALWAYS and sure:
            self._report(name, span, message, help, Severity.ERROR)
        elif self.reach is not Reach.UNKNOWN:
            message = f"this fails in some runs: {message}"
            severity = Severity.ERROR if self.strict else Severity.WARNING
            self._report("may-not-run", span, message, help, severity)

    def refuse(self, name: str, span: Span, message: str, help: str) -> None:
        self._report(name, span, message, help, Severity.ERROR)

    def warn(self, name: str, span: Span, message: str, help: str) -> None:
        self._report(name, span, message, help, Severity.WARNING)

    def unknown(self, name: str, span: Span, message: str, word: str, known: Iterable[str]) -> None:
        names = list(dict.fromkeys(known))
        listed = available_names(names) or "none"
        self.failure(name, span, message, did_you_mean(word, names) or f"available: {listed}")

    def within(self, limit: Limit, value: object, span: Span) -> bool:
        """Return whether a number is within a limit, and report it if it is not."""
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

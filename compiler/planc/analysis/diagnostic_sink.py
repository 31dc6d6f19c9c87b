"""Sink for the diagnostics of semantic analysis, which collects all of them in one pass.

A check reports a diagnostic by its permanent name, such as `unknown-name`. The code and the
explanation come from the tables in `planc.diagnostics`.
"""

from collections import Counter
from collections.abc import Iterable
from dataclasses import replace
from functools import cache

from planc.diagnostics import Diagnostic, Diagnostics, Edit, Related, Severity, all_codes, nearest
from planc.source.span import Span
from planc_vocabulary.phrases import available_names


@cache
def _codes_by_name() -> dict[str, str]:
    return {code.name: code.code for code in all_codes().values()}


MAX_DIAGNOSTICS = 1000
"""The limit for one file. A limit for all files would let the later ones compile with errors."""
_MAX_WITH_SUGGESTIONS = 100
"""The number of diagnostics after which expensive suggestions are no longer computed."""
_MAX_CANDIDATES = 1000
"""The maximum number of known names with which an unknown name is compared."""


class DiagnosticSink:
    """The diagnostics found so far. `report` never stops the analysis."""

    def __init__(self) -> None:
        self._found: list[Diagnostic] = []
        self._reports_by_path: Counter[str] = Counter()
        self._explained: set[tuple[str, int]] = set()
        """The lines with a syntax error."""
        self.open_declarations = 0
        """The current depth of nested declaration analysis."""

    def report(
        self,
        name: str,
        span: Span,
        message: str,
        *,
        label: str = "",
        help: str = "",
        first: Span | None = None,
        fix: tuple[Edit, ...] = (),
        severity: Severity = Severity.ERROR,
        plain_help: str = "",
    ) -> None:
        """Add a diagnostic. `first` is the location of an earlier declaration of the same thing.

        `plain_help` replaces `help` if the fix turns out not to compile.
        """
        related = (Related(first, "first declared here"),) if first else ()
        code = _codes_by_name()[name]
        if (span.path, span.line) in self._explained or self._limit_exceeded(span):
            return
        found = Diagnostic(code, message, span, label, help, related=related, severity=severity)
        plain = replace(found, help=plain_help) if plain_help else None
        self._found.append(replace(found, fix=fix, replaces=plain) if fix else found)

    def report_in_data(
        self, name: str, span: Span, message: str, help: str, severity: Severity
    ) -> Diagnostic:
        """Add a diagnostic about a file that is not a plan. Several plans may read that file."""
        found = Diagnostic(_codes_by_name()[name], message, span, help=help, severity=severity)
        if found not in self._found and not self._limit_exceeded(span):
            self._found.append(found)
        return found

    def _limit_exceeded(self, span: Span) -> bool:
        """Count a diagnostic, return whether its file has too many, and report that once."""
        self._reports_by_path[span.path] += 1
        if self._reports_by_path[span.path] == MAX_DIAGNOSTICS + 1:
            message = f"there are more than {MAX_DIAGNOSTICS} errors; the others are not shown"
            self._found.append(Diagnostic(_codes_by_name()["too-many-errors"], message, span))
        return self.is_full(span.path)

    def is_full(self, path: str) -> bool:
        """Return whether further diagnostics of a file are dropped. It then has an error."""
        return self._reports_by_path[path] > MAX_DIAGNOSTICS

    def unknown(
        self,
        name: str,
        span: Span,
        message: str,
        word: str,
        known: Iterable[str],
        help: str = "",
        also: Iterable[str] = (),
    ) -> None:
        """Report an unknown word, and suggest the closest match in `known` or `also`."""
        listable = list(known)
        compared = listable[:_MAX_CANDIDATES] if self.gives_suggestions else ()
        candidates = [each for each in (*compared, *also) if each != word]
        suggestion = nearest(word, candidates)
        fix = (Edit(span, suggestion),) if suggestion and span.end - span.start == len(word) else ()
        help = help or (f"available: {available_names(listable)}" if listable else "")
        if suggestion:
            self.report(
                name, span, message, help=f"did you mean `{suggestion}`?", fix=fix, plain_help=help
            )
        else:
            self.report(name, span, message, help=help)

    @property
    def gives_suggestions(self) -> bool:
        """Each suggestion goes through all names, so only the first errors get one."""
        return self.total <= _MAX_WITH_SUGGESTIONS

    @property
    def total(self) -> int:
        """The number of diagnostics so far."""
        return len(self._found)

    def has_errors(self, paths: Iterable[str]) -> bool:
        """Return whether an error was found in one of these files."""
        wanted = set(paths)
        return any(
            each.severity is Severity.ERROR and each.span.path in wanted for each in self._found
        )

    def has_errors_in(self, spans: Iterable[Span]) -> bool:
        """Return whether an error was found on the lines of one of these spans."""
        errors = [each.span for each in self._found if each.severity is Severity.ERROR]
        return any(
            error.path == span.path and span.line <= error.line <= span.end_line
            for span in spans
            for error in errors
        )

    def add(self, diagnostics: Iterable[Diagnostic]) -> None:
        """Add the parser's diagnostics. Lines with a syntax error get no further diagnostics."""
        for each in diagnostics:
            self._found.append(each)
            if each.severity is Severity.ERROR:
                self._explained.add((each.span.path, each.span.line))

    def all(self) -> Diagnostics:
        return Diagnostics(self._found)

"""Sink for the diagnostics of semantic analysis, which collects all of them in one pass.

A check reports a diagnostic by its permanent name, such as `unknown-name`. The code and the
explanation come from the tables in `planc.diagnostics`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable
from functools import cache
from itertools import islice

from planc.diagnostics import Diagnostic, Diagnostics, Edit, Related, Severity, all_codes, nearest
from planc.source.span import Span


@cache
def _codes_by_name() -> dict[str, str]:
    return {code.name: code.code for code in all_codes().values()}


MAX_DIAGNOSTICS = 1000
"""The limit for one file. A limit for all files would let the later ones compile with errors."""
_MAX_WITH_SUGGESTIONS = 100
"""The number of diagnostics after which expensive suggestions are no longer computed."""
_MAX_CANDIDATES = 1000
"""The maximum number of known names with which an unknown name is compared."""
CAUSED_BY_FOREIGN_SYNTAX = (
    "not-a-condition", "missing-unit", "one-sided-partition", "not-comparable", "not-nodes",
    "wrong-type",
)  # fmt: skip
"""Diagnostics other than `unknown-*` that foreign syntax can cause when it happens to parse."""
ForeignSyntaxExplainer = Callable[[Span], Diagnostic | None]


class DiagnosticSink:
    """The diagnostics found so far. `report` never stops the analysis."""

    def __init__(self, explain_foreign_syntax: ForeignSyntaxExplainer = lambda span: None) -> None:
        self._found: list[Diagnostic] = []
        self._reports_by_path: Counter[str] = Counter()
        self._explain_foreign_syntax = explain_foreign_syntax
        self._explained: set[tuple[str, int]] = set()
        """The lines that already have a diagnostic which explains the whole line."""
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
    ) -> None:
        """Add a diagnostic. `first` is the location of an earlier declaration of the same thing."""
        related = (Related(first, "first declared here"),) if first else ()
        code = _codes_by_name()[name]
        if (span.path, span.line) in self._explained or self._limit_exceeded(span):
            return
        if severity is Severity.ERROR and self._report_foreign_syntax(name, span):
            return
        self._found.append(
            Diagnostic(
                code, message, span, label, help, related=related, fix=fix, severity=severity
            )
        )

    def report_in_data(
        self, name: str, span: Span, message: str, help: str, severity: Severity
    ) -> Diagnostic:
        """Add a diagnostic about a file that is not a plan. Several plans may read that file."""
        found = Diagnostic(_codes_by_name()[name], message, span, help=help, severity=severity)
        if found not in self._found and not self._limit_exceeded(span):
            self._found.append(found)
        return found

    def _report_foreign_syntax(self, name: str, span: Span) -> bool:
        """Report a line in another language's syntax as a whole, and return whether it was."""
        if (
            not (name.startswith("unknown-") or name in CAUSED_BY_FOREIGN_SYNTAX)
            or self.total > _MAX_WITH_SUGGESTIONS
        ):
            return False
        diagnostic = self._explain_foreign_syntax(span)
        if diagnostic is not None:
            self._explained.add((span.path, span.line))
            self._found.append(diagnostic)
        return diagnostic is not None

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
        listable = list(
            islice(known, _MAX_CANDIDATES if self.total <= _MAX_WITH_SUGGESTIONS else 8)
        )
        candidates = [each for each in (*listable, *also) if each != word]
        suggestion = nearest(word, candidates)
        fix = (Edit(span, suggestion),) if suggestion and span.end - span.start == len(word) else ()
        listed = ", ".join(f"`{each}`" for each in listable[:8])
        hint = (
            f"did you mean `{suggestion}`?"
            if suggestion
            else help or (listed and f"available: {listed}")
        )
        self.report(name, span, message, help=hint, fix=fix)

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

    def add(self, diagnostics: Iterable[Diagnostic]) -> None:
        """Add the parser's diagnostics. Lines with a syntax error get no further diagnostics."""
        for each in diagnostics:
            self._found.append(each)
            if each.severity is Severity.ERROR:
                self._explained.add((each.span.path, each.span.line))

    def all(self) -> Diagnostics:
        return Diagnostics(self._found)

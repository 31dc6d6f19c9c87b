"""Base class of the tree builder, with helpers for spans, diagnostics and statement options."""

from bisect import bisect_right
from collections.abc import Callable, Iterable
from typing import Any

from planc.diagnostics.diagnostic import Diagnostic, Edit, Related
from planc.source.file import SourceFile
from planc.source.span import Span
from planc.syntax.nodes import Name, Text
lazy from planc.diagnostics.spelling import did_you_mean, nearest

Children = list[Any]
"""The children of a rule: nodes, tokens as `str`, and None for absent optional parts."""


class BuilderBase:
    def __init__(self, source: SourceFile, found: list[Diagnostic]) -> None:
        self.source = source
        self.found = found
        self._path = source.path
        self._line_starts = source.line_starts

    def method(self, name: str) -> Callable[[Span, Children], Any]:
        """Return the builder method for the grammar rule or alias `name`."""
        found: Callable[[Span, Children], Any] = getattr(self, name)
        return found

    def span(self, start: int, end: int) -> Span:
        starts = self._line_starts
        line, end_line = bisect_right(starts, start), bisect_right(starts, end)
        return _new_span(
            Span,
            (
                self._path,
                start,
                end,
                line,
                start - starts[line - 1] + 1,
                end_line,
                end - starts[end_line - 1] + 1,
            ),
        )

    def report(
        self,
        code: str,
        span: Span,
        message: str,
        *,
        label: str = "",
        help: str = "",
        related: Iterable[Related] = (),
        replace: str | None = None,
    ) -> None:
        """Add an error. `replace` is the replacement for the span that fixes it."""
        fix = () if replace is None else (Edit(span, replace),)
        self.found.append(
            Diagnostic(
                code,
                message,
                span,
                label=label,
                help=help,
                related=tuple(related),
                fix=fix,
            )
        )

    def known_word(self, name: Name, words: tuple[str, ...], what: str) -> None:
        """Report an error if a name is not in a fixed set of choices."""
        if name.id not in words:
            self.report(
                "PLC0130",
                name.span,
                f"`{name.id}` is not a {what}",
                label=f"unknown {what}",
                help=did_you_mean(name.id, words) or "one of: " + ", ".join(words),
                replace=nearest(name.id, words),
            )

    def options(self, options: Iterable[Option]) -> dict[str, Any]:
        """Return the options by name. Only headers can repeat; other duplicates are errors."""
        values: dict[str, Any] = {}
        headers = []
        for option in options:
            if option.name == "headers":
                headers.append(option.value)
            elif option.name in values:
                self.report(
                    "PLC0141",
                    option.span,
                    f"`{option.name}` appears twice in one statement",
                    label="duplicate",
                    help="remove one of them",
                )
            else:
                values[option.name] = option.value
        if headers:
            values["headers"] = tuple(headers)
        return values


class Option:
    """An optional clause of a statement that can appear in any order, such as `for 5s`."""

    __slots__ = ("name", "span", "value")

    def __init__(self, name: str, span: Span, value: Any) -> None:
        self.name = name
        self.span = span
        self.value = value


def plain_text(text: Text) -> str | None:
    """Return the value of a string literal, or None if it has interpolations."""
    if not text.parts:
        return ""
    part = text.parts[0]
    return part if len(text.parts) == 1 and isinstance(part, str) else None


_new_span = tuple.__new__

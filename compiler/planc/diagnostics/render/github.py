"""Renderer of diagnostics as GitHub Actions workflow commands, which annotate a pull request.

The runner decodes %25, %0D and %0A everywhere, and also %3A and %2C in properties. Columns are
valid only for a single-line annotation. See
https://docs.github.com/actions/reference/workflow-commands-for-github-actions
"""

from collections.abc import Mapping

from planc.diagnostics.diagnostic import Diagnostic, Diagnostics, Severity
from planc.source.file import SourceFile

_LEVELS = {Severity.ERROR: "error", Severity.WARNING: "warning", Severity.NOTE: "notice"}


def render(diagnostics: Diagnostics, sources: Mapping[str, SourceFile], color: bool) -> str:
    return "".join(f"{_annotation(item)}\n" for item in diagnostics)


def _annotation(item: Diagnostic) -> str:
    span = item.span
    fields = {"file": span.path, "line": str(span.line), "endLine": str(span.end_line)}
    if span.line == span.end_line:
        fields |= {"col": str(span.column), "endColumn": str(max(span.end_column, span.column))}
    fields["title"] = f"planc {item.code}"
    properties = ",".join(f"{name}={_escape_property(value)}" for name, value in fields.items())
    lines = [item.message]
    lines += [f"help: {item.help}"] if item.help else []
    lines += [f"note: {note}" for note in item.notes]
    return f"::{_LEVELS[item.severity]} {properties}::{_escape_data(chr(10).join(lines))}"


def _escape_data(text: str) -> str:
    return text.replace("%", "%25").replace("\r", "%0D").replace("\n", "%0A")


def _escape_property(text: str) -> str:
    return _escape_data(text).replace(":", "%3A").replace(",", "%2C")

"""Conversion of planc diagnostics and spans to LSP types."""

from collections.abc import Callable

from lsprotocol import types as lsp

from planc.diagnostics import Diagnostic, Severity
from planc.source import Span
from planc.tools.lsp.positions import PositionMap

_SEVERITIES = {
    Severity.ERROR: lsp.DiagnosticSeverity.Error,
    Severity.WARNING: lsp.DiagnosticSeverity.Warning,
    Severity.NOTE: lsp.DiagnosticSeverity.Information,
}
PositionsOf = Callable[[str], PositionMap]
UriOf = Callable[[str], str]


def range_of(span: Span, positions: PositionsOf) -> lsp.Range:
    return positions(span.path).range(span.start, span.end)


def diagnostic(found: Diagnostic, positions: PositionsOf, uri_of: UriOf) -> lsp.Diagnostic:
    """Convert one diagnostic. Its help text and notes become part of the message."""
    parts = [found.message + (f" ({found.label})" if found.label else "")]
    parts += [f"help: {found.help}"] if found.help else []
    parts += [f"note: {note}" for note in found.notes]
    related = [
        lsp.DiagnosticRelatedInformation(
            lsp.Location(uri_of(each.span.path), range_of(each.span, positions)), each.message
        )
        for each in found.related
    ]
    unused = found.code.startswith("unused-")
    return lsp.Diagnostic(
        range_of(found.span, positions),
        "\n".join(parts),
        severity=_SEVERITIES[found.severity],
        code=found.code,
        source="planc",
        related_information=related or None,
        tags=[lsp.DiagnosticTag.Unnecessary] if unused else None,
    )

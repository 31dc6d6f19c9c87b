"""Renderer that emits the changes found by `planc diff` as GitHub, GitLab or SARIF diagnostics.

A change is located at its current line. A removal is located at the start of its scenario or plan,
with the previous line as a related location.
"""

from collections.abc import Iterator

from planc.diagnostics import Diagnostic, Diagnostics, Related, Severity
from planc.diagnostics.render import render as show
from planc.source import Span
from planc.tools.diff.change import KINDS, Change, Verdict
from planc.tools.diff.compare import Comparison
from planc.tools.diff.render import RenderContext
from planc.tools.diff.render.shared_text import accepting_command, format_affected, needs_reason

CODES = {
    Verdict.WEAKER: "PLC0801",
    Verdict.DIFFERENT: "PLC0802",
    Verdict.STRONGER: "PLC0803",
    Verdict.NEUTRAL: "PLC0804",
}


def render(comparison: Comparison, context: RenderContext, output_format: str) -> str:
    found = Diagnostics(to_diagnostics(comparison, context))
    return show(found, context.sources, output_format, verb="diff", root=context.root)


def to_diagnostics(comparison: Comparison, context: RenderContext) -> Iterator[Diagnostic]:
    """Yield every change, and the errors of the current plans that could not be compared."""
    for each in comparison.changes:
        yield to_diagnostic(each, context)
    for broken in comparison.broken:
        if broken.side == "current":
            yield from broken.diagnostics


def to_diagnostic(change: Change, context: RenderContext) -> Diagnostic:
    span = change.new_span or change.head
    related: tuple[Related, ...] = ()
    if span is None:
        span = Span(change.plan, 0, 0, 1, 1, 1, 1)
    if change.old_span is not None:
        related = (Related(change.old_span, "previous version"),)
    scenario_prefix = f'"{change.scenario}": ' if change.scenario is not None else ""
    notes = [format_affected(change, all=True), KINDS[change.kind]]
    if change.allowed is not None:
        notes.insert(0, f'allowed: "{change.allowed.reason}"')
    elif change.fails(context.failing) and change.is_unproven:
        notes.insert(0, f"stopped, because {change.explanation}")
    advice = f"if this is intended, run: {accepting_command(context)}"
    return Diagnostic(
        CODES[change.verdict],
        f"{change.label}: {scenario_prefix}{change.text}",
        span,
        notes=tuple(each for each in notes if each),
        help=advice if needs_reason(change, context) else "",
        related=related,
        severity=_severity(change, context),
    )


def _severity(change: Change, context: RenderContext) -> Severity:
    if change.fails(context.failing):
        return Severity.ERROR
    return Severity.WARNING if change.is_unaccepted else Severity.NOTE

"""Checks for a word that is both a name of the plan and a field of a response or a request.

A reader cannot tell which is meant, so it is an error. The help says which one the analysis has
taken, so that a renaming keeps the meaning.
"""

from dataclasses import dataclass

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.names.scope import Scope
from planc.diagnostics import Severity
from planc.source.span import Span


@dataclass(slots=True)
class FieldScope(Scope):
    """The scope that adds the fields of a response or a request."""

    fields: tuple[str, ...] = ()
    """All of the fields, also those that a name of the plan hides."""
    subject: str = "response"
    parameters: tuple[str, ...] = ()
    """The parameters of an operation, which the runtime prefers to the fields."""


def check_hidden_field(problems: DiagnosticSink, name: str, use: Span, scope: Scope) -> None:
    """Report a word that an expression reads, and that has both meanings."""
    owner = next((each for each in scope.chain() if isinstance(each, FieldScope)), None)
    if owner is None or (declared := _colliding_name(name, owner)) is None:
        return
    field = f"the field of the {owner.subject}"
    if name in owner.names and name not in owner.parameters:
        message = f"`{name}` is {field} here, and hides the plan's `{name}`"
        help = f"give the plan's `{name}` another name, and keep this word for the field"
    else:
        message = f"`{name}` is the plan's name here, and hides {field}"
        help = f"give the plan's `{name}` another name, here too"
    problems.report("hidden-field", use, message, help=help, first=declared)


def check_reads_response(problems: DiagnosticSink, has: m.Expression, scope: FieldScope) -> None:
    """Warn of a `has` whose result does not depend on the response, whose fields `scope` adds."""
    names = [each for each in m.walk(has) if isinstance(each, m.Reference)]
    # A hidden field has its own error.
    if any(e.name in scope.names if e.means == "word" else e.name in scope.fields for e in names):
        return
    fields = ", ".join(f"`{name}`" for name in scope.names)
    problems.report(
        "response-not-read",
        has.span,
        "this condition reads nothing of the response",
        help=f"use one of its fields: {fields}",
        severity=Severity.WARNING,
    )


def _colliding_name(name: str, scope: FieldScope) -> Span | None:
    """Return where the plan declares a value with the name of a field."""
    if name not in scope.fields:
        return None
    for each in scope.chain():
        if (local := each.names.get(name)) and local.span is not None:
            return local.span
    symbol = scope.file.find(name)
    return symbol.span if symbol and (symbol.kind == "let" or not scope.find(name)) else None

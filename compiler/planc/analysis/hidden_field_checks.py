"""Checks for a word that is both a name of the plan and a field of a response or a request.

Which of them wins depends on the place, and released plans rely on that. So a collision is a
warning, unless it leaves a condition nothing to check.
"""

from __future__ import annotations

from dataclasses import dataclass

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.scope import Scope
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
    """Warn if a word that an expression reads has both meanings."""
    owner = next((each for each in scope.chain() if isinstance(each, FieldScope)), None)
    if owner is None or (declared := _colliding_name(name, owner)) is None:
        return
    field = f"the field of the {owner.subject}"
    if name in owner.names and name not in owner.parameters:
        message = f"`{name}` is {field} here, and hides the plan's `{name}`"
    else:
        message = f"`{name}` is the plan's name here, and hides {field}"
    help = f"give the plan's `{name}` another name"
    problems.report(
        "hidden-field", use, message, help=help, first=declared, severity=Severity.WARNING
    )


def check_reads_response(problems: DiagnosticSink, has: m.Expression, scope: FieldScope) -> None:
    """Report a `has` whose result does not depend on the response, whose fields `scope` adds."""
    names = [each for each in m.walk(has) if isinstance(each, m.Reference)]
    colliding = [each.name for each in names if _colliding_name(each.name, scope)]
    if not any(each.means == "word" and each.name in scope.names for each in names):
        message = "this condition reads nothing of the response"
    elif colliding and _compares_name_with_itself(has):
        message = f"this compares the response's `{colliding[0]}` with itself"
    else:
        return
    if colliding:
        help, severity = f"give the plan's `{colliding[0]}` another name", Severity.ERROR
    else:
        fields = ", ".join(f"`{name}`" for name in scope.names)
        help, severity = f"use one of its fields: {fields}", Severity.WARNING
    problems.report("response-not-read", has.span, message, help=help, severity=severity)


def _compares_name_with_itself(condition: m.Expression) -> bool:
    match condition:
        case m.Operator(operands=(m.Reference() as left, m.Reference() as right)):
            return (left.name, left.key) == (right.name, right.key)
    return False


def _colliding_name(name: str, scope: FieldScope) -> Span | None:
    """Return where the plan declares a value with the name of a field."""
    if name not in scope.fields:
        return None
    for each in scope.chain():
        if (local := each.names.get(name)) and local.span is not None:
            return local.span
    symbol = scope.file.find(name)
    return symbol.span if symbol and (symbol.kind == "let" or not scope.find(name)) else None

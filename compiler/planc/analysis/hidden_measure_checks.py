"""Checks for a variable that has the name of a measure.

The grammar reads `expect availability >= 99%` as a measure even if a variable has that name, and
`expect latency < 1s` as a variable. Released plans rely on both, so each is only a warning.
"""

from __future__ import annotations

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.scope import Scope
from planc.diagnostics import Severity
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_vocabulary.measures import MEASURES, METRIC


def check_hidden_measure(problems: DiagnosticSink, node: n.Node, scope: Scope) -> None:
    """Warn if the subject of a check could be either a variable or a measure."""
    subject = getattr(node, "expectation", None) or getattr(node, "condition", None)
    if isinstance(subject, n.ExpectCondition):
        subject = subject.condition
    match subject:
        case n.ExpectMeasure(measure=n.Measure(name=name, span=span)) if (
            MEASURES[name].form == name
        ):
            message = f"`{name}` is the measure here, and hides the variable `{name}`"
        case n.Binary(left=n.Name(id=name, span=span)) if name in MEASURES and name != METRIC:
            form = MEASURES[name].form.partition(" | ")[0]
            message = f"`{name}` is the variable here, and hides the measure `{form}`"
        case _:
            return
    if declared := _variable(name, scope, span):
        problems.report(
            "hidden-measure",
            span,
            message,
            help="give the variable another name",
            first=declared,
            severity=Severity.WARNING,
        )


def _variable(name: str, scope: Scope, use: Span) -> Span | None:
    if local := scope.find(name):
        return None if local.means == "word" else local.span or use
    symbol = scope.file.find(name)
    return symbol.span if symbol and symbol.kind == "let" else None


def comparison_of_variable(node: n.Node, body: tuple[n.Node, ...], scope: Scope) -> n.Node | None:
    """Return the expectation on a hidden variable of this block that nothing else uses.

    Such a variable was declared for this comparison, so the measure alone must not pass it.
    """
    if not isinstance(node, n.Expect) or not isinstance(node.expectation, n.ExpectMeasure):
        return None
    check, measure = node.expectation, node.expectation.measure
    name, local = measure.name, scope.names.get(measure.name)
    if local is None or local.span is None or local.type not in (MEASURES[name].type, "any"):
        return None
    is_plain = MEASURES[name].form == name and not (check.window or measure.of or measure.workload)
    if not is_plain or check.value is None or check.form == "within":
        return None
    from planc.syntax.traversal import walk

    if sum(isinstance(each, n.Name) and each.id == name for each in walk(body)) > 1:
        return None
    condition = n.Binary(check.span, check.form, n.Name(measure.span, name), check.value)
    return n.Expect(node.span, n.ExpectCondition(check.span, condition), node.invariant, node.xfail)

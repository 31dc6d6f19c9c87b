"""Checks for a variable that has the name of a measure.

The grammar reads `expect availability >= 99%` as a measure even if a variable has that name, and
`expect latency < 1s` as a variable. A reader cannot tell which is meant, so both are errors.
"""

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.names.scope import Scope
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc_vocabulary.measures import MEASURES, METRIC, WORD_MEASURES


def check_hidden_measure(problems: DiagnosticSink, node: n.Node, scope: Scope) -> None:
    """Report a subject of a check that could be either a variable or a measure."""
    subject = getattr(node, "expectation", None) or getattr(node, "condition", None)
    if isinstance(subject, n.ExpectCondition):
        subject = subject.condition
    measures = (each for each in walk(subject) if isinstance(each, n.Measure))
    for each in measures:
        if each.name in WORD_MEASURES and (declared := _variable(each.name, scope, each.span)):
            message = f"`{each.name}` is the measure here, and hides the variable `{each.name}`"
            help = "give the variable another name, and keep this word for the measure"
            problems.report("hidden-measure", each.span, message, help=help, first=declared)
            return
    match subject:
        case n.Binary(left=n.Name(id=name, span=span)) if name in MEASURES and name != METRIC:
            form = MEASURES[name].form.partition(" | ")[0]
            message = f"`{name}` is the variable here, and hides the measure `{form}`"
            help = "give the variable another name, here too"
        case _:
            return
    if declared := _variable(name, scope, span):
        problems.report("hidden-measure", span, message, help=help, first=declared)


def _variable(name: str, scope: Scope, use: Span) -> Span | None:
    if local := scope.find(name):
        return None if local.means == "word" else local.span or use
    symbol = scope.file.find(name)
    return symbol.span if symbol and symbol.kind == "let" else None

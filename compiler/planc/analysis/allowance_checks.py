"""Check that no `allow` accepts changes which its author has not seen."""

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.syntax import nodes as n


def check_allowances(problems: DiagnosticSink, tree: n.File) -> None:
    scenarios = (each for each in tree.declarations if isinstance(each, n.Scenario))
    for line in (*tree.declarations, *(line for each in scenarios for line in each.body)):
        if isinstance(line, n.Allow) and line.rule.id == "weaker":
            problems.report(
                "allow-weaker",
                line.span,
                "`allow weaker` is refused, because it would accept later commits too",
                help="delete this line, and accept the present changes with "
                '`planc diff --against main --accept "REASON"`',
            )

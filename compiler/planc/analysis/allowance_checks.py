"""Checks that each `allow` says exactly what it accepts."""

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.syntax import nodes as n
from planc_vocabulary.allowances import OF_REQUESTS


def check_allowances(problems: DiagnosticSink, tree: n.File) -> None:
    scenarios = (each for each in tree.declarations if isinstance(each, n.Scenario))
    for line in (*tree.declarations, *(line for each in scenarios for line in each.body)):
        if not isinstance(line, n.Allow):
            continue
        if line.rule.id == "weaker":
            problems.report(
                "allow-weaker",
                line.span,
                "`allow weaker` is refused, because it would accept later commits too",
                help="delete this line, and accept the present changes with "
                '`planc diff --against main --accept "REASON"`',
            )
        elif (line.operation or line.workload) and line.rule.id not in OF_REQUESTS:
            rules = " and ".join(f"`allow {each}`" for each in OF_REQUESTS)
            problems.report(
                "allow-of-requests",
                line.span,
                f"only {rules} can name an operation or a workload",
                help=f'write `allow {line.rule.id} "REASON"`',
            )

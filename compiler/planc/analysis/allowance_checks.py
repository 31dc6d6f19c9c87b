"""Checks that each `allow` says exactly what it accepts."""

from collections.abc import Iterable, Iterator

from planc import model as m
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


def check_allowed_requests(
    problems: DiagnosticSink, scenario: n.Scenario, needed: Iterable[m.Declaration]
) -> None:
    """Report an `of` or an `on` that selects none of a scenario's requests."""
    declarations = {each.key: each for each in needed}
    workloads = [each for each in declarations.values() if isinstance(each, m.Workload)]
    for line in (each for each in scenario.body if isinstance(each, n.Allow)):
        on, of = line.workload, line.operation
        selected = [each for each in workloads if on is None or each.name == on.id]
        known = [*_operations(each, declarations) for each in selected]
        if on and not selected:
            message = f"the scenario runs no workload `{on.id}`"
            names = (each.name for each in workloads)
            problems.unknown("unknown-workload", on.span, message, on.id, names)
        elif of and of.id not in known:
            owner = f"`{on.id}`" if on else "the scenario's load"
            message = f"{owner} has no operation `{of.id}`"
            problems.unknown("unknown-operation", of.span, message, of.id, dict.fromkeys(known))


def _operations(workload: m.Workload, declarations: dict[str, m.Declaration]) -> Iterator[str]:
    if isinstance(client := declarations.get(workload.client.key), m.Client):
        yield from (each.name for each in client.operations)
    yield from (each.operation for each in workload.subscribers)

"""Check of the names after `of` and `on` in a scenario's `allow` lines."""

from collections.abc import Iterable, Iterator

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.syntax import nodes as n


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

"""The diagnostic for a cluster that may be a worker, and that planc cannot start by itself."""

from collections.abc import Mapping

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.names.scenario_dependencies import dependencies_of
from planc.analysis.names.symbol_tables import Symbol
from planc.diagnostics import Severity
from planc.model.plan import WORKER_NOT_STARTED


def allows_idle_workers(scenario: m.Scenario) -> bool:
    return any(each.rule == WORKER_NOT_STARTED for each in scenario.allows)


def report_idle_worker(
    problems: DiagnosticSink,
    scenario: m.Scenario,
    worker: m.Cluster,
    help: str = "",
    severity: Severity = Severity.ERROR,
) -> None:
    if not allows_idle_workers(scenario):
        start = help or f"begin the scenario with `expect ready({worker.name})`"
        problems.report(
            WORKER_NOT_STARTED,
            scenario.title.span,
            f"the scenario does not start `{worker.name}`, so none of its jobs is tested",
            help=f'{start}, or leave it out with `allow {WORKER_NOT_STARTED} "REASON"`',
            severity=severity,
        )


def check_unused_clusters(
    problems: DiagnosticSink, plan: m.Plan, registry: Mapping[str, Symbol]
) -> None:
    """Report the plan's own clusters that no scenario starts, although they may be workers.

    `ScenarioWorkers` knows a worker by its lack of ports and by what it needs. Of a cluster that
    nothing uses, one of those signs is enough.
    """
    used = {*scenario.clusters for scenario in plan.scenarios}
    replaced = {each.name for scenario in plan.scenarios for each in scenario.own_clusters}
    for cluster in plan.declarations:
        if not isinstance(cluster, m.Cluster) or cluster.span.path != plan.path:
            continue
        if cluster.key in {*used, *plan.superseded} or cluster.name in replaced:
            continue
        needed = dependencies_of([cluster.key], registry)
        services = [registry[member.service.key].model for member in cluster.members]
        if cluster.is_implied or any(isinstance(e, m.Service) and e.job for e in services):
            continue
        has_ports = any(isinstance(each, m.Service) and each.ports for each in services)
        needs = {each.key for each in needed if isinstance(each, m.Cluster)} - {cluster.key}
        for scenario in plan.scenarios:
            if scenario.clusters and _is_missed(scenario, needs, has_ports=has_ports):
                # It may as well be a service that only another plan tests.
                report_idle_worker(problems, scenario, cluster, severity=Severity.WARNING)


def _is_missed(scenario: m.Scenario, needs: set[str], *, has_ports: bool) -> bool:
    """A cluster with both signs, or with neither, is none of this check's business."""
    if needs:
        return has_ports and not needs.isdisjoint(scenario.clusters)
    return not has_ports

"""Statements that keep clusters in a hunt after the faults that named them have been removed.

A scenario starts only the clusters that it names. Without these statements, a trial would lack a
cluster that the system needs, and the generated faults could not name its nodes.
"""

from collections.abc import Iterable, Iterator, Sequence

from planc import model as m
from planc.hunt.plans.plan_namespace import PlanNamespace
from planc.hunt.plans.syntax_node_helpers import GENERATED, call, dotted, quantity
from planc.hunt.scenarios.fault_model import clusters_of
from planc.syntax import nodes as n


def retaining_steps(
    plan: m.Plan, scenario: m.Scenario, names: PlanNamespace, kept: Sequence[n.Node]
) -> Iterator[n.WaitUntil]:
    """Yield a step that names each cluster which the `kept` statements would not start."""
    clusters = clusters_of(plan, scenario)
    started = _closure(plan, (each.key for each in names.workloads_in(kept)))
    own = {each.name for each in scenario.own_clusters}
    # A cluster is declared after its dependencies, which start with it.
    for cluster in reversed(clusters):
        stack_runs = cluster.stack and any(
            each.stack == cluster.stack and each.key in started for each in clusters
        )
        if cluster.key not in started and cluster.name not in own and not stack_runs:
            started |= _closure(plan, [cluster.key])
            count = call("count", call("nodes", dotted(names.clusters[cluster.name])))
            condition = n.Binary(GENERATED, ">", count, n.Number(GENERATED, 0))
            yield n.WaitUntil(GENERATED, condition, quantity(1, "s"))


def _closure(plan: m.Plan, keys: Iterable[str]) -> set[str]:
    found, pending = set[str](), list(keys)
    while pending:
        if (key := pending.pop()) not in found:
            found.add(key)
            pending += m.references(plan.find(key))
    return found

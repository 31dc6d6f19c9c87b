"""Statements that keep clusters in a hunt after the faults that named them have been removed.

A scenario starts only the clusters that it names. Without these statements, a trial would lack a
cluster that the system needs, and the generated faults could not name its nodes.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from planc import model as m
from planc.hunt.syntax_node_helpers import GENERATED, call, name, quantity, words_in
from planc.syntax import nodes as n
from planc.syntax.traversal import walk


def retaining_steps(
    plan: m.Plan, scenario: n.Scenario, clusters: Sequence[m.Cluster], kept: Sequence[n.Node]
) -> Iterator[n.WaitUntil]:
    """Yield a step that names each cluster which the `kept` statements would not start."""
    words = words_in(tuple(kept))
    started = _closure(plan, (each.key for each in plan.declarations if each.name in words))
    own = {each.name.id for each in scenario.body if isinstance(each, n.Cluster)}
    # A cluster is declared after its dependencies, which start with it.
    for cluster in reversed(clusters):
        stack_runs = cluster.stack and any(
            each.stack == cluster.stack and each.key in started for each in clusters
        )
        if cluster.key not in started and cluster.name not in own and not stack_runs:
            started |= _closure(plan, [cluster.key])
            count = call("count", call("nodes", _as_written(scenario, cluster.name)))
            condition = n.Binary(GENERATED, ">", count, n.Number(GENERATED, 0))
            yield n.WaitUntil(GENERATED, condition, quantity(1, "s"))


def _closure(plan: m.Plan, keys: Iterable[str]) -> set[str]:
    found, pending = set[str](), list(keys)
    while pending:
        if (key := pending.pop()) not in found:
            found.add(key)
            pending += m.references(plan.find(key))
    return found


def _as_written(scenario: n.Scenario, cluster: str) -> n.Expr:
    """Return a cluster's name, with the alias of its library if the scenario uses one."""
    qualified = (e for e in walk(scenario) if isinstance(e, n.Attribute) and e.name == cluster)
    return next(qualified, name(cluster))

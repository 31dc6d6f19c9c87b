"""Lint rule that flags faults on a minority of a one- or two-node cluster, which selects no node.

A minority is less than half of the nodes, so it is empty in a cluster of one or two nodes. A fault
on it affects no node, and the scenario is inconclusive or tests nothing.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import min_selected


@rule(
    "empty-minority",
    "`minority(C)` of a cluster that is too small to have one",
    bad="""
    cluster pair {
      nodes 2 of kv
    }

    scenario "half of them" {
      over 10s {
        at 2s  crash minority(pair) for 2s
      }
      eventually within 5s  count(running(pair)) == 2
    }
    """,
    good="""
    cluster pair {
      nodes 3 of kv
    }

    scenario "half of them" {
      over 10s {
        at 2s  crash minority(pair) for 2s
      }
      eventually within 5s  count(running(pair)) == 3
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for body in plan.bodies:
        for part in m.walk(body):
            if not isinstance(part, m.Apply) or part.function != "minority":
                continue
            if min_selected(part, plan.declarations) == 0:
                yield Finding(
                    part.span,
                    "the minority of so few nodes is empty",
                    help="name a node, or give the cluster three nodes",
                )

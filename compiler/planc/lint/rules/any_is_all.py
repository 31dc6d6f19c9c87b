"""Lint rule for a random selection that always selects every node.

In a cluster of five nodes, `any 5 of store` is not random. Either fewer nodes were intended, or the
cluster has become smaller. To select every node, write `all of store`.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import min_selected, nodes_of


@rule(
    "any-is-all",
    "An `any N of` that selects every node",
    bad="""
    scenario "some crash" {
      run registers for 10s {
        at 2s  crash any 5 of store for 2s
      }
      expect no acknowledged write is lost
    }
    """,
    good="""
    scenario "some crash" {
      run registers for 10s {
        at 2s  crash any 2 of store for 2s
      }
      expect no acknowledged write is lost
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for body in plan.bodies:
        for part in m.walk(body):
            if not isinstance(part, m.Apply) or part.function != "any_of":
                continue
            nodes = nodes_of(part.arguments[-1], plan.declarations)
            count = min_selected(part, plan.declarations)
            if nodes is not None and count is not None and 1 < count == len(nodes):
                yield Finding(
                    part.span,
                    f"this selects all {len(nodes)} nodes, so the choice is not random",
                    help="select fewer nodes, or write `all of`",
                )

"""Lint rule for seeds that are fixed in the plan.

A fixed seed makes every run the same, so CI never explores new schedules. Without one, each run
chooses a random seed and prints it, and `planc run --seed N` replays a failure. If the seed makes
the scenario a regression test for a known bug, write `allow fixed-seed "..."`.
"""

from __future__ import annotations

from collections.abc import Iterator

from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import File
from planc.syntax import nodes as n


@rule(
    "fixed-seed",
    "A seed that is fixed in the plan",
    scope="file",
    bad="""
    scenario "chaos" {
      seed 7
      run registers for 10s {
        at 2s  crash any 2 of store for 2s
      }
      expect history is linearizable
    }
    """,
    good="""
    scenario "chaos" {
      run registers for 10s {
        at 2s  crash any 2 of store for 2s
      }
      expect history is linearizable
    }
    """,
)
def check(file: File) -> Iterator[Finding]:
    header = file.tree.header
    owners: list[tuple[str, n.Node]] = [("plan", line) for line in (header.body if header else ())]
    for node in file.tree.declarations:
        if isinstance(node, n.Scenario):
            owners += [("scenario", line) for line in node.body]
    for owner, line in owners:
        if isinstance(line, n.Setting) and line.word == "seed":
            yield Finding(
                line.span,
                f"the seed of the {owner} is fixed, so every run is the same",
                help="remove it, and replay a run with `planc run --seed N`",
            )

"""Lint rule for a `repeat every` whose period is at least as long as its block.

In a run of 10 s, `repeat every 20s` executes its body at most once. The plan appears to inject a
recurring fault, but does not.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import lowest


@rule(
    "repeat-longer-than-block",
    "A `repeat every` that happens at most once before its block ends",
    bad="""
    scenario "restarts again and again" {
      run registers for 10s {
        repeat every 15s {
          restart any 1 of store
        }
      }
      expect history is linearizable
    }
    """,
    good="""
    scenario "restarts again and again" {
      run registers for 10s {
        repeat every 2s {
          restart any 1 of store
        }
      }
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for _, block, part in timeline.steps:
            if not isinstance(part, m.RepeatEvery) or block.length is None or not plan.own(part):
                continue
            every = lowest(part.every)
            if every is not None and every >= block.length:
                yield Finding(
                    part.every.span,
                    f"the block ends after {block.length:g}s, so nothing repeats every {every:g}s",
                    help="repeat more often, or write the statement without `repeat`",
                )

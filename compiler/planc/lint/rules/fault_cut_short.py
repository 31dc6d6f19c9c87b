"""Lint rule for faults that are healed before their stated duration.

When a `run` ends, its faults are healed. A fault with `for 10s` that starts 2 s before the end
therefore lasts 2 s. Start it earlier or make the run longer. To keep a fault active until the end
of the block, omit `for`.
"""

from collections.abc import Iterator

from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject


@rule(
    "fault-cut-short",
    "A fault whose block ends before the fault's duration has passed",
    bad="""
    scenario "the leader is gone for a while" {
      run registers for 20s {
        at 15s  crash leader(store) for 10s
      }
      expect history is linearizable
    }
    """,
    good="""
    scenario "the leader is gone for a while" {
      run registers for 30s {
        at 15s  crash leader(store) for 10s
      }
      expect history is linearizable
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for timed_fault in timeline.faults:
            end = timed_fault.block.length
            if (
                timed_fault.start is None
                or timed_fault.length is None
                or end is None
                or not timed_fault.certain
            ):
                continue
            if timed_fault.start < end < timed_fault.start + timed_fault.length:
                yield Finding(
                    timed_fault.place.span,
                    f"the fault should last {timed_fault.length:g}s, but the block ends "
                    f"{end - timed_fault.start:g}s after it starts",
                    help="start it earlier, make the run longer, or remove `for`",
                )

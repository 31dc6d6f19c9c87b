"""Lint rule for faults that are healed before their stated duration.

When a `run` ends, its faults are healed. A fault with `for 10s` that starts 2 s before the end
therefore lasts 2 s. Start it earlier or make the run longer. To keep a fault active until the end
of the block, omit `for`.
"""

from __future__ import annotations

from collections.abc import Iterator

from planc.lint.rule import Finding, rule
from planc.lint.subject import Subject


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
    for scene in plan.scenes:
        for strike in scene.troubles:
            end = strike.block.length
            if strike.start is None or strike.length is None or end is None or not strike.certain:
                continue
            if strike.start < end < strike.start + strike.length:
                yield Finding(
                    strike.place.span,
                    f"the fault should last {strike.length:g}s, but the block ends "
                    f"{end - strike.start:g}s after it starts",
                    help="start it earlier, make the run longer, or remove `for`",
                )

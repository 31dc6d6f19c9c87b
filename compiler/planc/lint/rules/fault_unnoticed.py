"""Lint rule for faults that are too short for any operation to observe.

A fault that ends before the next operation is due has no visible effect. At 10/s, an operation
starts every 100 ms, so half of all 50 ms partitions fall between two operations. Similarly,
`always` samples nodes 20 times per second on the simulator and 10 times per second elsewhere, and
it can miss shorter states.
"""

from __future__ import annotations

from collections.abc import Iterator

from planc.lint.rule import Finding, rule
from planc.lint.scene import Strike
from planc.lint.subject import Subject


@rule(
    "fault-unnoticed",
    "A fault shorter than the time between two operations",
    bad="""
    workload slow on store {
      client kv_client
      rate   2/s
      mix    read 50%, write 50%
    }

    scenario "a hiccup" {
      run slow for 10s {
        at 2s  pause n1 for 100ms
      }
      expect availability >= 99%
    }
    """,
    good="""
    scenario "a hiccup" {
      run registers for 10s {
        at 2s  pause n1 for 500ms
      }
      expect availability >= 99%
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for scene in plan.scenes:
        for strike in scene.troubles:
            due = _operations(strike)
            if due is not None and due < 1:
                yield Finding(
                    strike.place.span,
                    f"the fault lasts {strike.length:g}s, in which {due:.2g} operations are due",
                    help="make it longer, or raise the rate",
                )


def _operations(strike: Strike) -> float | None:
    """Return the number of operations that are due while a fault is active."""
    rates = [load.rate for load in strike.block.loads]
    if strike.length is None or not rates or None in rates:
        return None
    return sum(rate or 0.0 for rate in rates) * strike.length

"""Lint rule for faults that are too short for any operation to observe.

A fault that ends before the next operation is due has no visible effect. At 10/s, an operation
starts every 100 ms, so half of all 50 ms partitions fall between two operations. Similarly,
`always` reads a node's status 20 times per second on the simulator and 10 times per second
elsewhere, and it can miss a status that lasts for less.
"""

from collections.abc import Iterator

from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.timeline import TimedFault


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
    for timeline in plan.timelines:
        for timed_fault in timeline.faults:
            due = _operations(timed_fault)
            if due is not None and due < 1:
                yield Finding(
                    timed_fault.place.span,
                    f"the fault lasts {timed_fault.length:g}s, "
                    f"in which {due:.2g} operations are due",
                    help="make it longer, or raise the rate",
                )


def _operations(timed_fault: TimedFault) -> float | None:
    """Return the number of operations that are due while a fault is active."""
    rates = [load.rate for load in timed_fault.block.loads]
    if timed_fault.length is None or not rates or None in rates or timed_fault.block.has_suite:
        return None
    return sum(rate or 0.0 for rate in rates) * timed_fault.length

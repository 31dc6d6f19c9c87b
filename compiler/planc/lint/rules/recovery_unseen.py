"""Lint rule that flags a recovery-time limit that cannot be verified because the workload ends too
soon after the fault.

Recovery is observed only through requests. If the workload ends two seconds after the last fault
began, the measured recovery cannot exceed two seconds. For a system that never recovers, `recovery
after each fault < 3s` is then inconclusive instead of failing.
"""

from collections.abc import Iterator

from planc.diagnostics import Related
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number
from planc.lint.timeline import StaticTimeline, TimedFault


@rule(
    "recovery-unseen",
    "A recovery limit that is longer than the workload continues after a fault",
    bad="""
    scenario "it comes back" {
      run registers for 12s {
        at 10s  crash leader(store) for 1s
      }
      expect recovery after each fault < 3s
    }
    """,
    good="""
    scenario "it comes back" {
      run registers for 20s {
        at 10s  crash leader(store) for 1s
      }
      expect recovery after each fault < 3s
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for statement, expectation in timeline.limits:
            limit = number(expectation.value)
            if expectation.measure.name != "recovery" or expectation.form not in ("<", "<="):
                continue
            window = expectation.measure.window
            if window is not None and window.form == "between":
                continue  # Only the faults between the marks count, and those may be earlier ones.
            for timed_fault in timeline.faults:
                remaining = _remaining_load_time(timeline, timed_fault)
                if limit is not None and remaining is not None and remaining < limit:
                    yield Finding(
                        statement.span,
                        f"the workload ends {remaining:g}s after a fault begins, so a recovery of "
                        f"{limit:g}s cannot be observed",
                        help="make the run longer, or inject the fault earlier",
                        related=(Related(timed_fault.place.span, "this fault"),),
                    )
                    break


def _remaining_load_time(timeline: StaticTimeline, timed_fault: TimedFault) -> float | None:
    """Return how long the workload continues after a fault begins, or None if that is unknown."""
    if timed_fault.start is None or not timed_fault.certain or not timed_fault.block.loads:
        return None
    if any(load.block.order > timed_fault.block.order for load in timeline.loads):
        return None
    lengths = [load.length for load in timed_fault.block.loads]
    if None in lengths:
        return None
    return max(each or 0.0 for each in lengths) - timed_fault.start

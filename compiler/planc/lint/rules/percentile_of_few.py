"""Lint rule for percentiles over too few operations.

The 99th percentile of 60 operations is simply the slowest one. A percentile needs enough operations
for at least one to exceed it: 100 for p99 and 1,000 for p99.9. With fewer, the result is
*inconclusive* or mostly noise.

Run for longer, raise the rate, or check a lower percentile.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.timeline import StaticTimeline


@rule(
    "percentile-of-few",
    "A percentile over too few operations: p99 needs 100",
    bad="""
    scenario "it is quick" {
      run registers for 500ms
      expect p99 latency < 100ms
    }
    """,
    good="""
    scenario "it is quick" {
      run registers for 10s
      expect p99 latency < 100ms
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for _, expectation in timeline.limits:
            measure = expectation.measure
            needed = _min_samples(measure.stat)
            samples = _operations(timeline, measure) if needed else None
            if needed and samples is not None and samples < needed:
                yield Finding(
                    measure.span,
                    f"`{measure.stat}` needs {needed:,} operations, but only about {samples:,.0f} "
                    f"{'are' if samples >= 2 else 'is'} measured here",
                    help="run longer or faster, or check a lower percentile",
                )


def _min_samples(stat: str | None) -> int | None:
    """Return the number of operations that a percentile needs."""
    if stat is None or not stat.startswith("p"):
        return None
    try:
        share = float(stat[1:])
    except ValueError:
        return None
    return round(100 / (100 - share)) if 50 <= share < 100 else None


def _operations(timeline: StaticTimeline, measure: m.Measure) -> float | None:
    """Return an upper bound on the number of operations in a measure, or None if it is unknown."""
    total = 0.0
    for load in timeline.loads:
        if measure.workload is not None and load.workload.key != measure.workload.key:
            continue
        share = load.mix.get(measure.of, 0.0) if measure.of else 1.0
        count = load.operations
        if count is None:
            return None
        if measure.window is not None and measure.window.form == "during faults":
            seconds = _fault_seconds(timeline, load.block)
            if seconds is None or load.rate is None:
                return None
            count = min(count, load.rate * seconds)
        total += count * share
    return total


def _fault_seconds(timeline: StaticTimeline, block: object) -> float | None:
    """Return an upper bound on the seconds of a block during which a fault is active.

    One second is added for each fault, because an operation that starts shortly before it may
    overlap it.
    """
    total = 0.0
    for timed_fault in timeline.faults:
        if timed_fault.block is block:
            if timed_fault.start is None or timed_fault.end is None:
                return None
            total += timed_fault.end - timed_fault.start + 1
    return total

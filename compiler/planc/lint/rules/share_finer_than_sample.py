"""Lint rule that flags a percentage threshold, such as 99.99% availability, that the run has too
few operations to measure.

One of 500 operations is 0.2%. For such a run, `availability >= 99.99%` only means that no operation
fails, and 500 operations are not evidence of four nines. Send more operations, or state the actual
requirement: `availability == 100%`.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number
from planc.lint.timeline import StaticTimeline


@rule(
    "share-finer-than-sample",
    "A percentage that so few operations cannot distinguish from 100% or 0%",
    bad="""
    scenario "it stays available" {
      run registers for 5s
      expect availability >= 99.99%
    }
    """,
    good="""
    scenario "it stays available" {
      run registers for 5s
      expect availability >= 99%
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for statement, expectation in timeline.limits:
            allowed = _error_budget(expectation)
            count = _operations(timeline, expectation.measure) if allowed else None
            if allowed and count and allowed * count < 1:
                yield Finding(
                    statement.span,
                    f"one of {count:,.0f} operations is {1 / count:.2%}, so this limit allows no "
                    "failure",
                    help="run longer or faster, or require exactly 100% or 0%",
                )


def _error_budget(expectation: m.ExpectMeasure) -> float | None:
    """Return the share of operations that may fail."""
    limit, measure = number(expectation.value), expectation.measure
    if limit is None:
        return None
    if measure.name == "availability" and expectation.form in (">", ">="):
        return 1 - limit if limit < 1 else None
    if measure.name == "error rate" and expectation.form in ("<", "<="):
        return limit if limit > 0 else None
    return None


def _operations(timeline: StaticTimeline, measure: m.Measure) -> float | None:
    """Return an upper bound on the number of operations in a measure."""
    total = 0.0
    for load in timeline.loads:
        if measure.workload is not None and load.workload.key != measure.workload.key:
            continue
        if load.operations is None:
            return None
        total += load.operations * (load.mix.get(measure.of, 0.0) if measure.of else 1.0)
    return total or None

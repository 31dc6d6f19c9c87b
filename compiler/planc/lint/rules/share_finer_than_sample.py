"""Lint rule that flags a percentage threshold, such as 99.99% availability, that the run has too
few operations to measure.

One of 500 operations is 0.2%. For such a run, `availability >= 99.99%` only means that no operation
fails, and 500 operations are not evidence of four nines. Send more operations, or state the actual
requirement: `availability == 100%`.

`availability over time` counts outages longer than half a second, which is 1.7% of a 30-second run.
"""

from __future__ import annotations

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number
from planc.lint.timeline import StaticTimeline

_MIN_OUTAGE = 0.5
"""The shortest outage that counts, in seconds."""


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
        for statement, expectation, _ in timeline.expectations(m.ExpectMeasure):
            if message := _no_outage_reason(timeline, expectation):
                help = "run longer, or require 100%"
                yield Finding(statement.span, message, help=help)
            allowed = _error_budget(expectation)
            count = _operations(timeline, expectation.measure) if allowed else None
            if allowed and count and allowed * count < 1:
                yield Finding(
                    statement.span,
                    f"one of {count:,.0f} operations is {1 / count:.2%}, so this limit allows no "
                    "failure",
                    help="run longer or faster, or require exactly 100% or 0%",
                )


def _no_outage_reason(timeline: StaticTimeline, expectation: m.ExpectMeasure) -> str:
    """Return why a share of time allows no outage at all, or "" if it allows one."""
    limit, name = number(expectation.value), expectation.measure.name
    if name != "availability over time" or expectation.form not in (">", ">=") or limit is None:
        return ""
    lengths = [load.length for load in timeline.loads]
    if limit >= 1 or not lengths or None in lengths:
        return ""
    total = sum(length or 0.0 for length in lengths)
    if (1 - limit) * total >= _MIN_OUTAGE * (1 - 1e-9):
        return ""
    return (
        f"only outages of {_MIN_OUTAGE:g} s or more count, so in {total:g} s this limit allows none"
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

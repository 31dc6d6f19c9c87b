"""Lint rule for redundant expectations.

A repeated expectation checks nothing new. An expectation that another one implies, such as `p99
latency < 200ms` next to `p99 latency < 100ms`, can never be the only one that fails. Usually a
different operation or window was intended.
"""

from collections.abc import Iterator
from typing import Any

from planc import model as m
from planc.diagnostics import Related
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number, shape

_UPPER_BOUNDS, _LOWER_BOUNDS = ("<", "<="), (">", ">=")


@rule(
    "duplicate-expectation",
    "An expectation that is repeated, or that another one implies",
    bad="""
    scenario "it is quick" {
      run registers for 10s
      expect p99 latency < 100ms
      expect p99 latency < 200ms
    }
    """,
    good="""
    scenario "it is quick" {
      run registers for 10s
      expect p99 latency < 100ms
      expect p99.9 latency < 200ms
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        final = [each for each, _, _ in timeline.expectations((m.ExpectHistory, m.ExpectMeasure))]  # type: ignore[arg-type]
        last_load = max((load.block.order for load in timeline.loads), default=0)
        after = {id(each.part) for each in timeline.checks if each.order > last_load}
        seen: dict[Any, m.Expect] = {}
        for each in final:
            # A limit that is a known bug does not make a looser one redundant.
            if id(each) not in after or each.xfail:
                continue
            key = shape(each.expectation)
            if key in seen:
                yield _finding(each, seen[key], "is a duplicate")
            seen.setdefault(key, each)
        yield from _implied(list(seen.values()))


def _implied(expectations: list[m.Expect]) -> Iterator[Finding]:
    """Report each limit that the tightest limit of the same measure and direction implies."""
    limits: dict[Any, list[tuple[float, m.Expect]]] = {}
    for each in expectations:
        limit = each.expectation
        if isinstance(limit, m.ExpectMeasure) and limit.form in (*_UPPER_BOUNDS, *_LOWER_BOUNDS):
            value, sign = number(limit.value), 1 if limit.form in _UPPER_BOUNDS else -1
            if value is not None:
                limits.setdefault((shape(limit.measure), sign), []).append((sign * value, each))
    for group in limits.values():
        least, tightest = min(group, key=lambda row: row[0])
        for value, each in group:
            if value > least:
                yield _finding(each, tightest, "is implied by a tighter one")


def _finding(each: m.Expect, other: m.Expect, problem: str) -> Finding:
    return Finding(
        each.span,
        f"the expectation {problem}",
        help="remove it, or change it to check something else",
        related=(Related(other.span, "the other expectation"),),
    )

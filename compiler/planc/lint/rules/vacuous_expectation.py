"""Lint rule for expectations that cannot fail.

Some limits hold for every system: an availability of at least 0%, an error rate of at most 100%, a
count that is not negative, or a tolerance of 100%. Such a line looks like a check but checks
nothing.
"""

from __future__ import annotations

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number
from planc_vocabulary.measures import MEASURES

_SHARES = [row.name for row in MEASURES.values() if row.type == "percent"]
_NEVER_NEGATIVE = [row.name for row in MEASURES.values() if not row.signed]
_NEVER_FALL = ("increase", "rate")
"""The statistics of a counter, which are never negative."""


@rule(
    "vacuous-expectation",
    "An expectation that cannot fail",
    bad="""
    scenario "it stays available" {
      run registers for 10s
      expect availability >= 0%
    }
    """,
    good="""
    scenario "it stays available" {
      run registers for 10s
      expect availability >= 90%
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for timeline in plan.timelines:
        for statement, expectation, _ in timeline.expectations(m.ExpectMeasure):
            if why := _measure(expectation):
                yield _finding(statement, why)
        for timed_check in timeline.checks:
            condition = _condition(timed_check.part)
            if condition is not None and (why := _count(condition)):
                yield _finding(timed_check.part, why)


def _measure(expectation: m.ExpectMeasure) -> str:
    name, form = expectation.measure.name, expectation.form
    limit, tolerance = number(expectation.value), number(expectation.amount)
    if form == "within" and tolerance is not None and tolerance >= 1:
        return f"a tolerance of {tolerance:.0%} also accepts zero"
    if limit is None:
        return ""
    stat = expectation.measure.stat if name == "metric" else None
    if (name in _NEVER_NEGATIVE or stat in _NEVER_FALL) and form == ">=" and limit <= 0:
        return f"{stat or name} is never below 0"
    if name in _SHARES and form == "<=" and limit >= 1:
        return f"{name} is never above 100 %"
    return ""


def _condition(part: m.Statement) -> m.Expression | None:
    match part:
        case m.Always(condition=found) | m.Eventually(condition=found) | m.Stays(condition=found):
            return found.has if isinstance(found, m.CallOutcome) else found
        case m.Expect(expectation=m.ExpectCondition(condition=found)):
            return found.has if isinstance(found, m.CallOutcome) else found
    return None


def _count(condition: m.Expression) -> str:
    """Return why a comparison of a count is always true, or "" if it is not."""
    match condition:
        case m.Operator(op=op, operands=(m.Apply(function="count" | "len" as word), right)):
            limit = number(right)
            if limit is not None and ((op == ">=" and limit <= 0) or (op == ">" and limit < 0)):
                return f"`{word}` is never below 0"
    return ""


def _finding(part: m.Item, why: str) -> Finding:
    return Finding(
        part.span,
        f"this expectation cannot fail: {why}",
        help="use a limit that the system can violate",
    )

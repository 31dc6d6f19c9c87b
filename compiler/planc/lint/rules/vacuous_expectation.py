"""Lint rule for expectations that cannot fail.

Some limits hold for every system: an availability of at least 0%, an error rate of at most 100%, a
count that is not negative, or a tolerance of 100%. Such a line looks like a check but checks
nothing.
"""

from collections.abc import Iterator

from planc import model as m
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import number
from planc_vocabulary.measures import MEASURES

_RATIO_MEASURES = [row.name for row in MEASURES.values() if row.type == "percent"]
_NEVER_NEGATIVE = [row.name for row in MEASURES.values() if not row.signed]
_COUNTER_STATISTICS = ("increase", "rate")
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
            if reason := _vacuous_limit(expectation):
                yield _finding(statement, reason)
        for timed_check in timeline.checks:
            condition = _condition(timed_check.part)
            if condition is not None and (reason := _vacuous_count(condition)):
                yield _finding(timed_check.part, reason)


def _vacuous_limit(expectation: m.ExpectMeasure) -> str:
    name, form = expectation.measure.name, expectation.form
    limit, tolerance = number(expectation.value), number(expectation.amount)
    if form == "within" and tolerance is not None and tolerance >= 1:
        return f"a tolerance of {tolerance:.0%} also accepts zero"
    if limit is None:
        return ""
    stat = expectation.measure.stat if name == "metric" else None
    if (name in _NEVER_NEGATIVE or stat in _COUNTER_STATISTICS) and form == ">=" and limit <= 0:
        return f"{stat or name} is never below 0"
    if name in _RATIO_MEASURES and form == "<=" and limit >= 1:
        return f"{name} is never above 100 %"
    return ""


def _condition(part: m.Statement) -> m.Expression | None:
    match part:
        case (
            m.Always(condition=condition)
            | m.Eventually(condition=condition)
            | m.Stays(condition=condition)
        ):
            return condition.has if isinstance(condition, m.CallOutcome) else condition
        case m.Expect(expectation=m.ExpectCondition(condition=condition)):
            return condition.has if isinstance(condition, m.CallOutcome) else condition
    return None


def _vacuous_count(condition: m.Expression) -> str:
    """Return why a comparison of a count is always true, or "" if it is not."""
    match condition:
        case m.Operator(op=op, operands=(m.Apply(function="count" | "len" as function), right)):
            limit = number(right)
            if limit is not None and ((op == ">=" and limit <= 0) or (op == ">" and limit < 0)):
                return f"`{function}` is never below 0"
    return ""


def _finding(part: m.Item, reason: str) -> Finding:
    return Finding(
        part.span,
        f"this expectation cannot fail: {reason}",
        help="use a limit that the system can violate",
    )

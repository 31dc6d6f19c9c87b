"""Lint rule for conditions that are always true or always false.

Conditions such as `expect 1 == 1`, `expect reply == reply` and `when true` do not depend on the
system or the run. They are usually left over from an edit, or compare the wrong operands.
"""

from collections.abc import Iterator

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.lint.rule import Finding, rule
from planc.lint.rule_inputs import Subject
from planc.lint.static_values import shape

_COMPARISONS = ("==", "!=", "<", "<=", ">", ">=")


@rule(
    "constant-condition",
    "A condition that neither the system nor the run can change",
    bad="""
    scenario "one leader" {
      let leaders = count(leaders(store))
      expect leaders == leaders
    }
    """,
    good="""
    scenario "one leader" {
      let leaders = count(leaders(store))
      expect leaders == 1
    }
    """,
)
def check(plan: Subject) -> Iterator[Finding]:
    for body in plan.bodies:
        for part in m.walk(body):
            condition = _condition(part)
            message = "" if condition is None else _constant_reason(condition)
            if isinstance(part, m.ExpectLevelsOff) and constant_folding.known(part.value):
                condition, message = part.value, "a constant cannot grow"
            if condition is not None and message:
                yield Finding(
                    condition.span,
                    message,
                    help="compare a value that comes from the system or the run",
                )


def _condition(part: object) -> m.Expression | None:
    match part:
        case m.ExpectCondition(condition=condition) | m.Eventually(condition=condition):
            return condition.has if isinstance(condition, m.CallOutcome) else condition
        case (
            m.Always(condition=condition)
            | m.Never(condition=condition)
            | m.Stays(condition=condition)
        ):
            return condition.has if isinstance(condition, m.CallOutcome) else condition
        case (
            m.WaitUntil(condition=condition)
            | m.RepeatUntil(condition=condition)
            | m.When(condition=condition)
            | m.Run(until=condition)
        ):
            return condition.has if isinstance(condition, m.CallOutcome) else condition
    return None


def _constant_reason(condition: m.Expression) -> str:
    if constant_folding.known(condition):
        return f"the condition is always {str(constant_folding.value_of(condition)).lower()}"
    if isinstance(condition, m.Operator) and condition.op in _COMPARISONS:
        left, right = map(shape, condition.operands)
        if left == right:
            return "both sides are the same"
    return ""

"""The search for an `all` or `any` that has decided a condition without seeing any item.

Its value is Python's, but a check that rests on it could not have failed. It is treated like a
loop that never runs its body. A filter that matches nothing has seen its items, so it counts.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.compound_expr import Both, Call, IfElse, Negate, OrElse
from planc_runtime.plan.expressions.expr import Binary, NamedValue, Var, subexpressions, value_of
from planc_runtime.plan.expressions.truth import QUANTIFIERS, is_true
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import FilteredOut
from planc_runtime.plan.values.scope import Scope
lazy from planc_runtime.plan.expressions.comprehensions import ForEachItem


@dataclass(frozen=True, eq=False, slots=True)
class QuantifiedValue(NamedValue):
    """The name of a condition with `all` or `any`."""

    vacuous_part: str = field(kw_only=True)


def has_quantifier(condition: Any) -> bool:
    parts = subexpressions(condition)
    return any(_is_quantifier(each) or isinstance(each, QuantifiedValue) for each in parts)


def vacuous_part(condition: Any, scope: Scope) -> str:
    """Return the text of the `all` or `any` without items on which a value rests, or ""."""
    try:
        return _vacuous_part(condition, scope)
    except Missing:
        return ""  # A part without a value has decided nothing.


def checked_nothing(part: str) -> str:
    """Return the reason why a check with this `vacuous_part` is inconclusive."""
    return (
        f"`{part}` checked nothing, because its list was empty; make the scenario produce "
        "the items, or begin the check with `count(LIST) == 0 or` if the list may be empty"
    )


def sees_items(condition: Any, scope: Scope) -> bool:
    """Return whether some `all` or `any` of a condition has items, even if it decides nothing."""
    for part in filter(_is_quantifier, subexpressions(condition)):
        try:
            is_call = isinstance(condition, CallCondition)
            if not _is_empty(part, condition.response_scope(scope) if is_call else scope):
                return True
        except Missing:
            continue
    return False


def _vacuous_part(condition: Any, scope: Scope) -> str:
    match condition:
        case QuantifiedValue():
            return condition.vacuous_part
        case Var(name=name):
            return vacuous_part(scope.names.get(name), scope)
        case Negate(inner=inner) | NamedValue(known=inner):
            return vacuous_part(inner, scope)
        case Both():
            return _of_sides((condition.left, condition.right), condition.deciding, scope)
        case OrElse():
            return _of_sides((condition.inner, condition.default), True, scope)
        case Binary(symbol="==" | "!="):
            return vacuous_part(condition.left, scope) or vacuous_part(condition.right, scope)
        case IfElse() if has_quantifier(condition):
            is_first = is_true(condition.condition, scope)
            return vacuous_part(condition.then if is_first else condition.otherwise, scope)
        case CallCondition():
            return vacuous_part(condition.has, condition.response_scope(scope))
        case Call() if _is_quantifier(condition):
            return _of_quantifier(condition, scope)
    return ""


def _of_sides(sides: Sequence[Any], deciding: bool, scope: Scope) -> str:
    """One side that decides an `and` or an `or` is enough. Otherwise, both are needed."""
    parts = [vacuous_part(each, scope) for each in sides]
    if not any(parts):
        return ""
    pairs = zip(sides, parts, strict=True)
    of_deciding = [part for side, part in pairs if _has_value(side, deciding, scope)]
    return _unless_one_counts(iter(of_deciding)) if of_deciding else next(filter(None, parts))


def _of_quantifier(quantifier: Call, scope: Scope) -> str:
    if _is_empty(quantifier, scope):
        return quantifier.describe()
    (items,) = quantifier.arguments
    if not isinstance(items, ForEachItem) or not has_quantifier(items.condition):
        return ""
    # As in nested loops, the inner list may be empty for some of the outer items.
    result = quantifier.value(scope)
    return _unless_one_counts(
        vacuous_part(condition, own)
        for condition, own in items.conditions(scope)
        if _has_value(condition, result, own)
    )


def _unless_one_counts(parts: Iterator[str]) -> str:
    first = next(parts, "")
    return first if first and all(parts) else ""


def _has_value(condition: Any, wanted: bool, scope: Scope) -> bool:
    try:
        return is_true(condition, scope) is wanted
    except Missing:
        return False


def _is_quantifier(part: Any) -> bool:
    return isinstance(part, Call) and part.name in QUANTIFIERS


def _is_empty(quantifier: Any, scope: Scope) -> bool:
    (argument,) = quantifier.arguments
    if isinstance(argument, ForEachItem):
        return not argument.sees_items(scope)
    items = value_of(argument, scope)
    return not items and not isinstance(items, FilteredOut)

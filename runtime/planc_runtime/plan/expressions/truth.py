"""The rule for which values count as true, as false, or as no condition at all."""

from collections.abc import Mapping, Set
from typing import Any

from planc_runtime.plan.expressions.expr import NamedValue, describe, value_of
from planc_runtime.plan.expressions.type_errors import origin_of_item, source_of, type_error
from planc_runtime.plan.values.comparisons import with_type
from planc_runtime.plan.values.evaluation_errors import Missing, NodeDown, Undecided, WrongType
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.responses import NoValue
from planc_runtime.plan.values.scope import Scope

QUANTIFIERS = ("all", "any")
LIST_CONDITIONS = (*QUANTIFIERS, "same")
"""The functions that turn a list into a condition."""


class Truths(Each):
    """A list that is known to hold only true and false."""


def is_true(condition: Any, scope: Scope) -> bool:
    """Evaluate a condition. Raises Missing, or a type error if its value is no condition."""
    value = value_of(condition, scope)
    if isinstance(value, bool) or not scope.strict_types:
        return bool(value)
    return _truth(value, condition, scope)


def either_is(deciding: bool, left: Any, right: Any, scope: Scope) -> bool:
    """Return whether one of two conditions has the value that decides an `and` or an `or`.

    A node that is down on the left must not hide a violation on the right.
    """
    try:
        if is_true(left, scope) is deciding:
            return True
    except Undecided:
        if is_true(right, scope) is deciding:
            return True
        raise
    except NodeDown as down:
        if scope.omits_down_nodes:
            raise
        try:
            if is_true(right, scope) is deciding:
                return True
        except NodeDown as other:
            raise NodeDown(down.message, nodes=(*down.nodes, *other.nodes)) from None
        except Missing:
            pass  # The left side may be what guards the right one.
        raise
    return is_true(right, scope) is deciding


def require_no_conditions(argument: Any, values: Any, scope: Scope) -> None:
    """Refuse `count` of conditions, which reads as the number of the true ones."""
    is_checked = scope.strict_types and isinstance(values, list) and values
    if is_checked and all(type(each) is bool for each in values):
        raise WrongType(
            f"`count` would count the false items of `{describe(argument)}` too; "
            "write `sum` for the true ones, or `len` for all"
        )


def checked_list(function: str, argument: Any, value: Any, scope: Scope) -> Any:
    """Return the argument for one of `LIST_CONDITIONS` in a claim. Raises WrongType."""
    # Python would go through the characters, or through the names of the fields.
    if isinstance(value, str | bytes | Mapping):
        message = f"`{function}` needs a list, but `{describe(argument)}` is {with_type(value)}"
        raise type_error(message, scope, (argument, value))
    if function not in QUANTIFIERS or not isinstance(value, list | tuple | NodeSet):
        return value
    if isinstance(value, Truths):
        return value
    items = value.one_by_one() if isinstance(value, NodeSet) else value
    source = origin_of_item(source_of(argument, scope))
    each = NamedValue(None, f"an item of {describe(argument)}", source=source)
    return [_truth(item, each, scope) for item in items]


def _truth(value: Any, condition: Any, scope: Scope) -> bool:
    match value:
        case bool() | None | NoValue():
            return bool(value)
        case Each() if len(value) == 1 and not value.left_out:
            return _truth(value[0], condition, scope)
        case list() | tuple() | Set() | Range() | NodeSet(single=False):
            advice = "write `all(...)`, `any(...)` or `count(...) > 0`"
        case _:
            advice = "compare it with the value that you expect, or with `none`"
    message = f"`{describe(condition)}` is {with_type(value)}, which is no condition; {advice}"
    raise type_error(message, scope, (condition, value))

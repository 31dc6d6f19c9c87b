"""The rule for which values count as true, as false, or as no condition at all."""

from collections.abc import Mapping, Set
from typing import Any

from planc_runtime.plan.expressions.expr import describe, value_of
from planc_runtime.plan.values.comparisons import type_name, with_type
from planc_runtime.plan.values.evaluation_errors import Missing, NodeDown, Undecided, WrongType
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import Scope

QUANTIFIERS = ("all", "any")
LIST_CONDITIONS = (*QUANTIFIERS, "same")
"""The functions that turn a list into a condition."""


class Truths(Each):
    """A list that is known to hold only true and false."""


def is_true(condition: Any, scope: Scope) -> bool:
    """Evaluate a condition. Raises Missing, or WrongType if its value is no condition."""
    value = value_of(condition, scope)
    if isinstance(value, bool) or not scope.strict_types:
        return bool(value)
    return _truth(value, f"`{describe(condition)}`", scope)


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


def require_each_node(
    function: str, result: bool, argument: Any, values: Any, scope: Scope
) -> None:
    """Raise NodeDown if the result of one of `LIST_CONDITIONS` depends on a node that is down."""
    if not isinstance(values, Each) or not values.left_out or scope.omits_down_nodes:
        return
    is_decided = result if function == "any" else not result
    if not is_decided:
        raise NodeDown(
            f"{describe_left_out(argument, values)}; write `running(...)` for the other nodes",
            nodes=values.left_out,
        )


def describe_left_out(expression: Any, values: Each) -> str:
    verb = "is" if len(values.left_out) == 1 else "are"
    return f"{describe(expression)} lacks {', '.join(values.left_out)}, which {verb} down"


def checked_list(function: str, argument: Any, value: Any, scope: Scope) -> Any:
    """Return the argument for one of `LIST_CONDITIONS` in a claim. Raises WrongType."""
    # Python would go through the characters, or through the names of the fields.
    if isinstance(value, str | bytes | Mapping):
        raise WrongType(
            f"`{function}` needs a list, but `{describe(argument)}` is {with_type(value)}"
        )
    if function not in QUANTIFIERS or not isinstance(value, list | tuple | NodeSet):
        return value
    if isinstance(value, Truths):
        return value
    subject = f"an item of `{describe(argument)}`"
    items = value.one_by_one() if isinstance(value, NodeSet) else value
    return [_truth(item, subject, scope) for item in items]


def _truth(value: Any, subject: str, scope: Scope) -> bool:
    match value:
        case bool() | None:
            return bool(value)
        case Each() if len(value) == 1 and not value.left_out:
            return _truth(value[0], subject, scope)
        case list() | tuple() | Set() | Range() | NodeSet(single=False):
            raise WrongType(
                f"{subject} is {with_type(value)}, which is no condition; "
                "write `all(...)`, `any(...)` or `count(...) > 0`"
            )
    scope.warn(
        f"{subject} is used as a condition, but it is {type_name(value)}, which counts as true "
        "unless it is empty or 0; compare it with the value that you expect"
    )
    return bool(value)

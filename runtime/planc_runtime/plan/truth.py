"""The rule for which values count as true, as false, or as no condition at all."""

from __future__ import annotations

from collections.abc import Mapping, Set
from typing import Any

from planc_runtime.plan.comparisons import Range, type_name, with_type
from planc_runtime.plan.expr import describe, value_of
from planc_runtime.plan.nodeset import Each, NodeSet
from planc_runtime.plan.scope import Incomparable, Scope

QUANTIFIERS = ("all", "any")
LIST_CONDITIONS = (*QUANTIFIERS, "same")
"""The functions that turn a list into a condition."""


def is_true(condition: Any, scope: Scope) -> bool:
    """Evaluate a condition. Raises Missing, or Incomparable if its value is no condition."""
    value = value_of(condition, scope)
    if isinstance(value, bool) or not scope.strict_types:
        return bool(value)
    return _truth(value, f"`{describe(condition)}`", scope)


def checked_list(function: str, argument: Any, value: Any, scope: Scope) -> Any:
    """Return the argument for one of `LIST_CONDITIONS` in a claim. Raises Incomparable."""
    # Python would go through the characters, or through the names of the fields.
    if isinstance(value, str | bytes | Mapping):
        raise Incomparable(
            f"`{function}` needs a list, but `{describe(argument)}` is {with_type(value)}"
        )
    if function not in QUANTIFIERS or not isinstance(value, list | tuple | NodeSet):
        return value
    subject = f"an item of `{describe(argument)}`"
    items = value.one_by_one() if isinstance(value, NodeSet) else value
    return [_truth(item, subject, scope) for item in items]


def _truth(value: Any, subject: str, scope: Scope) -> bool:
    match value:
        case bool() | None:
            return bool(value)
        case Each() if len(value) == 1:
            return _truth(value[0], subject, scope)
        case list() | tuple() | Set() | Range() | NodeSet(single=False):
            raise Incomparable(
                f"{subject} is {with_type(value)}, which is no condition; "
                "write `all(...)`, `any(...)` or `count(...) > 0`"
            )
    scope.warn(
        f"{subject} is used as a condition, but it is {type_name(value)}, which counts as true "
        "unless it is empty or 0; compare it with the value that you expect"
    )
    return bool(value)

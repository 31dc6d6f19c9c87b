"""The rule that decides whether a value of the wrong type is the plan's mistake or the system's.

It is the system's if the system has chosen that type. Each form of expression registers its own
rule with `source_of` and `is_shaped`. A form without one has a type that the plan chooses, so a
doubt makes a check inconclusive, and never fails it.
"""

from collections.abc import Iterable, Mapping
from enum import IntEnum, auto
from functools import singledispatch
from typing import Any

from planc_runtime.plan.values.comparisons import type_name
from planc_runtime.plan.values.evaluation_errors import Incomparable, WrongData, WrongType
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_sets import ValueSet

BODIES = frozenset({"json", "value", "reply", "rows", "message", "messages", "error_details"})
"""The fields of an exchange whose types the system chooses."""
OF_EXCHANGES = frozenset(
    {"code", "status", "headers", "text", "latency", "outcome", "error"}
    | {"exit", "output", "errors", "changed"}
)


class Source(IntEnum):
    """Who has chosen the type of a value. A list has the highest source among its items."""

    PLAN = auto()
    """The plan or planc, as for a literal, a count or an HTTP status."""
    EXCHANGE = auto()
    """It is planc's record of a request or a response, in which only the body is the system's."""
    RESULT = auto()
    """It is the result of a call: the system's value, with the fields of an exchange."""
    SYSTEM = auto()


@singledispatch
def source_of(part: Any, scope: Scope) -> Source:
    """Return who has chosen the type of a value, or of its items."""
    return Source.PLAN


@singledispatch
def is_shaped(part: Any) -> bool | None:
    """Return whether the plan has built a list or a record, so that only its items are sent.

    None leaves it to the value.
    """
    return None


def highest_source(parts: Iterable[Any], scope: Scope) -> Source:
    return max((source_of(each, scope) for each in parts), default=Source.PLAN)


def source_of_parts(part: Any, scope: Scope) -> Source:
    return highest_source(part.parts(), scope)


def register_containers(*forms: type) -> None:
    """Register the forms that build a list or a record from their parts."""
    for form in forms:
        source_of.register(form, source_of_parts)
        is_shaped.register(form, lambda _: True)


def type_error(message: str, scope: Scope, *operands: tuple[Any, Any]) -> Incomparable:
    """Return the error for some operands, each of which is an expression and its value."""
    are_alike = len(operands) > 1 and len({type_name(value) for _, value in operands}) == 1
    is_sent = any(
        source_of(each, scope) >= Source.RESULT and (are_alike or not _is_built(each, value))
        for each, value in operands
    )
    return (WrongData if is_sent else WrongType)(message)


def comparison_error(
    message: str, scope: Scope, left: tuple[Any, Any], right: tuple[Any, Any]
) -> Incomparable:
    """Like `type_error` for `==` and `<`. No system can send a range, a set or a node."""
    if any(type(value) in (Range, NodeSet, ValueSet) for _, value in (left, right)):
        return WrongType(message)
    return type_error(message, scope, left, right)


def _is_built(expression: Any, value: Any) -> bool:
    shaped = is_shaped(expression)
    return isinstance(value, Each) if shaped is None else shaped


def origin_of(expression: Any, value: Any, scope: Scope) -> dict[str, Any]:
    """Return the fields with which a `NamedValue` of an expression gets the same type errors."""
    is_built = isinstance(value, list | Mapping) and _is_built(expression, value)
    return {"source": source_of(expression, scope), "is_shaped": is_built}

"""The rule that decides whether a value of the wrong type is the plan's mistake or the system's.

It is the system's if the system has chosen that type. A form that is not listed here has a type
that the plan chooses, so a doubt makes a check inconclusive, and never fails it.
"""

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from planc_runtime.plan.declarations.entities import Mock
from planc_runtime.plan.expressions import compound_expr as compound
from planc_runtime.plan.expressions.comprehensions import Comprehension, Item, Unpacked, with_source
from planc_runtime.plan.expressions.expr import (
    Binary,
    CallResult,
    Expr,
    Field,
    NamedValue,
    Var,
    held_of,
)
from planc_runtime.plan.functions.builtin_functions import SortedBy, StatusOf
from planc_runtime.plan.statements.expectations import RequestsOf
from planc_runtime.plan.values.comparisons import type_name
from planc_runtime.plan.values.evaluation_errors import Incomparable, Missing, WrongData, WrongType
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.sources import Source
from planc_runtime.plan.values.value_sets import ValueSet

_BODIES = frozenset({"json", "value", "reply", "rows", "message", "messages", "error_details"})
"""The fields of an exchange whose types the system chooses."""
_OF_EXCHANGES = frozenset(
    {"code", "status", "headers", "text", "latency", "outcome", "error"}
    | {"exit", "output", "errors", "changed"}
)
_SELECTING = frozenset({"first", "last", "min", "max", ".get"})
_REARRANGING = frozenset(
    {"sorted", "reversed", "slice", "distinct", "list", "dict", "zip", "enumerate", "without"}
    | {"set", "merged", "replaced", ".values", ".items"}
)
_CONTAINERS = (compound.Items, compound.Record, compound.ComputedRecord, Comprehension, SortedBy)


def type_error(message: str, scope: Scope, *operands: tuple[Any, Any]) -> Incomparable:
    """Return the error for some operands, each of which is an expression and its value."""
    are_alike = len(operands) > 1 and len({type_name(value) for _, value in operands}) == 1
    is_sent = any(
        source_of(each, scope) >= Source.RESULT and (are_alike or not _is_shaped(each, value))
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


def _is_shaped(expression: Any, value: Any) -> bool:
    """Return whether the plan has built a list or a record, so that only its items are sent."""
    if isinstance(expression, compound.Call):
        return expression.name in _REARRANGING
    if isinstance(expression, NamedValue) and expression.is_shaped:
        return True
    return isinstance(expression, _CONTAINERS) or isinstance(value, Each)


def origin_of(expression: Any, value: Any, scope: Scope) -> dict[str, Any]:
    """Return the fields with which a `NamedValue` of an expression gets the same type errors."""
    is_shaped = isinstance(value, list | Mapping) and _is_shaped(expression, value)
    return {"source": source_of(expression, scope), "is_shaped": is_shaped}


def source_of(part: Any, scope: Scope) -> Source:
    """Return who has chosen the type of a value, or of its items."""
    match part:
        case CallResult():
            return Source.RESULT
        case NamedValue():
            return max(part.source, source_of(part.known, scope))
        case Var(name=name):
            return Source.SYSTEM if name in _BODIES else Source.PLAN
        case Item():
            return part.source(scope)
        case StatusOf():
            return Source.SYSTEM
        case RequestsOf() | Field(owner=Mock(), key=str("requests")):
            return Source.EXCHANGE
        case Field():
            return _of_field(part, scope)
        case Comprehension():
            for loop in part.loops:
                scope = with_source(scope, loop, source_of(loop.values, scope))
            return source_of(part.item, scope)
        case compound.Call(name="json", arguments=(Expr(),)):
            return Source.SYSTEM
        case compound.Call() if part.name in _SELECTING | _REARRANGING:
            return _highest(part.parts(), scope)
        case compound.IfElse():
            return _highest((part.then, part.otherwise), scope)
        case Unpacked() | compound.OrNone() | Binary(symbol="+"):
            return _highest(part.parts(), scope)
    return _highest(part.parts(), scope) if isinstance(part, _CONTAINERS) else Source.PLAN


def _highest(parts: Any, scope: Scope) -> Source:
    return max((source_of(each, scope) for each in parts), default=Source.PLAN)


def _of_field(part: Field, scope: Scope) -> Source:
    source, key = source_of(part.owner, scope), part.key
    if source is Source.SYSTEM or not isinstance(key, str):
        return source
    if source is Source.EXCHANGE:
        return Source.SYSTEM if key in _BODIES else Source.PLAN
    if source is Source.RESULT and key not in _OF_EXCHANGES:
        return Source.SYSTEM
    if source is Source.RESULT or key == "status":
        with suppress(Missing):
            owner = held_of(part.owner, scope)
            returned = owner.known if isinstance(owner, CallResult) else None
            is_returned = isinstance(returned, Mapping) and key in returned
            if isinstance(owner, NodeSet) or is_returned:
                return Source.SYSTEM
    return Source.PLAN

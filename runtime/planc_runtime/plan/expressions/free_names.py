"""Analysis of which names an expression reads, so that callers can skip preparing the others."""

from collections.abc import Iterable, Mapping
from typing import Any

from planc_runtime.plan.expressions.compound_expr import (
    Both,
    Call,
    ComputedRecord,
    Either,
    IfElse,
    Items,
    Negate,
    OrElse,
    OrNone,
    Record,
    Text,
)
from planc_runtime.plan.expressions.expr import Binary, Expr, Field, NamedValue, Var

_OPERATORS = (Binary, Both, Either, Field, IfElse, Negate, OrElse, OrNone, Text)


def free_names(thing: Any, *, calls: bool = True) -> frozenset[str] | None:
    """Return the names that a value reads, or None if it may read anything else from its scope.

    Without `calls`, a function call also gives None, because its result may vary.
    """
    parts: Iterable[Any]
    # Dispatch on the exact type, because a subclass may have different semantics.
    kind = type(thing)
    if kind is Var:
        return frozenset({thing.name})
    if kind in _OPERATORS:
        parts = thing.parts()
    elif kind is NamedValue:
        parts = (thing.known,)
    elif kind in (Record, ComputedRecord):
        parts = (thing.fields,)
    elif kind is Items:
        parts = thing.members
    elif kind is Call and calls and not thing.wants_scope:
        parts = thing.arguments
    elif isinstance(thing, Expr):
        return None
    elif isinstance(thing, Mapping):
        parts = thing.items()
    else:
        parts = thing if isinstance(thing, list | tuple) else ()
    names: set[str] = set()
    for part in parts:
        if (found := free_names(part, calls=calls)) is None:
            return None
        names |= found
    return frozenset(names)

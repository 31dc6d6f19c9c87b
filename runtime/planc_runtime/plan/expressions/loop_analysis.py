"""Analysis of a comprehension, to find the work that its rounds need not repeat.

It knows a fixed list of expression types. It assumes that any other type has a new value each
time, as a random choice or a request does.
"""

from collections.abc import Iterable, Iterator
from typing import Any

from planc_runtime.plan.declarations.entities import Cluster, Mock
from planc_runtime.plan.expressions import compound_expr as compound
from planc_runtime.plan.expressions import node_targets as targets
from planc_runtime.plan.expressions.comprehensions import (
    Comprehension,
    ForEachItem,
    Item,
    Loop,
    Unpacked,
)
from planc_runtime.plan.expressions.expr import (
    Binary,
    Expr,
    Field,
    NamedValue,
    Var,
    only_expressions,
)
from planc_runtime.plan.functions.builtin_functions import SortedBy, StatusOf
from planc_runtime.plan.statements.expectations import RequestsOf
from planc_runtime.plan.values.list_index import Path

_OF_PARTS = (
    Binary, Field, NamedValue, SortedBy, Comprehension, ForEachItem, Item, Unpacked,
    compound.Between, compound.Both, compound.Call, compound.Chain, compound.ComputedRecord,
    compound.IfElse, compound.Items, compound.Negate, compound.OrNone, compound.Record,
    compound.Text,
)  # fmt: skip
"""The types whose value follows from the values of their parts."""
_OF_MOMENT = (
    *_OF_PARTS, Var, Cluster, Mock, RequestsOf, targets.AsNodes, targets.FilteredNodes,
    targets.InRole, targets.NamedNode, targets.NodeGroup, targets.OneNode, targets.Remainder,
)  # fmt: skip
"""The types whose value stays the same while no time passes."""


def _is_one_of(part: Expr, types: tuple[type, ...]) -> bool:
    return isinstance(part, types) and not getattr(part, "wants_scope", False)


def follows_from_parts(part: Expr) -> bool:
    """Return whether an expression reads nothing but its parts."""
    return _is_one_of(part, _OF_PARTS)


def _parts_with_names(part: Expr) -> Iterator[tuple[Expr, frozenset[str]]]:
    """Yield each direct part, with the names that the expression defines for it."""
    if not isinstance(part, Comprehension):
        yield from ((each, frozenset()) for each in part.parts())
        return
    names = frozenset[str]()
    for loop in part.loops:
        yield from ((each, names) for each in only_expressions(loop.values))
        names |= {loop.name}
        yield from ((each, names) for each in only_expressions(*loop.conditions))
    yield from ((each, names) for each in only_expressions(part.key, part.item))


def _varies_with(part: Any, names: frozenset[str]) -> bool:
    """Return whether a part may have another value when the items with these names change."""
    if not isinstance(part, Expr):
        return False
    if isinstance(part, Item):
        return part.name in names
    inner = _parts_with_names(part)
    return not _is_one_of(part, _OF_MOMENT) or any(_varies_with(e, names - own) for e, own in inner)


def invariants(whole: Expr, names: frozenset[str] = frozenset()) -> Iterator[Expr]:
    """Yield the largest parts that have one value in all rounds, as `b.id` in `x in b.id`."""
    for part, own in _parts_with_names(whole):
        if not _varies_with(part, names | own):
            yield part
        elif _is_one_of(part, _OF_MOMENT):
            yield from invariants(part, names | own)


def selecting_equality(loop: Loop, condition: Any) -> tuple[Path, Any] | None:
    """Return the path and the other side of a condition that starts as `item.path == other`."""
    while type(condition) is compound.Both:
        condition = condition.left
    if not isinstance(condition, Binary) or condition.symbol != "==":
        return None
    for side, other in ((condition.left, condition.right), (condition.right, condition.left)):
        owner, path = _split_fields(side)
        is_own = isinstance(owner, Item) and owner.name == loop.name
        if is_own and not _varies_with(other, frozenset({loop.name})):
            return path, other
    return None


def _split_fields(value: Any) -> tuple[Any, Path]:
    """Return `item` and the two names for `item.a.b`."""
    path: Path = ()
    while isinstance(value, Field) and type(value) is not StatusOf and isinstance(value.key, str):
        path = (value.key, *path)
        value = value.owner
    return value, path


def named_inputs(whole: Comprehension) -> list[Any] | None:
    """Return what the names hold that the rounds read beside the items of the first loop.

    Return None if they may read anything else, such as the state of a node.
    """
    inputs: list[Any] = []
    return (
        inputs if _add_inputs((e for e, own in _parts_with_names(whole) if own), inputs) else None
    )


def _add_inputs(parts: Iterable[Expr], inputs: list[Any]) -> bool:
    for part in parts:
        if isinstance(part, NamedValue):
            inputs.append(part.known)
        if not (_is_one_of(part, _OF_PARTS) and _add_inputs(part.parts(), inputs)):
            return False
    return True

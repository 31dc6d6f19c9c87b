"""Conditions on each item of a list, such as `all(found.name == "red")`.

The first list that the condition names stands for each of its items in turn.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, fields, is_dataclass, replace
from itertools import islice
from typing import Any

from planc_runtime.plan.comparisons import with_type
from planc_runtime.plan.compound_expr import Both, Call, IfElse, Items, Negate, OrNone, Text
from planc_runtime.plan.expr import AsyncExpr, Binary, Expr, Field, NamedValue, Var
from planc_runtime.plan.nodeset import Each, NodeSet
from planc_runtime.plan.scope import Missing, NodeDown, Scope, WrongType
from planc_runtime.plan.truth import is_true
from planc_runtime.plan.value_formatting import show

_FUNCTIONS: Mapping[str, Callable[[Any], Any]] = {"all": all, "any": any, "count": sum}
_OPERATORS = (Binary, Both, Negate, OrNone, IfElse, Text)
_SHOWN_ITEMS = 3


@dataclass(frozen=True, eq=False, slots=True)
class ForEachItem(Expr):
    """The list of a condition's results, one for each item."""

    condition: Expr

    def value(self, scope: Scope) -> Each:
        subject, items = self._subject(scope)
        condition = _with_name_for(subject, self.condition)
        results, down = [], list(items.left_out if isinstance(items, Each) else ())
        for item in items:
            try:
                results.append(is_true(condition, _scope_with(subject, item, scope)))
            except NodeDown as missing:
                down += missing.nodes
            except Missing:
                # No status is due from an unused spare or a completed job.
                if not isinstance(item, NodeSet) or item.field("running"):
                    raise
        if items and not results:
            raise NodeDown(f"no node of {subject.describe()} is running", nodes=down)
        return Each(results, tuple(down))

    def describe(self) -> str:
        return self.condition.describe()

    def parts(self) -> Iterable[Expr]:
        return (self.condition,)

    def examples(self, scope: Scope, *, holding: bool) -> Iterator[str]:
        """Yield the values of the items for which the condition has a result."""
        from planc_runtime.plan.value_diff import evidence_lines

        subject, items = self._subject(scope)
        condition = _with_name_for(subject, self.condition)
        for index, item in enumerate(items):
            own = _scope_with(subject, item, scope)
            try:
                if is_true(condition, own) is not holding:
                    continue
            except Missing:
                continue
            label = show(item) if isinstance(item, NodeSet) else f"item {index}"
            yield f"for {label}, {', '.join(evidence_lines(condition, own))}"

    def _subject(self, scope: Scope) -> tuple[Expr, Sequence[Any]]:
        """Return the first list of the condition, and its items."""
        seen: list[str] = []
        for candidate in _candidates(self.condition, scope):
            try:
                value = candidate.value(scope)
            except Missing:
                if not isinstance(candidate, Call):
                    raise
                continue  # It may be defined only for one item, as `int(rows.id)` is.
            if (items := _items_of(value)) is not None:
                return candidate, items
            seen.append(f"`{candidate.describe()}` is {with_type(value)}")
        raise WrongType("; ".join([f"`{self.describe()}` names no list", *seen[-2:]]))


def _candidates(part: Expr, scope: Scope) -> Iterator[Expr]:
    """Yield the parts of a condition that may be its list, in the order of preference."""
    match part:
        case Field():
            found = _list_in_path(part, scope)
            yield part if found is None else found
        case NamedValue() | Var() | AsyncExpr():
            yield part
        case Items():
            pass
        case Binary(symbol="contains"):
            # In `allowed contains rows.id`, the items are those of `rows`.
            for side in reversed(list(part.parts())):
                yield from _candidates(side, scope)
        case _:
            if not isinstance(part, _OPERATORS):
                yield part
            for inner in part.parts():
                yield from _candidates(inner, scope)


def _list_in_path(field: Field, scope: Scope) -> Expr | None:
    """Return the shortest start of a path that is a list, and whose items have the next field."""
    owner = field.owner
    if isinstance(owner, Field) and (shorter := _list_in_path(owner, scope)) is not None:
        return shorter
    if not isinstance(field.key, str):
        return None
    try:
        items = _items_of(owner.value(scope))
    except Missing:
        return None  # A call that has failed has no value, but it has `json`.
    if items is None:
        return None
    try:
        field.value(scope)
    except Missing:
        return owner  # An item lacks the field, which the condition may allow with `or none`.
    # In `r.value.id`, the field `value` belongs to the result of the call, and not to its items.
    return owner if all(_has_field(each, field.key) for each in items) else None


def _has_field(item: Any, name: str) -> bool:
    return isinstance(item, NodeSet | list) or (isinstance(item, Mapping) and name in item)


def _items_of(value: Any) -> Sequence[Any] | None:
    if isinstance(value, NodeSet) and not value.single:
        return value.one_by_one()
    return value if isinstance(value, list | tuple) else None


def _with_name_for(subject: Expr, part: Any) -> Any:
    """Return an expression in which a name replaces each occurrence of the list."""
    if type(part) is tuple:
        return tuple(_with_name_for(subject, each) for each in part)
    if isinstance(part, dict):
        return {name: _with_name_for(subject, each) for name, each in part.items()}
    if not isinstance(part, Expr):
        return part
    if type(part) is type(subject) and part.describe() == subject.describe():
        return Var(subject.describe())
    # What was fetched from the system is found again by its identity.
    if isinstance(part, NamedValue | AsyncExpr) or not is_dataclass(part):
        return part
    inner = {each.name: _with_name_for(subject, getattr(part, each.name)) for each in fields(part)}
    return replace(part, **inner)


def _scope_with(subject: Expr, item: Any, scope: Scope) -> Scope:
    return replace(scope, names={**scope.names, subject.describe(): item})


class ItemTest(Call):
    """`all`, `any` or `count` of a condition."""

    __slots__ = ()

    def witness(self, scope: Scope) -> Iterator[str]:
        (each,) = self.arguments
        try:
            result, results = self.value(scope), each.value(scope)
        except Missing:
            yield from Expr.witness(self, scope)
            return
        counts = f"it holds for {sum(results):,} of {len(results):,} items"
        yield f"{self.describe()} was {show(result)}: {counts}"
        is_holding = self.name != "all" and any(results)
        yield from islice(each.examples(scope, holding=is_holding), _SHOWN_ITEMS)


def of_items(function: str, condition: Expr) -> Expr:
    """Build `all`, `any` or `count` of a condition on each item of a list."""
    return ItemTest(function, _FUNCTIONS[function], (ForEachItem(condition),))

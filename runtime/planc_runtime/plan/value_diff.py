"""Descriptions of the first difference between two compared values.

Evidence truncates long values, which would otherwise hide a difference near the end.
"""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import zip_longest
from typing import Any

from planc_runtime.plan.compound_expr import Both, Call, Negate
from planc_runtime.plan.expr import Binary, Expr, Field, Var, describe, value_of
from planc_runtime.plan.nodeset import Each, NodeSet
from planc_runtime.plan.scope import Missing, Scope
from planc_runtime.plan.value_formatting import show
from planc_vocabulary.phrases import first_few

_SHORT = 60
"""Length in characters up to which a value is shown whole instead of as a difference."""
_MAX_LISTED = 5
"""Maximum number of listed elements that only one side has."""
_CONTEXT_CHARS = 10
"""Number of characters of a string that are shown before its first difference."""
_ABSENT = object()


def evidence_lines(condition: Expr, scope: Scope) -> Iterator[str]:
    """Yield the values of a condition's operands. For long values, yield only their difference."""
    if isinstance(condition, Both | Negate):
        for part in condition.parts():
            yield from evidence_lines(part, scope)
        return
    lines, summary = list(condition.witness(scope)), None
    if any(len(line) > _SHORT for line in lines):
        with contextlib.suppress(Missing):
            match condition:
                case Binary(symbol="==" | "!="):
                    summary = _diff_operands(condition, scope)
                case Call(name="same", arguments=(listed,)):
                    summary = _diff_list(listed, scope)
    yield from [summary] if summary else lines


def _diff_operands(compared: Binary, scope: Scope) -> str | None:
    left, right = value_of(compared.left, scope), value_of(compared.right, scope)
    if not _same_shape(left, right) or not _any_long(left, right):
        return None
    one, other = _name(compared.left, "(left side)"), _name(compared.right, "(right side)")
    if left == right:
        return f"{one} and {other} were both {show(left)}"
    return _difference(one, left, other, right)


def _diff_list(listed: Any, scope: Scope) -> str | None:
    values = value_of(listed, scope)
    if not isinstance(values, list | tuple) or not _any_long(values):
        return None
    outlier = next((at for at, value in enumerate(values) if value != values[0]), None)
    if outlier is None:
        return None
    names = _names_in(listed, values, scope)
    where = _difference(names[0], values[0], names[outlier], values[outlier])
    return f"same({describe(listed)}) was false: {where}"


def _names_in(listed: Any, values: Sequence[Any], scope: Scope) -> list[str]:
    """Return a name for each value of a list, such as `n2.status.log` for a node's value."""
    root = listed
    while isinstance(root, Field):
        root = root.owner
    nodes = value_of(root, scope) if isinstance(values, Each) else None
    if isinstance(nodes, NodeSet) and len(nodes) == len(values):
        return [_of_node(listed, name).describe() for name in nodes.display_names]
    list_name = _name(listed, "(the list)")
    return [f"{list_name}[{at}]" for at in range(len(values))]


def _of_node(path: Expr, name: str) -> Expr:
    """Rewrite a field path on a node set into the same path on one node."""
    return replace(path, owner=_of_node(path.owner, name)) if isinstance(path, Field) else Var(name)


def _name(side: Any, otherwise: str) -> str:
    """Return the plan's name for a value, or `otherwise` if the value is a literal."""
    description = describe(side)
    return otherwise if description.startswith(("[", "{", '"')) else description


def _any_long(*values: Any) -> bool:
    return any(len(show(value)) > _SHORT for value in values)


def _same_shape(left: Any, right: Any) -> bool:
    forms = (Mapping, list, tuple, str)
    return any(isinstance(left, form) and isinstance(right, form) for form in forms)


def _difference(one: str, left: Any, other: str, right: Any) -> str:
    """Describe the first difference of two unequal values, and the elements unique to each."""
    notes: list[str] = []
    while found := next((each for each in _pairs(left, right) if each[1] != each[2]), None):
        # An element missing from an outer list explains all later differences.
        notes = notes or _notes(one, left, other, right)
        key, left, right = found
        step = f".{key}" if isinstance(key, str) and key.isidentifier() else f"[{show(key)}]"
        one, other = one + step, other + step
    if isinstance(left, str) and isinstance(right, str) and _any_long(left, right):
        letters = enumerate(zip(left, right, strict=False))
        at = next((at for at, (a, b) in letters if a != b), min(len(left), len(right)))
        left, right = _suffix_at(left, at), _suffix_at(right, at)
        notes.insert(0, f"they differed from character {at + 1:,} on")
    left_item, right_item = (
        "not there" if each is _ABSENT else show(each) for each in (left, right)
    )
    if left_item == right_item:
        left_item, right_item = repr(left), repr(right)  # Numbers are shown rounded.
    first = f"{one} was {left_item}, but {other} was {right_item}"
    return "; ".join([first, *notes])


def _pairs(left: Any, right: Any) -> Iterator[tuple[Any, Any, Any]]:
    """Yield each key or index of two records or lists, with the value on both sides."""
    if isinstance(left, Mapping) and isinstance(right, Mapping):
        for key in {**left, **right}:
            yield key, left.get(key, _ABSENT), right.get(key, _ABSENT)
    elif isinstance(left, list | tuple) and isinstance(right, list | tuple):
        for at, (left_item, right_item) in enumerate(zip_longest(left, right, fillvalue=_ABSENT)):
            yield at, left_item, right_item


def _notes(one: str, left: Any, other: str, right: Any) -> list[str]:
    """Describe unequal lengths and, if several positions differ, the elements unique to a side."""
    lists, notes = not isinstance(left, Mapping), []
    if lists and len(left) != len(right):
        notes.append(f"{one} had a length of {len(left):,} and {other} of {len(right):,}")
    if sum(left_item != right_item for _, left_item, right_item in _pairs(left, right)) == 1:
        return notes
    sides = ((one, _extra_elements(left, right)), (other, _extra_elements(right, left)))
    notes += [f"only {name} had {surplus}" for name, surplus in sides if surplus]
    if lists and not notes:
        return [f"{one} and {other} had the same elements in another order"]
    return notes


def _extra_elements(values: Any, others: Any) -> str:
    """List the elements that occur more often in `values` than in `others`."""
    left = Counter(map(_frozen, others))
    found = []
    for value in values:
        if left[key := _frozen(value)]:
            left[key] -= 1
        else:
            found.append(("another " if key in left else "", value))
    return first_few((label + _brief(show(value)) for label, value in found), _MAX_LISTED)


def _frozen(value: Any) -> Hashable:
    match value:
        case Mapping():
            return frozenset((key, _frozen(each)) for key, each in value.items())
        case list() | tuple():
            return tuple(map(_frozen, value))
        case None | str() | bytes() | int() | float():
            return value
    return type(value).__name__, show(value)


def _suffix_at(text: str, at: int) -> str:
    """Drop the common prefix of two strings. The end of a message often contains the cause."""
    start = max(0, at - _CONTEXT_CHARS)
    return ("…" if start else "") + text[start:]


def _brief(text: str) -> str:
    return text[:_SHORT] + ("…" if len(text) > _SHORT else "")

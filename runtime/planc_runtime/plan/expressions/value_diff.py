"""Descriptions of the first difference between two compared values.

Evidence truncates long values, which would otherwise hide a difference near the end. Two short
values can look alike too, if they differ in their spaces or in the encoding of an accent.
"""

import contextlib
import json
import unicodedata
from collections import Counter
from collections.abc import Hashable, Iterator, Mapping, Sequence, Set
from dataclasses import replace
from itertools import zip_longest
from typing import Any

from planc_runtime.interfaces.text_conversion import bytes_text
from planc_runtime.plan.expressions.compound_expr import Between, Both, Call, Negate
from planc_runtime.plan.expressions.expr import (
    Binary,
    Expr,
    Field,
    Var,
    describe,
    subexpressions,
    value_of,
)
from planc_runtime.plan.values.comparisons import STRICT, NodeTexts
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_runtime.plan.values.patterns import python_pattern
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import as_text, show
from planc_runtime.results.known_secrets import SECRETS
from planc_vocabulary.phrases import first_few, shorten

_SHORT = 60
"""Length in characters up to which a value is shown whole instead of as a difference."""
_MAX_LISTED = 5
"""Maximum number of listed elements that only one side has."""
_CONTEXT_CHARS = 10
"""Number of characters of a string that are shown before its first difference."""
_MASKED_CHARS = 16_384
"""Number of characters on each side of a match in which a secret that it touches must lie."""
_ABSENT = sentinel("_ABSENT")


def evidence_lines(condition: Expr, scope: Scope, *, is_pass: bool = False) -> Iterator[str]:
    """Yield the values of a condition's operands. For long values, yield only their difference.

    A pass needs no difference, so the size of its values costs no time.
    """
    if isinstance(condition, Both | Negate):
        for part in condition.parts():
            yield from evidence_lines(part, scope, is_pass=is_pass)
        return
    lines, summary = list(condition.witness(scope)), None
    is_long = any(len(line) > _SHORT for line in lines)
    # Short plain lines show any difference.
    if is_long or any("  " in line or not line.isascii() for line in lines):
        with contextlib.suppress(Missing):
            match condition:
                case Binary(symbol="contains" | "matches" | "in") if is_long and (
                    match := _match_in_text(condition, scope)
                ):
                    summary = match
                case Binary(symbol=symbol) if symbol in STRICT and not is_pass:
                    summary = _diff_operands(condition, scope, is_long=is_long)
                case Call(name="same", arguments=(listed,)) if not is_pass:
                    summary = _diff_list(listed, scope, is_long=is_long)
    yield from [summary] if summary else lines
    if is_long and not (is_pass or summary):
        yield from _repeated_items(condition, scope)


def _repeated_items(condition: Expr, scope: Scope) -> Iterator[str]:
    """Name the items that a `distinct` has removed from a long list."""
    for part in subexpressions(condition):
        if not (isinstance(part, Call) and part.name == "distinct"):
            continue
        try:
            items = value_of(part.arguments[0], scope)
        except Missing:
            continue
        if not (isinstance(items, list | tuple) and _any_long(items)):
            continue
        keys = list(map(_frozen, items))
        counts, by_key = Counter(keys), dict(zip(keys, items, strict=True))
        repeated = [
            f"{shorten(show(by_key[key]), _SHORT)} ({count:,} times)"
            for key, count in counts.items()
            if count > 1
        ]
        if repeated:
            name = _name(part.arguments[0], "the list")
            yield f"{name} repeated {first_few(repeated, _MAX_LISTED)}"


def hidden_difference(one: str, left: Any, other: str, right: Any) -> str:
    """Describe where two named values differ if they look alike when shown, or else return ""."""
    return _difference(one, left, other, right) if _look_alike(left, right) else ""


def _look_alike(left: Any, right: Any) -> bool:
    """Return whether a difference is cut off, or is one that a page or a terminal does not show."""
    one, other = (unicodedata.normalize("NFKC", show(each)).split() for each in (left, right))
    return one == other and bool(_frozen(left) != _frozen(right))


def _match_in_text(search: Binary, scope: Scope) -> str:
    """Quote the line of a long text, such as a log, in which a search has succeeded, if it has."""
    whole, part = (
        (search.right, search.left) if search.symbol == "in" else (search.left, search.right)
    )
    texts, wanted = value_of(whole, scope), value_of(part, scope)
    # The texts of several nodes all match, or none does, so the first stands for them.
    text = texts[0] if isinstance(texts, NodeTexts) and texts else texts
    if not (isinstance(text, str) and isinstance(wanted, str) and _any_long(text)):
        return ""

    def position_in(some: str) -> int | None:
        if search.symbol == "matches":
            return python_pattern(wanted).find(some)
        return some.index(wanted) if wanted in some else None

    if (found := position_in(text)) is None:
        return ""
    # The rest of a secret could no longer be recognized after the cut.
    skipped = text.rfind("\n", 0, max(0, found - _MASKED_CHARS)) + 1
    masked: str = SECRETS.redactor().data(text[skipped : found + _MASKED_CHARS])
    if (found := position_in(masked)) is None:
        return ""
    begin = masked.rfind("\n", 0, found) + 1
    start = max(begin, found - _SHORT)
    line = ("…" if start > begin else "") + masked[start:].partition("\n")[0]
    number = text.count("\n", 0, skipped) + masked.count("\n", 0, begin) + 1
    name = describe(whole) if text is texts else f"{describe(whole)}[0]"
    return f"line {number:,} of {name} was {show(line)}"


def _diff_operands(compared: Binary, scope: Scope, *, is_long: bool) -> str | None:
    left, right = value_of(compared.left, scope), value_of(compared.right, scope)
    one, other = _name(compared.left, "(left side)"), _name(compared.right, "(right side)")
    is_equality = compared.symbol in ("==", "!=")
    if is_equality:
        left, right = _range_as_list(left, right), _range_as_list(right, left)
    if not (is_equality and is_long and _same_shape(left, right) and _any_long(left, right)):
        return hidden_difference(one, left, other, right)
    if left == right or _frozen(left) == _frozen(right):
        return f"{one} and {other} were both {show(left)}"
    return _difference(one, left, other, right)


def _range_as_list(value: Any, other: Any) -> Any:
    """List the numbers of a range that is compared with a list, unless it has far more of them."""
    numbers = value.whole_numbers() if isinstance(value, Range) else None
    if numbers is None or not isinstance(other, list | tuple) or numbers[2 * len(other) :]:
        return value
    return list(numbers)


def _diff_list(listed: Any, scope: Scope, *, is_long: bool) -> str | None:
    values = value_of(listed, scope)
    if not isinstance(values, list | tuple):
        return None
    outlier = next((at for at, value in enumerate(values) if value != values[0]), None)
    if outlier is None:
        return None
    if not ((is_long and _any_long(values)) or _look_alike(values[0], values[outlier])):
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
    is_literal = isinstance(side, Range | Between) or description.startswith(("[", "{", '"'))
    return otherwise if is_literal else description


def _any_long(*values: Any) -> bool:
    return any(len(show(value)) > _SHORT for value in values)


def _same_shape(left: Any, right: Any) -> bool:
    forms = (Mapping, list | tuple, str, bytes)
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
    if isinstance(left, bytes) and isinstance(right, bytes):
        left, right = bytes_text(left), bytes_text(right)
    elif _look_alike(left, right) and not (isinstance(left, str) and isinstance(right, str)):
        left, right = ascii(left), ascii(right)  # Python's own notation shows the types.
    are_texts = isinstance(left, str) and isinstance(right, str)
    if are_texts and (_any_long(left, right) or _look_alike(left, right)):
        letters = enumerate(zip(left, right, strict=False))
        at = next((at for at, (a, b) in letters if a != b), min(len(left), len(right)))
        left, right = _suffix_at(left, at), _suffix_at(right, at)
        notes.insert(0, f"they differed from character {at + 1:,} on")
    left_item, right_item = (
        "not there" if each is _ABSENT else show(each) for each in (left, right)
    )
    if are_texts and _look_alike(left, right):
        left_item, right_item = _spelled_out(left), _spelled_out(right)
    first = f"{one} was {left_item}, but {other} was {right_item}"
    return "; ".join([first, *notes])


def _spelled_out(text: str) -> str:
    """Show the code of each character outside ASCII, and of each space that follows another."""
    escaped = json.dumps(text[: 2 * _SHORT]).replace("  ", " \\u0020")
    return shorten(escaped.replace("\\u2026", "…"), _SHORT)  # That is the mark of a cut.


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
    return first_few((label + shorten(show(value), _SHORT) for label, value in found), _MAX_LISTED)


def _frozen(value: Any) -> Hashable:
    match value:
        case Mapping():
            return frozenset((key, _frozen(each)) for key, each in value.items())
        case list() | tuple():
            return tuple(map(_frozen, value))
        case None | str() | bytes() | int() | float():
            return value
        case Set():
            return frozenset(map(_frozen, value))
    return type(value).__name__, as_text(value)


def _suffix_at(text: str, at: int) -> str:
    """Drop the common prefix of two strings. The end of a message often contains the cause."""
    # The rest of a secret could no longer be recognized after the cut.
    masked: str = SECRETS.redactor().data(text)
    start = max(0, at - _CONTEXT_CHARS)
    return ("…" if start else "") + masked[start:]

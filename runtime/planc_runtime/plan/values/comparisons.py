"""The comparison operators of the language, on the values of a run.

A comparison is true, false or invalid. It is invalid if the types alone would decide it, as for a
string and a number, because its negation would then hold for every system.
"""

import operator
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from functools import partial
from numbers import Number
from typing import Any

from planc_runtime.interfaces.http_headers import Headers, with_lower_names
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_runtime.plan.values.patterns import python_pattern
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.value_formatting import as_text, show
from planc_runtime.plan.values.value_sets import ValueSet
from planc_vocabulary.decimals import plain_number
lazy from planc_runtime.plan.values.list_index import candidates, first_candidate

Comparison = Callable[[Any, Any], bool]
_SCALARS = frozenset({str, int, float, bool})
LONG_LIST = 32
"""The number of items from which a search uses `list_index`."""


class InvalidComparison(Exception):
    """A comparison is neither true nor false. The text continues a sentence about it."""


class TypeMismatch(InvalidComparison):
    """No values of these types can be compared."""


class NodeTexts(Each):
    """A log or a file of each node. `contains` searches in the texts, not among them."""


def type_name(value: Any) -> str:
    """Return the type of a value in the words of the manual."""
    match value:
        case bool():
            return "true or false"
        case str() | bytes():
            return "a string"
        case Number():
            return "a number"
        case Mapping():
            return "a record"
        case list() | tuple():
            return "a set" if type(value) is ValueSet else "a list"
        case NodeSet():
            return "a node" if value.single else "a list of nodes"
        case Range():
            return "a range"
        case None:
            return "no value"
    return f"a Python {type(value).__name__}"


def with_type(value: Any) -> str:
    return f"{type_name(value)}, {value if isinstance(value, Range) else show(value)}"


def _mismatch(left: Any, right: Any) -> InvalidComparison:
    has_range = isinstance(left, Range) or isinstance(right, Range)
    advice = "; `in` tests whether a number is in a range" if has_range else ""
    return TypeMismatch(f"compares {with_type(left)}, with {with_type(right)}{advice}")


def _unanimous(results: Iterable[bool]) -> bool:
    """Return the common result of all nodes. A claim and its negation each cover all of them."""
    found = set(results)
    if len(found) > 1:
        raise InvalidComparison("holds for only some of the nodes; check each in a `for` loop")
    return True in found


# --- equality and order ---------------------------------------------------------------------------


def equal(left: Any, right: Any) -> bool:
    """Return whether two values are equal. Raises InvalidComparison."""
    if type(left) is type(right) and type(left) in _SCALARS:
        return bool(left == right)
    left, right = plain_number(left), plain_number(right)
    match left, right:
        case (Range() as numbers, list() | tuple() as items) | (
            list() | tuple() as items,
            Range() as numbers,
        ) if (whole := numbers.whole_numbers()) is not None:
            # One more than the list has is enough to tell them apart.
            return equal(items, list(whole[: len(items) + 1]))
        case (Range(), _) | (_, Range()) if type(left) is not type(right):
            raise _mismatch(left, right)
        case (None, _) | (_, None):
            return left is right
        case (NodeSet(), _) | (_, NodeSet()):
            names = _node_names(left), _node_names(right)
            if None in names:
                raise _mismatch(left, right)
            return names[0] == names[1]
        case (bytes(), str()) | (str(), bytes()):
            return as_text(left) == as_text(right)
        case (ValueSet(), ValueSet()):
            return _is_subset(left, right) and len(left) == len(right)
        case _ if ValueSet in (type(left), type(right)):
            raise _mismatch(left, right)
        case (list() | tuple(), list() | tuple()):
            return len(left) == len(right) and _all_equal(zip(left, right, strict=True))
        case (Headers(), Mapping()) | (Mapping(), Headers()):
            return len(left) == len(right) and equal(*map(with_lower_names, (left, right)))
        case (Mapping(), Mapping()):
            pairs = ((value, right[name]) for name, value in left.items())
            return left.keys() == right.keys() and _all_equal(pairs)
    if isinstance(left, bool) != isinstance(right, bool) or not _have_equality(left, right):
        raise _mismatch(left, right)
    return bool(left == right)


def _is_subset(part: ValueSet, whole: ValueSet) -> bool:
    return all(_any_item(whole, each, equal) for each in part)


def _have_equality(left: Any, right: Any) -> bool:
    """Ask the values themselves, because a plan's Python may return any type."""
    return (
        type(left) is type(right)
        or left.__eq__(right) is not NotImplemented
        or right.__eq__(left) is not NotImplemented
    )


def _node_names(value: Any) -> list[str] | None:
    parts = value if isinstance(value, list | tuple) else (value,)
    if not all(isinstance(part, NodeSet) for part in parts):
        return None
    return sorted(name for part in parts for name in part.display_names)


def _all_equal(pairs: Iterable[tuple[Any, Any]]) -> bool:
    """A pair of unlike types matters only if no other pair differs."""
    invalid = None
    for left, right in pairs:
        try:
            if not equal(left, right):
                return False
        except InvalidComparison as error:
            invalid = invalid or error
    if invalid is not None:
        raise invalid
    return True


def _ordered(compare: Comparison, left: Any, right: Any) -> bool:
    """Compare by size. With none it raises TypeError, since that value may be yet to come."""
    if left is None or right is None:
        raise TypeError("none has no size")
    if isinstance(left, Each) and isinstance(right, Each) and len(left) == len(right):
        return _unanimous(map(partial(_ordered, compare), left, right, strict=False))
    if isinstance(left, ValueSet) and isinstance(right, ValueSet):
        small, large = (left, right) if compare(0, 1) else (right, left)
        return _is_subset(small, large) and compare(len(left), len(right))
    if isinstance(left, bool) != isinstance(right, bool) or ValueSet in (type(left), type(right)):
        raise _mismatch(left, right)
    try:
        return compare(plain_number(left), plain_number(right))
    except TypeError:
        raise _mismatch(left, right) from None


# --- searches -------------------------------------------------------------------------------------


def _contains(whole: Any, part: Any) -> bool:
    match whole:
        case str() | bytes():
            return _text_contains(as_text(whole), part)
        case NodeTexts():
            return _unanimous(_text_contains(text, part) for text in whole)
        case Range():
            return _ordered(operator.ge, part, whole.low) and _ordered(
                operator.le, part, whole.high
            )
        case Mapping() if isinstance(part, Mapping):
            return _has_fields(whole, part)
        case Headers() if isinstance(part, str):
            return part in whole
        case NodeSet() if isinstance(part, NodeSet):
            return _unanimous(map(set(whole.display_names).__contains__, part.display_names))
        case NodeSet():
            return _contains(whole.one_by_one(), part)
        case Collection() if isinstance(part, NodeSet):
            return _any_item(whole, part, equal) or _unanimous(
                _any_item(whole, node, equal) for node in part.one_by_one()
            )
        case Collection():
            return _any_item(whole, part, _item_matches)
        case None:
            raise TypeError("none contains nothing")
    raise TypeMismatch(f"searches {with_type(whole)}, which contains nothing")


def _is_in(part: Any, whole: Any) -> bool:
    found = _contains(whole, part)
    # In `reply in [A, B]`, a reply that has lost some of its fields must not pass.
    if found and isinstance(part, Mapping) and isinstance(whole, list | tuple):
        if part in _candidates(whole, part):
            return True
        raise InvalidComparison(
            f"finds {show(part)} only as a part of a record; `LIST contains RECORD` accepts that"
        )
    return found


def _text_contains(text: str, part: Any) -> bool:
    if part is not None and as_text(part) in text:
        return True
    is_of_one_node = isinstance(part, Each) and len(part) == 1
    if isinstance(part, list | tuple | Mapping | Range) and not is_of_one_node:
        raise _mismatch(text, part)
    return False


def _any_item(items: Collection[Any], part: Any, matches: Comparison) -> bool:
    """A list may mix types, so a search is invalid only if it is so for every item."""
    if any(_leniently(matches, part, item) for item in _candidates(items, part)):
        return True
    invalid = None
    for item in items:
        try:
            return matches(part, item)
        except InvalidComparison as error:
            invalid = invalid or error
    if invalid is not None:
        raise invalid
    return False


def occurrences(items: Sequence[Any], part: Any) -> int:
    """Count the items that equal a value, as Python's `list.count` does."""
    return operator.countOf(_candidates(items, part), part)


def first_position(items: Sequence[Any], part: Any) -> int:
    """Return the position of the first item that equals a value, as Python's `list.index` does."""
    if len(items) >= LONG_LIST:
        return items.index(part, first_candidate(items, part))
    return items.index(part)


def _candidates(items: Collection[Any], part: Any) -> Collection[Any]:
    if len(items) < LONG_LIST:
        return items
    return candidates(items, part)


def _item_matches(part: Any, item: Any) -> bool:
    return _contains(item, part) if type(item) is Range else _is_part_of(part, item)


def _is_part_of(part: Any, value: Any) -> bool:
    if isinstance(part, dict) and isinstance(value, Mapping):
        return _has_fields(value, part)
    return equal(part, value)


def _has_fields(record: Mapping[Any, Any], part: Mapping[Any, Any]) -> bool:
    if not part:
        # An empty response is not to be found in every record.
        return not record
    if isinstance(part, Headers):
        record = with_lower_names(record)
    # Each field is compared, so that one of a wrong type is noticed behind one that differs.
    results = [
        name in record and _field_matches(value, record[name]) for name, value in part.items()
    ]
    return all(results)


def _field_matches(wanted: Any, value: Any) -> bool:
    if isinstance(wanted, Range):
        return value is not None and _contains(wanted, value)
    return _is_part_of(wanted, value)


def _matches(value: Any, pattern: Any) -> bool:
    return value is not None and python_pattern(pattern).find(as_text(value)) is not None


def _has_affix(test: Callable[[str, str], bool], whole: Any, affix: Any) -> bool:
    if isinstance(whole, NodeTexts):
        return _unanimous(_has_affix(test, text, affix) for text in whole)
    if whole is None:
        return False
    if not all(isinstance(each, str | bytes | Number) for each in (whole, affix)):
        raise _mismatch(whole, affix)
    return test(as_text(whole), as_text(affix))


# --- the operators --------------------------------------------------------------------------------


def _leniently(compare: Comparison, left: Any, right: Any) -> bool:
    try:
        return compare(left, right)
    except InvalidComparison:
        return False


def _leniently_equal(left: Any, right: Any) -> bool:
    if isinstance(left, NodeSet) and isinstance(right, NodeSet):
        return equal(left, right)
    if type(left) is Range or type(right) is Range:
        return _leniently(equal, left, right)
    return bool(left == right)


def _leniently_contains(whole: Any, part: Any) -> bool:
    if type(whole) is list and part in _candidates(whole, part):
        return True
    try:
        return _contains(whole, part)
    except InvalidComparison as error:
        if isinstance(whole, Iterable):
            return False
        raise TypeError(f"it {error}") from None


def _is_leniently_in(part: Any, whole: Any) -> bool:
    if isinstance(part, dict) and isinstance(whole, list | tuple):
        return part in _candidates(whole, part)
    return _leniently_contains(whole, part)


_ORDERS: Mapping[str, Comparison] = {
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}
_AFFIXES: Mapping[str, Comparison] = {
    "starts with": partial(_has_affix, str.startswith),
    "ends with": partial(_has_affix, str.endswith),
}
STRICT: Mapping[str, Comparison] = {
    "==": equal,
    "!=": lambda left, right: not equal(left, right),
    **{symbol: partial(_ordered, compare) for symbol, compare in _ORDERS.items()},
    **_AFFIXES,
    "in": _is_in,
    "contains": _contains,
    "matches": _matches,
}
"""The operators of a claim. They raise InvalidComparison."""
LENIENT: Mapping[str, Comparison] = {
    "==": _leniently_equal,
    "!=": lambda left, right: not _leniently_equal(left, right),
    **_ORDERS,
    **{symbol: partial(_leniently, test) for symbol, test in _AFFIXES.items()},
    "in": _is_leniently_in,
    "contains": _leniently_contains,
    "matches": _matches,
}
"""The operators that classify a response, which may have any type. Unlike types are unequal."""

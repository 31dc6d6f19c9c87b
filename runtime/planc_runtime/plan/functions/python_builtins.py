"""The functions, slices, sets, formats and methods that the language takes from Python.

Where Python gives an iterator or a tuple, these give a list.
"""

import math
import re
from collections.abc import Iterable, Mapping
from functools import partial
from typing import Any

from planc_runtime.plan.expressions.compound_expr import Call, ComputedRecord, Record
from planc_runtime.plan.expressions.expr import (
    Binding,
    Expr,
    Field,
    describe,
    describe_arguments,
    held_of,
    operand,
    value_of,
)
from planc_runtime.plan.statements.expectations import settled
from planc_runtime.plan.values.comparisons import first_position, occurrences, with_type
from planc_runtime.plan.values.evaluation_errors import Missing, NodeDown, WrongType
from planc_runtime.plan.values.nodeset import Each, NodeSet, field_of, flat
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.responses import holding, opened
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import as_text, show
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_runtime.plan.values.value_sets import RecordView, ValueSet
from planc_vocabulary.decimals import rounded
from planc_vocabulary.limits import DIGITS, REPEATS, VALUE_SIZE
lazy from planc_runtime.plan.expressions.loop_items import loop_items
lazy from planc_runtime.plan.values.list_index import distinct_values
lazy from planc_runtime.plan.values.set_algebra import combined
lazy from planc_vocabulary.methods import METHODS, SET_OPERATIONS, SET_TESTS

_CLASSES: Mapping[str, Any] = {"text": str, "list": list | tuple, "record": Mapping}
_LIST_METHODS = {"count": occurrences, "index": first_position}


def _items(values: Any) -> list[Any]:
    """Return the items, which may be responses."""
    if isinstance(values, Each) and values.left_out:
        # The positions of the other values would not be those of their nodes.
        raise NodeDown(f"{', '.join(values.left_out)} must be running", nodes=values.left_out)
    return list(loop_items(values))


def _list(values: Any) -> Any:
    return holding(_items(values))


def _range(*ends: Any) -> list[int]:
    numbers = range(*ends)
    check_limit(REPEATS, max(0, math.ceil((numbers.stop - numbers.start) / numbers.step)))
    return list(numbers)


def _round(number: Any, digits: Any = None) -> Any:
    return rounded(number, None if digits is None else check_limit(DIGITS, digits))


def _enumerate(values: Any, start: Any = 0) -> list[list[Any]]:
    return [holding(list(each)) for each in enumerate(_items(values), start)]


def _zip(*lists: Any) -> list[list[Any]]:
    return [holding(list(each)) for each in zip(*map(_items, lists), strict=False)]


def _dict(pairs: Any) -> Any:
    return holding(dict(opened(pairs) if isinstance(pairs, Mapping) else map(opened, pairs)))


def _bool(value: Any) -> bool:
    return value.low <= value.high if isinstance(value, Range) else bool(value)


def _set(values: Any = ()) -> ValueSet | NodeSet:
    if isinstance(values, NodeSet):
        return NodeSet(values.nodes)
    members = values if isinstance(values, list) else _items(values)
    return ValueSet(distinct_values(members))


def as_list(values: Any) -> Expr:
    """Return the items of a record, a string or a range, for a function that needs a list."""
    return Call("list", _list, (values,), is_implied=True)


def set_(*values: Any) -> Expr:
    """Return the set of the items of a list, or without one the empty set."""
    return Call("set", _set, values)


class SetLiteral(Call):
    """`{a, b}`, or a comprehension in braces."""

    __slots__ = ()

    def describe(self) -> str:
        return f"{{{describe(self.arguments[0])[1:-1]}}}"


def set_of(members: Any) -> Expr:
    """Build `{a, b}` from the list of its members."""
    return SetLiteral("set", _set, (members,))


class MergedRecord(Call):
    """`{ **base, name: value }`."""

    __slots__ = ()

    def describe(self) -> str:
        parts = (
            describe(each)[1:-1]
            if isinstance(each, Record | ComputedRecord) or (isinstance(each, dict) and each)
            else f"**{operand(each, Binding.SUM)}"
            for each in self.arguments
        )
        return f"{{{', '.join(parts)}}}"


def _merged(*records: Any) -> Any:
    for each in records:
        if each is None:
            raise Missing("`**` needs a record, but got none")
        if not isinstance(each, Mapping):
            raise WrongType(f"`**` needs a record, but got {with_type(each)}")
    return holding({name: value for each in records for name, value in opened(each).items()})


def merged(*records: Any) -> Expr:
    """Build a record with the fields of several. A later field replaces an earlier one."""
    return MergedRecord("merged", _merged, records)


class Formatted(Call):
    """`value:03` inside a string."""

    __slots__ = ()

    def describe(self) -> str:
        value, written = self.arguments
        inside = written if isinstance(written, str) else describe(written)[1:-1]
        return f"{describe(value)}:{inside}"


def _formatted(value: Any, specification: str) -> str:
    for width in re.findall(r"\d+", specification):
        check_limit(VALUE_SIZE, int(width))
    try:
        return format(settled(value), specification)
    except ValueError as error:
        raise WrongType(f"`:{specification}` cannot format {with_type(value)}: {error}") from None


def formatted(value: Any, specification: Any) -> Expr:
    """Build `{value:specification}`, with a format of Python."""
    return Formatted("formatted", _formatted, (value, specification))


class Replaced(Call):
    """The value that `set orders[id].state = value` gives to `orders`."""

    __slots__ = ()

    def _argument(self, argument: Any, scope: Scope) -> Any:
        is_new_value = argument is self.arguments[-1]
        return (held_of if is_new_value else value_of)(argument, scope)

    def describe(self) -> str:
        place, *keys, value = self.arguments
        for key in keys:
            place = Field(place, key)
        return f"{describe(place)} = {describe(value)}"


def _replaced(whole: Any, key: Any, *rest: Any) -> Any:
    *inner, value = rest
    if isinstance(whole, Mapping) and not isinstance(key, list | Mapping | NodeSet):
        copy: Any = dict(opened(whole))
    elif isinstance(whole, list | tuple | NodeSet) and type(key) is int:
        copy = _items(whole)
    else:
        raise WrongType(f"{with_type(whole)} has no place {show(key)} to set")
    copy[key] = _replaced(field_of(whole, key), *rest) if inner else value
    return flat(holding(copy))


def replaced(whole: Expr, *keys_and_value: Any) -> Expr:
    """Build a copy of a list or a record in which the item at some keys is another value."""
    return Replaced("replaced", _replaced, (whole, *keys_and_value))


def abs_(x: Any) -> Expr:
    """Return a number without its sign."""
    return Call("abs", abs, (x,))


def round_(*arguments: Any) -> Expr:
    """Round a number, to a whole one unless a number of digits follows."""
    return Call("round", _round, arguments)


def range_(*ends: Any) -> Expr:
    """Return whole numbers, as Python's `range` does."""
    return Call("range", _range, ends)


def list_(x: Any) -> Expr:
    """Return the values that a loop would go through."""
    return Call("list", _list, (x,))


def dict_(pairs: Any) -> Expr:
    """Return the record of some pairs of a name and a value."""
    return Call("dict", _dict, (pairs,))


def bool_(x: Any) -> Expr:
    """Return whether a value is other than none, false, 0 and empty."""
    return Call("bool", _bool, (x,))


def reversed_(x: Any) -> Expr:
    """Return the items from the last to the first."""
    return Call("reversed", lambda values: flat(holding(_items(values)[::-1])), (x,))


def enumerate_(*arguments: Any) -> Expr:
    """Return a pair of its position and the item for each item."""
    return Call("enumerate", _enumerate, arguments)


def zip_(*lists: Any) -> Expr:
    """Return the first items of the lists, then the second ones, until the shortest ends."""
    return Call("zip", _zip, lists)


class Slice(Call):
    """`x[start:stop:step]`."""

    __slots__ = ()

    def describe(self) -> str:
        whole, *ends = self.arguments
        inside = ":".join("" if each is None else describe(each) for each in ends)
        return f"{operand(whole, Binding.ATOM)}[{inside}]"


def _slice(whole: Any, *ends: Any) -> Any:
    if isinstance(whole, Mapping):
        raise WrongType(f"a slice needs a list or a string, but got {with_type(whole)}")
    if isinstance(whole, str | bytes):
        return whole[slice(*ends)]
    return flat(holding(_items(whole)[slice(*ends)]))


def slice_(whole: Any, *ends: Any) -> Expr:
    """Build `whole[start:stop]` or `whole[start:stop:step]`. None leaves an end open."""
    return Slice("slice", _slice, (whole, *ends))


class MethodCall(Call):
    """`x.name(...)`."""

    __slots__ = ()

    def describe(self) -> str:
        owner, *given = self.arguments
        inside = describe_arguments(given, self.keywords[1:])
        return f"{operand(owner, Binding.ATOM)}{self.name}({inside})"


def _call_method(name: str, owner: Any, *arguments: Any) -> Any:
    owner = as_text(owner) if isinstance(owner, bytes) else owner
    if owner is None:
        raise Missing(f"nothing has no method `{name}`")
    if not any(isinstance(owner, _CLASSES[each]) for each in METHODS[name].owners):
        raise WrongType(f"`.{name}()` is not defined for {with_type(owner)}")
    if name in (*SET_OPERATIONS, *SET_TESTS):
        if not isinstance(owner, ValueSet):
            raise WrongType(f"`.{name}()` needs a set, but got {with_type(owner)}; write `set(x)`")
        return combined(name, owner, distinct_values(holding(_items(*arguments))))
    if isinstance(owner, list | tuple):
        return _LIST_METHODS[name](owner, *arguments)
    if isinstance(owner, str):
        # `startswith` takes its alternatives only as a tuple.
        arguments = tuple(tuple(each) if isinstance(each, list) else each for each in arguments)
        check_limit(VALUE_SIZE, _length_after(name, owner, arguments))
    result = getattr(opened(owner), name)(*arguments)
    if METHODS[name].returns != "list":
        return result
    if name == "items":
        return RecordView(holding(list(each)) for each in result)
    return RecordView(result) if name == "keys" else holding(list(result))


def _length_after(name: str, text: str, arguments: tuple[Any, ...]) -> int:
    """Bound the length of a method's result, which could otherwise use up the memory."""
    match name, arguments:
        case "zfill", (int(width),):
            return max(width, 0)
        case "replace", (str(old), str(new), *_):
            return len(text) + text.count(old) * len(new)
        case "join", (Iterable() as items,) if not isinstance(items, NodeSet):
            return sum(len(text) + len(as_text(each)) for each in items)
    return 0


def method(owner: Any, name: str, *arguments: Any) -> Expr:
    """Build `owner.name(arguments)` for a method of strings, lists or records."""
    return MethodCall(f".{name}", partial(_call_method, name), (owner, *arguments))

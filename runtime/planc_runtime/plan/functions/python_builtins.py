"""The functions, slices and methods that the language takes from Python.

Where Python gives an iterator or a tuple, these give a list.
"""

import math
from collections.abc import Iterable, Mapping
from functools import partial
from typing import Any

from planc_runtime.plan.expressions.compound_expr import Call
from planc_runtime.plan.expressions.expr import Binding, Expr, describe, operand
from planc_runtime.plan.values.comparisons import first_position, occurrences, with_type
from planc_runtime.plan.values.evaluation_errors import Missing, NodeDown, WrongType
from planc_runtime.plan.values.nodeset import Each, NodeSet, flat
from planc_runtime.plan.values.value_formatting import as_text
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_vocabulary.decimals import rounded
from planc_vocabulary.limits import DIGITS, REPEATS, VALUE_SIZE
lazy from planc_runtime.plan.expressions.loop_items import loop_items
lazy from planc_vocabulary.methods import METHODS

_CLASSES: Mapping[str, Any] = {"text": str, "list": list | tuple, "record": Mapping}
_LIST_METHODS = {"count": occurrences, "index": first_position}


def _list(values: Any) -> list[Any]:
    if isinstance(values, Each) and values.left_out:
        # The positions of the other values would not be those of their nodes.
        raise NodeDown(f"{', '.join(values.left_out)} must be running", nodes=values.left_out)
    return list(loop_items(values))


def _range(*ends: Any) -> list[int]:
    numbers = range(*ends)
    check_limit(REPEATS, max(0, math.ceil((numbers.stop - numbers.start) / numbers.step)))
    return list(numbers)


def _round(number: Any, digits: Any = None) -> Any:
    return rounded(number, None if digits is None else check_limit(DIGITS, digits))


def _enumerate(values: Any, start: Any = 0) -> list[list[Any]]:
    return [list(each) for each in enumerate(_list(values), start)]


def _zip(*lists: Any) -> list[list[Any]]:
    return [list(each) for each in zip(*map(_list, lists), strict=False)]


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
    return Call("dict", dict, (pairs,))


def bool_(x: Any) -> Expr:
    """Return whether a value is other than none, false, 0 and empty."""
    return Call("bool", bool, (x,))


def reversed_(x: Any) -> Expr:
    """Return the items from the last to the first."""
    return Call("reversed", lambda values: flat(_list(values)[::-1]), (x,))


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
    return flat(_list(whole)[slice(*ends)])


def slice_(whole: Any, *ends: Any) -> Expr:
    """Build `whole[start:stop]` or `whole[start:stop:step]`. None leaves an end open."""
    return Slice("slice", _slice, (whole, *ends))


class MethodCall(Call):
    """`x.name(...)`."""

    __slots__ = ()

    def describe(self) -> str:
        owner, *given = self.arguments
        return f"{operand(owner, Binding.ATOM)}{self.name}({', '.join(map(describe, given))})"


def _call_method(name: str, owner: Any, *arguments: Any) -> Any:
    owner = as_text(owner) if isinstance(owner, bytes) else owner
    if owner is None:
        raise Missing(f"nothing has no method `{name}`")
    if not any(isinstance(owner, _CLASSES[each]) for each in METHODS[name].owners):
        raise WrongType(f"`.{name}()` is not defined for {with_type(owner)}")
    if isinstance(owner, list | tuple):
        return _LIST_METHODS[name](owner, *arguments)
    if isinstance(owner, str):
        # `startswith` takes its alternatives only as a tuple.
        arguments = tuple(tuple(each) if isinstance(each, list) else each for each in arguments)
        check_limit(VALUE_SIZE, _length_after(name, owner, arguments))
    result = getattr(owner, name)(*arguments)
    if METHODS[name].returns != "list":
        return result
    return [list(each) for each in result] if name == "items" else list(result)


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

"""The page's section "Truth": comparisons and conditions."""

import json
import operator
from dataclasses import dataclass
from fractions import Fraction

from .ideal_system import Down, Undecided, nodes_in

ORDERINGS = {"<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge}


class Invalid(Exception):
    """A comparison could never be true, or a value is no condition."""


class Partial(Invalid):
    """A record is only a part of an item, or the system has sent a value of the wrong type."""


@dataclass(frozen=True)
class Range:
    low: int
    high: int

    def __iter__(self):
        return iter(range(self.low, self.high + 1))


class Incomplete(list):
    """The values of the running nodes of a set, of which another node is down."""


def kind(value):
    return {float: int, Fraction: int, Incomplete: list}.get(type(value), type(value))


def is_true(value):
    if value is not None and kind(value) is not bool:
        raise Invalid
    return bool(value)


def quantify(items, decisive):
    """Return `any` of some items if `decisive` is true, and otherwise `all`."""
    if decisive in [is_true(item) for item in items]:
        return decisive
    if isinstance(items, Incomplete):
        raise Down
    return not decisive


def of_each_node(function):
    """Return a function that has no value for a list that lacks a node."""

    def applied(*arguments):
        if any(isinstance(each, Incomplete) for each in arguments):
            raise Down
        return function(*arguments)

    return applied


def are_same(items):
    if len(set(items)) == 1 and isinstance(items, Incomplete):
        raise Down
    return len(set(items)) == 1


def compare(symbol, left, right):
    match symbol:
        case "==":
            return equal(left, right)
        case "!=":
            return not equal(left, right)
        case "contains":
            return contains(left, right)
        case "starts with":
            return left.startswith(right)
        case "ends with":
            return left.endswith(right)
        case "in":
            return is_in(left, right)
    if left is None or right is None:
        raise Undecided
    if kind(left) is not kind(right) or kind(left) not in (int, str):
        raise Invalid
    return ORDERINGS[symbol](left, right)


def equal(left, right):
    if {kind(left), kind(right)} == {Range, list}:
        return equal(list(left), list(right))
    if Range in (kind(left), kind(right)):
        raise Invalid
    if left is None or right is None:
        return left is right
    if nodes := nodes_in([left, right]):
        return len(nodes_in(left)) == len(nodes) == len(nodes_in(right))
    if kind(left) is not kind(right):
        raise Invalid
    if kind(left) is list:
        return len(left) == len(right) and _all_pairs(equal, zip(left, right, strict=True))
    if kind(left) is dict:
        pairs = ((left[name], right[name]) for name in left)
        return left.keys() == right.keys() and _all_pairs(equal, pairs)
    return left == right


def contains(whole, part):
    match whole, part:
        case Range(), _:
            return compare("<=", whole.low, part) and compare("<=", part, whole.high)
        case list(), _:
            results = [_attempt(_matches, item, part) for item in whole]
            if set(results) == {Invalid}:
                raise Invalid
            return True in results
        case dict(), str():
            return part in whole
        case dict(), dict():
            return _matches(whole, part)
        case str(), None:
            return False
        case str(), str() | int():
            return (part if kind(part) is str else json.dumps(part)) in whole
    raise Invalid


def is_in(part, whole):
    is_found = contains(whole, part)
    if is_found and (kind(part), kind(whole)) == (dict, list) and part not in whole:
        raise Partial
    return is_found


def _matches(value, wanted):
    """Like `equal`, but a record may have further fields, and a range stands for its numbers."""
    if kind(value) is Range:
        return contains(value, wanted)
    if kind(value) is kind(wanted) is dict and wanted:
        pairs = ((value[name], wanted[name]) for name in wanted)
        return wanted.keys() <= value.keys() and _all_pairs(_matches, pairs)
    return equal(value, wanted)


def _all_pairs(relation, pairs):
    results = [_attempt(relation, *pair) for pair in pairs]
    if Invalid in results and False not in results:
        raise Invalid
    return False not in results


def _attempt(relation, left, right):
    try:
        return relation(left, right)
    except Invalid:
        return Invalid

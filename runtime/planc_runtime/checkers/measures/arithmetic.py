"""Arithmetic on measurements. The result's interval has every value that the operands allow."""

import operator
from collections.abc import Sequence
from functools import reduce
from itertools import product
from math import inf, isfinite, isnan
lazy from fractions import Fraction

from planc_runtime.checkers.measures.interval_comparison import Bounds
from planc_runtime.checkers.measures.measurement import Measurement, no_measurement
from planc_vocabulary.decimals import fraction_of

_OPERATORS = {"+": operator.add, "-": operator.sub, "*": operator.mul, "/": operator.truediv}
_LARGEST_COUNT = 10_000_000
_BITS_PER_BYTE = 8


def computed(symbol: str, operands: Sequence[Measurement]) -> Measurement:
    """Apply `+`, `-`, `*`, `/` or `abs`. Measurements of several nodes combine node by node."""
    unit = _unit(symbol, operands)
    for each in operands:
        if each.value is None:
            return no_measurement(unit, each.reason)
    if symbol == "/" and extent(operands[1]).low <= 0 <= extent(operands[1]).high:
        return no_measurement(unit, f"it divides by {operands[1].text}, which may be zero")
    nodes = max((list(each.each) for each in operands), key=len)
    by_node = {node: _result(symbol, [_for(node, each) for each in operands]) for node in nodes}
    value, within = _result(symbol, [(each.value or 0.0, extent(each)) for each in operands])
    return Measurement(
        max((found for found, _ in by_node.values()), default=value),
        unit,
        max(each.samples for each in operands),
        [*each.evidence for each in operands],
        "; ".join(dict.fromkeys(each.reason for each in operands if each.reason)),
        {key: item for each in reversed(operands) for key, item in each.data.items()},
        {node: found for node, (found, _) in by_node.items()},
        {node: bounds for node, (_, bounds) in by_node.items() if not bounds.is_exact},
        None if nodes or within.is_exact else within,
        ", ".join(dict.fromkeys(each.note for each in operands if each.note)),
    )


def extent(found: Measurement) -> Bounds:
    """Return an interval that has the value of every node."""
    return reduce(Bounds.hull, (found.of_node(e).interval for e in found.each), found.interval)


def _for(node: str, found: Measurement) -> tuple[float, Bounds]:
    if node not in found.each:
        return found.value or 0.0, extent(found)
    own = found.of_node(node).interval
    return found.each[node], own.hull(found.within or own)


def _result(symbol: str, operands: Sequence[tuple[float, Bounds]]) -> tuple[float, Bounds]:
    if symbol == "abs":
        [(value, (low, high))] = operands
        return abs(value), Bounds(max(low, -high, 0.0), max(-low, high))
    (left, left_ends), (right, right_ends) = operands
    ends = [*_at_ends(symbol, *pair) for pair in product(left_ends, right_ends)]
    return _at_ends(symbol, left, right)[0], Bounds(min(ends), max(ends))


def _at_ends(symbol: str, left: float, right: float) -> tuple[float, ...]:
    """An infinite end stands for an unknown finite number, so `inf * 0` is 0."""
    if isfinite(left) and isfinite(right):
        return (float(_OPERATORS[symbol](_exact(left), _exact(right))),)
    found: float = _OPERATORS[symbol](left, right)
    if not isnan(found):
        return (found,)
    return {"*": (0.0,), "/": (0.0, inf if left == right else -inf)}.get(symbol, (-inf, inf))


def _exact(value: float) -> Fraction:
    """A share is a rounded quotient of two counts. Those of 1/3 and 2/3 must add up to 100%."""
    decimal = fraction_of(value)
    quotient = decimal.limit_denominator(_LARGEST_COUNT)
    return quotient if float(quotient) == value else decimal


def _unit(symbol: str, operands: Sequence[Measurement]) -> str:
    first, last = operands[0].unit, operands[-1].unit
    if symbol == "/":
        return "" if last else first
    if symbol == "*" and first == "bytes/s" and operands[1].value == _BITS_PER_BYTE:
        return "bit/s"  # The language counts a bandwidth in bits.
    if symbol == "*" and first and last:
        return {first: last, last: first}.get("ratio", "")
    return first or last

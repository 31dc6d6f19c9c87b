"""The operators and the methods that combine two sets."""

from collections.abc import Mapping
from typing import Any

from planc_runtime.plan.values.comparisons import occurrences
from planc_runtime.plan.values.list_index import distinct_values
from planc_runtime.plan.values.nodeset import NodeSet
from planc_runtime.plan.values.responses import holding, opened
from planc_runtime.plan.values.value_sets import RecordView, ValueSet

_METHODS = {"|": "union", "&": "intersection", "^": "symmetric_difference"}


def combined(method: str, own: list[Any], other: list[Any]) -> Any:
    """Apply a method of Python's sets to two lists without duplicates."""
    only_own = [each for each in own if not occurrences(other, each)]
    only_other = [each for each in other if not occurrences(own, each)]
    match method:
        case "union":
            return ValueSet([*own, *only_other])
        case "intersection":
            return ValueSet(each for each in own if occurrences(other, each))
        case "difference":
            return ValueSet(only_own)
        case "symmetric_difference":
            return ValueSet([*only_own, *only_other])
        case "issubset":
            return not only_own
        case "issuperset":
            return not only_other
    return len(only_own) == len(own)


def operated(symbol: str, left: Any, right: Any) -> Any:
    """Apply `|`, `&` or `^`. Raises TypeError unless the sides are sets, nodes or records."""
    match left, right:
        case NodeSet(), NodeSet():
            by_name = {node.display_name: node for node in (*left, *right)}
            names = combined(_METHODS[symbol], [*left.display_names], [*right.display_names])
            return NodeSet(tuple(by_name[each] for each in names))
        case Mapping(), Mapping() if symbol == "|":
            return holding({**opened(left), **opened(right)})
        case (ValueSet(), ValueSet()) | (RecordView(), list()) | (list(), RecordView()):
            return combined(_METHODS[symbol], distinct_values(left), distinct_values(right))
    raise TypeError(
        "both sides must be sets; write `set(x)` for a list, and `or` or `and` for conditions"
    )

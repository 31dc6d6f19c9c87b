"""The values that a `for` goes through, and the parts that several names take of one value."""

from collections.abc import Iterable, Sequence
from typing import Any

from planc_runtime.interfaces.exchange import RequestFailed
from planc_runtime.plan.expressions.expr import NamedValue, require_complete, value_of
from planc_runtime.plan.expressions.type_errors import origin_of_item, source_of, type_error
from planc_runtime.plan.values.comparisons import with_type
from planc_runtime.plan.values.evaluation_errors import Missing, WrongType
from planc_runtime.plan.values.nodeset import FilteredOut, NodeSet
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.responses import Holding
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import show
from planc_runtime.plan.values.value_range_checks import check_limit, is_lazy
from planc_vocabulary import limits
lazy from planc_vocabulary.name_patterns import parse_pattern, pattern_text


def loop_items(values: Any) -> Sequence[Any]:
    """Return the items of a list, single nodes, or the numbers of a range with both its ends.

    The items of a list may be responses.
    """
    if isinstance(values, NodeSet):
        return values.one_by_one()
    if isinstance(values, Range) and (numbers := values.whole_numbers()) is not None:
        check_limit(limits.REPEATS, max(0, numbers.stop - numbers.start))
        return numbers
    if isinstance(values, FilteredOut):
        return values
    if isinstance(values, Holding):
        return list(values.held)
    if isinstance(values, Iterable):
        return values if is_lazy(values) and isinstance(values, list) else list(values)
    raise Missing(f"`for` needs a list, nodes or a range of whole numbers, not {show(values)}")


def parts_of(whole: Any, count: int, subject: str, scope: Scope) -> Sequence[Any]:
    """Return the items of an expression. Raises a type error unless there are `count` of them."""
    value = value_of(whole, scope)
    require_complete(value, whole, scope)
    parts = loop_items(value) if isinstance(value, list | tuple | NodeSet | Range) else ()
    if len(parts) != count:
        advice = "; a record gives pairs with `.items()`" if isinstance(value, str) else ""
        raise type_error(f"{subject} {with_type(value)}{advice}", scope, (whole, value))
    return parts


def require_parts(names: str, whole: Any, scope: Scope) -> None:
    """Raise unless a value has a part for each of several names, whether they are used or not."""
    pattern = parse_pattern(names)
    subject = f"`{pattern_text(pattern)}` needs a list of {len(pattern)} items, but gets"
    parts = parts_of(whole, len(pattern), subject, scope)
    for position, (inner, part) in enumerate(zip(pattern, parts, strict=True)):
        if not isinstance(inner, str):
            source = origin_of_item(source_of(whole, scope), position)
            require_parts(pattern_text(inner), NamedValue(part, source=source), scope)


def require_step_parts(names: str, whole: Any) -> None:
    """Like `require_parts` for `let`, `set` and `for`. Raises WrongType, or else fails the step."""
    try:
        require_parts(names, whole, Scope())
    except WrongType:
        raise
    except Missing as missing:
        quotes = whole.quotes if isinstance(whole, NamedValue) else ()
        raise RequestFailed(missing.message, *quotes) from None

"""The values that a `for` goes through."""

from collections.abc import Iterable, Sequence
from typing import Any

from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import FilteredOut, NodeSet
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.responses import Holding
from planc_runtime.plan.values.value_formatting import show
from planc_runtime.plan.values.value_range_checks import check_limit, is_lazy
from planc_vocabulary import limits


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

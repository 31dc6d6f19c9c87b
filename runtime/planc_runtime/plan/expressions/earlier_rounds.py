"""The results that a watched comprehension has computed for the earlier items of a growing list."""

from collections.abc import Callable, Sequence
from typing import Any

from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.values.list_index import common_start, key_of
from planc_runtime.plan.values.ranges import Range


class EarlierRounds:
    """With them, each look at `billing.requests` evaluates only the new and changed requests."""

    def __init__(self) -> None:
        self._inputs: Sequence[Any] | None = None
        self._is_data = False
        self._items: Sequence[Any] = ()
        self._results: list[Any] = []
        self._stages = [(0, 0)]
        """How many items had given how many results, after each evaluation."""

    def is_valid_for(self, inputs: Sequence[Any]) -> bool:
        """Start again if a name has another value. Return False if one may hold live nodes."""
        known = self._inputs
        if known is None or not common_start(known, inputs) == len(known) == len(inputs):
            values = [each for each in inputs if not isinstance(each, Expr | Range)]
            self._inputs, self._is_data = inputs, key_of(values) is not None
            del self._stages[1:]
        return self._is_data

    def results(
        self,
        items: Sequence[Any],
        evaluate: Callable[[Sequence[Any]], list[Any]],
        deciding: bool | None = None,
    ) -> list[Any]:
        """Return the results of all items, or those up to the first that is `deciding`."""
        shared, self._items = common_start(self._items, items), items
        while self._stages[-1][0] > shared:
            self._stages.pop()
        results = self._results
        del results[self._stages[-1][1] :]
        # The unchanged items get a stage of their own, which the next change does not undo.
        for end in (shared, len(items)):
            is_decided = deciding is not None and bool(results) and results[-1] is deciding
            if (start := self._stages[-1][0]) < end and not is_decided:
                results += evaluate(items[start:end])
                self._stages.append((end, len(results)))
        return results

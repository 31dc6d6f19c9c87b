"""The names of a flow, which hold the same kinds of values as those of a scenario.

Only a parameter is a plain value. A checkpoint has plain data instead, because it becomes part of
the history.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from planc_runtime.plan.expressions.expr import CallResult, NamedValue
from planc_runtime.plan.expressions.type_errors import Source
from planc_runtime.plan.expressions.written_cells import with_texts
from planc_runtime.plan.values.cell_texts import CELL_TEXTS, texts_at
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope, response_name


@dataclass(frozen=True, eq=False, slots=True)
class EmptyResult(CallResult):
    """The result of a call that is not ok, and yet has the value none, as after a redirect."""

    @property
    def _has_value(self) -> bool:
        return True


class LoopValues(NamedTuple):
    """The values of a `for`."""

    items: Sequence[Any]
    source: Source = Source.PLAN
    texts: Any = None

    def named(self, index: int) -> NamedValue:
        item = with_texts(self.items[index], texts_at(self.texts, index))
        return NamedValue(item, source=self.source)


def checkpoint(names: Mapping[str, Any]) -> dict[str, Any]:
    """Return some names in a form that expressions can read, and that a file can store."""
    saved, scope = dict(names), Scope()
    for name, named in names.items():
        if not isinstance(named, NamedValue):
            continue
        if isinstance(held := named.held(scope), CallResult):
            saved[response_name(name)] = held.metadata
        if CELL_TEXTS in names:
            saved[CELL_TEXTS] = {**saved[CELL_TEXTS], name: named.cell_texts(scope)}
        try:
            saved[name] = named.value(scope)
        except Missing:
            del saved[name]
    return saved

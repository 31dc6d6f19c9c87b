"""`{each of LIST}`, which gives a command one argument for each item."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from planc_runtime.errors import CannotRun
from planc_runtime.plan.expressions.expr import (
    Expr,
    cell_texts_of,
    describe,
    only_expressions,
    value_of,
)
from planc_runtime.plan.values.cell_texts import as_typed
from planc_runtime.plan.values.nodeset import NodeSet
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import as_text, show


@dataclass(frozen=True, eq=False, slots=True)
class EachArgument(Expr):
    items: Any

    def value(self, scope: Scope) -> list[str]:
        found = value_of(self.items, scope)
        if isinstance(found, NodeSet):
            return list(found.names)
        if not isinstance(found, list | tuple):
            raise CannotRun(
                f"`{self.describe()}` needs a list, but its value is {show(found)}",
                help='write the arguments as a list, such as ["--level", "3"], or remove `each of`',
            )
        typed = as_typed(found, cell_texts_of(self.items, scope))
        return [as_text(value_of(each, scope)) for each in typed]

    def describe(self) -> str:
        return f"each of {describe(self.items)}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.items)


def each_argument(items: Any) -> Expr:
    """Insert each item of a list into a command as an argument of its own."""
    return EachArgument(items)

"""What `let` and `set` give to a name, in a scenario and in a flow."""

from typing import Any

from planc_runtime.interfaces.exchange import Quote
from planc_runtime.plan.expressions.empty_lists import QuantifiedValue, has_quantifier, vacuous_part
from planc_runtime.plan.expressions.expr import NamedValue, cell_texts_of
from planc_runtime.plan.expressions.type_errors import origin_of
from planc_runtime.plan.expressions.written_cells import with_texts
from planc_runtime.plan.values.scope import Scope


def with_origin(
    found: Any, name: str, value: Any, scope: Scope, quotes: tuple[Quote, ...]
) -> NamedValue:
    """Name the value of an expression, and keep what a later check must know about it."""
    if isinstance(found, bool) and has_quantifier(value):
        return QuantifiedValue(found, name, quotes=quotes, vacuous_part=vacuous_part(value, scope))
    written = with_texts(found, cell_texts_of(value, scope))
    return NamedValue(written, name, quotes=quotes, **origin_of(value, found, scope))

"""Result types for a plan's client calls: never sent, key absent, value found, or one result per
node.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from itertools import islice
from typing import Any

from planc_runtime.interfaces.exchange import EXAMPLES, Quote
from planc_runtime.plan.expressions.call_conditions import CallCondition, CallOutcome
from planc_runtime.plan.expressions.expr import CallResult, Expr, NamedValue
from planc_runtime.plan.expressions.type_errors import Source, in_common
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.values.nodeset import Each
from planc_runtime.plan.values.responses import holding
from planc_runtime.plan.values.scope import Scope


@dataclass(frozen=True, eq=False, slots=True)
class UnsentResult(CallResult):
    """The result of a call that was never sent. Reading `error` acknowledges that failure."""

    acknowledge: Callable[[], None] = field(kw_only=True)

    def part(self, key: Any, scope: Scope) -> Any:
        if key == "error":
            self.acknowledge()
        return CallResult.part(self, key, scope)


@dataclass(frozen=True, eq=False, slots=True)
class AbsentResult(CallResult):
    """The result of a read that got 404. Its value is none, if that status means "absent"."""

    assume: Callable[[], None] = field(kw_only=True)

    def value(self, scope: Scope) -> Any:
        self.assume()


@dataclass(frozen=True, eq=False, slots=True)
class DataResult(CallResult):
    """The result of a read that found a value."""


def of_several_nodes(results: Iterable[Expr], location: SourceLocation | None) -> NamedValue:
    """Return the list of the results that the nodes of a set have given to one request."""
    named = [each for each in results if isinstance(each, NamedValue)]
    items = Each(each if isinstance(each, CallResult) else each.known for each in named)
    source = in_common(Source.RESULT if isinstance(e, CallResult) else e.source for e in named)
    quotes = tuple(quote for each in named for quote in each.quotes)
    return NamedValue(holding(items), None, location, quotes=quotes, source=source)


def quotes_in(expression: Any, scope: Scope) -> tuple[Quote, ...]:
    """Return the first requests whose responses an expression reads."""
    return tuple(islice(dict.fromkeys(_quotes(expression, scope)), EXAMPLES))


def _quotes(part: Any, scope: Scope) -> Iterator[Quote]:
    match part:
        case CallCondition():
            if isinstance(outcome := scope.readings.get(id(part)), CallOutcome) and outcome.quote:
                yield outcome.quote
        case Expr():
            yield from part.quotes if isinstance(part, NamedValue) else ()
            for inner in part.parts():
                yield from _quotes(inner, scope)

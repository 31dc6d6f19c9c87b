"""Interface and shared helpers of the modules that analyse client requests for each protocol."""

from dataclasses import dataclass
from typing import Any, NamedTuple, Protocol

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n


@dataclass(frozen=True, slots=True)
class RequestContext:
    """The operation whose request is being resolved."""

    client: SettingsBlock
    operation: n.Operation
    scope: Scope
    """The names that the request can use, including the operation's parameters."""
    schema: n.Expr | None = None
    """The string after the client's protocol, such as the path of a `.proto` file."""

    @property
    def expressions(self) -> ExpressionResolver:
        return self.client.resolver


class ParameterPositions(NamedTuple):
    """The parts of a request in which parameters appear. Their roles are inferred from this."""

    address: frozenset[str] = frozenset()
    """The parameters that select the data, such as those in a URL path. They are likely keys."""
    content: frozenset[str] = frozenset()
    """The parameters in the rest of the request."""


class ProtocolModule(Protocol):
    """The functions that each protocol module defines for its own request forms."""

    def resolve(self, node: Any, context: RequestContext) -> m.Action:
        """Check a request's syntax node, report its errors, and return its model."""

    def parameter_positions(self, request: Any) -> ParameterPositions:
        """Locate the parameters in a request that `resolve` returned."""


def parameters_in(part: object) -> frozenset[str]:
    """Return the names of the operation parameters that a part of the model uses."""
    references = (each for each in m.walk(part) if isinstance(each, m.Reference))
    return frozenset(each.name for each in references if each.means == "parameter")


def leading_items(
    resolver: ExpressionResolver, value: m.Expression
) -> tuple[tuple[m.Expression, ...], m.Expression | None]:
    """Split a list into the items whose positions are known, and the list of any others."""
    match resolver.folded(value):
        case m.ListOf(items=items):
            return items, None
        case m.Operator(op="+", operands=(left, right)) as joined:
            items, rest = leading_items(resolver, left)
            if rest is not None:
                return items, joined.changed(operands=(rest, right))
            more, rest = leading_items(resolver, right)
            return (*items, *more), rest
        case m.Apply(function="list", arguments=(listed,)) if listed.type == "list":
            return leading_items(resolver, listed)
        case m.Constant(type="any"):
            return (), None  # It has been reported.
    return (), value


def items_of(
    resolver: ExpressionResolver, value: m.Expression, what: str
) -> tuple[m.Expression, ...]:
    """Return the items of a list that makes up a request, whose length must be known."""
    items, rest = leading_items(resolver, value)
    if rest is not None:
        message = f"the number of {what} must be known at compile time"
        help = "write a list in brackets, whose items can be any expressions"
        resolver.problems.report("not-constant", rest.span, message, help=help)
    return items

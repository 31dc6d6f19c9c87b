"""Semantic analysis of the requests that a plan declares for a line-based TCP client, such as `line
"GET {k}"`.
"""

from planc import model as m
from planc.analysis.calls.call_resolver import with_words
from planc.analysis.expressions.operator_type_rules import condition
from planc.analysis.protocols.base import ParameterPositions, RequestContext
from planc.syntax import nodes as n
from planc_vocabulary.protocols import PROTOCOLS


def resolve(node: n.TcpLine, context: RequestContext) -> m.TcpLine:
    text = context.expressions.inserted(node.line, context.scope)
    until = None
    if node.until is not None:
        scope = with_words(context.scope, PROTOCOLS["tcp"].answer)
        until = condition(context.expressions, node.until, scope, "the condition after `until`")
    return m.TcpLine(span=node.span, text=text, until=until)


def parameter_positions(request: m.TcpLine) -> ParameterPositions:
    """Return no positions, because a line has no known structure."""
    return ParameterPositions()

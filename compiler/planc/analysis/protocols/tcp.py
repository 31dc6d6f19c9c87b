"""Semantic analysis of the requests that a plan declares for a line-based TCP client, such as `line
"GET {k}"`.
"""

from __future__ import annotations

from planc import model as m
from planc.analysis.protocols.base import ParameterPositions, RequestContext
from planc.syntax import nodes as n


def resolve(node: n.TcpLine, context: RequestContext) -> m.TcpLine:
    text = context.expressions.text(node.line, context.scope, "a line")
    return m.TcpLine(span=node.span, text=text)


def parameter_positions(request: m.TcpLine) -> ParameterPositions:
    """Return no positions, because a line has no known structure."""
    return ParameterPositions()

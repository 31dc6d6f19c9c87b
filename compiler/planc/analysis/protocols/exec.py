"""Semantic analysis of the commands that a plan declares for a command-line client, such as `run
"get {k}"`.
"""

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.protocols.base import ParameterPositions, RequestContext
from planc.syntax import nodes as n


def resolve(node: n.ExecCall, context: RequestContext) -> m.ExecCall:
    return CallResolver(context.expressions).exec(node, context.scope)


def parameter_positions(request: m.ExecCall) -> ParameterPositions:
    """Return no positions, because a command line has no known structure."""
    return ParameterPositions()

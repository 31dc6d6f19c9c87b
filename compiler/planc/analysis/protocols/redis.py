"""Semantic analysis of the commands that a plan declares for a Redis client, such as `command
["GET", k]`.
"""

from __future__ import annotations

from planc import model as m
from planc.analysis.protocols.base import ParameterPositions, RequestContext, parameters_in
from planc.syntax import nodes as n


def resolve(node: n.RedisCommand, context: RequestContext) -> m.RedisCommand:
    words = tuple(context.expressions.analyse(word, context.scope) for word in node.words)
    return m.RedisCommand(span=node.span, words=words)


def parameter_positions(request: m.RedisCommand) -> ParameterPositions:
    """Treat the first argument after the command's name as the address."""
    return ParameterPositions(parameters_in(request.words[1:2]), parameters_in(request.words[2:]))

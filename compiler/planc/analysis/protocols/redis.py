"""Semantic analysis of the commands that a plan declares for a Redis client, such as `command
["GET", k]`.
"""

from planc import model as m
from planc.analysis.protocols.base import (
    ParameterPositions,
    RequestContext,
    items_of,
    parameters_in,
)
from planc.syntax import nodes as n


def resolve(node: n.RedisCommand, context: RequestContext) -> m.RedisCommand:
    resolver = context.expressions
    words = resolver.typed(node.words, context.scope, "list", "a Redis command")
    return m.RedisCommand(span=node.span, words=items_of(resolver, words, "words"))


def parameter_positions(request: m.RedisCommand) -> ParameterPositions:
    """Treat the first argument after the command's name as the address."""
    return ParameterPositions(parameters_in(request.words[1:2]), parameters_in(request.words[2:]))

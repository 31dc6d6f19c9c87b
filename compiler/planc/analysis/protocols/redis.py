"""Semantic analysis of the commands that a plan declares for a Redis client, such as `command
["GET", k]`.
"""

from planc import model as m
from planc.analysis.protocols.base import (
    ParameterPositions,
    RequestContext,
    leading_items,
    parameters_in,
)
from planc.syntax import nodes as n
from planc_vocabulary.protocols import is_redis_subscription


def resolve(node: n.RedisCommand, context: RequestContext) -> m.RedisCommand:
    resolver = context.expressions
    words = resolver.typed(node.words, context.scope, "list", "a Redis command")
    leading, rest = leading_items(resolver, words)
    return m.RedisCommand(span=node.span, words=leading, rest=rest)


def subscribes(request: object) -> bool:
    """Return whether a request is a Redis command that is known to open a stream."""
    name = request.words[0] if isinstance(request, m.RedisCommand) and request.words else None
    return isinstance(name, m.Constant) and is_redis_subscription(name.value)


def parameter_positions(request: m.RedisCommand) -> ParameterPositions:
    """Treat the first argument after the command's name as the address."""
    content = parameters_in((*request.words[2:], request.rest))
    return ParameterPositions(parameters_in(request.words[1:2]), content)

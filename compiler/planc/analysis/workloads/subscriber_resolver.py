"""Semantic analysis of the `subscribers` of a workload."""

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.calls.parameter_defaults import check_generated
from planc.analysis.names.scope import Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc_vocabulary.operation_semantics import VALUES, parse_meaning
from planc_vocabulary.operation_verbs import PUBLISHING_VERBS
from planc_vocabulary.protocols import get_protocol
lazy from planc.analysis.protocols import grpc, redis


def subscribers(
    body: SettingsBlock, scope: Scope, own: m.Reference | None, cluster: m.Reference | None
) -> tuple[m.Subscribers, ...]:
    """Resolve the `subscribers` lines of a workload, given its client and its cluster."""
    found = (_line(body, line, scope, own, cluster) for line in body.every(n.Subscribers))
    return tuple(each for each in found if each is not None)


def _line(
    body: SettingsBlock,
    line: n.Subscribers,
    scope: Scope,
    own: m.Reference | None,
    cluster: m.Reference | None,
) -> m.Subscribers | None:
    resolver, calls = body.resolver, CallResolver(body.resolver)
    count = resolver.amount(line.count, scope, "number", "the number of subscribers", least=1)
    reconnect = None
    if line.reconnect is not None:
        what = "the time between reconnections"
        reconnect = resolver.number(line.reconnect, scope, "duration", what, positive=True)
    reference = resolver.names.declared(line.client, scope, "client") if line.client else own
    on = resolver.names.declared(line.on, scope, "cluster") if line.on else None
    client = resolver.names.model(reference.key) if reference else None
    if reference is None or not isinstance(client, m.Client):
        return None
    calls.check_operation(client, line.operation, None)
    if target := on or cluster:
        calls.check_client_port(client, resolver.names.services(target), line.span)
    name, operation = line.operation.id, client.operation(line.operation.id)
    check_generated(body.problems, operation, line.operation.span)
    if operation is not None and not _can_stream(client, operation):
        help = (
            "subscribe to an operation over sse, a `LISTEN` over websocket, a gRPC stream, or a "
            "Redis command that begins with SUBSCRIBE, PSUBSCRIBE or SSUBSCRIBE"
        )
        body.problems.report(
            "bad-subscription", line.operation.span, f"`{name}` is not a stream", help=help
        )
    elif operation is not None and operation.returns is None:
        example = "reply" if client.over == "redis" else "json.text"
        body.problems.report(
            "bad-subscription",
            line.operation.span,
            f"`{name}` does not say which part of a message is the written value",
            help=f"add a `returns` clause to the operation, such as `returns {example}`",
        )
    return m.Subscribers(
        span=line.span, count=count, client=reference, operation=name, on=on, reconnect=reconnect
    )


def _can_stream(client: m.Client, operation: m.Operation) -> bool:
    if client.over in ("websocket", "redis"):
        return is_listening(operation)
    if client.over == "grpc" and isinstance(operation.action, m.ProtocolRequest):
        return grpc.may_stream(operation.action)
    return get_protocol(client.over).streams and not isinstance(operation.action, m.Flow)


def is_listening(operation: m.Operation) -> bool:
    """Return whether an operation is a subscription of WebSocket or Redis."""
    if isinstance(operation.action, m.RedisCommand):
        return redis.subscribes(operation.action)
    method = operation.action.method if isinstance(operation.action, m.HttpCall) else None
    return isinstance(method, m.Constant) and method.value == "LISTEN"


def check_writes(body: SettingsBlock, client: m.Client, mix: tuple[tuple[str, float], ...]) -> None:
    """Report subscribers of a workload that writes nothing which they could receive."""
    used = [each for each in client.operations if not mix or dict(mix).get(each.name)]
    lines = body.every(n.Subscribers)
    if lines and used and not body.broken and not any(map(_publishes, used)):
        body.problems.report(
            "bad-subscription",
            lines[0].span,
            f"{body.what} has subscribers, but none of its operations sends a message",
            help="write `as publish` after the parameters of the operation that does",
        )


def _publishes(operation: m.Operation) -> bool:
    try:
        meaning = parse_meaning(operation.means)
    except ValueError:
        return True  # The unknown role has been reported.
    return meaning.verb in PUBLISHING_VERBS and not VALUES.isdisjoint(meaning.roles)

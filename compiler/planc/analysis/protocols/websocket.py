"""Semantic analysis of WebSocket operations: `SEND "/path"` and `LISTEN "/path"`."""

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.protocols.base import RequestContext
from planc.analysis.protocols.http import parameter_positions as parameter_positions
from planc.syntax import nodes as n

METHODS = ("SEND", "LISTEN")


def resolve(node: n.HttpCall, context: RequestContext) -> m.HttpCall:
    report = context.client.problems.report
    if node.method not in METHODS:
        help = "write `SEND` for a request with a response, or `LISTEN` for a subscription"
        report("wrong-action", node.span, f"a WebSocket has no method `{node.method}`", help=help)
    elif (
        node.form_fields
        or node.multipart
        or (node.method == "SEND" and not (node.json or node.body))
    ):
        message = "the message of a WebSocket operation is given by `json` or `body`"
        help = 'write SEND "/path" json { op: "ping" }; a `flow` is only the handshake before it'
        report("wrong-action", node.span, message, help=help)
    return CallResolver(context.expressions, methods=(node.method,)).http(node, context.scope)

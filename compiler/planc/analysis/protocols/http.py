"""Semantic analysis of the requests that a plan declares for an HTTP client, such as `GET
"/kv/{k}"`.
"""

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.protocols.base import ParameterPositions, RequestContext, parameters_in
from planc.syntax import nodes as n


def resolve(node: n.HttpCall, context: RequestContext) -> m.HttpCall:
    ports = (node.port.id,) if node.port else ()
    return CallResolver(context.expressions).http(node, context.scope, ports)


def parameter_positions(request: m.HttpCall) -> ParameterPositions:
    """Treat the URL path as the address, and the query string, headers and body as content."""
    parts = request.url.parts if isinstance(request.url, m.Template) else (request.url,)
    end = next((i for i, p in enumerate(parts) if isinstance(p, str) and "?" in p), len(parts))
    content = (parts[end:], request.headers, request.json_body, request.body)
    return ParameterPositions(parameters_in(parts[:end]), parameters_in(content))

"""Semantic analysis of a client's token authentication: the login call and the token's header."""

from __future__ import annotations

from planc import model as m
from planc.analysis.call_resolver import CallResolver
from planc.analysis.scope import Local, Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc_vocabulary.protocols import HTTP_PROTOCOLS

Headers = tuple[tuple[m.Expression, m.Expression], ...]
_AUTHORIZATION = "authorization"


def client_token(
    body: SettingsBlock, calls: CallResolver, scope: Scope, over: str, *, cookies: bool = False
) -> m.ClientCall | None:
    """Resolve `auth call CLIENT.OPERATION(...)`."""
    node = body.only(n.ClientToken, "auth call")
    if node is None:
        return None
    resolved = calls.client_call(node.call, scope)
    login_client = calls.resolver.names.model(resolved.client.key) if resolved else None
    login_protocol = login_client.over if isinstance(login_client, m.Client) else over
    # The login goes to the port of the client that needs the token.
    required = "http" if over in HTTP_PROTOCOLS else "grpc" if over == "grpc" else None
    if login_protocol != required:
        calls.problems.report(
            "no-token",
            node.span,
            f"a client over {over} obtains its token over {required}, not over {login_protocol}"
            if required
            else f"tokens are sent only over http and grpc, not over {over}",
            help="a client over Python can log in from its own class",
        )
        return None
    called = (
        login_client.operation(node.call.operation.id)
        if isinstance(login_client, m.Client)
        else None
    )
    if called is not None and called.calls:
        message = f"`{called.name}` is a flow, but `auth call` sends a single request"
        calls.problems.report("bad-flow", node.span, message, help="log in at the start of a flow")
    if resolved is not None and calls.returns_nothing(resolved) and not cookies:
        calls.problems.report(
            "no-token",
            node.call.span,
            f"`{resolved.client.name}.{resolved.operation}` returns no value to use as a token",
            help="add a `returns` clause to the operation, such as `returns json.token`",
        )
    return resolved


def with_token(scope: Scope) -> Scope:
    """Return the scope of the headers of a client that has a token."""
    return scope.inner({"token": Local("word", "text")})


def headers_with(token: m.ClientCall | None, headers: Headers) -> Headers:
    """Add a bearer authorization header, unless another header already sends the token."""
    if token is None or any(_references_token(value) for _, value in headers):
        return headers
    span = token.span
    name = m.Constant(span=span, type="text", value="Authorization")
    token_reference = m.Reference(span=span, type="text", name="token", means="word")
    return (
        *headers,
        (name, m.Template(span=span, type="text", parts=("Bearer ", token_reference))),
    )


def _references_token(value: m.Expression) -> bool:
    return any(
        isinstance(part, m.Reference) and part.means == "word" and part.name == "token"
        for part in m.walk(value)
    )

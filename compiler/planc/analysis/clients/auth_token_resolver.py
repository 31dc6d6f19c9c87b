"""Semantic analysis of a client's token authentication: the login call and the token's header."""

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver
from planc.analysis.names.scope import Local, Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc_vocabulary.protocols import HTTP_PROTOCOLS

Headers = tuple[tuple[m.Expression, m.Expression], ...]


def client_token(
    body: SettingsBlock, calls: CallResolver, scope: Scope, over: str, *, cookies: bool = False
) -> m.ClientCall | None:
    """Resolve `auth [once] call CLIENT.OPERATION(...)`."""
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
    if called is not None and called.calls and not node.once:
        message = f"`{called.name}` is a flow, but `auth call` sends a single request"
        calls.problems.report("bad-flow", node.span, message, help="write `auth once call`")
    cookies = cookies or (node.once and shares_cookies(resolved, calls))
    if resolved is not None and calls.returns_nothing(resolved) and not cookies:
        calls.problems.report(
            "no-token",
            node.call.span,
            f"`{resolved.client.name}.{resolved.operation}` returns no value to use as a token",
            help="add a `returns` clause to the operation, such as `returns json.token`",
        )
    return resolved


def shares_cookies(login: m.ClientCall | None, calls: CallResolver) -> bool:
    """Return whether the client of a login has `cookies`, which `auth once call` passes on."""
    client = calls.resolver.names.model(login.client.key) if login else None
    return isinstance(client, m.Client) and client.cookies


def with_token(scope: Scope, *, once: bool) -> Scope:
    """Add the token to a scope, unless a parameter has its name. A shared one may be a record."""
    if scope.find("token") is not None:
        return scope
    return scope.inner({"token": Local("word", "any" if once else "text")})


def uses_token(headers: Headers, operations: tuple[m.Operation, ...]) -> bool:
    """Return whether a client sends the token itself."""
    requests = tuple(each.action for each in operations if not isinstance(each.action, m.Flow))
    return _references_token((headers, requests))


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


def _references_token(value: object) -> bool:
    return any(
        isinstance(part, m.Reference) and part.means == "word" and part.name == "token"
        for part in m.walk(value)
    )

"""HTTP/1.1 client transport, which sends workload operations and calls to the nodes.

A client sends one request at a time to one address. `encoder` builds the bytes,
`tcp.connection` carries them, and `body` decodes the response. Common requests and responses
take a compiled fast path that gives the same results.
"""

import itertools
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, cast

from planc_runtime.clients.errors import NoResponse, NotSent, Unsendable
from planc_runtime.clients.http.body import fields_of, lossy_fields, note_response_tokens, scan_json
from planc_runtime.clients.http.cookies import NODES, CookieJar, site_name
from planc_runtime.clients.http.encoder import RequestEncoder
from planc_runtime.clients.http.parser import HttpResponse, ResponseParser, parse_simple_head
from planc_runtime.clients.http.redirects import (
    MAX_REDIRECTS,
    MISDIRECTED,
    SEE_OTHER,
    is_unsafe,
    redirect_target,
)
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.http.urls import is_url, split_url
from planc_runtime.clients.outcome import (
    ACCEPTED,
    DeclaredReply,
    build_reply,
    is_declared,
    outcome_of_response,
    outcome_of_status,
)
from planc_runtime.clients.spec import (
    Arguments,
    ClientSpec,
    CompiledOperation,
    Endpoint,
    OperationSpec,
    Scope,
    SlowPathRequired,
)
from planc_runtime.clients.tcp.connection import ConnectionPool, TcpConnection, host_port
from planc_runtime.history.http_not_found import READING_VERBS, can_be_absent
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import DECLARED_FAILURE, ReplyClass
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import COOKIE_JAR
from planc_vocabulary.additions import Added
from planc_vocabulary.operation_verbs import VERBS
lazy from planc_runtime.clients.status_classes import class_of_status

CONNECT_SHARE = 0.5
"""Share of an operation's timeout that one connect may use. The rest is left for other nodes."""
MAX_IDLE = 0.9
"""Seconds after which an idle connection is replaced. Servers close theirs after 1 s or more.

A request that crosses such a close is lost. Browsers then repeat it, but that could apply a change
twice, and would hide a server that drops requests which it has read.
"""
_JSON, _TEXT = frozenset({"json"}), frozenset({"text"})
_NOT_FOUND = (404, 410)
_MAX_CACHED_HEADS = 1024
"""Maximum number of cached response heads. The Date header makes a new one every second."""
_CODE_AT = slice(len("HTTP/1.1 "), len("HTTP/1.1 200"))
_Encoder = Callable[[Arguments], bytes | None]


class HttpTransport:
    """HTTP transport of one logical client, with one connection per node."""

    def __init__(self, spec: ClientSpec) -> None:
        self._spec = spec
        self._requests = RequestEncoder(spec.headers)
        self._jar, self._site = spec.jar, site_name(spec.headers)
        self._pool = ConnectionPool(
            ResponseParser, spec.timeout * CONNECT_SHARE, spec.reply_cuts, MAX_IDLE
        )
        self._origin: Endpoint | None = None
        """The destination of the last request, if it had an absolute URL."""
        self._nodes: Sequence[Endpoint] = ()
        self._declares_202 = is_declared(spec, ACCEPTED)
        self._outcomes: dict[tuple[str, int], Outcome] = {}
        self._secure_hosts: set[str] = set()
        self._cached_request: tuple[OperationSpec, Scope, HttpRequest] | None = None
        """The most recent operation and arguments, with the request built from them."""
        self._heads: dict[str, dict[bytes, int]] = {}
        """The body length of each cached response head, by operation."""
        self._pending_result: Any = None
        """The response or error of a request that the fast path has already sent."""
        self.asked: Endpoint | None = None
        self.sent = False
        self.applied = False
        """True if a 303 reported that the last operation took effect, so it must not be
        repeated.
        """

    async def ask(self, endpoint: Endpoint, operation: OperationSpec, scope: Scope) -> Reply:
        applied = self.applied = self.sent = False
        request, location = self._request(operation, scope), None
        for hops in itertools.count():
            self.asked, self.sent = endpoint, applied
            try:
                response = await self._send(endpoint, request)
            except NotSent as error:
                if applied:
                    raise NoResponse(str(error)) from error
                raise
            fields = fields_of(response)
            if (location := response.headers.get("location", location)) is not None:
                fields["headers"]["location"] = location
            if self._spec.screen and (reason := self._spec.screen(request, response)):
                reply = Reply(Outcome.UNKNOWN, None, reason, None, fields, ReplyClass.ERROR)
                break
            outcome = outcome_of_response(self._spec, operation, response.status)
            reply = self._build_reply(operation, outcome, scope, response, fields)
            if (
                outcome is Outcome.OK
                or hops == MAX_REDIRECTS
                or self._is_declared(reply, response.status)
            ):
                break
            redirect = redirect_target(
                request,
                response.status,
                response.headers,
                endpoint,
                self._nodes,
                self._spec.headers,
            )
            if redirect is None:
                break
            applied = self.applied = applied or (
                response.status == SEE_OTHER and is_unsafe(request)
            )
            self._spec.added[Added.RESENT] += 1
            endpoint, request = redirect
        if applied and reply.outcome is Outcome.FAIL:
            # The operation took effect before the follow-up request failed.
            reply = replace(reply, outcome=Outcome.UNKNOWN, error_class=ReplyClass.ERROR)
        reply.node = endpoint.node
        return reply

    def _request(self, operation: OperationSpec, scope: Scope) -> HttpRequest:
        """Return the request of an operation. It is built once and reused for retries on other
        nodes.
        """
        if (
            self._cached_request is not None
            and self._cached_request[0] is operation
            and self._cached_request[1] is scope
        ):
            return self._cached_request[2]
        assert operation.build is not None
        try:
            request = operation.build(
                scope if self._jar is None else {**scope, COOKIE_JAR: self._jar}
            )
        except Missing as missing:
            raise Unsendable(missing.message) from None
        assert isinstance(request, HttpRequest)
        template = operation.template
        if template is not None and set(template.varies) <= set(operation.parameters):
            # The request depends only on its arguments, so it can be cached.
            self._cached_request = operation, scope, request
        return request

    def meet(self, nodes: Sequence[Endpoint]) -> None:
        """Record the nodes that a redirect may lead to."""
        self._nodes = nodes

    def _is_declared(self, reply: Reply, status: int) -> bool:
        """Return whether the plan declares the outcome of this response."""
        return isinstance(reply, DeclaredReply) or is_declared(self._spec, status)

    def ready(self, endpoint: Endpoint) -> TcpConnection | None:
        """See `FastPathTransport`."""
        return self._pool.ready(endpoint)

    def compiled(self, operation: OperationSpec) -> CompiledOperation | None:
        """See `FastPathTransport`."""
        if operation.template is None or self._spec.screen is not None:
            return None
        requests = self._requests.compiled(operation.template, operation.parameters)
        if requests is not None and self._jar is not None:
            given = (*self._spec.headers, *operation.template.request.headers)
            has_own = "cookie" in map(str.lower, given)
            requests = None if has_own else partial(self._with_cookies, self._jar, requests)
        if requests is None:
            return None
        return CompiledOperation(requests, self._value(operation), _CODE_AT)

    def _with_cookies(
        self, jar: CookieJar, requests: Callable[[str], _Encoder], host: str
    ) -> _Encoder:
        encode, secure = requests(host), host in self._secure_hosts

        def request(args: Arguments) -> bytes | None:
            data = encode(args)
            return data and jar.inserted(data, secure=secure)

        return request

    def _value(self, operation: OperationSpec) -> Callable[[bytes, Arguments], Any]:
        """Return a function that extracts the value from a complete, simple, successful
        response.
        """
        returns, used_names, parameters = (
            operation.returns,
            operation.used_names,
            operation.parameters,
        )
        fast_returns = operation.fast_returns or returns
        conditions = operation.conditions
        heads, scan = self._heads.setdefault(operation.name, {}), scan_json
        is_data = operation.verb in READING_VERBS
        begin = 0
        """Body offset of the previous response, which the next response usually shares."""

        def of_nothing(data: bytes, args: Arguments) -> None:
            nonlocal begin
            if (length := heads.get(data[:begin])) is None:
                begin, length = self._cache_head(data, heads)
            if len(data) != begin + length:
                raise SlowPathRequired

        def of_json(data: bytes, args: Arguments) -> Any:
            nonlocal begin
            if (length := heads.get(data[:begin])) is None:
                begin, length = self._cache_head(data, heads)
            text = data[begin:].decode()
            value, end = scan(text, 0)
            if end != len(text) or len(data) != begin + length:
                raise SlowPathRequired
            return fast_returns({"json": value})  # type: ignore[misc]

        def of_any(data: bytes, args: Arguments) -> Any:
            of_nothing(data, args)
            head = parse_simple_head(data[:begin])
            assert head is not None
            response = HttpResponse(head.status, head.headers, data[begin:])
            fields = fields_of(response, used_names)
            if returns is not None and lossy_fields(response, fields, is_data=is_data):
                raise SlowPathRequired
            names = {**fields, **dict(zip(parameters, args, strict=True))}
            for holds in conditions:
                if holds(names):
                    raise SlowPathRequired
            return None if returns is None else returns(names)

        if conditions or (returns is not None and (used_names != _JSON or "json" in parameters)):
            return of_any
        return of_nothing if returns is None else of_json

    def _cache_head(self, data: bytes, heads: dict[bytes, int]) -> tuple[int, int]:
        """Return the offset and length of a response's body. Raises SlowPathRequired.

        The head is cached if it is successful, has a length and keeps the connection open. That of
        a response with a token is not, because the next one with that head has another token.
        """
        begin = data.find(b"\r\n\r\n") + 4
        head = parse_simple_head(data[:begin]) if begin > 3 else None
        if (
            head is None
            or head.length is None
            or not head.keep_alive
            or "content-encoding" in head.headers
            or (self._jar is not None and "set-cookie" in head.headers)
        ):
            raise SlowPathRequired
        unconfirmed = head.status == ACCEPTED and not self._declares_202
        if unconfirmed or outcome_of_status(self._spec, head.status) is not Outcome.OK:
            raise SlowPathRequired
        if len(heads) >= _MAX_CACHED_HEADS:
            heads.clear()
        if not note_response_tokens(head.headers, data[begin:]):
            heads[data[:begin]] = head.length
        return begin, head.length

    def interpret(
        self, response: HttpResponse, operation: OperationSpec, scope: Scope
    ) -> Reply | None:
        """See `FastPathTransport`. A possible redirect needs the slow path."""
        status = response.status
        if 300 <= status < 400 or status in MISDIRECTED:
            return None
        if self._jar is not None and "set-cookie" in response.headers:
            assert operation.template is not None
            self._jar.store(response.headers, operation.template.path(scope), site=self._site)
        if (outcome := self._outcomes.get(key := (operation.name, status))) is None:
            outcome = self._outcomes[key] = outcome_of_response(self._spec, operation, status)
        fields = fields_of(response, operation.used_names)
        return self._build_reply(operation, outcome, scope, response, fields)

    def _build_reply(
        self,
        operation: OperationSpec,
        outcome: Outcome,
        scope: Scope,
        response: HttpResponse,
        fields: dict[str, Any],
    ) -> Reply:
        lossy = {}
        if operation.returns is not None:
            lossy = lossy_fields(response, fields, is_data=operation.verb in READING_VERBS)
        returned = {**fields, **lossy, **scope} if lossy else None
        reply = build_reply(operation, outcome, {**fields, **scope}, fields, returned)
        if reply.outcome is Outcome.OK:
            return reply
        if "text" not in fields and response.body:
            # A failure quotes it, although no expression of the plan reads it.
            fields |= fields_of(response, _TEXT)
        reply.error_class = reply.error_class or class_of_status(response.status, reply.outcome)
        not_found = reply.outcome is Outcome.FAIL and response.status in _NOT_FOUND
        if not_found and (error := self._why_not_absent(operation, scope, response.status, reply)):
            reply.error, reply.error_class = error, ReplyClass.DENIED
        return reply

    def _why_not_absent(
        self, operation: OperationSpec, scope: Scope, status: int, reply: Reply
    ) -> str | None:
        """Return the error of a 404 or 410 that can be neither an absent key nor a rejection."""
        method = None if operation.verb in VERBS else self._method(operation, scope)
        is_write = not can_be_absent(operation.verb, method)
        if reply.is_singled_out:
            return f"{status}, {DECLARED_FAILURE}" if is_write else None
        if reply.reply_class is not ReplyClass.NOT_FOUND:
            return None
        if str(status) in self._spec.fail_on:
            return f"{status}, {DECLARED_FAILURE}"
        if operation.absent_when is not None:
            return f"{status}, which the client does not call absent"
        return f"{status} to {method}" if is_write and method else None

    def _method(self, operation: OperationSpec, scope: Scope) -> str | None:
        try:
            return self._request(operation, scope).method
        except Unsendable:  # The response has removed a cookie that the request used.
            return None

    def resume(self, result: HttpResponse | Exception) -> None:
        """See `FastPathTransport`."""
        self._pending_result = result

    async def drop(self, endpoint: Endpoint) -> None:
        self._pool.drop(endpoint)
        if self._origin is not None:
            self._pool.drop(self._origin)

    async def close(self) -> None:
        self._pool.close()

    async def _send(self, endpoint: Endpoint, request: HttpRequest) -> HttpResponse:
        """Return the response to a request. Raises NotSent or NoResponse."""
        if (result := self._pending_result) is not None:
            self._pending_result, self.sent = None, True
            if isinstance(result, Exception):
                raise result
            if self._jar is not None:
                self._jar.store(result.headers, request.path, site=self._site)
            return cast("HttpResponse", result)
        host, self._origin = host_port(endpoint.address, endpoint.port), None
        if is_url(request.path):
            endpoint, host, request = split_url(request, endpoint.tls)
            self._origin = endpoint
        owner, secure = NODES, endpoint.tls is not None
        if self._jar is not None:
            if not any(endpoint.address in (each.address, each.node) for each in self._nodes):
                owner = NODES if self._origin is None else endpoint.address
            if secure:
                self._secure_hosts.add(host)
            request = self._jar.added_to(request, self._spec.headers, secure=secure, host=owner)
        data = self._requests.encode(host, request)
        connection = await self._pool.to(endpoint, endpoint.port)
        cast("ResponseParser", connection.reader).expect(request.method)
        self.sent = True
        response = cast("HttpResponse", await connection.ask(data))
        if self._jar is not None:
            self._jar.store(response.headers, request.path, owner, site=self._site)
        if self._requests.closes(host, request):
            self._pool.drop(endpoint)
        return response

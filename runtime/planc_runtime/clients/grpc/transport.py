"""Transport for gRPC clients, with the rules that turn a status into an outcome."""

import asyncio
import base64
import math
import re
from collections.abc import Mapping
from contextlib import suppress
from functools import lru_cache, partial
from http import HTTPStatus
from typing import Any

from planc_formats.grpc import messages, schema
from planc_runtime.clients.errors import NoResponse, NotSent, Rejected, Unsendable
from planc_runtime.clients.flows.flow_results import READ_ONLY
from planc_runtime.clients.grpc.call import (
    MAX_BUFFERED,
    BrokenResponse,
    Call,
    NotProcessed,
    UndecodableMessage,
    frame_messages,
)
from planc_runtime.clients.grpc.connection import GrpcConnection, connect
from planc_runtime.clients.grpc.fast_path import RequestHeaders
from planc_runtime.clients.grpc.methods import (
    Method,
    embedded_method,
    reflected_method,
    with_types_in,
)
from planc_runtime.clients.issued_tokens import note_tokens_in
from planc_runtime.clients.outcome import build_reply
from planc_runtime.clients.spec import ClientSpec, Endpoint, OperationSpec, ProtocolRequest, Scope
from planc_runtime.clients.status_classes import class_of_status
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.http_headers import Headers
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.interfaces.text_conversion import printable
from planc_vocabulary.grpc_statuses import READ_REJECTIONS, REJECTIONS
from planc_vocabulary.repeated_messages import Repeated

CONNECT_TIMEOUT = 1.0
"""Seconds after which a silent node is given up, so that another one can be tried."""
SILENT_START = 0.25
"""Seconds after which a stream counts as accepted. Many servers send headers only with data."""
_METADATA_NAME = re.compile(r"[0-9a-z_.-]+")
_PROTOCOL_HEADERS = frozenset({":status", "content-type", "grpc-status", "grpc-message"})
_MAX_DETAILS = 200


class GrpcTransport:
    def __init__(self, spec: ClientSpec) -> None:
        self._spec = spec
        self._methods: dict[str, Method] = {}
        """The results of reflection by operation."""
        self._connections: dict[str, GrpcConnection] = {}
        self._connect_timeout = max(CONNECT_TIMEOUT, spec.timeout / 2)
        self.sent = False

    async def prepare(self, endpoint: Endpoint) -> None:
        await self._connection(endpoint)

    async def ask(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope, *, repeat: bool = True
    ) -> Reply:
        """With `repeat`, a call that the server has provably not processed is sent once more."""
        self.sent = False
        request, method = await self._request(endpoint, operation, scope)
        headers, bodies = self._encode(request, method, self._spec.timeout)
        connection = await self._connection(endpoint)
        self.sent = True
        call = connection.start(
            headers,
            frame_messages(bodies),
            unary=not method.server_streaming,
            keep_open=request.until is not None and method.client_streaming,
        )
        received = Repeated()
        fields: dict[str, Any] = {"code": "OK", "details": "", "messages": received}
        size, encoded = 0, []
        try:
            while (data := await call.receive()) is not None:
                if (size := size + len(data)) > MAX_BUFFERED:
                    raise BrokenResponse(f"the stream is longer than {MAX_BUFFERED >> 20} MiB")
                fields["message"] = _decode(method, data)
                received.append(fields["message"])
                if method.reflection is not None:
                    encoded.append(data)
                if request.until is not None and _holds(request, {**fields, **scope}):
                    connection.cancel(call)
                    break
            else:
                fields["code"], fields["details"] = call.status
                if fields["code"] == "OK":
                    _check_complete(request, method, len(received))
        except NotProcessed as refusal:
            if repeat:
                # gRPC libraries hide this from the application in the same way (gRFC A6).
                return await self.ask(endpoint, operation, scope, repeat=False)
            return Reply(Outcome.FAIL, error=refusal.word, error_class=refusal.error_class)
        if encoded:
            # The call has ended, so a failure of reflection must not change its outcome.
            with suppress(NotSent, CannotRun):
                wider = await self._learn(endpoint, operation, request, received)
                if wider is not method:
                    received[:] = [_decode(wider, each) for each in encoded]
                    fields["message"] = received[-1]
        metadata = fields["metadata"] = _metadata(call)
        fields["error_details"] = _error_details(method, metadata) if metadata else []
        return self._reply(operation, scope, fields, partial=bool(received) or len(bodies) > 1)

    async def subscribe(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope
    ) -> GrpcStream:
        """See `StreamingTransport`. The stream has its own connection and no deadline."""
        request, method = await self._request(endpoint, operation, scope)
        if not method.server_streaming:
            message = f"`{request.arguments[0]}` does not stream, so it cannot have subscribers"
            raise _plan_error(request, message, "name a method that `returns (stream ...)`")
        headers, bodies = self._encode(request, method, None)
        connection = await self._connection(endpoint)
        del self._connections[endpoint.node]
        try:
            body = frame_messages(bodies)
            call = connection.start(headers, body, keep_open=method.client_streaming)
            await asyncio.wait([call.changed()], timeout=min(SILENT_START, self._spec.timeout / 4))
            if call.ended and not call.messages:
                if call.error is None and call.status[0] == "UNAUTHENTICATED":
                    raise TokenRejected
                raise call.error or StreamEnded(*call.status)
        except BaseException:
            connection.abort()
            raise
        return GrpcStream(connection, call, method)

    async def drop(self, endpoint: Endpoint) -> None:
        if connection := self._connections.pop(endpoint.node, None):
            connection.abort()

    async def close(self) -> None:
        for connection in self._connections.values():
            connection.abort()
        self._connections.clear()

    def _reply(
        self, operation: OperationSpec, scope: Scope, fields: dict[str, Any], *, partial: bool
    ) -> Reply:
        """Classify a status. `partial` means that the server may have done a part of the call."""
        spec, code = self._spec, fields["code"]
        if code == "OK":
            note_tokens_in(fields)
            return build_reply(operation, Outcome.OK, {**fields, **scope}, fields)
        declared = code in spec.fail_on or code in spec.unknown_on
        rejections = READ_REJECTIONS if operation.verb in READ_ONLY else REJECTIONS
        rejected = code in spec.fail_on or (code in rejections and not declared and not partial)
        fields["status"] = code
        outcome = Outcome.FAIL if rejected else Outcome.UNKNOWN
        reply = build_reply(operation, outcome, {**fields, **scope}, fields)
        if reply.error_class not in (None, ReplyClass.NOT_FOUND):
            return reply  # A condition of the plan has matched.
        reply.error_class = class_of_status(code, reply.outcome)
        if code == "ABORTED" and not declared and not partial:
            # This is the status for a conflict, although it does not promise a rollback.
            reply.error_class = ReplyClass.REJECTED
        elif reply.error_class is ReplyClass.NOT_FOUND and (declared or operation.absent_when):
            reply.error_class = ReplyClass.DENIED
        if fields["details"]:
            reply.error = f"{code}: {printable(fields['details'][:_MAX_DETAILS])}"
        return reply

    async def _connection(self, endpoint: Endpoint) -> GrpcConnection:
        known = self._connections.get(endpoint.node)
        if known is None or not known.usable:
            await self.drop(endpoint)
            known = await connect(endpoint, self._connect_timeout)
            self._connections[endpoint.node] = known
        if not known.accepts_calls.is_set():
            await known.accepts_calls.wait()
            if not known.usable:
                raise NotSent("the server closed the connection before it allowed a call")
        return known

    async def _request(
        self, endpoint: Endpoint, operation: OperationSpec, scope: Scope
    ) -> tuple[ProtocolRequest, Method]:
        assert operation.build is not None
        request = operation.build(scope)
        assert isinstance(request, ProtocolRequest)
        name, _, _, source = request.arguments
        if isinstance(source, str):
            return request, embedded_method(name, source)
        if operation.name not in self._methods:
            try:
                method = await reflected_method(name, partial(self._reflect, endpoint, request))
                # Without a .proto file, the compiler lists the response fields that the plan reads.
                for path in source:
                    schema.check_path(method.response, path)
            except schema.SchemaError as error:
                raise _plan_error(request, error.message, error.help) from None
            self._methods[operation.name] = method
        if (method := self._methods[operation.name]).reflection is not None:
            method = await self._learn(endpoint, operation, request, request.arguments[1])
        return request, method

    async def _learn(
        self, endpoint: Endpoint, operation: OperationSpec, request: ProtocolRequest, value: Any
    ) -> Method:
        """Return the operation's method after reflection of the unknown `Any` types in a value."""
        exchange = partial(self._reflect, endpoint, request)
        try:
            method = await with_types_in(value, self._methods[operation.name], exchange)
        except schema.SchemaError as error:
            raise _plan_error(request, error.message, error.help) from None
        self._methods[operation.name] = method
        return method

    async def _reflect(
        self, endpoint: Endpoint, request: ProtocolRequest, path: str, message: bytes
    ) -> bytes | None:
        """Send a reflection request. Any failure means that the operation itself was not sent."""
        connection = await self._connection(endpoint)
        headers = self._headers(path, request.arguments[2], self._spec.timeout)
        call = connection.start(headers, frame_messages([message]))
        try:
            response = await call.receive()
        except NoResponse as error:
            raise NotSent(str(error), silence=True) from error
        connection.cancel(call)
        if response is None and call.status[0] != "UNIMPLEMENTED":
            raise Unsendable(f"server reflection ended with {call.status[0]}")
        return response

    def _encode(
        self, request: ProtocolRequest, method: Method, timeout: float | None
    ) -> tuple[RequestHeaders, list[bytes]]:
        _, given, metadata, source = request.arguments
        several = method.client_streaming and isinstance(given, list)
        try:
            bodies = [messages.encode(method.request, m) for m in (given if several else [given])]
        except schema.SchemaError as error:
            if isinstance(source, str):
                # The compiler has checked the plan, so the field comes from an argument.
                raise Unsendable(error.message) from None
            raise _plan_error(request, error.message, error.help) from None
        except messages.BadValue as error:
            raise Unsendable(str(error)) from None
        return self._headers(method.path, metadata, timeout), bodies

    def _headers(
        self, path: str, metadata: Mapping[str, str], timeout: float | None
    ) -> RequestHeaders:
        return _request_headers(path, (*self._spec.headers.items(), *metadata.items()), timeout)


class TokenRejected(Rejected):
    """The server rejected the credentials of a subscription, so the client must log in again."""

    def __init__(self) -> None:
        super().__init__(HTTPStatus.UNAUTHORIZED)
        self.word = "UNAUTHENTICATED"


class StreamEnded(NoResponse):
    """The server ended a subscription with a status."""

    def __init__(self, code: str, details: str) -> None:
        super().__init__(details)
        self.word = "the stream ended" if code == "OK" else code
        self.fields = {"status": code, "details": details}


class GrpcStream:
    """See `MessageStream`."""

    def __init__(self, connection: GrpcConnection, call: Call, method: Method) -> None:
        self.close = connection.abort
        self._call = call
        self._method = method

    async def receive(self) -> dict[str, Any]:
        data = await self._call.receive()
        if data is None:
            raise StreamEnded(*self._call.status)
        message = _decode(self._method, data)
        return {
            "message": message,
            "messages": Repeated([message]),
            "metadata": _metadata(self._call),
        }


@lru_cache(maxsize=256)
def _request_headers(path: str, metadata: RequestHeaders, timeout: float | None) -> RequestHeaders:
    headers = {":path": path, "content-type": "application/grpc", "te": "trailers"}
    if timeout is not None:
        # The protocol allows eight digits.
        count, unit = (timeout * 1000, "m") if timeout < 99_999 else (timeout / 3600, "H")
        headers["grpc-timeout"] = f"{math.ceil(count)}{unit}"
    for written, value in metadata:
        name = written.lower()
        if name in ("host", ":authority") and value.isascii() and value.isprintable():
            # HTTP/2 has no Host header beside a different authority (RFC 9113, 8.3.1).
            headers.pop(":authority", None)
            headers = {":authority": value, **headers}
            continue
        if name.endswith("-bin"):
            value = base64.b64encode(value.encode("utf-8", "surrogateescape")).decode().rstrip("=")
        if not _METADATA_NAME.fullmatch(name) or not (value.isascii() and value.isprintable()):
            raise Unsendable(f"the metadata `{printable(written)}` is not printable ASCII")
        headers[name] = value
    return tuple(headers.items())


def _metadata(call: Call) -> Headers:
    return Headers(
        (name, _from_base64(value) if name.endswith("-bin") else value)
        for name, value in (call.headers or {}).items()
        if name not in _PROTOCOL_HEADERS
    )


def _error_details(method: Method, metadata: Mapping[str, str]) -> list[Any]:
    """Return the details of the status. Damaged ones are left out, because the status stands."""
    if (status := metadata.get("grpc-status-details-bin")) is None:
        return []
    try:
        data = status.encode("utf-8", "surrogateescape")
        return messages.decode_error_details(method.response, data)
    except messages.BadValue:
        return []


def _from_base64(value: str) -> str:
    """Decode each value of a repeated name by itself."""
    try:
        parts = [base64.b64decode(each + "==") for each in value.split(",")]
    except ValueError:
        return value
    return b",".join(parts).decode("utf-8", "surrogateescape")


def _decode(method: Method, data: bytes) -> Any:
    try:
        return messages.decode(method.response, data)
    except messages.BadValue:
        raise UndecodableMessage(f"the message is not a `{method.response.full_name}`") from None


def _holds(request: ProtocolRequest, scope: Scope) -> bool:
    assert request.until is not None
    try:
        return bool(request.until(scope))
    except LookupError, TypeError, ValueError:
        return False


def _check_complete(request: ProtocolRequest, method: Method, count: int) -> None:
    """Reject a successful status that came without the expected messages."""
    if not method.server_streaming and count != 1:
        raise BrokenResponse(f"the response has {count} messages instead of one")
    if request.until is not None:
        raise BrokenResponse("the stream ended before its `until` condition held")


def _plan_error(request: ProtocolRequest, message: str, help: str) -> CannotRun:
    error = CannotRun(f"grpc {request.arguments[0]}: {message}", help=help)
    error.location = request.location
    return error

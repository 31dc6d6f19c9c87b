"""Example requests for the methods that a gRPC server reports by reflection, and their sender.

It needs the extra `grpc`.
"""

from __future__ import annotations

import asyncio
import json
import re
import time
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import grpc
from google.protobuf.descriptor import FieldDescriptor

from planc.scaffold.openapi_requests import operation_name
from planc.scaffold.request_templates import KEY, Request, filled, varied_bodies
from planc.scaffold.survey.body_guesses import example_for
from planc.scaffold.survey.http_sender import TIMEOUT, Response
from planc.scaffold.survey.path_search import Candidate
from planc_runtime.clients.grpc.methods import Method, reflected_methods
from planc_vocabulary.grpc import messages, schema

_STATUSES = {"UNAUTHENTICATED": 401, "PERMISSION_DENIED": 403, "NOT_FOUND": 404}
_STATUSES |= {"INVALID_ARGUMENT": 400, "ALREADY_EXISTS": 409, "UNAVAILABLE": 503}
"""The HTTP statuses of the same meaning, in which the trials reason."""
_NAMES_EXISTING = re.compile(r"Get|Read|Find|Update|Delete|Remove")
_KEY_FIELD = re.compile(r"id|key|name|uuid|\w+_id")
_MAX_DEPTH = 3
_REFLECTION_TIMEOUT = 3.0


class GrpcSender:
    def __init__(self, address: str, port: int, deadline: float) -> None:
        self._channel = grpc.insecure_channel(f"{address}:{port}", [("grpc.enable_http_proxy", 0)])
        self._deadline = deadline
        self._methods: dict[str, Method] = {}

    def close(self) -> None:
        self._channel.close()

    def candidates(self) -> Iterator[Candidate]:
        """Yield the server's methods. There are none if it offers no reflection."""
        try:
            methods = asyncio.run(reflected_methods(self._exchange))
        except (schema.SchemaError, grpc.RpcError):
            return
        for method in (each for each in methods if not each.path.startswith("/grpc.")):
            path = method.path[1:].replace("/", ".")
            self._methods[path] = method
            name = path.rpartition(".")[2]
            example = _example(method.request, 0)
            keys = [each for each in example if _KEY_FIELD.fullmatch(each)][:1]
            keyed = dict.fromkeys(keys if _NAMES_EXISTING.match(name) else (), KEY)
            streams = method.client_streaming or method.server_streaming
            plain = Request(operation_name(name, "call", ""), "GRPC", path, streams=streams)
            # A read with filters or a page token that planc has made up would find nothing.
            bodies = [{}] if plain.is_read else varied_bodies(example)
            yield Candidate([replace(plain, json=[each | keyed]) for each in bodies])

    async def _exchange(self, path: str, message: bytes) -> bytes | None:
        try:
            return next(
                self._channel.stream_stream(path)(iter([message]), _REFLECTION_TIMEOUT), None
            )
        except grpc.RpcError as error:
            if error.code() is grpc.StatusCode.UNIMPLEMENTED:
                return None
            raise

    def send(self, request: Request, number: int = 0, key: object = "") -> Response:
        method, began = self._methods[request.path], time.monotonic()
        try:
            data = messages.encode(method.request, filled(request.json[0], number, key))
            seconds = min(TIMEOUT, self._deadline - began)
            reply = self._channel.unary_unary(method.path)(data, seconds)
            text = json.dumps(messages.decode(method.response, reply), default=str)
        except grpc.RpcError as error:
            return Response(_STATUSES.get(error.code().name, 500))
        except (messages.BadValue, schema.SchemaError):
            return Response(400)
        return Response(200, text, seconds=time.monotonic() - began)


def _example(message: schema.Descriptor, depth: int) -> dict[str, Any]:
    """Return a message with its texts, numbers and inner messages, and one field of each oneof."""
    found: dict[str, Any] = {}
    for field in message.fields:
        choices = field.containing_oneof.fields if field.containing_oneof else [field]
        if field is not choices[0] or schema.is_map(field):
            continue
        if inner := field.message_type:
            if depth == _MAX_DEPTH or inner.full_name.startswith("google."):
                continue
            value: Any = _example(inner, depth + 1)
        elif field.cpp_type == FieldDescriptor.CPPTYPE_STRING:
            value = example_for(field.name, "string")
        elif field.cpp_type in (FieldDescriptor.CPPTYPE_BOOL, FieldDescriptor.CPPTYPE_ENUM):
            continue
        else:
            value = 1
        found[field.name] = [value] if field.is_repeated else value
    return found

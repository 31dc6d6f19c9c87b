"""Example requests for the methods that a gRPC server reports by reflection, and their sender.

It needs the extra `grpc`.
"""

import asyncio
import json
import re
import time
from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from typing import Any

import grpc
from google.protobuf.descriptor import FieldDescriptor

from planc.init.guessing.body_guesses import example_for
from planc.init.guessing.path_search import Candidate
from planc.init.guessing.visitor import Response
from planc.init.recording.exchanges import GRPC, Answer, EntryPoint, Exchange, SentRequest
from planc.init.recording.plan_client import TIMEOUT
from planc.init.recording.survey.openapi_requests import operation_name
from planc.init.recording.survey.request_templates import KEY, ExampleRequest, varied_bodies
from planc_formats.grpc import messages, schema
from planc_runtime.clients.grpc.methods import Method, reflected_methods

_STATUSES = {"UNAUTHENTICATED": 401, "PERMISSION_DENIED": 403, "NOT_FOUND": 404}
_STATUSES |= {"INVALID_ARGUMENT": 400, "ALREADY_EXISTS": 409, "UNAVAILABLE": 503}
"""The HTTP statuses of the same meaning, in which the trials reason."""
_NAMES_EXISTING = re.compile(r"Get|Read|Find|Update|Delete|Remove")
_KEY_FIELD = re.compile(r"id|key|name|uuid|\w+_id")
_MAX_DEPTH = 3
_REFLECTION_TIMEOUT = 3.0


class GrpcSender:
    def __init__(self, address: str, entry_point: EntryPoint, deadline: float) -> None:
        options = [("grpc.enable_http_proxy", 0)]
        self._channel = grpc.insecure_channel(f"{address}:{entry_point.port}", options)
        self._entry_point = entry_point
        self._deadline = deadline

    def close(self) -> None:
        self._channel.close()

    @cached_property
    def _methods(self) -> dict[str, Method]:
        try:
            methods = asyncio.run(reflected_methods(self._reflect))
        except schema.SchemaError, grpc.RpcError:
            return {}
        return {e.path[1:].replace("/", "."): e for e in methods if not e.path.startswith("/grpc.")}

    def candidates(self) -> Iterator[Candidate]:
        """Yield the server's methods. There are none if it offers no reflection."""
        for path, method in self._methods.items():
            name = path.rpartition(".")[2]
            example = _example(method.request, 0)
            keys = [each for each in example if _KEY_FIELD.fullmatch(each)][:1]
            keyed = dict.fromkeys(keys if _NAMES_EXISTING.match(name) else (), KEY)
            streams = method.client_streaming or method.server_streaming
            own = operation_name(name, "call", "")
            plain = ExampleRequest(own, GRPC, path, streams=streams, own_name=own)
            # A read with filters or a page token that planc has made up would find nothing.
            bodies = [{}] if plain.is_read else varied_bodies(example)
            yield Candidate([replace(plain, json=[each | keyed]) for each in bodies])

    async def _reflect(self, path: str, message: bytes) -> bytes | None:
        try:
            return next(
                self._channel.stream_stream(path)(iter([message]), _REFLECTION_TIMEOUT), None
            )
        except grpc.RpcError as error:
            if error.code() is grpc.StatusCode.UNIMPLEMENTED:
                return None
            raise

    def send(self, request: ExampleRequest) -> Response:
        sent = SentRequest(GRPC, request.path, body=json.dumps(request.json[0]).encode())
        answer = self.exchange(sent)
        return Response(
            answer, exchanges=[Exchange(self._entry_point, sent, answer, request.own_name)]
        )

    def exchange(self, request: SentRequest) -> Answer:
        """Call a method. The answer has the HTTP status of the same meaning."""
        if (method := self._methods.get(request.target)) is None:
            return Answer(501)
        try:
            data = messages.encode(method.request, json.loads(request.body or "{}"))
            seconds = min(TIMEOUT, self._deadline - time.monotonic())
            reply = self._channel.unary_unary(method.path)(data, seconds)
            text = json.dumps(messages.decode(method.response, reply), default=str)
        except grpc.RpcError as error:
            return Answer(_STATUSES.get(error.code().name, 500))
        except messages.BadValue, schema.SchemaError, ValueError:
            return Answer(400)
        return Answer(200, text=text)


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

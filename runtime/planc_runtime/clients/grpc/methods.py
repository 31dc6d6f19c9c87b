"""Sources of a method's descriptor: the generated module, or server reflection."""

from __future__ import annotations

import base64
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import lru_cache
from typing import Any

from google.protobuf import descriptor_pb2, empty_pb2, wrappers_pb2
from google.protobuf.message import DecodeError
from google.protobuf.unknown_fields import UnknownFieldSet

from planc_vocabulary.grpc import schema
from planc_vocabulary.grpc.schema import Descriptor, SchemaError

Exchange = Callable[[str, bytes], Awaitable[bytes | None]]
"""Sends one message to a path and returns the response, or None if the path is not implemented."""

_REFLECTION_PATHS = tuple(
    f"/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo"
    for version in ("v1", "v1alpha")
)
# Field numbers of ServerReflectionRequest and ServerReflectionResponse.
_FILE_BY_NAME, _FILE_WITH_SYMBOL, _LIST_SERVICES = 3, 4, 7
_FILES, _SERVICES = 4, 6
_NAME_THE_FILE = 'name its .proto file, as in `over grpc "service.proto"`'


@dataclass(frozen=True, slots=True)
class Method:
    path: str
    request: Descriptor
    response: Descriptor
    client_streaming: bool
    server_streaming: bool


def _method(name: str, files: list[descriptor_pb2.FileDescriptorProto]) -> Method:
    found = schema.find_method(name, schema.services_of(files))
    return Method(
        f"/{found.containing_service.full_name}/{found.name}",
        found.input_type,
        found.output_type,
        found.client_streaming,
        found.server_streaming,
    )


@lru_cache(maxsize=1024)
def embedded_method(name: str, descriptors: str) -> Method:
    """Return a method whose descriptors the compiler has encoded."""
    files = descriptor_pb2.FileDescriptorSet.FromString(base64.b64decode(descriptors))
    return _method(name, list(files.file))


async def reflected_method(name: str, exchange: Exchange) -> Method:
    """Ask a server for the descriptors of a method. Raises SchemaError."""
    try:
        for path in _REFLECTION_PATHS:
            if (listing := await exchange(path, _request(_LIST_SERVICES, "*"))) is not None:
                break
        else:
            raise SchemaError("the server does not offer gRPC reflection", _NAME_THE_FILE)
        known = [each.decode() for each in _fields(listing, _SERVICES, 1, 1)]
        service = schema.find_service(schema.split_method(name)[0], known)
        files: dict[str, bytes] = {}
        pending, requested = [_request(_FILE_WITH_SYMBOL, service)], set(schema.BUNDLED)
        while pending:
            imports: list[str] = []
            for data in _fields(await exchange(path, pending.pop()) or b"", _FILES, 1):
                file = descriptor_pb2.FileDescriptorProto.FromString(data)
                files[file.name] = data
                imports += file.dependency
            for each in imports:
                if each not in files and each not in requested:
                    requested.add(each)
                    pending.append(_request(_FILE_BY_NAME, each))
    except (DecodeError, UnicodeDecodeError, TypeError):
        raise SchemaError("the server's reflection response is invalid", _NAME_THE_FILE) from None
    return _linked_method(name, tuple(sorted(files.values())))


@lru_cache(maxsize=1024)
def _linked_method(name: str, files: tuple[bytes, ...]) -> Method:
    return _method(name, [descriptor_pb2.FileDescriptorProto.FromString(each) for each in files])


def _request(number: int, text: str) -> bytes:
    """Encode a message that has one string field."""
    return bytes([number << 3 | 2]) + wrappers_pb2.StringValue(value=text).SerializeToString()[1:]


def _fields(message: bytes, *numbers: int) -> list[bytes]:
    """Return the values at a path of field numbers."""
    found = [message]
    for number in numbers:
        fields: Any = (UnknownFieldSet(empty_pb2.Empty.FromString(each)) for each in found)
        found = [field.data for each in fields for field in each if field.field_number == number]
    return found

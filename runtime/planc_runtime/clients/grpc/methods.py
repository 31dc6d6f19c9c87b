"""Sources of a method's descriptor: the generated module, or server reflection."""

import base64
from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Any

from google.protobuf import descriptor_pb2, empty_pb2, wrappers_pb2
from google.protobuf.message import DecodeError
from google.protobuf.unknown_fields import UnknownFieldSet

from planc_formats.grpc import schema
from planc_formats.grpc.any_types import AnyTypes
from planc_formats.grpc.schema import Descriptor, SchemaError

Exchange = Callable[[str, bytes], Awaitable[bytes | None]]
"""Sends one message to a path and returns the response, or None if the path is not implemented."""

_REFLECTION_PATHS = tuple(
    f"/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo"
    for version in ("v1", "v1alpha")
)
# Field numbers of ServerReflectionRequest and ServerReflectionResponse.
_FILE_BY_NAME, _FILE_WITH_SYMBOL, _LIST_SERVICES = 3, 4, 7
_FILES, _SERVICES = 4, 6
_ANY_FILE = "google/protobuf/any.proto"
_NAME_THE_FILE = 'name its .proto file, as in `over grpc "service.proto"`'


@dataclass(frozen=True, slots=True)
class Method:
    path: str
    request: Descriptor
    response: Descriptor
    client_streaming: bool
    server_streaming: bool
    reflection: Reflection | None = None
    """Set if the descriptors came from the server and use `Any`, whose types they may lack."""


@dataclass(frozen=True, slots=True)
class Reflection:
    path: str
    files: tuple[bytes, ...]
    requested: frozenset[str] = frozenset()
    """The types of `Any` values that the server has been asked for."""


def _method(name: str, files: list[descriptor_pb2.FileDescriptorProto]) -> Method:
    return _described(schema.find_method(name, schema.services_of(files)))


def _described(found: Descriptor) -> Method:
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
    service = schema.split_method(name)[0]
    with _valid_responses():
        path, known = await _listed_services(exchange)
        try:
            service = schema.find_service(service, known)
        except SchemaError:
            # A server can describe services that it does not list.
            if not (files := await _files_with([service], (), path, exchange)):
                raise
        else:
            files = await _files_with([service], (), path, exchange)
    return _linked_method(name, Reflection(path, files))


async def reflected_methods(exchange: Exchange) -> list[Method]:
    """Ask a server for the methods of all the services that it lists. Raises SchemaError."""
    with _valid_responses():
        path, known = await _listed_services(exchange)
        encoded = await _files_with(known, (), path, exchange)
        files = [descriptor_pb2.FileDescriptorProto.FromString(each) for each in encoded]
    services = [each for each in schema.services_of(files) if each.full_name in known]
    return [_described(method) for each in services for method in each.methods]


async def _listed_services(exchange: Exchange) -> tuple[str, list[str]]:
    """Return the path of the server's reflection, and the names of its services."""
    for path in _REFLECTION_PATHS:
        if (listing := await exchange(path, _request(_LIST_SERVICES, "*"))) is not None:
            return path, [each.decode() for each in _fields(listing, _SERVICES, 1, 1)]
    raise SchemaError("the server does not offer gRPC reflection", _NAME_THE_FILE)


async def with_types_in(value: Any, method: Method, exchange: Exchange) -> Method:
    """Return a method that also knows the types of the `Any` values in a request or response.

    The result is the same object if there was nothing to ask for. Raises SchemaError.
    """
    if (known := method.reflection) is None:
        return method
    missing = set(AnyTypes(method.request.file.pool).missing_in(value)) - known.requested
    if not missing:
        return method
    with _valid_responses():
        files = await _files_with(sorted(missing), known.files, known.path, exchange)
    reflection = Reflection(known.path, files, known.requested | missing)
    return _linked_method(method.path.removeprefix("/"), reflection)


@contextmanager
def _valid_responses() -> Iterator[None]:
    try:
        yield
    except DecodeError, UnicodeError, TypeError:
        raise SchemaError("the server's reflection response is invalid", _NAME_THE_FILE) from None


async def _files_with(
    symbols: Iterable[str], known: Iterable[bytes], path: str, exchange: Exchange
) -> tuple[bytes, ...]:
    """Return the known files, those that define some symbols, and their imports."""
    files = {descriptor_pb2.FileDescriptorProto.FromString(each).name: each for each in known}
    pending = [_request(_FILE_WITH_SYMBOL, each) for each in symbols]
    requested = set(schema.BUNDLED)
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
    return tuple(sorted(files.values()))


@lru_cache(maxsize=1024)
def _linked_method(name: str, reflection: Reflection) -> Method:
    files = [descriptor_pb2.FileDescriptorProto.FromString(each) for each in reflection.files]
    has_any = any(_ANY_FILE in each.dependency for each in files)
    return replace(_method(name, files), reflection=reflection if has_any else None)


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

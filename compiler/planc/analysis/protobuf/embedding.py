"""Extraction of the descriptors that one method needs, for embedding in a generated module.

A generated module therefore runs without the `.proto` files. It changes only when a message that
the plan uses has changed, and not with comments, other methods or options for code generators.
"""

import base64
from collections.abc import Iterable
from typing import Any

from google.protobuf import descriptor_pb2, text_format

from planc.analysis.protobuf.loader import ProtoFiles
from planc_formats.grpc.schema import BUNDLED, Descriptor, services_of

_ANY = "google.protobuf.Any"
_WIRE_OPTIONS = ("map_entry", "packed", "allow_alias", "features", "message_set_wire_format")
_HEALTH = """
name: "grpc/health/v1/health.proto" package: "grpc.health.v1" syntax: "proto3"
message_type { name: "HealthCheckRequest" field { name: "service" number: 1 type: TYPE_STRING } }
message_type {
  name: "HealthCheckResponse"
  field { name: "status" number: 1 type: TYPE_ENUM type_name: ".grpc.health.v1.ServingStatus" }
}
enum_type {
  name: "ServingStatus"
  value { name: "UNKNOWN" number: 0 } value { name: "SERVING" number: 1 }
  value { name: "NOT_SERVING" number: 2 } value { name: "SERVICE_UNKNOWN" number: 3 }
}
service {
  name: "Health"
  method {
    name: "Check"
    input_type: ".grpc.health.v1.HealthCheckRequest"
    output_type: ".grpc.health.v1.HealthCheckResponse"
  }
}
"""


def health_protocol() -> ProtoFiles:
    """Return the descriptors of the standard health check."""
    files = (text_format.Parse(_HEALTH, descriptor_pb2.FileDescriptorProto()),)
    return ProtoFiles(files, tuple(services_of(files)))


def embed(method: Descriptor, proto: ProtoFiles) -> str:
    """Return a FileDescriptorSet in base64 with a method and the types that it can reach."""
    service = method.containing_service
    used = _reachable([method.input_type, method.output_type])
    if _ANY in used:
        # An Any can contain every message.
        files = (service.file.pool.FindFileByName(each.name) for each in proto.files)
        own = (each for each in files if not each.name.startswith("google/protobuf/"))
        used |= _reachable(each for file in own for each in file.message_types_by_name.values())
    wanted = {service.file.name, *(each.file.name for each in used.values())}
    result = descriptor_pb2.FileDescriptorSet()
    earlier: list[str] = []
    for source in (each for each in proto.files if each.name in wanted):
        if source.name not in BUNDLED:
            file = result.file.add()
            file.CopyFrom(source)
            prefix = f"{file.package}." if file.package else ""
            _keep(file.message_type, {name.removeprefix(prefix) for name in used})
            _keep(file.enum_type, {name.removeprefix(prefix) for name in used})
            _keep(file.service, {service.name} if file.name == service.file.name else set())
            for each in file.service:
                _keep(each.method, {method.name})
            # protoc lists a file after its imports, including those that are imported indirectly.
            file.dependency[:] = earlier
            for name in ("public_dependency", "weak_dependency", "option_dependency"):
                if name in file.DESCRIPTOR.fields_by_name:
                    file.ClearField(name)
            _strip(file)
        earlier.append(source.name)
    result.DiscardUnknownFields()
    return base64.b64encode(result.SerializeToString(deterministic=True)).decode()


def is_streaming(embedded: str) -> bool:
    """Return whether the method in a result of `embed` returns a stream."""
    files = descriptor_pb2.FileDescriptorSet.FromString(base64.b64decode(embedded)).file
    return any(each.server_streaming for f in files for s in f.service for each in s.method)


def _reachable(roots: Iterable[Descriptor]) -> dict[str, Descriptor]:
    """Return the types that some messages use. A nested type brings its whole outer message."""
    found: dict[str, Descriptor] = {}
    pending = list(roots)
    while pending:
        each = pending.pop()
        if each is not None and each.full_name not in found:
            found[each.full_name] = each
            pending += [each.containing_type, *getattr(each, "nested_types", ())]
            for field in getattr(each, "fields", ()):
                pending += [field.message_type, field.enum_type]
    return found


def _keep(entries: Any, names: set[str]) -> None:
    for index in reversed(range(len(entries))):
        if entries[index].name not in names:
            del entries[index]


def _strip(part: Any) -> None:
    """Remove everything from a descriptor that does not affect the encoding."""
    for field, value in part.ListFields():
        if field.name == "options":
            for option, _ in value.ListFields():
                if option.is_extension:
                    value.ClearExtension(option)
                elif option.name not in _WIRE_OPTIONS:
                    value.ClearField(option.name)
            if not value.ListFields():
                part.ClearField("options")
        elif field.name in ("extension", "reserved_range", "reserved_name") or (
            field.name == "json_name" and value == part.name
        ):
            part.ClearField(field.name)
        elif field.message_type is not None and field.is_repeated:
            for each in value:
                _strip(each)

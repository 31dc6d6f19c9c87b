"""Lookup of methods and fields in protobuf descriptors, with errors that suggest a fix."""

import difflib
from collections.abc import Iterable, Sequence
from typing import Any

from google.protobuf import (
    any_pb2,
    api_pb2,
    descriptor_pb2,
    descriptor_pool,
    duration_pb2,
    empty_pb2,
    field_mask_pb2,
    source_context_pb2,
    struct_pb2,
    timestamp_pb2,
    type_pb2,
    wrappers_pb2,
)

from planc_vocabulary.phrases import backquoted, first_few

Descriptor = Any
"""A descriptor of any kind. Their classes depend on protobuf's implementation."""

BUNDLED: dict[str, bytes] = {
    module.DESCRIPTOR.name: module.DESCRIPTOR.serialized_pb
    for module in (
        any_pb2, api_pb2, descriptor_pb2, duration_pb2, empty_pb2, field_mask_pb2,
        source_context_pb2, struct_pb2, timestamp_pb2, type_pb2, wrappers_pb2,
    )
}  # fmt: skip
"""The descriptors of the files that come with protobuf."""
_JSON_FILES = frozenset(
    f"google/protobuf/{name}.proto"
    for name in ("any", "duration", "field_mask", "struct", "timestamp", "wrappers")
)
_MAX_LISTED = 12


class SchemaError(Exception):
    """A method or field does not exist, or the descriptors are inconsistent."""

    def __init__(self, message: str, help: str = "") -> None:
        super().__init__(message)
        self.message = message
        self.help = help


def services_of(files: Iterable[descriptor_pb2.FileDescriptorProto]) -> list[Descriptor]:
    """Link files in any order, and return their services. Imports that no field uses may be
    missing.
    """
    pool = descriptor_pool.DescriptorPool()
    waiting = {file.name: file for file in files}
    added: set[str] = set()
    services: list[Descriptor] = []

    def add(name: str) -> bool:
        file = waiting.pop(name, None)
        if file is None and name in BUNDLED and name not in added:
            file = descriptor_pb2.FileDescriptorProto.FromString(BUNDLED[name])
        if file is not None:
            imports = [each for each in file.dependency if add(each)]
            if len(imports) < len(file.dependency):
                file.dependency[:] = imports
                del file.public_dependency[:], file.weak_dependency[:]
            try:
                linked = pool.AddSerializedFile(file.SerializeToString())
            except TypeError as error:
                raise SchemaError(f"the descriptor of `{name}` is invalid: {error}") from None
            added.add(name)
            services.extend(linked.services_by_name.values())
        return name in added

    while waiting:
        add(next(iter(waiting)))
    return services


def split_method(name: str) -> tuple[str, str]:
    """Return the service and the method of `pkg.Service.Method` or `pkg.Service/Method`."""
    service, _, method = name.replace("/", ".").rpartition(".")
    return service, method


def find_service(name: str, known: Sequence[str]) -> str:
    """Return the full name of a service. Its package is optional if the name is unique."""
    found = [name] if name in known else [each for each in known if each.endswith(f".{name}")]
    if len(found) > 1:
        choices = first_few(backquoted(found), _MAX_LISTED, separator=" or ", last=" or ")
        raise SchemaError(f"several services are named `{name}`", f"write {choices}")
    if not found:
        short = [each.rpartition(".")[2] for each in known]
        raise SchemaError(f"there is no service `{name}`", _hint(name, known, short))
    return found[0]


def find_method(name: str, services: Sequence[Descriptor]) -> Descriptor:
    service_name, method = split_method(name)
    by_name = {each.full_name: each for each in services}
    service = by_name[find_service(service_name, list(by_name))]
    if method not in service.methods_by_name:
        known = [each.name for each in service.methods]
        raise SchemaError(f"`{service.full_name}` has no method `{method}`", _hint(method, known))
    return service.methods_by_name[method]


def find_field(message: Descriptor, name: str, *, json_name: bool = True) -> Descriptor:
    """Return a field by its name or, with `json_name`, also by its name in JSON."""
    for field in message.fields:
        if name == field.name or (json_name and name == field.json_name):
            return field
    known = [field.name for field in message.fields]
    raise SchemaError(f"`{message.full_name}` has no field `{name}`", _hint(name, known))


def is_map(field: Descriptor) -> bool:
    return field.message_type is not None and bool(field.message_type.GetOptions().map_entry)


def has_json_form(message: Descriptor) -> bool:
    """Return whether a message is a well-known type that plans do not write as its fields."""
    return message.file.name in _JSON_FILES


def check_path(message: Descriptor, path: Sequence[str | None]) -> None:
    """Raise SchemaError unless a response can have a chain of fields. None is a computed index."""
    steps = iter(path)
    for step in steps:
        if step is None or has_json_form(message):
            return
        field = find_field(message, step, json_name=False)
        if is_map(field):
            next(steps, None)
            field = field.message_type.fields_by_name["value"]
        rest = list(steps)
        if field.is_repeated and rest[:1] == [None]:
            rest = rest[1:]
        if field.message_type is not None:
            check_path(field.message_type, rest)
        elif rest and rest[0] is not None:
            raise SchemaError(
                f"`{step}` of `{message.full_name}` is not a message, so it has no field "
                f"`{rest[0]}`",
                f"remove `.{rest[0]}`",
            )


def _hint(word: str, known: Sequence[str], also: Sequence[str] = ()) -> str:
    by_lower_case = {each.lower(): each for each in (*known, *also)}
    if close := difflib.get_close_matches(word.lower(), by_lower_case, 1, 0.6):
        return f"did you mean `{by_lower_case[close[0]]}`?"
    return f"available: {first_few(backquoted(known), _MAX_LISTED) or 'none'}"

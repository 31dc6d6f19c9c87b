"""Conversion between the values of a plan and protobuf messages.

It differs from protobuf's JSON mapping where that would be awkward in a plan: bytes are text
instead of base64, 64-bit integers and durations are numbers, and default values are present.
"""

import json
import math
import struct
from collections.abc import Callable, Mapping
from functools import cache, partial
from typing import Any

from google.protobuf import json_format, message_factory
from google.protobuf.descriptor import FieldDescriptor
from google.protobuf.message import Error as ProtobufError

from planc_formats.grpc.any_types import AnyTypes
from planc_formats.grpc.schema import Descriptor, find_field, has_json_form, is_map
from planc_vocabulary.repeated_messages import Repeated

Convert = Callable[[Any], Any]
_DURATION = "google.protobuf.Duration"
_WRAPPERS = "google/protobuf/wrappers.proto"
_INTEGER_RANGES = {
    FieldDescriptor.CPPTYPE_INT32: range(-(2**31), 2**31),
    FieldDescriptor.CPPTYPE_INT64: range(-(2**63), 2**63),
    FieldDescriptor.CPPTYPE_UINT32: range(2**32),
    FieldDescriptor.CPPTYPE_UINT64: range(2**64),
}
_MAX_QUOTED = 40
_FLOAT = struct.Struct("f")


class BadValue(ValueError):
    """A value does not fit its field, or bytes are not a message of the expected type."""


def encode(message: Descriptor, value: Any) -> bytes:
    """Serialize a record. Raises BadValue, or SchemaError for an unknown field."""
    try:
        # The order of map entries would otherwise differ between runs of one seed.
        data: bytes = _to_message(message, value).SerializeToString(deterministic=True)
    except (ProtobufError, TypeError, ValueError, OverflowError, RecursionError) as error:
        raise BadValue(str(error)) from None
    return data


def decode(message: Descriptor, data: bytes) -> Any:
    """Parse a message into a record. Raises BadValue."""
    try:
        return _from_message(_class_of(message).FromString(data))
    except (ProtobufError, json_format.Error, TypeError, ValueError) as error:
        raise BadValue(str(error)) from None


def decode_error_details(beside: Descriptor, data: bytes) -> list[Any]:
    """Parse a `google.rpc.Status` with the schema of another message. Raises BadValue."""
    types = _types_of(beside)
    try:
        status = _class_of(types.FindMessageTypeByName("google.rpc.Status")).FromString(data)
        return [_from_json_form(each, types) for each in status.details]
    except (ProtobufError, json_format.Error, AttributeError, TypeError, ValueError) as error:
        raise BadValue(str(error)) from None


def _types_of(message: Descriptor) -> Any:
    return AnyTypes(message.file.pool)


@cache
def _class_of(message: Descriptor) -> Any:
    return message_factory.GetMessageClass(message)


# --- requests ---


def _to_message(message: Descriptor, value: Any) -> Any:
    if _has_json_form(message):
        return _to_well_known(message, value)
    if not isinstance(value, dict):
        raise _mismatch(message, "a record", value)
    fields = {}
    chosen: dict[str, str] = {}
    for key, item in value.items():
        name, convert, oneof = _writer(message, key)
        if item is not None:
            fields[name] = convert(item)
            if oneof is not None and chosen.setdefault(oneof, name) != name:
                raise BadValue(f"only one of `{chosen[oneof]}` and `{name}` can be set")
    return _class_of(message)(**fields)


_has_json_form = cache(has_json_form)


def _to_well_known(message: Descriptor, value: Any) -> Any:
    result = _class_of(message)()
    if message.file.name == _WRAPPERS:
        result.value = element_writer(message.fields[0])(value)
    elif (
        message.full_name == _DURATION
        and isinstance(value, int | float)
        and not isinstance(value, bool)
    ):
        result.FromNanoseconds(round(value * 1e9))
    else:
        try:
            json_format.ParseDict(value, result, descriptor_pool=_types_of(message))
        except (json_format.Error, AttributeError, KeyError) as error:
            raise BadValue(f"not a valid `{message.full_name}`: {error}") from None
    return result


@cache
def _writer(message: Descriptor, key: str) -> tuple[str, Convert, str | None]:
    field = find_field(message, key)
    oneof = field.containing_oneof.name if field.containing_oneof else None
    return field.name, field_writer(field), oneof


def field_writer(field: Descriptor) -> Convert:
    """Return the conversion of a plan's value to the value of a field. It raises BadValue."""
    if is_map(field):
        to_key, to_value = map(element_writer, field.message_type.fields)

        def to_map(value: Any) -> Any:
            if not isinstance(value, Mapping):
                raise _mismatch(field, "a record", value)
            return {to_key(key): to_value(item) for key, item in value.items()}

        return to_map
    convert = element_writer(field)

    def to_list(value: Any) -> Any:
        if not isinstance(value, list | tuple):
            raise _mismatch(field, "a list", value)
        return [convert(item) for item in value]

    return to_list if field.is_repeated else convert


def element_writer(field: Descriptor) -> Convert:
    """Return the conversion for one element of a field."""
    if field.message_type is not None:
        return partial(_to_message, field.message_type)
    if field.cpp_type in _INTEGER_RANGES:
        return partial(_to_integer, field, _INTEGER_RANGES[field.cpp_type])
    by_type: dict[int, Convert] = {
        FieldDescriptor.TYPE_BYTES: _to_bytes,
        FieldDescriptor.TYPE_STRING: _to_text,
        FieldDescriptor.TYPE_BOOL: partial(_to_bool, field),
        FieldDescriptor.TYPE_ENUM: partial(_to_enum, field),
    }
    return by_type.get(field.type, partial(_to_float, field))


def _to_text(value: Any) -> str:
    if isinstance(value, str):
        return value
    if type(value) is int or (isinstance(value, float) and value.is_integer()):
        return str(int(value))
    if isinstance(value, bytes):
        return _from_bytes(value)
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def _to_bytes(value: Any) -> bytes:
    return _to_text(value).encode("utf-8", "surrogateescape")


def _to_integer(field: Descriptor, valid: range, value: Any) -> int:
    try:
        number = int(value)
    except TypeError, ValueError, OverflowError:
        raise _mismatch(field, "an integer", value) from None
    if isinstance(value, bool) or (isinstance(value, float) and number != value):
        raise _mismatch(field, "an integer", value)
    if number not in valid:
        raise _mismatch(field, f"an integer from {valid.start} to {valid.stop - 1}", value)
    return number


def _to_float(field: Descriptor, value: Any) -> float:
    try:
        return float(value)
    except TypeError, ValueError, OverflowError:
        raise _mismatch(field, "a number", value) from None


def _to_bool(field: Descriptor, value: Any) -> bool:
    if value is not True and value is not False and value not in ("true", "false"):
        raise _mismatch(field, "true or false", value)
    return value is True or value == "true"


def _to_enum(field: Descriptor, value: Any) -> int:
    values = field.enum_type.values_by_name
    if type(value) is int:
        return value
    if not isinstance(value, str) or value not in values:
        raise _mismatch(field, "one of " + ", ".join(f'"{name}"' for name in values), value)
    return int(values[value].number)


def _mismatch(descriptor: Descriptor, wanted: str, value: Any) -> BadValue:
    shown = json.dumps(value, default=repr)[:_MAX_QUOTED]
    return BadValue(f"`{descriptor.name}` takes {wanted}, not {shown}")


# --- responses ---


def _from_message(value: Any) -> Any:
    message = value.DESCRIPTOR
    if _has_json_form(message):
        return _from_well_known(message, value)
    record: dict[str, Any] = {}
    for name, convert, may_be_unset in _readers(message):
        if may_be_unset and not value.HasField(name):
            record[name] = None
        else:
            item = getattr(value, name)
            record[name] = item if convert is None else convert(item)
    return record


def _from_well_known(message: Descriptor, value: Any) -> Any:
    if message.file.name == _WRAPPERS:
        convert = _readers(message)[0][1]
        return value.value if convert is None else convert(value.value)
    if message.full_name == _DURATION:
        return value.ToNanoseconds() / 1e9
    return _from_json_form(value, _types_of(message))


def _from_json_form(value: Any, types: Any) -> Any:
    try:
        found = json_format.MessageToDict(
            value, preserving_proto_field_name=True, descriptor_pool=types
        )
    except TypeError:
        # The schema lacks the type inside this Any.
        return {"@type": value.type_url, "value": _from_bytes(value.value)}
    return json.loads(json.dumps(found, sort_keys=True))


@cache
def _readers(message: Descriptor) -> list[tuple[str, Convert | None, bool]]:
    return [
        (field.name, _field_reader(field), field.has_presence and not field.has_default_value)
        for field in message.fields
    ]


def _field_reader(field: Descriptor) -> Convert | None:
    if is_map(field):
        to_value = _element_reader(field.message_type.fields[1]) or (lambda item: item)
        return lambda entries: {_to_text(key): to_value(entries[key]) for key in sorted(entries)}
    convert = _element_reader(field)
    if not field.is_repeated:
        return convert
    kind = list if field.message_type is None else Repeated
    return list if convert is None else lambda items: kind(map(convert, items))


def _element_reader(field: Descriptor) -> Convert | None:
    if field.message_type is not None:
        return _from_message
    if field.enum_type is not None:
        names = {each.number: each.name for each in reversed(field.enum_type.values)}
        return lambda number: names.get(number, number)
    if field.type == FieldDescriptor.TYPE_FLOAT:
        return _from_float
    return _from_bytes if field.type == FieldDescriptor.TYPE_BYTES else None


def _from_float(value: float) -> float:
    """Return the shortest decimal number that a 32-bit float stands for, such as 0.1.

    An integer of more than six significant digits stays exact, as 2**30 must.
    """
    for digits in (6,) if value.is_integer() or not math.isfinite(value) else (6, 7, 8, 9):
        short = float(f"{value:.{digits}g}")
        if _FLOAT.pack(short) == _FLOAT.pack(value):
            return short
    return value


def _from_bytes(value: bytes) -> str:
    return value.decode("utf-8", "surrogateescape")

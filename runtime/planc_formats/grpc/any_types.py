"""Lookup of the message types that an `Any` names, which need not be in the method's schema."""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from typing import Any

lazy from google.protobuf import (
    any_pb2,
    duration_pb2,
    empty_pb2,
    field_mask_pb2,
    struct_pb2,
    timestamp_pb2,
    wrappers_pb2,
)
lazy from google.rpc import error_details_pb2, status_pb2  # type: ignore[import-untyped]

from planc_formats.grpc.schema import Descriptor


@dataclass(frozen=True, slots=True)
class AnyTypes:
    """The types of a schema, then the well-known types and Google's error details.

    It takes the place of a descriptor pool in `json_format`.
    """

    pool: Any

    def FindMessageTypeByName(self, name: str) -> Descriptor:
        """Raises KeyError."""
        try:
            return self.pool.FindMessageTypeByName(name)
        except KeyError:
            return _standard_types()[name]

    def missing_in(self, value: Any) -> Iterator[str]:
        """Yield the names of the unknown types in a request or in a decoded response."""
        if isinstance(value, dict):
            if isinstance(url := value.get("@type"), str):
                try:
                    self.FindMessageTypeByName(name := url.rpartition("/")[2])
                except KeyError:
                    yield name
            value = list(value.values())
        if isinstance(value, list | tuple):
            for each in value:
                yield from self.missing_in(each)


@cache
def _standard_types() -> dict[str, Descriptor]:
    modules = (
        any_pb2, duration_pb2, empty_pb2, field_mask_pb2, struct_pb2, timestamp_pb2, wrappers_pb2,
        error_details_pb2, status_pb2,
    )  # fmt: skip
    return {
        each.full_name: each
        for module in modules
        for each in module.DESCRIPTOR.message_types_by_name.values()
    }

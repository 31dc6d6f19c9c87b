"""Constants and helpers that define the normalized form of JSON Schema that planc uses
internally.
"""

from collections.abc import Callable, Mapping
from typing import Any

Shape = Mapping[str, Any]
"""A schema in the normal form."""
ANYTHING: Shape = {}
NOTHING: Shape = {"not": {}}
DRAFT = "https://json-schema.org/draft/2020-12/schema"
DEFINED = "#/$defs/"
TYPES = ("object", "array", "string", "number", "integer", "boolean", "null")
ONLY_IN = "x-planc-only-in"
"""Marks OpenAPI's `readOnly` as "response" and its `writeOnly` as "request"."""
FLOAT32 = "x-planc-float32"
"""Marks the format `float`. Bounds would make `values unlike` generate larger numbers."""


def words(text: str) -> frozenset[str]:
    return frozenset(text.split())


TEXT_FORMATS = words(
    "date time date-time duration email idn-email hostname idn-hostname ipv4 ipv6 ipvanyaddress"
    " ipv4network ipv6network ipvanynetwork uri iri url uri-reference iri-reference uuid uuid1"
    " uuid3 uuid4 uuid5 uuid6 uuid7 uuid8 byte base64 regex json-pointer relative-json-pointer"
    " uri-template"
)
ONE = words(
    "items additionalItems additionalProperties contains propertyNames not if then else"
    " unevaluatedItems unevaluatedProperties"
)
"""Keywords whose value is one schema."""
SEVERAL = words("allOf anyOf oneOf prefixItems")
BY_NAME = words("properties patternProperties dependentSchemas")
IN_PLACE = words("not if then else allOf anyOf oneOf dependentSchemas")
"""Keywords whose schemas apply to the value itself, and not to a part of it."""


class BadSchema(ValueError):
    def __init__(self, message: str, help: str = "") -> None:
        super().__init__(message)
        self.help = help


def map_subschemas(shape: Shape, change: Callable[[str, Any], Shape]) -> dict[str, Any]:
    """Return a schema in which each direct subschema is replaced by `change(keyword, it)`."""
    mapped = dict(shape)
    for keyword, value in shape.items():
        if keyword in ONE:
            mapped[keyword] = change(keyword, value)
        elif keyword in SEVERAL:
            mapped[keyword] = [change(keyword, each) for each in value]
        elif keyword in BY_NAME or keyword == "$defs":
            mapped[keyword] = {str(name): change(keyword, each) for name, each in value.items()}
    return mapped


def as_type_list(types: Any) -> list[str]:
    """Return the value of `type` as a list."""
    return list(types) if isinstance(types, list | tuple) else [types]


def is_number(value: Any) -> bool:
    return isinstance(value, int | float) and not isinstance(value, bool)

"""JSON Schema wrapper that resolves references and reports where a value violates the schema."""

from collections.abc import Iterator, Mapping
from typing import Any

from planc_formats.json_schema import BadSchema, Shape, normalize_schema
from planc_formats.json_schema.normal_form import DEFINED
from planc_formats.json_schema.openapi_directions import Direction, for_direction
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.exact_json import json_text
from planc_runtime.plan.values.json_values import json_value
from planc_runtime.plan.values.patterns import schema_pattern
lazy from planc_runtime.plan.schemas.schema_validator import Validator

_CACHED = 64
_schemas: dict[str, Schema] = {}
"""An expectation in a loop validates many values against the same schema."""


def mismatches(value: Any, schema: Any) -> Iterator[str]:
    """Yield a message for every location at which a response violates a schema."""
    key = repr(schema)
    if key not in _schemas:
        if len(_schemas) >= _CACHED:
            _schemas.clear()
        _schemas[key] = Schema(schema, "response")
    return _schemas[key].mismatches(value, _schemas[key].top)


class Schema:
    """A schema with its references resolved. Raises CannotRun if it is invalid or unsupported.

    A `lenient` schema also accepts the values that validators disagree about.
    """

    def __init__(
        self, schema: Any, direction: Direction | None = None, *, lenient: bool = False
    ) -> None:
        try:
            top = normalize_schema(schema)
        except BadSchema as bad:
            raise CannotRun(str(bad), help=bad.help) from None
        self.top = for_direction(top, direction) if direction else top
        self._lenient = lenient
        self._validators: dict[str, Validator] = {}

    def referred(self, shape: Shape) -> Shape:
        found: Shape = self.top["$defs"][shape["$ref"].removeprefix(DEFINED)]
        return found

    def accepts(self, value: Any, shape: Shape) -> bool:
        return self._validator(shape).accepts(value)

    def mismatches(self, value: Any, shape: Shape) -> Iterator[str]:
        return self._validator(shape).mismatches(value)

    def _validator(self, shape: Shape) -> Validator:
        key = repr({keyword: value for keyword, value in shape.items() if keyword != "$defs"})
        if key not in self._validators:
            whole = {**shape, "$defs": self.top.get("$defs", {})}
            self._validators[key] = Validator(whole, lenient=self._lenient)
        return self._validators[key]


def of_property(shape: Shape, name: str) -> list[Shape]:
    """Return every subschema that applies to a property."""
    patterns = shape.get("patternProperties", {}).items()
    text = json_value(str(name))
    found = [inner for each, inner in patterns if schema_pattern(each).find(text) is not None]
    if name in shape.get("properties", ()):
        found.append(shape["properties"][name])
    return found or [shape.get("additionalProperties", {})]


def of_item(shape: Shape, position: int) -> Shape:
    first = shape.get("prefixItems", ())
    found: Shape = first[position] if position < len(first) else shape.get("items", {})
    return found


def identity(value: Any) -> str:
    """Return a key that is equal for equal JSON values: 1 equals 1.0, but not true."""
    if isinstance(value, Mapping):
        fields = sorted(f"{name!r}:{identity(each)}" for name, each in value.items())
        return f"{{{','.join(fields)}}}"
    if isinstance(value, list | tuple):
        return f"[{','.join(map(identity, value))}]"
    whole = isinstance(value, float) and value.is_integer()
    return json_text(int(value) if whole else value, default=repr)

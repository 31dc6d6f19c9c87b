"""Example values satisfy their schemas, as judged by the independent library `jsonschema`."""

from typing import Any

import jsonschema
import pytest

from planc.init.recording.survey.example_values import NoExample, child, example_of
from planc_formats.json_schema import Document

NODE = {"$ref": "#/components/schemas/Node"}
NAMED = {"type": "object", "required": ["name"], "properties": {"name": {"type": "string"}}}
COMPONENTS = {
    "schemas": {
        "Node": {
            "type": "object",
            "required": ["children", "parent"],
            "properties": {
                "children": {"type": "array", "items": NODE},
                "parent": {"anyOf": [NODE, {"type": "null"}]},
            },
        }
    }
}
SCHEMAS = [
    {"type": "integer", "minimum": 10, "multipleOf": 7},
    {"type": "integer", "exclusiveMaximum": 0},
    {"type": "number", "exclusiveMinimum": 0, "exclusiveMaximum": 0.5},
    {"type": "integer", "example": "wrong", "default": -1, "minimum": 0},
    {"type": ["null", "boolean"]},
    {"type": "string", "minLength": 20},
    {"type": "string", "maxLength": 2},
    {"type": "string", "pattern": r"^[A-Z]{3}-\d{4,}(x|y)?$"},
    {"type": "string", "pattern": "^[a-f0-9]+$", "minLength": 24, "maxLength": 24},
    {"type": "string", "pattern": r"^(?=.*[A-Z])(?=.*\d).{8,}$"},
    *({"type": "string", "format": name} for name in ("date", "email", "uuid", "ipv4")),
    {"type": "array", "minItems": 3, "uniqueItems": True, "items": {"type": "integer"}},
    {"type": "array", "prefixItems": [{"const": "a"}, {"enum": [5, 6]}], "items": False},
    {"allOf": [NAMED, {"required": ["age"], "properties": {"age": {"minimum": 18}}}]},
    {"oneOf": [NAMED, {"type": "integer"}]},
    {"required": ["free"], "additionalProperties": {"type": "boolean"}},
    NODE,
]


def example(schema: Any, version: str = "3.1.0") -> Any:
    document = Document({"openapi": version, "components": COMPONENTS, "x-schema": schema})
    return example_of(document, child(document.root, "x-schema"))


@pytest.mark.parametrize("schema", SCHEMAS, ids=str)
def test_the_example_is_valid(schema: dict[str, Any]) -> None:
    checker = jsonschema.FormatChecker()
    jsonschema.validate(
        example(schema), {**schema, "components": COMPONENTS}, format_checker=checker
    )


def test_a_valid_example_of_the_document_is_preferred() -> None:
    assert example({"type": "string", "example": "book"}) == "book"


def test_a_request_has_no_read_only_property() -> None:
    properties = {"id": {"type": "integer", "readOnly": True}, "name": {"type": "string"}}
    assert example({"required": ["id", "name"], "properties": properties}) == {"name": "example"}


def test_the_exclusive_bounds_of_openapi_3_0_are_flags() -> None:
    assert example({"type": "integer", "minimum": 1, "exclusiveMinimum": True}, "3.0.3") == 2


def test_an_unsatisfiable_schema_has_no_example() -> None:
    with pytest.raises(NoExample):
        example({"type": "integer", "minimum": 3, "maximum": 2})

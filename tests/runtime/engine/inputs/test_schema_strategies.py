"""Tests of value generation and validation for real-world schemas, compared with jsonschema."""

import datetime
import enum
import math
import struct
import uuid
from typing import Annotated, Any, Literal

import pytest
from hypothesis import HealthCheck, Phase, given, seed, settings
from hypothesis.strategies import SearchStrategy
from jsonschema import Draft202012Validator
from pydantic import BaseModel, Field
from regress import Regex

from planc_formats.json_schema.normal_form import DRAFT, TEXT_FORMATS
from planc_runtime.engine.inputs import scalar_strategies
from planc_runtime.engine.inputs.schema_strategies import like, unlike
from planc_runtime.errors import CannotRun
from planc_runtime.plan.schemas.schema import mismatches
from planc_runtime.plan.schemas.string_format_checks import has_format


class Colour(enum.Enum):
    RED = "red"
    BLUE = "blue"


class Cat(BaseModel):
    kind: Literal["cat"] = "cat"
    colour: Colour


class Dog(BaseModel):
    kind: Literal["dog"] = "dog"
    friends: list[Dog] = []


class Order(BaseModel):
    id: uuid.UUID
    day: datetime.date
    price: Annotated[float, Field(gt=0, lt=100, multiple_of=0.01)]
    note: Annotated[str, Field(max_length=3)] | None = None
    tags: set[int] = set()
    stock: dict[str, int] = {}
    place: tuple[int, str] = (0, "")
    pet: Annotated[Cat | Dog, Field(discriminator="kind")]


SCHEMAS: list[Any] = [
    Order.model_json_schema(),
    {"type": "object", "additionalProperties": {"type": "integer"}, "minProperties": 1},
    {"type": "array", "items": {}, "uniqueItems": True, "minItems": 2},
    {"type": "integer", "enum": [1, "a", True]},
    {"type": "string", "pattern": r"^\d+$", "minLength": 30, "maxLength": 31},
    {"oneOf": [{"type": "integer", "multipleOf": 2}, {"type": "integer", "multipleOf": 3}]},
    {"allOf": [{"type": "number", "exclusiveMinimum": 0}, {"type": "integer", "maximum": 3}]},
    {"type": "string", "not": {"const": ""}},
    {"type": "array", "contains": {"const": 7}, "items": {"type": "integer"}},
    {
        "type": "object",
        "patternProperties": {"^a": {"type": "null"}},
        "additionalProperties": False,
    },
    {"type": "integer", "if": {"minimum": 10}, "then": {"multipleOf": 10}, "else": {"minimum": 0}},
    {"type": "object", "dependentRequired": {"card": ["address"]}},
    {"allOf": [{"properties": {"a": {"type": "null"}}}], "unevaluatedProperties": False},
    {"$ref": "#it", "$defs": {"a": {"$anchor": "it", "type": "integer", "minimum": 3}}},
]

WHOLE = {"$schema": DRAFT, "$ref": "#/$defs/it", "$defs": {"it": {"const": 1}}}


def some(values: SearchStrategy[Any], count: int = 15) -> list[Any]:
    found: list[Any] = []
    way = settings(
        max_examples=count,
        phases=[Phase.generate],
        suppress_health_check=list(HealthCheck),
        deadline=None,
        database=None,
    )
    seed(1)(way(given(values)(lambda value: found.append(value))))()
    return found


@pytest.mark.parametrize("schema", SCHEMAS, ids=lambda schema: str(schema)[:60])
def test_jsonschema_agrees_about_what_is_like_and_unlike(schema: Any) -> None:
    oracle = Draft202012Validator(schema, format_checker=Draft202012Validator.FORMAT_CHECKER)
    assert [value for value in some(like(schema)) if not oracle.is_valid(value)] == []
    assert [value for value in some(unlike(schema)) if oracle.is_valid(value)] == []


def test_an_object_that_names_no_properties_has_some() -> None:
    assert any(some(like("object")))


def test_every_format_is_generated_and_validated() -> None:
    for name in sorted(TEXT_FORMATS):
        made = some(scalar_strategies.strings([{"format": name}]), 3)
        assert all(has_format(text, name) for text in made), name
        assert not has_format("( no", name), name


@pytest.mark.parametrize(
    ("schema", "accepts", "refuses"),
    [
        ({"type": "string", "nullable": True}, None, 1),
        ({"allOf": [{"type": "string"}], "nullable": True}, None, 1),
        ({"type": "number", "minimum": 0, "exclusiveMinimum": True}, 1, 0),
        ({"type": "integer", "format": "int32"}, 2**31 - 1, 2**31),
        ({"items": [{"type": "string"}], "additionalItems": False}, ["a"], ["a", "b"]),
        ({"const": 1}, 1.0, True),
        ({"multipleOf": 0.01}, 0.07, 0.075),
        ({"type": "object", "default": {}, "x-internal": True}, {}, 1),
        ({"$ref": "#/components/a~1b", "components": {"a/b": {"type": "null"}}}, None, 1),
        (
            {"a": WHOLE, "b": {**WHOLE, "$defs": {"it": {"const": 2}}}},
            {"a": 1, "b": 2},
            {"a": 1, "b": 1},
        ),
        ({"format": "string"}, {"format": "pdf"}, "pdf"),
        ({"type": "string", "default": "boolean"}, {"type": "a", "default": True}, "a"),
        ({"type": "string", "format": "isbn"}, "any", 1),
        ({"type": "string", "format": "email"}, "a@example.com", "@"),
        ({"type": "string", "format": "uri"}, "http://a/b", "http://a b/<c>"),
        ({"type": "number", "format": "float"}, 3.4028235e38, 3.5e38),
        ({"type": "number"}, 1.5, float("nan")),
        ({"type": "string", "maxLength": 1}, "\ud800", "a\ud800"),
        ({"type": "string", "pattern": r"^\d{3}$"}, "123", "123\n"),
        ({"type": "string", "pattern": r"^\d{3}$"}, "123", "١٢٣"),
        ({"type": "string", "pattern": r"^[\w-.]+$"}, "a-.", "é"),
        ({"type": "string", "pattern": r"^(?P<a>\w)(?P=a)\Z"}, "aa", "aaZ"),
        ({"meta": {}}, {"meta": {"a": 1}}, {"meta": 1}),
    ],
    ids=str,
)
def test_other_spellings(schema: Any, accepts: Any, refuses: Any) -> None:
    assert list(mismatches(accepts, schema)) == []
    assert list(mismatches(refuses, schema))


@pytest.mark.parametrize(
    ("schema", "message"),
    [
        ({"type": "string", "minLenght": 1}, "unknown keywords: minLenght"),
        ({"name": "strng"}, "not 'strng'"),
        ({"type": "string", "pattern": "("}, "is invalid"),
        ({"type": "integer", "minimum": "1"}, "must be a number"),
        ({"$ref": "other.json#/a"}, "not in the same document"),
        ({"$ref": "#/$defs/a"}, "nothing at"),
        ({"anyOf": [{"$ref": "#"}]}, "defined in terms of itself"),
    ],
    ids=str,
)
def test_unsupported_schemas_are_rejected(schema: Any, message: str) -> None:
    with pytest.raises(CannotRun, match=message):
        list(mismatches(1, schema))


@pytest.mark.parametrize(
    ("schema", "value"),
    [
        ({"format": {"name": "string"}}, {"format": {"name": "pdf"}}),
        (
            {"items": "array", "deprecated": {"since": "string"}},
            {"items": [], "deprecated": {"since": "2"}},
        ),
        ({"if": "string", "then": "string"}, {"if": "rain", "then": "stay"}),
        ({"$schema": "string"}, {"$schema": "ours"}),
    ],
)
def test_properties_may_be_named_like_words_of_json_schema(schema, value) -> None:
    assert list(mismatches(value, schema)) == []
    assert list(mismatches({}, schema)) != []


@pytest.mark.parametrize("pattern", [r"^\p{Lu}[\p{L}\p{N}]+$", r"^(?<year>\d{4})$", r"^[\w-.]+$"])
def test_strings_are_generated_for_patterns_that_python_cannot_read(pattern) -> None:
    made = some(like({"type": "string", "pattern": pattern}))
    assert len(set(made)) > 5
    assert all(Regex(pattern, "" if "-." in pattern else "u").find(text) for text in made)


def test_generated_floats_fit_into_32_bits() -> None:
    for value in some(like({"type": "number", "format": "float"}), 100):
        assert math.isfinite(struct.unpack("f", struct.pack("f", value))[0])

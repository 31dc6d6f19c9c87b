"""The words of schemas, and the one spelling in which compiler and runtime read them.

People write JSON Schema of any draft, OpenAPI's kind of it, or the short forms of plans: the name
of a type, a record of properties that must be there. `spelled_out` turns all into draft 2020-12
without annotations, where every `$ref` leads into the `$defs` at the top. What it does not
understand it refuses: a word that is passed over would let wrong values through.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Mapping
from typing import Any
from urllib.parse import unquote

Shape = Mapping[str, Any]
"""A schema that is spelled out."""
ANYTHING: Shape = {}
NOTHING: Shape = {"not": {}}
DRAFT = "https://json-schema.org/draft/2020-12/schema"
DEFINED = "#/$defs/"
TYPES = ("object", "array", "string", "number", "integer", "boolean", "null")


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


TEXT_FORMATS = _words(
    "date time date-time duration email idn-email hostname idn-hostname ipv4 ipv6 ipvanyaddress"
    " ipv4network ipv6network ipvanynetwork uri iri url uri-reference iri-reference uuid uuid1"
    " uuid3 uuid4 uuid5 uuid6 uuid7 uuid8 byte base64 regex json-pointer"
)
_RANGES = {
    **{f"int{bits}": (-(2 ** (bits - 1)), 2 ** (bits - 1) - 1) for bits in (8, 16, 32, 64)},
    **{f"uint{bits}": (0, 2**bits - 1) for bits in (8, 16, 32, 64)},
}
_FREE_FORMATS = _words("password binary path float double")
"""Formats that every value of their type has."""

_ONE = _words("items additionalItems additionalProperties contains propertyNames not if then else")
_SEVERAL = _words("allOf anyOf oneOf prefixItems")
_BY_NAME = _words("properties patternProperties dependentSchemas")
_COUNTS = _words(
    "minLength maxLength minItems maxItems minProperties maxProperties minContains maxContains"
)
_BOUNDS = _words("minimum maximum exclusiveMinimum exclusiveMaximum")
_ANNOTATIONS = _words(
    "title description default example examples deprecated readOnly writeOnly externalDocs xml"
    " contentEncoding contentMediaType contentSchema $schema $id $comment"
    " $defs definitions components"
)
"""Words that accept everything; the last three hold what a `$ref` may lead to."""
_WORDS = (
    _ONE | _SEVERAL | _BY_NAME | _COUNTS | _BOUNDS | _ANNOTATIONS
    | _words("type enum const required pattern format multipleOf uniqueItems nullable $ref")
    | _words("dependencies dependentRequired discriminator")
)  # fmt: skip
_USUAL_NAMES = (_ANNOTATIONS | _words("dependencies discriminator contains")) - {"$defs"}
"""Words that are as likely to be the names of a record's properties."""
_TAKE_TYPES = _words("type items additionalProperties enum const title description")
"""Words that may stand before the name of a type; any other is a property there."""
_TAKE_RECORDS = (_TAKE_TYPES | _ONE | _BY_NAME) | _words(
    "default example examples externalDocs xml contentSchema $defs definitions components"
    " dependencies dependentRequired discriminator"
)
"""The same before a record."""


class BadSchema(ValueError):
    def __init__(self, message: str, help: str = "") -> None:
        super().__init__(message)
        self.help = help


def spelled_out(schema: Any) -> Shape:
    """Return a schema of a plan in one spelling; raises BadSchema.

    One that names its `$schema` is a document of its own, also within another, without short forms.
    """
    return _Reader(schema, short=True).whole(schema)


def part_of(document: Any, pointer: str) -> Shape:
    """Return the schema at a JSON pointer of a document, spelled out and with all it refers to."""
    found = _Reader(document, short=False).whole(_at(document, f"#{pointer}"))
    return {"$schema": DRAFT, **found}


def _at(document: Any, reference: str) -> Any:
    if reference != "#" and not reference.startswith("#/"):
        raise BadSchema(
            f"the schema refers to {reference}, which is no place in the same document",
            'bring it into `$defs`, and refer to it as "#/$defs/NAME"',
        )
    found = document
    for step in unquote(reference).split("/")[1:]:
        name = step.replace("~1", "/").replace("~0", "~")
        inside = enumerate(found) if isinstance(found, list) else _items(found)
        there = {str(key): value for key, value in inside}
        if name not in there:
            raise BadSchema(
                f"the schema's document has nothing at {reference}",
                f"where `{name}` is looked for there is: {', '.join(there) or 'nothing'}",
            )
        found = there[name]
    return found


def _items(value: Any) -> list[tuple[Any, Any]]:
    return list(value.items()) if isinstance(value, Mapping) else []


def _is_record(schema: Shape) -> bool:
    """Say whether a schema lists the properties of a record.

    Some may be named like a word of JSON Schema: `{ title: "string", pages: "integer" }`.
    """
    names = {name for name in schema if not str(name).startswith("x-")}
    if not names & _WORDS:
        return True
    if not all(isinstance(each, Mapping) or each in TYPES for each in schema.values()):
        return False
    misused = any(
        name not in (_TAKE_TYPES if isinstance(schema[name], str) else _TAKE_RECORDS)
        for name in names
    )
    return misused or names <= _USUAL_NAMES


class _Reader:
    def __init__(
        self, document: Any, *, short: bool, defined: dict[str, Shape] | None = None
    ) -> None:
        self._document = document
        self._short = short
        self._names: dict[str, str] = {}
        self._defined = {} if defined is None else defined
        draft = str(dict(_items(document)).get("$schema", ""))
        self._reference_alone = "draft-0" in draft
        """Until draft 7 nothing counts that stands beside a `$ref`."""

    def whole(self, schema: Any) -> Shape:
        try:
            found = self._read(schema, in_record=True)
        except RecursionError:
            raise BadSchema("the schema is nested too deeply") from None
        for name in self._defined:
            self._refuse_circle({"$ref": DEFINED + name}, ())
        return {**found, "$defs": dict(sorted(self._defined.items()))} if self._defined else found

    def _read(self, schema: Any, *, in_record: bool = False) -> Shape:
        if isinstance(schema, bool):
            return ANYTHING if schema else NOTHING
        if isinstance(schema, str) and self._short:
            schema = {"type": schema}
        if not isinstance(schema, Mapping):
            raise BadSchema(f"{schema!r} is not a schema")
        if self._short and "$schema" in schema and not _is_record(schema):
            return _Reader(schema, short=False, defined=self._defined)._read(schema)
        if self._short and (schema or in_record) and _is_record(schema):
            inner = {name: self._read(each, in_record=True) for name, each in schema.items()}
            return {"type": "object", "properties": inner, "required": list(schema)}
        if self._reference_alone and "$ref" in schema:
            schema = {"$ref": schema["$ref"]}
        said = {word: value for word, value in schema.items()
                if word not in _ANNOTATIONS and not str(word).startswith("x-")}  # fmt: skip
        if unknown := sorted(map(str, set(said) - _WORDS)):
            raise BadSchema(
                f"the schema uses {', '.join(unknown)}, which planc does not know",
                "a word that says nothing about values may begin with `x-`",
            )
        nullable = said.pop("nullable", False)
        found = {word: self._value(word, value) for word, value in _of_today(said).items()}
        _settle_format(found)
        if nullable is True and "type" in found:
            return {**found, "type": list(dict.fromkeys([*listed(found["type"]), "null"]))}
        return {"anyOf": [found, {"type": "null"}]} if nullable is True and found else found

    def _value(self, word: str, value: Any) -> Any:
        fits, wanted = _takes(word)
        if not fits(value):
            raise BadSchema(f"`{word}` of a schema is {wanted}, not {value!r}")
        for pattern in [value] if word == "pattern" else value if "pattern" in word else ():
            _require_pattern(pattern)
        if word in _ONE:
            return self._read(value)
        if word in _SEVERAL:
            return [self._read(each) for each in value]
        if word in _BY_NAME:
            return {str(name): self._read(each) for name, each in value.items()}
        if word == "$ref":
            return DEFINED + self._name(value)
        if word == "discriminator":
            return {"propertyName": value["propertyName"] if isinstance(value, Mapping) else value}
        return int(value) if word in _COUNTS else value

    def _name(self, reference: str) -> str:
        if reference not in self._names:
            name = re.sub(r"[^A-Za-z0-9_.-]", "_", reference.rpartition("/")[2])
            while name in self._defined:
                name += "_"
            self._names[reference], self._defined[name] = name, ANYTHING
            self._defined[name] = self._read(_at(self._document, reference))
        return self._names[reference]

    def _refuse_circle(self, shape: Shape, way: tuple[str, ...]) -> None:
        """Raise BadSchema where one and the same value would be judged without end."""
        if "$ref" in shape:
            name = shape["$ref"].removeprefix(DEFINED)
            if name in way:
                raise BadSchema(f"the schema {name} is described by itself")
            self._refuse_circle(self._defined[name], (*way, name))
        inner = [shape[word] for word in ("not", "if", "then", "else") if word in shape]
        inner += [each for word in ("allOf", "anyOf", "oneOf") for each in shape.get(word, ())]
        for each in (*inner, *shape.get("dependentSchemas", {}).values()):
            self._refuse_circle(each, way)


def listed(types: Any) -> list[str]:
    """Return what `type` says as a list."""
    return list(types) if isinstance(types, list | tuple) else [types]


def _of_today(said: dict[str, Any]) -> dict[str, Any]:
    """Say in the words of today what earlier drafts say in others."""
    for bound, word in (("minimum", "exclusiveMinimum"), ("maximum", "exclusiveMaximum")):
        if isinstance(said.get(word), bool) and said.pop(word) and bound in said:
            said[word] = said.pop(bound)
    further = said.pop("additionalItems", True)
    if isinstance(said.get("items"), list):
        said["prefixItems"], said["items"] = said["items"], further
    for name, needs in _items(said.pop("dependencies", None)):
        word = "dependentRequired" if isinstance(needs, list) else "dependentSchemas"
        said[word] = {**said.get(word, {}), name: needs}
    return said


def _settle_format(shape: dict[str, Any]) -> None:
    """Leave only formats of texts; one that planc does not know has to be described otherwise."""
    name = shape.get("format")
    if name is None or name in TEXT_FORMATS:
        return
    del shape["format"]
    if name in _RANGES:
        low, high = _RANGES[name]
        shape["minimum"] = max(low, shape.get("minimum", low))
        shape["maximum"] = min(high, shape.get("maximum", high))
    elif name not in _FREE_FORMATS and not {"pattern", "enum", "const"} & set(shape):
        raise BadSchema(
            f"the schema uses the format {name}, which planc does not know",
            "say with a `pattern` beside it what it is",
        )


def _takes(word: str) -> tuple[Callable[[Any], bool], str]:
    """Return what tells whether a word can have a value, and the same for people."""
    if word in _COUNTS:
        return lambda value: is_number(value) and value >= 0 and not value % 1, "a whole number"
    if word in _BOUNDS:
        return lambda value: is_number(value) and abs(value) < math.inf, "a number"
    if word in _SEVERAL or word == "enum":
        return lambda value: isinstance(value, list | tuple), "a list"
    if word in _BY_NAME:
        return lambda value: isinstance(value, Mapping), "a record"
    return _TAKES.get(word, (lambda value: True, ""))


def is_number(value: Any) -> bool:
    return isinstance(value, int | float) and not isinstance(value, bool)


def _are_names(value: Any) -> bool:
    return isinstance(value, list | tuple) and all(isinstance(each, str) for each in value)


_TAKES: dict[str, tuple[Callable[[Any], bool], str]] = {
    "type": (
        lambda value: all(each in TYPES for each in listed(value)),
        f"one of {', '.join(TYPES)}",
    ),
    "required": (_are_names, "a list of names"),
    "dependentRequired": (
        lambda value: isinstance(value, Mapping) and all(map(_are_names, value.values())),
        "a record of lists of names",
    ),
    "multipleOf": (lambda value: is_number(value) and 0 < value < math.inf, "a number above 0"),
    "uniqueItems": (lambda value: isinstance(value, bool), "true or false"),
    "discriminator": (
        lambda value: isinstance(dict(_items(value)).get("propertyName", value), str),
        "a record with a `propertyName`",
    ),
    **dict.fromkeys(
        ("pattern", "format", "$ref"), (lambda value: isinstance(value, str), "a text")
    ),
}


def _require_pattern(pattern: str) -> None:
    try:
        re.compile(pattern)
    except re.error as trouble:
        raise BadSchema(
            f"the pattern {pattern!r} of the schema cannot be read: {trouble}",
            "patterns are Python's regular expressions",
        ) from None

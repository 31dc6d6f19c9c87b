"""Generator of one small, readable value that a schema of an OpenAPI document accepts.

The document's own examples come first. Every candidate is validated, because examples in
documents are often wrong.
"""

import math
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from functools import partial
from typing import Any

import jsonschema_rs

from planc.init.recording.survey.pattern_examples import matching_strings
from planc_formats.json_schema import Document, as_type_list, is_number
from planc_formats.json_schema.openapi_directions import for_direction
from planc_formats.json_schema.ref_resolver import Target

_MAX_DEPTH = 12
_MAX_SIZE = 200
"""The most items or characters of a value. A longer one would make the plan unreadable."""
_MAX_STEPS = 2000
"""The most subschemas that are visited for one value."""
_UUID = "3fa85f64-5717-4562-b3fc-2c963f66afa6"
_FORMATS = {
    "date": "2030-01-31",
    "time": "12:00:00Z",
    "date-time": "2030-01-31T12:00:00Z",
    "duration": "PT1S",
    "email": "user@example.com",
    "idn-email": "user@example.com",
    "hostname": "example.com",
    "idn-hostname": "example.com",
    "ipv4": "192.0.2.1",
    "ipv6": "2001:db8::1",
    "uuid": _UUID,
    "uuid4": _UUID,
    "byte": "ZXhhbXBsZQ==",
    "base64": "ZXhhbXBsZQ==",
    "json-pointer": "/example",
    **dict.fromkeys(("uri", "url", "iri"), "https://example.com/"),
}
_TYPE_HINTS = {
    "object": ("properties", "required", "additionalProperties"),
    "array": ("items", "prefixItems", "minItems"),
    "number": ("minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"),
}


class NoExample(Exception):
    """No candidate was valid."""


def dereferenced(target: Target) -> Target:
    """Follow `$ref` until an object without one is reached. Raises BadSchema."""
    for _ in range(_MAX_DEPTH):
        if not isinstance(target.schema, Mapping) or "$ref" not in target.schema:
            break
        target = target.follow("$ref", str(target.schema["$ref"]))
    return target


def child(target: Target, *keys: str | int) -> Target:
    """Return a part of an object, which is empty if it is missing."""
    found = target.schema
    for key in keys:
        try:
            found = found[key]
        except LookupError, TypeError:
            found = {}
    return replace(target, schema=found)


def example_of(document: Document, schema: Target, declared: Sequence[Any] = ()) -> Any:
    """Return a value that is valid in a request. Raises NoExample or BadSchema."""
    for value in _Generator(document).valid_values([schema], 0, declared):
        return value
    raise NoExample


def is_valid(document: Document, schema: Target) -> Callable[[Any], bool]:
    """Return a test of whether a value is valid in a request."""
    return partial(_Generator(document).accepts, schema)


class _Generator:
    """Its methods take a list of schemas, all of which must accept the value."""

    def __init__(self, document: Document) -> None:
        self._document = document
        self._validators: dict[int, tuple[Target, Any]] = {}
        self._steps = 0

    def valid_values(
        self, schemas: Sequence[Target], depth: int, declared: Sequence[Any] = ()
    ) -> Iterator[Any]:
        self._steps += 1
        if depth > _MAX_DEPTH or self._steps > _MAX_STEPS:
            return
        for values in (declared, self._candidates(schemas, depth)):
            for value in values:
                if all(self.accepts(each, value) for each in schemas):
                    yield value

    def accepts(self, schema: Target, value: Any) -> bool:
        if id(schema.schema) not in self._validators:
            shape = for_direction(self._document.normalized(schema)[0], "request")
            try:
                validator = jsonschema_rs.validator_for(dict(shape), validate_formats=True)
            except ValueError as error:
                raise NoExample from error
            # The entry keeps the schema alive, so that its id is not reused.
            self._validators[id(schema.schema)] = schema, validator
        return bool(self._validators[id(schema.schema)][1].is_valid(value))

    def _candidates(self, schemas: Sequence[Target], depth: int) -> Iterator[Any]:
        for parts in self._alternatives(list(schemas)):
            merged = {key: value for part in parts for key, value in part.schema.items()}
            declared = [merged[key] for key in ("const", "example") if key in merged]
            declared += _as_list(merged.get("examples"))
            declared += [merged.get("default"), *_as_list(merged.get("enum"))]
            yield from (value for value in declared if value is not None)
            for kind in _types(merged):
                yield from self._of_type(kind, parts, merged, depth)

    def _alternatives(self, pending: list[Target]) -> Iterator[list[Target]]:
        """Yield the schemas that apply together, for each choice among `oneOf` and `anyOf`."""
        self._steps += 1
        if not pending:
            yield []
        elif self._steps <= _MAX_STEPS:
            first, *rest = pending
            keywords = first.schema if isinstance(first.schema, Mapping) else {}
            if "$ref" in keywords:
                rest.insert(0, first.follow("$ref", str(keywords["$ref"])))
            rest += _children(first, "allOf")
            choices = _children(first, "oneOf") or _children(first, "anyOf")
            for choice in [[each] for each in choices] or [[]]:
                for parts in self._alternatives([*choice, *rest]):
                    yield [*parts, replace(first, schema=keywords)]

    def _of_type(
        self, kind: str, parts: Sequence[Target], merged: Mapping[str, Any], depth: int
    ) -> Iterator[Any]:
        match kind:
            case "object":
                yield from self._objects(parts, merged, depth)
            case "array":
                yield from self._arrays(parts, merged, depth)
            case "integer" | "number":
                yield from _numbers(merged)
            case "boolean":
                yield from (True, False)
            case "null":
                yield None
            case _:
                yield from _strings(merged)

    def _objects(
        self, parts: Sequence[Target], merged: Mapping[str, Any], depth: int
    ) -> Iterator[dict[str, Any]]:
        properties: dict[str, list[Target]] = {}
        for part in parts:
            for name in child(part, "properties").schema:
                properties.setdefault(name, []).append(child(part, "properties", name))
        required = [*_as_list(part.schema.get("required")) for part in parts]
        # A server is unlikely to do anything with an empty body.
        wanted = max(merged.get("minProperties", 0), 0 if required or depth else len(properties))
        found: dict[str, Any] = {}
        for name in dict.fromkeys([*required, *properties]):
            schemas = properties.get(name) or [child(e, "additionalProperties") for e in parts]
            is_needed = name in required or len(found) < wanted
            if is_needed and not any(map(_is_read_only, schemas)):
                for value in self.valid_values(schemas, depth + 1):
                    found[name] = value
                    break
        yield found
        yield {name: value for name, value in found.items() if name in required}

    def _arrays(
        self, parts: Sequence[Target], merged: Mapping[str, Any], depth: int
    ) -> Iterator[list[Any]]:
        prefix = [*_children(part, "prefixItems") for part in parts]
        items = [child(part, "items") for part in parts]
        size = max(merged.get("minItems", 0), len(prefix), 1)
        found: list[Any] = []
        for index in range(min(size, _MAX_SIZE)):
            for value in self.valid_values(prefix[index : index + 1] or items, depth + 4):
                if not (merged.get("uniqueItems") and value in found):
                    found.append(value)
                    break
        yield from (found, [])


def _as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else []


def _children(target: Target, keyword: str) -> list[Target]:
    return [replace(target, schema=each) for each in _as_list(child(target, keyword).schema)]


def _is_read_only(target: Target) -> bool:
    return any(child(each, "readOnly").schema is True for each in (target, dereferenced(target)))


def _types(keywords: Mapping[str, Any]) -> list[str]:
    if "type" in keywords:
        kinds = sorted(as_type_list(keywords["type"]), key=lambda kind: kind == "null")
        return [*kinds, "null"] if keywords.get("nullable") else kinds
    hinted = (kind for kind, hints in _TYPE_HINTS.items() if keywords.keys() & set(hints))
    return [*hinted, "string"]


def _numbers(keywords: Mapping[str, Any]) -> Iterator[float]:
    words = ("minimum", "exclusiveMinimum", "maximum", "exclusiveMaximum")
    bounds = [keywords[word] for word in words if is_number(keywords.get(word))]
    step = Fraction(str(keywords.get("multipleOf") or 1))
    for start in (1, *bounds):
        for offset in (0, 1, -1, 2, 3):
            value = (math.ceil(Fraction(str(start)) / step) + offset) * step
            yield int(value) if value.denominator == 1 else float(value)
    if bounds:
        yield (min(bounds) + max(bounds)) / 2


def _strings(keywords: Mapping[str, Any]) -> Iterator[str]:
    shortest = min(keywords.get("minLength", 0), _MAX_SIZE)
    if known := _FORMATS.get(keywords.get("format", "")):
        yield known
    for text in ("example", "other", "third"):
        yield text.ljust(shortest, "x")[: keywords.get("maxLength")]
    if isinstance(pattern := keywords.get("pattern"), str):
        # Python names a group differently than ECMA-262.
        yield from matching_strings(re.sub(r"\(\?<(?=\w)", "(?P<", pattern), shortest)

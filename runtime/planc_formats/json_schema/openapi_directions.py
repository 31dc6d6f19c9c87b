"""Request and response variants of a schema, from OpenAPI's `readOnly` and `writeOnly`."""

from collections.abc import Iterator
from typing import Literal

from planc_formats.json_schema.normal_form import (
    DEFINED,
    IN_PLACE,
    ONLY_IN,
    Shape,
    map_subschemas,
)

Direction = Literal["request", "response"]


def for_direction(top: Shape, direction: Direction) -> Shape:
    """Return a schema for one direction, in which the properties of the other are not required.

    A server may ignore a `readOnly` property in a request, so any value of it is accepted there.
    A response may have a `writeOnly` property, since frameworks send masked secrets under its name.
    """
    definitions = top.get("$defs", {})

    def applying(shape: Shape) -> Iterator[Shape]:
        yield shape
        if "$ref" in shape:
            yield from applying(definitions[shape["$ref"].removeprefix(DEFINED)])
        for each in shape.get("allOf", ()):
            yield from applying(each)

    def foreign(shape: Shape) -> set[str]:
        """Return the properties of an object that belong to the other direction."""
        tables = (each.get("properties", {}) for each in applying(shape))
        return {
            name
            for table in tables
            for name, inner in table.items()
            if any(each.get(ONLY_IN, direction) != direction for each in applying(inner))
        }

    def convert(shape: Shape, inherited: set[str]) -> Shape:
        names = inherited | foreign(shape)
        if "$ref" in shape:
            target = definitions[shape["$ref"].removeprefix(DEFINED)]
            if names - foreign(target):
                # Other schemas share the definition and do not exempt these names.
                rest = {keyword: value for keyword, value in shape.items() if keyword != "$ref"}
                shape = {**rest, "allOf": [*shape.get("allOf", ()), target]}
        inheriting_keywords = IN_PLACE - {"not", "if"}
        converted = map_subschemas(
            shape,
            lambda keyword, subschema: convert(
                subschema, names if keyword in inheriting_keywords else set()
            ),
        )
        if converted.get(ONLY_IN) == direction:
            del converted[ONLY_IN]  # The choice is final, even if the result is read as a response.
        if "required" in converted:
            converted["required"] = [name for name in converted["required"] if name not in names]
        if direction == "request":
            for name in names & converted.get("properties", {}).keys():
                converted["properties"][name] = {ONLY_IN: "response"}
        return converted

    return convert(top, set()) if ONLY_IN in repr(top) else top

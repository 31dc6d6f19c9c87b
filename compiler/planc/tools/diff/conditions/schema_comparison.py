"""Comparison of two versions of a JSON Schema, which decides whether the new one accepts more or
fewer values.

The keywords are those that plans can use (docs/reference/expressions.md). A schema is a record of
keywords, a type name, or a record of required properties.
"""

import math
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from planc.tools.diff.change import (
    DIFFERENT,
    NEUTRAL,
    STRONGER,
    WEAKER,
    Verdict,
    by_set,
    by_size,
    combine_verdicts,
)
from planc.tools.diff.conditions import condition_comparison
from planc.tools.diff.conditions.boundary_values import UNKNOWN
from planc_formats.json_schema import BadSchema, Shape, normalize_schema
from planc_formats.json_schema.normal_form import ANYTHING, NOTHING, TYPES
from planc_formats.json_schema.pattern_translation import translated

_COMPARED_KEYWORDS = {
    "const", "enum", "items", "maxItems", "maxLength", "maximum", "minItems", "minLength",
    "minimum", "pattern", "properties", "required", "type",
}  # fmt: skip
"""A change to any other keyword is *different*."""


def compare_schemas(old: Any, new: Any) -> Verdict | None:
    """Return the verdict of replacing one schema with another, or None if they are identical."""
    if old is UNKNOWN or new is UNKNOWN:
        return DIFFERENT
    try:
        before, after = normalize_schema(old), normalize_schema(new)
    except BadSchema:
        return None if old == new else DIFFERENT
    return _compare_shapes(before, after) or (None if old == new else NEUTRAL)


def _compare_shapes(old: Shape, new: Shape) -> Verdict | None:
    if old == new:
        return None
    return (
        DIFFERENT
        if _other_keywords(old) != _other_keywords(new)
        else combine_verdicts(_keyword_verdicts(old, new))
    )


def _other_keywords(shape: Shape) -> Shape:
    closing = ("additionalProperties", NOTHING), ("additionalProperties", ANYTHING)
    return {keyword: value for keyword, value in shape.items()
            if keyword not in _COMPARED_KEYWORDS and (keyword, value) not in closing}  # fmt: skip


def _keyword_verdicts(old: Shape, new: Shape) -> Iterator[Verdict]:
    """Yield a verdict for each keyword."""
    choices = _choices(old), _choices(new)
    types = _types(old), _types(new)
    if choices[0] is not None and choices[1] is not None:
        yield by_set(map(repr, choices[0]), map(repr, choices[1]), WEAKER) or NEUTRAL
        return
    for values, other, verdict in (
        (choices[0], types[1], WEAKER),
        (choices[1], types[0], STRONGER),
    ):
        if values is not None:
            # An enumeration is stricter than a type if all of its values have that type.
            yield verdict if all(_type_of(each) in other for each in values) else DIFFERENT
            return
    yield by_set(*types, WEAKER) or NEUTRAL
    for keyword in ("minimum", "minLength", "minItems", "maximum", "maxLength", "maxItems"):
        unbounded, on_increase = (
            (-math.inf, STRONGER) if keyword.startswith("min") else (math.inf, WEAKER)
        )
        yield (
            by_size(old.get(keyword, unbounded), new.get(keyword, unbounded), on_increase)
            or NEUTRAL
        )
    yield _compare_patterns(old.get("pattern"), new.get("pattern"))
    yield by_set(old.get("required", ()), new.get("required", ()), STRONGER) or NEUTRAL
    yield _compare_shapes(old.get("items", ANYTHING), new.get("items", ANYTHING)) or NEUTRAL
    yield from _property_verdicts(old, new)


def _property_verdicts(old: Shape, new: Shape) -> Iterator[Verdict]:
    """Compare each property. An unlisted property is unrestricted, or forbidden in a closed
    schema.
    """
    before, after = old.get("properties", {}), new.get("properties", {})
    closed = [each.get("additionalProperties") == NOTHING for each in (old, new)]
    if closed[0] != closed[1]:
        yield WEAKER if closed[0] else STRONGER
    for name in {*before, *after}:
        a, b = (None if name not in side and is_closed else side.get(name, ANYTHING)
                for side, is_closed in zip((before, after), closed, strict=True))  # fmt: skip
        if a is None or b is None:
            yield WEAKER if a is None else STRONGER
        else:
            yield _compare_shapes(a, b) or NEUTRAL


def _compare_patterns(old: str | None, new: str | None) -> Verdict:
    if old is None or new is None:
        return NEUTRAL if old == new else WEAKER if old is not None else STRONGER
    before, after = (("matches", ("line",), ("=", "text", translated(each))) for each in (old, new))
    return condition_comparison.compare_conditions(before, after) or NEUTRAL


def _choices(schema: Shape) -> list[Any] | None:
    """Return the values of `const` or `enum`, or None if the schema has neither."""
    if "const" in schema:
        return [schema["const"]]
    return list(schema["enum"]) if isinstance(schema.get("enum"), Iterable) else None


def _types(schema: Shape) -> set[str]:
    declared = schema.get("type", TYPES)
    types = {declared} if isinstance(declared, str) else set(declared)
    return types | {"integer"} if "number" in types else types


def _type_of(value: Any) -> str:
    match value:
        case bool():
            return "boolean"
        case int():
            return "integer"
        case float():
            return "integer" if value.is_integer() else "number"
        case str():
            return "string"
        case None:
            return "null"
    return "object" if isinstance(value, Mapping) else "array"

"""Validation of JSON Schema keywords, and conversion of those of older drafts to draft 2020-12."""

import math
from collections.abc import Callable, Mapping
from typing import Any

from planc_formats.json_schema.normal_form import (
    BY_NAME,
    FLOAT32,
    ONE,
    ONLY_IN,
    SEVERAL,
    TEXT_FORMATS,
    TYPES,
    BadSchema,
    Shape,
    as_type_list,
    is_number,
    words,
)
from planc_formats.json_schema.pattern_translation import translated

_RANGES = {
    **{f"int{bits}": (-(2 ** (bits - 1)), 2 ** (bits - 1) - 1) for bits in (8, 16, 32, 64)},
    **{f"uint{bits}": (0, 2**bits - 1) for bits in (8, 16, 32, 64)},
}
_FREE_FORMATS = words("password binary path double")
"""Formats that every value of their type satisfies."""

_COUNTS = words(
    "minLength maxLength minItems maxItems minProperties maxProperties minContains maxContains"
)
_BOUNDS = words("minimum maximum exclusiveMinimum exclusiveMaximum")
ANNOTATIONS = words(
    "title description default example examples deprecated readOnly writeOnly externalDocs xml"
    " contentEncoding contentMediaType contentSchema $schema $id $comment $vocabulary"
    " $anchor $dynamicAnchor $recursiveAnchor"
    " $defs definitions components"
)
"""Keywords that constrain nothing. The last three contain targets of `$ref`."""
REFERENCES = ("$ref", "$dynamicRef", "$recursiveRef")
KEYWORDS = (
    ONE | SEVERAL | BY_NAME | _COUNTS | _BOUNDS | ANNOTATIONS
    | words("type enum const required pattern format multipleOf uniqueItems nullable")
    | words("dependencies dependentRequired discriminator")
    | {*REFERENCES, ONLY_IN, FLOAT32}
)  # fmt: skip
_AMBIGUOUS_KEYWORDS = (ANNOTATIONS | words("dependencies discriminator contains")) - {"$defs"}
"""Keywords that are equally likely to be property names in a record."""
_TYPE_VALUED_KEYWORDS = words("type items additionalProperties enum const title description")
"""Keywords whose value may be a type name. Any other name with such a value is a property."""
_RECORD_VALUED_KEYWORDS = (_TYPE_VALUED_KEYWORDS | ONE | BY_NAME) | words(
    "default example examples externalDocs xml contentSchema $defs definitions components"
    " dependencies dependentRequired discriminator"
)
"""Keywords whose value may be a record."""


def _items(value: Any) -> list[tuple[Any, Any]]:
    return list(value.items()) if isinstance(value, Mapping) else []


def is_record(schema: Shape) -> bool:
    """Return whether a schema is the short form that lists the properties of a record.

    A property may have the name of a keyword: `{ title: "string", pages: "integer" }`.
    """
    names = {name for name in schema if not str(name).startswith("x-")}
    if not names & KEYWORDS:
        return True
    if not all(isinstance(each, Mapping) or each in TYPES for each in schema.values()):
        return False
    misused = any(
        name
        not in (_TYPE_VALUED_KEYWORDS if isinstance(schema[name], str) else _RECORD_VALUED_KEYWORDS)
        for name in names
    )
    return misused or names <= _AMBIGUOUS_KEYWORDS


def modernize(keywords: dict[str, Any]) -> dict[str, Any]:
    """Replace the keywords of earlier drafts with those of 2020-12."""
    for bound, word in (("minimum", "exclusiveMinimum"), ("maximum", "exclusiveMaximum")):
        if isinstance(keywords.get(word), bool) and keywords.pop(word) and bound in keywords:
            keywords[word] = keywords.pop(bound)
    additional_items = keywords.pop("additionalItems", None)
    if isinstance(keywords.get("items"), list):
        keywords["prefixItems"] = keywords.pop("items")
        if additional_items is not None:
            keywords["items"] = additional_items
    if keywords.get("type") == "file":  # Swagger 2.0
        keywords["type"] = "string"
    for name, needs in _items(keywords.pop("dependencies", None)):
        word = "dependentRequired" if isinstance(needs, list) else "dependentSchemas"
        keywords[word] = {**keywords.get(word, {}), name: needs}
    return keywords


def settle_format(shape: dict[str, Any]) -> str | None:
    """Keep only string formats. Return the format if it is unknown and nothing replaces it."""
    name: str | None = shape.get("format")
    if name is None or name in TEXT_FORMATS:
        return None
    del shape["format"]
    if name in _RANGES:
        low, high = _RANGES[name]
        shape["minimum"] = max(low, shape.get("minimum", low))
        shape["maximum"] = min(high, shape.get("maximum", high))
    elif name == "float":
        shape[FLOAT32] = True
    elif name not in _FREE_FORMATS and not {"pattern", "enum", "const"} & set(shape):
        return name
    return None


def check_keyword(word: str, value: Any) -> Any:
    """Return the normalized value of a keyword. Raises BadSchema if the value is invalid."""
    is_valid, expected = _validator_for(word)
    if not is_valid(value):
        raise BadSchema(f"`{word}` in a schema must be {expected}, not {value!r}")
    if word == "pattern":
        translated(str(value))
    elif "pattern" in word:
        for pattern in value:
            translated(str(pattern))
    if word == "discriminator":
        return {"propertyName": value["propertyName"] if isinstance(value, Mapping) else value}
    if word in ("required", "type") and isinstance(value, list | tuple):
        return list(dict.fromkeys(value))
    return int(value) if word in _COUNTS else value


def _validator_for(word: str) -> tuple[Callable[[Any], bool], str]:
    """Return a predicate for the valid values of a keyword, and a description of them."""
    if word in _COUNTS:
        return lambda value: is_number(value) and value >= 0 and not value % 1, "a whole number"
    if word in _BOUNDS:
        return lambda value: is_number(value) and abs(value) < math.inf, "a number"
    if word in SEVERAL or word == "enum":
        return lambda value: isinstance(value, list | tuple), "a list"
    if word in BY_NAME:
        return lambda value: isinstance(value, Mapping), "a record"
    return _VALIDATORS.get(word, (lambda value: True, ""))


def _are_names(value: Any) -> bool:
    return isinstance(value, list | tuple) and all(isinstance(each, str) for each in value)


_VALIDATORS: dict[str, tuple[Callable[[Any], bool], str]] = {
    "type": (
        lambda value: all(each in TYPES for each in as_type_list(value)),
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
        ("pattern", "format", *REFERENCES), (lambda value: isinstance(value, str), "a string")
    ),
}

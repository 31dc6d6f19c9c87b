"""Whether a value has the shape that a JSON Schema describes, and where it has not."""

from __future__ import annotations

import json
import math
import operator
import re
from collections.abc import Iterator, Mapping, Sequence
from fractions import Fraction
from typing import Any

from planc_runtime.errors import CannotRun
from planc_vocabulary.schemas import (
    DEFINED,
    NOTHING,
    BadSchema,
    Shape,
    is_number,
    listed,
    spelled_out,
)

_TYPES: Mapping[str, tuple[type, ...]] = {
    "object": (dict,),
    "array": (list, tuple),
    "string": (str,),
    "number": (int, float),
    "integer": (int,),
    "boolean": (bool,),
    "null": (type(None),),
}
_BOUNDS = (
    ("minimum", operator.lt, "less than"),
    ("maximum", operator.gt, "more than"),
    ("exclusiveMinimum", operator.le, "not more than"),
    ("exclusiveMaximum", operator.ge, "not less than"),
)


def mismatches(value: Any, schema: Any) -> Iterator[str]:
    """Yield a sentence for every place in which a value has not the shape wanted."""
    whole = Schema(schema)
    return whole.mismatches(value, whole.top)


class Schema:
    """A schema with all that it refers to; raises CannotRun for one that is not understood."""

    def __init__(self, schema: Any) -> None:
        try:
            self.top = spelled_out(schema)
        except BadSchema as bad:
            raise CannotRun(str(bad), help=bad.help) from None

    def referred(self, shape: Shape) -> Shape:
        found: Shape = self.top["$defs"][shape["$ref"].removeprefix(DEFINED)]
        return found

    def accepts(self, value: Any, shape: Shape) -> bool:
        return not any(self.mismatches(value, shape))

    def mismatches(self, value: Any, shape: Shape, where: str = "it") -> Iterator[str]:
        if "type" in shape and not _is_a(value, listed(shape["type"])):
            yield f"{where} is {_type_of(value)}, not {' or '.join(listed(shape['type']))}"
            return
        if "enum" in shape and identity(value) not in map(identity, shape["enum"]):
            yield f"{where} is {value!r}, not one of {shape['enum']!r}"
        if "const" in shape and identity(value) != identity(shape["const"]):
            yield f"{where} is {value!r}, not {shape['const']!r}"
        if is_number(value):
            yield from _in_number(value, shape, where)
        elif isinstance(value, str):
            yield from _in_text(value, shape, where)
        elif isinstance(value, dict):
            yield from self._in_object(value, shape, where)
        elif isinstance(value, list | tuple):
            yield from self._in_array(value, shape, where)
        yield from self._combined(value, shape, where)

    def _combined(self, value: Any, shape: Shape, where: str) -> Iterator[str]:
        if "$ref" in shape:
            yield from self.mismatches(value, self.referred(shape), where)
        for each in shape.get("allOf", ()):
            yield from self.mismatches(value, each, where)
        for word in ("anyOf", "oneOf"):
            why = [next(self.mismatches(value, each, where), "") for each in shape.get(word, ())]
            if word in shape and all(why):
                yield f"{where} fits none of `{word}`: {'; '.join(dict.fromkeys(why))}"
            elif word == "oneOf" and why.count("") > 1:
                yield f"{where} fits {why.count('')} of `oneOf`, not one"
        if "not" in shape and self.accepts(value, shape["not"]):
            yield f"{where} is {value!r}, which is ruled out"
        if "if" in shape:
            branch = "then" if self.accepts(value, shape["if"]) else "else"
            yield from self.mismatches(value, shape.get(branch, {}), where)

    def _in_object(self, value: Mapping[str, Any], shape: Shape, where: str) -> Iterator[str]:
        yield from _size(len(value), "properties", shape, "Properties", where)
        needed = [name for given, names in shape.get("dependentRequired", {}).items()
                  if given in value for name in names]  # fmt: skip
        for name in (*shape.get("required", ()), *needed):
            if name not in value:
                yield f"{where} has no {name!r}"
        for name, item in value.items():
            if "propertyNames" in shape:
                yield from self.mismatches(name, shape["propertyNames"], f"a name in {where}")
            for inner in of_property(shape, name):
                if inner == NOTHING:
                    yield f"{where} has {name!r}, which is not expected"
                else:
                    yield from self.mismatches(item, inner, f"{where}.{name}")
        for given, inner in shape.get("dependentSchemas", {}).items():
            if given in value:
                yield from self.mismatches(value, inner, where)

    def _in_array(self, value: Sequence[Any], shape: Shape, where: str) -> Iterator[str]:
        yield from _size(len(value), "items", shape, "Items", where)
        if shape.get("uniqueItems") and len(set(map(identity, value))) < len(value):
            yield f"{where} has an item twice"
        for position, item in enumerate(value):
            yield from self.mismatches(item, of_item(shape, position), f"{where}[{position}]")
        if "contains" in shape:
            fitting = sum(self.accepts(item, shape["contains"]) for item in value)
            bounds = {"minContains": 1, **shape}
            yield from _size(fitting, "items that fit `contains`", bounds, "Contains", where)


def of_property(shape: Shape, name: str) -> list[Shape]:
    """Return all that a schema says of a property."""
    patterns = shape.get("patternProperties", {}).items()
    found = [inner for pattern, inner in patterns if re.search(pattern, str(name))]
    if name in shape.get("properties", ()):
        found.append(shape["properties"][name])
    return found or [shape.get("additionalProperties", {})]


def of_item(shape: Shape, position: int) -> Shape:
    first = shape.get("prefixItems", ())
    found: Shape = first[position] if position < len(first) else shape.get("items", {})
    return found


def identity(value: Any) -> str:
    """Return the same for values that are equal to JSON: 1 and 1.0 are, 1 and true are not."""
    if isinstance(value, Mapping):
        fields = sorted(f"{name!r}:{identity(each)}" for name, each in value.items())
        return f"{{{','.join(fields)}}}"
    if isinstance(value, list | tuple):
        return f"[{','.join(map(identity, value))}]"
    whole = isinstance(value, float) and value.is_integer()
    return json.dumps(int(value) if whole else value, default=repr)


def divides(step: float, value: float) -> tuple[bool, bool]:
    """Say whether a number is a multiple: as both are written, and as computers divide.

    Validators go by one or the other, and differ about 0.07 and 0.01.
    """
    if not abs(value) < math.inf:
        return False, False
    exactly = not Fraction(str(value)) % Fraction(str(step))
    try:
        return exactly, (value / step).is_integer() if isinstance(step, float) else not value % step
    except OverflowError:
        return exactly, exactly


def _in_number(value: float, shape: Shape, where: str) -> Iterator[str]:
    for word, breaks, said in _BOUNDS:
        if word in shape and breaks(value, shape[word]):
            yield f"{where} is {value!r}, {said} {shape[word]!r}"
    if "multipleOf" in shape and not any(divides(shape["multipleOf"], value)):
        yield f"{where} is {value!r}, no multiple of {shape['multipleOf']!r}"


def _in_text(value: str, shape: Shape, where: str) -> Iterator[str]:
    yield from _size(len(value), "characters", shape, "Length", where)
    if "pattern" in shape and not re.search(shape["pattern"], value):
        yield f"{where} is {value!r}, which does not match {shape['pattern']!r}"
    if "format" in shape:
        # Its libraries take long to load, and this module is loaded with every plan.
        from planc_runtime.plan.text_formats import has_format

        if not has_format(value, shape["format"]):
            yield f"{where} is {value!r}, which has not the format {shape['format']}"


def _size(size: int, of: str, shape: Shape, word: str, where: str) -> Iterator[str]:
    if size < shape.get(f"min{word}", 0):
        yield f"{where} has {size} {of}, fewer than {shape[f'min{word}']}"
    if size > shape.get(f"max{word}", size):
        yield f"{where} has {size} {of}, more than {shape[f'max{word}']}"


def _is_a(value: Any, names: Sequence[str]) -> bool:
    if isinstance(value, bool):
        return "boolean" in names
    if isinstance(value, float) and value.is_integer() and "integer" in names:
        return True
    return any(isinstance(value, _TYPES[name]) for name in names)


def _type_of(value: Any) -> str:
    if isinstance(value, bool):
        return "boolean"
    return next((name for name, kinds in _TYPES.items() if isinstance(value, kinds)), "unknown")

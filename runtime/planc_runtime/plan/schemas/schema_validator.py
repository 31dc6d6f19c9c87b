"""Adapter for the `jsonschema-rs` validator, with error messages for plan authors."""

from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

import jsonschema_rs

from planc_formats.json_schema import Shape
from planc_formats.json_schema.normal_form import (
    FLOAT32,
    NOTHING,
    TEXT_FORMATS,
    is_number,
    map_subschemas,
)
from planc_runtime.errors import CannotRun
from planc_runtime.plan.schemas.string_format_checks import NOT_STANDARD, has_format
from planc_runtime.plan.values.json_values import divides, json_value
from planc_runtime.plan.values.patterns import PatternStopped, schema_pattern

LARGEST_FLOAT32 = 3.4028234663852886e38
_PATTERN = "x-planc-pattern"
"""The library's `pattern` rejects expressions that JavaScript accepts, such as `[\\w-.]`."""
_TYPES = {
    bool: "boolean", int: "number", float: "number", str: "string", list: "array", dict: "object",
    type(None): "null",
}  # fmt: skip


class Validator:
    """Validator for one normalized schema."""

    def __init__(self, shape: Shape, *, lenient: bool) -> None:
        self._stopped: PatternStopped | None = None
        names = TEXT_FORMATS if lenient else NOT_STANDARD
        keywords = {_PATTERN: _keyword(self._pattern), "multipleOf": _keyword(_multiple)}
        try:
            self._validator = jsonschema_rs.Draft202012Validator(
                json_value(_for_library(shape)),
                formats={name: partial(has_format, name=name) for name in names},
                validate_formats=True,
                keywords=keywords if lenient else {**keywords, FLOAT32: _keyword(_float32)},
                offline=True,
            )
        except ValueError as error:
            raise CannotRun(f"the schema cannot be used: {str(error).splitlines()[0]}") from None

    def accepts(self, value: Any) -> bool:
        try:
            return self._validator.is_valid(json_value(value))
        except ValueError:
            return False
        finally:
            self._raise_if_stopped()

    def mismatches(self, value: Any) -> Iterator[str]:
        try:
            errors = list(self._validator.iter_errors(json_value(value)))
        except (ValueError, RecursionError) as error:
            yield f"it cannot be validated: {error}"
            return
        finally:
            self._raise_if_stopped()
        for each in errors:
            yield from _error_messages(each)

    def _pattern(self, pattern: str, value: Any) -> str | None:
        if not isinstance(value, str) or self._stopped is not None:
            return None
        try:
            is_found = schema_pattern(pattern).find(value) is not None
        except PatternStopped as error:
            # The library would take the error for a mismatch, which `not` turns into a match.
            self._stopped = error
            return None
        return None if is_found else f"which does not match {pattern!r}"

    def _raise_if_stopped(self) -> None:
        error, self._stopped = self._stopped, None
        if error is not None:
            raise error


def _for_library(shape: Shape) -> Any:
    if shape == NOTHING:
        return False
    found = map_subschemas(shape, lambda _, each: _for_library(each))
    if "pattern" in found:
        found[_PATTERN] = found.pop("pattern")
    for keyword, same in (
        ("anyOf", False),
        ("oneOf", False),
        ("allOf", True),
        ("prefixItems", True),
    ):
        if found.get(keyword) == []:
            found[keyword] = [same]  # The metaschema rejects an empty list.
    return found


def _keyword(problem: Callable[[Any, Any], str | None]) -> Any:
    """Return a keyword class of the library that reports what `problem(setting, value)` returns."""

    class Keyword:
        def __init__(self, parent: Any, setting: Any, path: Any) -> None:
            self.setting = setting

        def validate(self, value: Any) -> None:
            if reason := problem(self.setting, value):
                raise ValueError(f"is {value!r}, {reason}")

    return Keyword


def _multiple(step: float, value: Any) -> str | None:
    violated = is_number(value) and not any(divides(step, value))
    return f"which is not a multiple of {step!r}" if violated else None


def _float32(_: Any, value: Any) -> str | None:
    # Programs print the largest float with fewer digits, which rounds it up.
    violated = is_number(value) and abs(value) > LARGEST_FLOAT32 * (1 + 2**-25)
    return "which does not fit into a 32-bit float" if violated else None


def _error_messages(error: jsonschema_rs.ValidationError) -> Iterator[str]:
    steps = (f"[{each}]" if isinstance(each, int) else f".{each}" for each in error.instance_path)
    where, kind, value = "it" + "".join(steps), error.kind, error.instance
    kinds = jsonschema_rs.ValidationErrorKind
    match kind:
        case kinds.Type(types):
            yield f"{where} is {_TYPES.get(type(value), 'number')}, not {' or '.join(types)}"
        case kinds.Required(name):
            yield f"{where} has no {name!r}"
        case kinds.AdditionalProperties(names) | kinds.UnevaluatedProperties(names):
            yield from (f"{where} has {name!r}, which is not expected" for name in names)
        case kinds.AnyOf(branches) | kinds.OneOfNotValid(branches):
            reasons = dict.fromkeys(next(_error_messages(each[0])) for each in branches if each)
            yield f"{where} fits none of `{kind.name}`: {'; '.join(reasons)}"
        case kinds.Custom(_, message):
            yield f"{where} {message}"
        case _:
            yield f"{where} is wrong: {error.message}"

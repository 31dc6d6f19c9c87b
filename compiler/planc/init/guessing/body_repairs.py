"""Correction of a request body from the validation errors with which a server rejects it."""

import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Any

from planc.init.binding.offers import Page
from planc.init.guessing.body_guesses import example_for
from planc.init.guessing.visitor import Response
from planc.init.recording.survey.request_templates import (
    DIGITS,
    NUMBER,
    ExampleRequest,
    leaves,
    varied,
)

_MAX_ATTEMPTS = 4
_INVALID = (400, 422)
_NAME = re.compile(r"[A-Za-z]\w{0,40}")
_NAMING_KEYS = ("field", "path", "param", "property", "loc")
_ENVELOPES = re.compile(r"(?i)message|errors?|detail|msg|non_field_errors|status|code|type")
_SENTENCE = re.compile(
    r"""(?i)(?:^|property |field )["'`]?(\w+)["'`]?(?: and \w+)? (?:is |are |must|should|cannot)"""
    r"""|(?:missing|required|unknown)(?: required)?(?: field)?:? ["'`]?(\w+)["'`]?$"""
)
_UNWANTED = re.compile(r"(?i)should not exist|not allowed|unknown field|unrecognized")
_CHOICE = re.compile(
    r"""(?i)(?:one of(?: the following values)?:?|enum value\. expected) \W*(\w+)"""
)
_WANTED: tuple[tuple[str, Any], ...] = (
    (r"(?i)e-?mail address|(an|valid) e-?mail", f"user{NUMBER}@example.com"),
    (r"(?i)(a|valid) url", f"https://example.com/{NUMBER}"),
    (r"(?i)(a|valid) uuid", f"00000000-0000-4000-8000-{DIGITS}"),
    (r"(?i)datetime|iso ?8601", "2030-01-31T12:00:00Z"),
    (r"(?i)date has wrong|(a|valid) date", "2030-01-31"),
    (r"(?i)(a|valid|expected) boolean", False),
    (r"(?i)(an?|valid|expected|positive) (integer|number)|expected pk", 1),
    (r"(?i)(an?|expected) (array|list)", []),
)


def repairing(
    request: ExampleRequest, send: Callable[[ExampleRequest], Response]
) -> tuple[ExampleRequest, Response]:
    """Send a request, and again after each error such as "price is required". Return the last."""
    for _ in range(_MAX_ATTEMPTS):
        response = send(request)
        if (better := repaired(request, response)) is None:
            break
        request = better
    return request, response


def repaired(request: ExampleRequest, response: Page) -> ExampleRequest | None:
    """Return the request with the fields that a response asks for, or None if it names none."""
    if response.status not in _INVALID or not request.json or type(request.json[0]) is not dict:
        return None
    complaints: dict[str, str] = {}
    for name, text in _complaints(response.json or response.text[:200]):
        complaints[name] = f"{complaints.get(name, '')} {text}"
    body = dict(request.json[0])
    for name, text in complaints.items():
        wanted = [
            *_CHOICE.findall(text),
            *(e for pattern, e in _WANTED if re.search(pattern, text)),
        ]
        if _UNWANTED.search(text):
            body.pop(name, None)
        elif wanted:
            body[name] = wanted[0]
        elif name not in body:
            example = example_for(name)
            body[name] = (isinstance(example, str) and varied(example)) or example
    return None if body == request.json[0] else replace(request, json=[body])


def _complaints(errors: Any) -> Iterator[tuple[str, str]]:
    """Yield the name of a field with what is wrong with it, from the usual forms of errors."""
    if isinstance(errors, str):
        yield from (("".join(groups), errors) for groups in _SENTENCE.findall(errors)[:1])
    elif isinstance(errors, list):
        for each in errors:
            yield from _complaints(each)
    elif isinstance(errors, dict):
        # Spring, Zod, express-validator and FastAPI have one record for each error.
        names = [value for key in _NAMING_KEYS for _, value in leaves(errors.get(key, []))]
        if names and _NAME.fullmatch(str(names[-1])):
            yield names[-1], _text(errors)
            return
        for key, value in errors.items():
            # Django REST framework, Rails and Laravel have a list of messages for each field.
            is_listed = isinstance(value, list) and all(isinstance(each, str) for each in value)
            if is_listed and _NAME.fullmatch(key) and not _ENVELOPES.fullmatch(key):
                yield key, _text(value)
            else:
                yield from _complaints(value)


def _text(value: Any) -> str:
    return " ".join(str(each) for _, each in leaves(value))

"""Guesses at the body of a write, for a service that has no API description."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any
from urllib.parse import quote

from planc.init.guessing.source_hints import SourceHints
from planc.init.recording.survey.request_templates import (
    FORM,
    NUMBER,
    ExampleRequest,
    is_unique,
    varied_bodies,
)

PASSWORD = "Example!Pass19"
"""The usual rules demand a special character, and allow only a few."""
_MAX_FIELDS, _MAX_SETS, _MAX_EXAMPLES = 16, 5, 3
_VARIABLE = re.compile(r"\{\{|\$[{A-Za-z]")
_COMMON = dict.fromkeys(("name", "title", "text", "description", "content", "value"), "")
_SET_BY_SERVER = re.compile(r"(?i)_?id|__v|(created|updated|deleted|modified)_?(at|on|date)?")
_BY_TYPE = (
    ("(?i)bool", False),
    (r"(?i)int|long|float|double|number|decimal|^[iuf]\d|ForeignKey", 1),
    ("LocalDateTime", "2030-01-31T12:00:00"),
    ("(?i)datetime|instant|timestamp|time.Time", "2030-01-31T12:00:00Z"),
    ("Date", "2030-01-31"),
)
_BY_NAME = (
    (r"(?i)mail", "user@example.com"),
    (r"(?i)ur[li]$|link$", "https://example.com/"),
    (r"(?i)(?<!up)(?<!candi)date$|^dob$", "2030-01-31"),
    (r"_at$|[a-z]At$|(?i:time(stamp)?$)", "2030-01-31T12:00:00Z"),
    (r"(?i)password", PASSWORD),
)
_BY_NAME_WITHOUT_TYPE = (
    (r"^(is_|is[A-Z])|^(completed?|done|active|published|enabled)$", False),
    (r"(?i)^age$|price|count$|quantity|qty|amount|stock|year|rating|score|total|cents", 1),
    (r"[a-z](_id|Id)$", 1),
)


def guessed_writes(
    request: ExampleRequest, listing: Any, hints: SourceHints
) -> Iterator[ExampleRequest]:
    """Yield a request with each likely body. `listing` is the response to a GET of its path."""
    for given in hints.examples_for(request.path)[:_MAX_EXAMPLES]:
        yield from (replace(request, json=[each]) for each in _templates(given))
    field_sets = hints.fields_for(request.path)
    types = {name: kind for each in field_sets for name, kind in each.items() if kind}
    listed = {name: type(value).__name__ for name, value in _first_row(listing).items()}
    merged = {name: "" for each in field_sets[:_MAX_SETS] for name in each}
    examples: list[dict[str, Any]] = []
    for fields in (listed, *field_sets[:_MAX_SETS], merged, _COMMON):
        names = [name for name in fields if not _SET_BY_SERVER.fullmatch(name)][:_MAX_FIELDS]
        example = {name: example_for(name, fields[name] or types.get(name, "")) for name in names}
        examples += [example] if example and example not in examples else []
    for example in examples:
        yield replace(request, json=varied_bodies(example)[:1])
    for example in examples:
        yield form_request(request, example)
    for example in examples[:2]:
        yield replace(request, json=varied_bodies({"id": "example", **example})[:1])


def _templates(given: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    """Vary all texts of a project's example, and then one at a time, since some may be choices."""
    example = {
        name: example_for(name) if isinstance(value, str) and _VARIABLE.search(value) else value
        for name, value in given.items()
        if not _SET_BY_SERVER.fullmatch(name)
    }
    yield (varied := varied_bodies(example)[0])
    names = [name for name, value in varied.items() if is_unique(value)]
    yield from ({**example, name: varied[name]} for name in names[:_MAX_EXAMPLES])


def form_request(
    request: ExampleRequest, example: Mapping[str, Any], fixed: Sequence[str] = ()
) -> ExampleRequest:
    """Return a request that submits a form. The texts vary, except in the `fixed` fields."""
    pairs = []
    for name, value in example.items():
        text = quote(str(value).lower() if isinstance(value, bool) else str(value), safe="")
        if name not in fixed and isinstance(value, str) and not text[:1].isdigit():
            local, at, domain = text.partition("%40")
            text = f"{local}{NUMBER}{at}{domain}"
        pairs.append(f"{quote(name, safe='')}={text}")
    return replace(request, text="&".join(pairs), headers={**request.headers, "Content-Type": FORM})


def example_for(name: str, kind: str = "") -> Any:
    """Return a value for a field, given the name of its type in any language."""
    by_type = [value for pattern, value in _BY_TYPE if re.search(pattern, kind)]
    rules = (*_BY_NAME, *(() if kind else _BY_NAME_WITHOUT_TYPE))
    return [*by_type, *(value for each, value in rules if re.search(each, name)), "example"][0]


def _first_row(listing: Any) -> dict[str, Any]:
    """Return the scalar fields of the first record in a list, which may be inside an envelope."""
    lists = listing.values() if isinstance(listing, dict) else [listing]
    rows = (row for each in lists if isinstance(each, list) for row in each[:1])
    row = next((each for each in rows if isinstance(each, dict)), {})
    return {name: value for name, value in row.items() if not isinstance(value, dict | list)}

"""Requests whose values differ each time that they are sent.

A template is text or JSON with marks from Unicode's private use area. The survey replaces them with
values, and the printer with expressions.
"""

import copy
import itertools
import json
import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

NUMBER, DIGITS, INTEGER, KEY = "\ue000", "\ue001", "\ue002", "\ue003"
"""The request's unique number: in a text, as twelve digits, and as a whole JSON value. `KEY` is the
id of something that an earlier request has created."""
DIGITS_BASE = 100_000_000_000
FIRST_NUMBER = 1_000_001
"""A number as long as any that a run of the plan sends."""
NUMBERS = itertools.count(6 * FIRST_NUMBER)
"""Those of the survey, which no run reaches. All entry points may lead to one database."""
_WORDS = ("apricot", "blossom", "caramel", "dolphin", "emerald", "feather", "granite", "harvest")
"""They are as long as "example", which has met the server's minimum."""
FORM = "application/x-www-form-urlencoded"
DISRUPTIVE = re.compile(
    r"(?i)shutdown|crash|restart|reboot|chaos|log_?out|sign_?out|heapdump|pprof"
    r"|(?<![a-z])(quit|exit|kill|reset|faults?\b|flush|clear|drop|purge|truncate|panic)"
)
"""Paths that a load must not request."""
HEALTH = re.compile(
    r"(?i)(?<![a-z])(health(z|y|[_-]?check(er)?)?|live(z|ness)?|alive|readyz?|readiness|ping|up"
    r"|heartbeat|version|metrics|status|info|docs|redoc)/?$|[/.](health|actuator)[/.]"
)
LOGIN = re.compile(r"(?i)log[_-]?in|sign[_-]?in|/authorize")
GRPC_READ = re.compile(r"\.(Get|List|Read|Find|Search|Query|Check)\w*$")
UUID = re.compile(r"([0-9a-f]{8}(-[0-9a-f]{4}){3}-)[0-9a-f]{12}", re.IGNORECASE)
_REFERENCE = re.compile(r".+(_id|_ID|Id|ID)s?")
EFFORT = re.compile(r"(?i)n|(\w*_)?(type|seconds?|secs|ms|duration|delay|sleep|iterations|count)")
"""Fields in which a large number may keep a worker busy for days."""

Place = tuple[str | int, ...]
"""The keys and indexes that lead to a part of a JSON value."""


@dataclass
class ExampleRequest:
    """An operation with valid example values."""

    name: str
    method: str
    """An HTTP method, or GRPC."""
    path: str
    """Percent-encoded, with the query. For gRPC it is `SERVICE.METHOD`."""
    headers: dict[str, str] = field(default_factory=dict)
    json: list[Any] = field(default_factory=list)
    """The JSON body as its only item, or empty without one."""
    text: str | None = None
    guesses_key: bool = False
    """Whether the path names a resource that may not exist."""
    streams: bool = False
    is_secured: bool = False
    route: str = ""
    """The path with `KEY` in place of each parameter, if it has any."""
    parameters: dict[str, str] = field(default_factory=dict)
    """The example value of each of them, by its name, if a description has them."""
    chosen_key: str = ""
    """The template of the last one, if the request creates a record under that id."""
    page: str = ""
    """The path of the page whose form it submits."""
    own_name: str = ""
    """`name`, if the application has chosen it."""
    bodies: list[Any] = field(default_factory=list)
    """Templates for the JSON body, starting with the one that is most likely to be accepted."""

    @property
    def label(self) -> str:
        path = (self.route or self.path).partition("?")[0]
        return f"{self.method} {path}".replace(KEY, "{id}").replace(NUMBER, "{n}")

    @property
    def is_read(self) -> bool:
        if self.method == "GRPC":
            return bool(GRPC_READ.search(self.path))
        return self.method == "GET"

    @property
    def is_removal(self) -> bool:
        is_method = self.method == "GRPC" and re.search(r"\.(Delete|Remove)\w*$", self.path)
        return self.method == "DELETE" or bool(is_method)

    @property
    def is_harmless(self) -> bool:
        """Whether it can be sent all the time."""
        return not self.streams and not DISRUPTIVE.search(self.path)

    def has(self, *marks: str) -> bool:
        texts = [text for _, text in leaves([self.path, self.text, self.json])]
        return any(mark in text for text in texts if isinstance(text, str) for mark in marks)

    @property
    def is_unique(self) -> bool:
        return self.has(NUMBER, DIGITS, INTEGER)

    @property
    def has_reference(self) -> bool:
        """Whether the body names another record, which may not exist."""
        return any(_REFERENCE.fullmatch(str(key)) for at, _ in leaves(self.json) for key in at)


def is_unique(value: object) -> bool:
    return isinstance(value, str) and any(mark in value for mark in (NUMBER, DIGITS, INTEGER))


def part_at(value: Any, place: Place) -> Any:
    """Return a part of a JSON value, or None if it is missing."""
    try:
        for key in place:
            value = value[key]
    except LookupError, TypeError:
        return None
    return value


def leaves(value: Any, place: Place = ()) -> Iterator[tuple[Place, Any]]:
    """Yield the scalars of a JSON value."""
    if isinstance(value, Mapping | list):
        for key, item in value.items() if isinstance(value, Mapping) else enumerate(value):
            yield from leaves(item, (*place, key))
    else:
        yield place, value


def filled(template: Any, number: int) -> Any:
    """Put a number in place of the marks: with 7, `["tea" + NUMBER, INTEGER]` is `["tea7", 7]`."""
    match template:
        case Mapping():
            return {name: filled(item, number) for name, item in template.items()}
        case list():
            return [filled(item, number) for item in template]
        case str() if template == INTEGER:
            return number
        case str():
            text = template.replace(DIGITS, str(DIGITS_BASE + number))
            return text.replace(NUMBER, str(number))
    return template


def numbered(request: ExampleRequest, number: int) -> ExampleRequest:
    """Return a request with a number in place of its marks. `KEY` stays.

    Its fields get different words, so that a later request shows which of them it repeats.
    """
    words = itertools.cycle(_WORDS)
    parts = json.dumps([request.path, request.text, request.json], ensure_ascii=False)
    parts = re.sub(f"(example|string)(?={NUMBER})", lambda _: next(words), parts)
    path, text, body = filled(json.loads(parts), number)
    return replace(request, path=path, text=text, json=body)


def varied_bodies(example: Any, accepts: Callable[[Any], bool] = lambda _: True) -> list[Any]:
    """Return templates in which fewer or more values vary, and last the example itself.

    A field such as `user_id` may refer to something that must exist, or be the new id. Only the
    server can tell.
    """
    has_text = any(isinstance(value, str) for _, value in leaves(example))
    choices: list[Callable[[str, Any], bool]] = [
        lambda name, value: (
            not _REFERENCE.fullmatch(name)
            and (isinstance(value, str) or name.lower() == "id" or not has_text)
        ),
        lambda name, value: (
            isinstance(value, str) or name.lower() == "id" or bool(_REFERENCE.fullmatch(name))
        ),
        lambda name, value: name.lower() == "id",
        lambda name, value: False,
    ]
    found: list[Any] = []
    for chooses in choices:
        template = example
        for place, value in leaves(example):
            name = next((each for each in reversed(place) if isinstance(each, str)), "")
            is_effort = type(value) is int and EFFORT.fullmatch(name)
            if chooses(name, value) and not is_effort and (mark := varied(value)):
                changed = replaced(template, place, mark)
                if all(accepts(filled(changed, number)) for number in (1, FIRST_NUMBER)):
                    template = changed
        found += [template] if template not in found else []
    return found


def varied(value: Any) -> str | None:
    """Return a template for values like a scalar, or None if it looks like a date or a version."""
    if type(value) is int:
        return INTEGER
    if not isinstance(value, str):
        return None
    if uuid := UUID.fullmatch(value):
        return uuid[1] + DIGITS
    local, at, domain = value.partition("@")
    return None if value[:1].isdigit() else f"{local}{NUMBER}{at}{domain}"


def replaced(value: Any, place: Place, new: Any) -> Any:
    whole = [copy.deepcopy(value)]
    *outer, last = (0, *place)
    container: Any = whole
    for key in outer:
        container = container[key]
    container[last] = new
    return whole[0]

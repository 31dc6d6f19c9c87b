"""Reader of the example requests in a project's documents, scripts and API collections."""

import json
import re
import shlex
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from planc.init.recording.survey.request_templates import KEY, leaves, part_at

SUFFIXES = frozenset({".md", ".rst", ".sh", ".http", ".rest", ".hurl", ".bru", ".json"})
_VARIABLE = r"\{\{[^{}\n]{1,80}\}\}|\$\{\w++\}|\$\w++"
_PARAMETER = re.compile(rf"{_VARIABLE}|:\w++|\{{\w++\}}|<[\w:]++>")
_TARGET = re.compile(
    r"""(?:https?://[\w.:-]++|localhost:\d++|\}|\$\w++"?|\b(?:POST|PUT|PATCH|GET|DELETE)[ `*]++)"""
    rf"(/(?:[\w/-]|{_PARAMETER.pattern}|\.(?=\w))*+)"
)
_CURL = re.compile(r"""\bcurl\s(?:'[^']*+'|"(?:\\.|[^"\\])*+"|\\\r?\n|\\.|[^\n'"|;&`])*+""")
_OBJECT = re.compile(r'\{\s*+(?:\\?"|//|/\*)')
_LENIENT = re.compile(rf'("(?:\\.|[^"\\])*+")|({_VARIABLE})|(?://|#)[^\n]*+|/\*(?s:.*?)\*/')
"""A string, which stays as it is, a variable outside of one, or a comment."""
_LAST_COMMA = re.compile(r'("(?:\\.|[^"\\])*+")|,(?=\s*+[]}])')
_MAX_DISTANCE, _MAX_BODY, _MAX_DEPTH = 400, 4000, 6

Example = tuple[str, dict[str, Any]]
"""A path, perhaps without its prefix and with `KEY` for its parameters, and a body for it."""


def examples_in(text: str) -> list[Example]:
    try:
        return list(_in_collection(json.loads(text)))
    except ValueError, RecursionError:
        return list(_in_text(text))


def is_example_of(end: str, path: str) -> bool:
    """Return whether the path of an example is the end of a route."""
    given = end.split("/")[1:]
    route = path.rstrip("/").split("/")[-len(given) :]
    pairs = zip(given, route, strict=False)
    return (
        len(given) == len(route) and given[0] == route[0] and all(b in (a, KEY) for a, b in pairs)
    )


def _in_collection(collection: Any) -> Iterator[Example]:
    """Postman and Insomnia keep the text of a body beside its URL."""
    for place, body in leaves(collection):
        if place[-2:] in (("body", "raw"), ("body", "text")):
            url = part_at(collection, (*place[:-2], "url"))
            yield from _in_text(f"{part_at(url, ('raw',)) or url} {body}")


def _in_text(text: str) -> Iterator[Example]:
    """Pair the URL and the body of each curl command, and other paths with the next object."""
    for index, part in enumerate(re.split(f"({_CURL.pattern})", text)):
        yield from _in_command(part) if index % 2 else _in_prose(part)


def _in_command(command: str) -> Iterator[Example]:
    try:
        words = shlex.split(re.sub(r"\\\r?\n", " ", command[:_MAX_BODY]))
    except ValueError:
        return
    data = [re.sub("^(-d|--[a-z-]+=)", "", each).strip() for each in words]
    bodies = [each for each in data if _OBJECT.match(each)]
    # A header, such as `Referer: URL`, has a space.
    urls = [each for each in words if not re.search(r'[\s"]', re.sub(_VARIABLE, "", each))]
    for target in [found for each in urls if (found := _TARGET.search(each))][:1]:
        yield from _paired(target[1], "".join(bodies[:1]))


def _in_prose(text: str) -> Iterator[Example]:
    for target in _TARGET.finditer(text):
        start = _OBJECT.search(text, target.end(), target.end() + _MAX_DISTANCE)
        if start and not _TARGET.search(text, target.end(), start.start()):
            yield from _paired(target[1], text[start.start() : start.start() + _MAX_BODY])


def _paired(path: str, text: str) -> Iterator[Example]:
    """Yield a path with the object at the start of a text, which need not be strict JSON."""
    text = text.replace('\\"', '"') if re.match(r'\{\s*\\"', text) else text
    text = _LENIENT.sub(lambda each: each[1] or ("1" if each[2] else ""), text)
    text = _LAST_COMMA.sub(lambda each: each[1] or "", text)
    with suppress(ValueError, RecursionError):
        body, _ = json.JSONDecoder(parse_constant=str).raw_decode(text)
        if path.strip("/") and all(len(place) <= _MAX_DEPTH for place, _ in leaves(body)):
            yield _PARAMETER.sub(KEY, path.rstrip("/")), body

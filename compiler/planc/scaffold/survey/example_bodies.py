"""Reader of the example requests in a project's documents, scripts and API collections."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from planc.scaffold.request_templates import leaves, part_at

SUFFIXES = frozenset({".md", ".rst", ".sh", ".http", ".rest", ".hurl", ".bru", ".json"})
_TARGET = re.compile(
    r"""(?:https?://[\w.:-]++|localhost:\d++|\}|\$\w++"?|\b(?:POST|PUT)[ `*]++)(/[\w/-]++)"""
)
_OBJECT = re.compile(r'\{\s*+"')
_MAX_DISTANCE, _MAX_BODY, _MAX_DEPTH = 400, 4000, 6

Example = tuple[str, dict[str, Any]]
"""A path, perhaps without its prefix, and a body that is sent to it."""


def examples_in(text: str) -> list[Example]:
    try:
        return list(_in_collection(json.loads(text)))
    except (ValueError, RecursionError):
        return list(_in_text(text))


def _in_collection(collection: Any) -> Iterator[Example]:
    """Postman and Insomnia keep the text of a body beside its URL."""
    for place, body in leaves(collection):
        if place[-2:] in (("body", "raw"), ("body", "text")):
            url = part_at(collection, (*place[:-2], "url"))
            yield from _in_text(f"{part_at(url, ('raw',)) or url} {body}")


def _in_text(text: str) -> Iterator[Example]:
    """Pair each path with the first JSON object that follows it closely."""
    for target in _TARGET.finditer(text):
        start = _OBJECT.search(text, target.end(), target.end() + _MAX_DISTANCE)
        if start and not _TARGET.search(text, target.end(), start.start()):
            with suppress(ValueError, RecursionError):
                decoder = json.JSONDecoder(parse_constant=str)
                body, _ = decoder.raw_decode(text[start.start() : start.start() + _MAX_BODY])
                if all(len(place) <= _MAX_DEPTH for place, _ in leaves(body)):
                    yield target[1].rstrip("/"), body

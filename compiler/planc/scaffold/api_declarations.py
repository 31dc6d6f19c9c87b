"""Printer of the client, the workload and the recovery checks for one OpenAPI file."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from planc.scaffold.api_discovery import ServedApi
from planc.scaffold.openapi_requests import Request

_MAX_CHECKS = 4
_DISRUPTIVE = re.compile(r"(?i)shutdown|quit|exit|crash|kill|restart|reboot|reset|chaos|fault\b")
_HEALTH = re.compile(r"(?i)health|live|ready|ping|version|metrics|^/$")
_ESCAPES = {"\\": "\\\\", '"': '\\"', "{": "{{", "}": "}}", "\n": "\\n", "\t": "\\t"}


@dataclass(frozen=True)
class ApiDeclarations:
    api: ServedApi
    group: str
    client: str
    workload: str

    @property
    def load(self) -> list[Request]:
        """The requests that can be sent all the time."""
        return [
            each
            for each in self.api.requests
            if each.method != "DELETE" and not each.streams and not _DISRUPTIVE.search(each.path)
        ]

    def lines(self) -> Iterator[str]:
        api = self.api
        yield f"# The operations of {printable(api.path)}, with example values."
        yield f"client {self.client} over http on port {api.port} {{"
        if any(each.is_secured for each in api.requests):
            yield "# Some operations get past authentication only with credentials:"
            yield '# header Authorization "Bearer TOKEN"'
        yield from map(_operation, api.requests)
        yield from ("timeout 2s", "}", "")
        if load := self.load:
            share, rest = divmod(100, len(load))
            mix = (f"{each.name} {share + (index < rest)}%" for index, each in enumerate(load))
            yield f"workload {self.workload} on {self.group} {{"
            # Without indentation, `client` would begin the next declaration.
            yield from (f"  client {self.client}", "clients 4", "think 200ms")
            yield from (f"mix {', '.join(mix)}", "}", "")

    def checks(self) -> Iterator[str]:
        """Yield calls to which a recovered service responds without a server error.

        A healthy service may respond with 500 to an example that it did not expect, such as a
        second order with the same number, so the calls with the fewest guesses are preferred.
        """
        reads = [each for each in self.load if each.method == "GET"]
        health = [each for each in reads if _HEALTH.search(each.path)]
        data = [each for each in reads if each not in health]
        certain = [each for each in data if not each.guesses_key or each.documents_absence]
        chosen = certain or health[:1] or data[:1] or self.load[:1]
        for request in sorted(chosen, key=lambda each: each.guesses_key)[:_MAX_CHECKS]:
            call = f"call {self.client}.{request.name}() on {self.group}"
            yield f"{call} has code < 500"


def _operation(request: Request) -> str:
    parts = [f"{request.name}() {request.method} {literal(request.path)}"]
    parts += [f"header {literal(name)} {literal(text)}" for name, text in request.headers.items()]
    parts += [f"json {literal(value)}" for value in request.json]
    parts += [] if request.text is None else [f"body {literal(request.text)}"]
    return " ".join(parts)


def printable(text: str) -> str:
    """Return a text that cannot end a comment."""
    return "".join(each if each.isprintable() else "?" for each in text)


def literal(value: Any) -> str:
    """Return a JSON value in the syntax of plans."""
    match value:
        case None:
            return "none"
        case bool():
            return str(value).lower()
        case str():
            return '"' + "".join(map(_escaped, value)) + '"'
        case Mapping():
            fields = (f"{_key(name)}: {literal(each)}" for name, each in value.items())
            return f"{{ {', '.join(fields)} }}" if value else "{}"
        case list():
            return f"[{', '.join(map(literal, value))}]"
        case float() if "e" in repr(value):
            return f"{value:.20f}".rstrip("0") + "0"
    return str(value)


def _key(name: str) -> str:
    return name if re.fullmatch(r"[A-Za-z][A-Za-z0-9_]*", name) else literal(name)


def _escaped(character: str) -> str:
    if character in _ESCAPES or character.isprintable() or ord(character) > 0xFFFF:
        return _ESCAPES.get(character, character)
    return f"\\u{ord(character):04x}"

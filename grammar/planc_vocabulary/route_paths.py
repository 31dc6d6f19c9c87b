"""The paths of a mock's routes, such as `/orders/:id` and `/files?name=*`, and what they match."""

import re
from collections.abc import Sequence
from functools import cache
from urllib.parse import parse_qsl, quote, unquote, unquote_plus

_TOKEN = re.compile(r":([A-Za-z_]\w*)|(\*)|\\?(.)", re.S)
"""A parameter, a wildcard, or one character of text, which a backslash may precede."""
_ANY_SEGMENT, _ANY_TEXT = "\0", "\1"
"""Stand-ins for the values of a parameter and a wildcard. No request has these characters."""


def parameters_in(route: str, path: str, query: str = "") -> dict[str, str] | None:
    """Return the values of a route's parameters in a request, or None if it does not match.

    The request must have each field of the route's query, in any order, and may have others.
    """
    fields = parse_qsl(query, keep_blank_values=True) if "?" in route else []
    return _parameters(route, path, [f"{name}={value}" for name, value in fields])


def _parameters(route: str, path: str, fields: Sequence[str]) -> dict[str, str] | None:
    route_path, wanted = _split(route)
    pattern, names = _compiled(route_path)
    if (found := pattern.fullmatch(path)) is None:
        return None
    values = dict(zip(names, map(unquote, found.groups()), strict=True))
    for pattern, names in map(_compiled_field, wanted):
        if (found := next(filter(None, map(pattern.fullmatch, fields)), None)) is None:
            return None
        values.update(zip(names, found.groups(), strict=True))
    return values


def _split(route: str) -> tuple[str, list[str]]:
    """Return a route's path, and the fields of its query. One without `=` can have any value."""
    path, _, query = route.partition("?")
    return path, [each if "=" in each else f"{each}=*" for each in query.split("&") if each]


def covers(route: str, other: str) -> bool:
    """Return whether a route surely matches every request that another matches."""
    path, fields = _split(other)
    examples = [unquote_plus(_example(each)) for each in fields]
    return _parameters(route, _example(path), examples) is not None


def _example(pattern: str) -> str:
    return "".join(
        _ANY_SEGMENT if name else _ANY_TEXT if wildcard else character
        for name, wildcard, character in _TOKEN.findall(pattern)
    )


def may_overlap(route: str, other: str) -> bool:
    """Return False only if no request matches both routes. It can have the fields of both."""
    route, other = _split(route)[0], _split(other)[0]
    first, second = _fixed_start(route), _fixed_start(other)
    if first is None or second is None:
        return covers(route, other) or covers(other, route)
    return first.startswith(second) or second.startswith(first)


def _fixed_start(route: str) -> str | None:
    """Return the text before the first parameter or wildcard, or None if there is neither."""
    return next((route[: each.start()] for each in _TOKEN.finditer(route) if not each[3]), None)


@cache
def _compiled(route: str) -> tuple[re.Pattern[str], list[str]]:
    pieces, names = [], []
    for name, wildcard, character in _TOKEN.findall(route):
        if name:
            names.append(name)
            pieces.append(f"([^/{_ANY_TEXT}]+)")
        elif wildcard:
            pieces.append(".*")
        elif (encoded := quote(character)) != character:
            pieces.append(f"(?:{re.escape(character)}|(?i:{encoded}))")
        else:
            pieces.append(re.escape(character))
    return re.compile("".join(pieces)), names


@cache
def _compiled_field(field: str) -> tuple[re.Pattern[str], list[str]]:
    """Return the pattern of a decoded `name=value`, in which a parameter may contain a slash."""
    pieces, names, text = [], [], ""
    for name, wildcard, character in _TOKEN.findall(field):
        text += character
        if name or wildcard:
            pieces += [re.escape(unquote_plus(text)), f"([^{_ANY_TEXT}]+)" if name else ".*"]
            names += [name] if name else []
            text = ""
    return re.compile("".join(pieces) + re.escape(unquote_plus(text)), re.S), names

"""The paths of a mock's routes, such as `/orders/:id` and `/files/*`, and what they match."""

import re
from functools import cache
from urllib.parse import quote, unquote

_TOKEN = re.compile(r":([A-Za-z_]\w*)|(\*)|\\?(.)", re.S)
"""A parameter, a wildcard, or one character of text, which a backslash may precede."""
_ANY_SEGMENT, _ANY_TEXT = "\0", "\1"
"""Stand-ins for the values of a parameter and a wildcard. No request has these characters."""


def parameters_in(route: str, path: str) -> dict[str, str] | None:
    """Return the values of a route's parameters in a request's path, or None if it differs."""
    pattern, names = _compiled(route)
    found = pattern.fullmatch(path)
    return None if found is None else dict(zip(names, map(unquote, found.groups()), strict=True))


def covers(route: str, other: str) -> bool:
    """Return whether a route surely matches every path that another matches."""
    example = "".join(
        _ANY_SEGMENT if name else _ANY_TEXT if wildcard else character
        for name, wildcard, character in _TOKEN.findall(other)
    )
    return parameters_in(route, example) is not None


def may_overlap(route: str, other: str) -> bool:
    """Return False only if no path matches both routes."""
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

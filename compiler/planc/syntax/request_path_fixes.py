"""Paths of requests as they are written in routes, shells and other test tools."""

from __future__ import annotations

import re
from collections.abc import Sequence

_HOST = re.compile(r"(?:\w+:)?//[^/]*|(?:localhost|[\w.-]+:\d+)(?=/|$)|\$\w+(?=/)")
_PLACE = re.compile(
    r"(?<=[/=]):(?P<colon>[A-Za-z_]\w*)"
    r"|[$#%]\{(?P<shell>\w+)\}"
    r"|\{\{ *(?P<double>\w+) *\}\}"
    r"|<(?:\w+:)?(?P<angle>[A-Za-z_]\w*)>"
    r"|\$(?P<dollar>[A-Za-z_]\w*)"
    r"|(?<=[/=])%[sd](?P<percent>)"
)
"""Where other tools put a value: `:k`, `${k}`, `{{k}}`, `<k>`, `$k`, `%s`."""


def fix_path(path: str, parameters: Sequence[str]) -> tuple[str, str] | None:
    """Say what is wrong with the path of a request, and how it is written here; None if nothing.

    `parameters` are those of the operation that asks for it.
    """
    if host := _HOST.match(path):
        message = "a request goes to the node that is asked: only its path stands here"
        path = path[host.end() :]
        return message, _with_slash(_filled(path, parameters))
    if path and not path.startswith(("/", "{")):
        return "a path begins with `/`", _with_slash(_filled(path, parameters))
    filled = _filled(path, parameters)
    return ("a parameter stands in braces in a path", filled) if filled != path else None


def _with_slash(path: str) -> str:
    return path if path.startswith("/") else f"/{path}"


def _filled(path: str, parameters: Sequence[str]) -> str:
    """Put parameters in braces; one by a name that the operation lacks is its only one."""
    if not parameters:
        return path

    def braced(place: re.Match[str]) -> str:
        name = place[place.lastgroup or 0]
        if name not in parameters:
            if place.lastgroup == "double":
                return place[0]
            name = parameters[0]
        return f"{{{name}}}"

    return _PLACE.sub(braced, path)

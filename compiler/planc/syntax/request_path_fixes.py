"""Suggested corrections for HTTP request paths written in the syntax of another tool."""

import re
from collections.abc import Sequence

_HOST = re.compile(r"(?:\w+:)?//[^/]*|(?:localhost|[\w.-]+:\d+)(?=/|$)|\$\w+(?=/)")
_FOREIGN_PARAMETER = re.compile(
    r"(?<=[/=]):(?P<colon>[A-Za-z_]\w*)"
    r"|[$#%]\{(?P<shell>\w+)\}"
    r"|\{\{ *(?P<double>\w+) *\}\}"
    r"|<(?:\w+:)?(?P<angle>[A-Za-z_]\w*)>"
    r"|\$(?P<dollar>[A-Za-z_]\w*)"
    r"|(?<=[/=])%[sd](?P<percent>)"
)
"""Parameter syntax of other tools: `:k`, `${k}`, `{{k}}`, `<k>`, `$k` and `%s`."""


def fix_path(path: str, parameters: Sequence[str]) -> tuple[str, str] | None:
    """Return an error message and the corrected path, or None if the path is valid.

    `parameters` are the parameters of the operation that sends the request.
    """
    if host := _HOST.match(path):
        message = "planc selects the node for a request, so write only the path"
        path = path[host.end() :]
        return message, _with_slash(_brace_parameters(path, parameters))
    if path and not path.startswith(("/", "{")):
        return "a path must start with `/`", _with_slash(_brace_parameters(path, parameters))
    filled = _brace_parameters(path, parameters)
    return ("a path parameter is enclosed in braces", filled) if filled != path else None


def _with_slash(path: str) -> str:
    return path if path.startswith("/") else f"/{path}"


def _brace_parameters(path: str, parameters: Sequence[str]) -> str:
    """Enclose path parameters in braces. An unknown name becomes the operation's first
    parameter.
    """
    if not parameters:
        return path

    def braced(match: re.Match[str]) -> str:
        name = match[match.lastgroup or 0]
        if name not in parameters:
            if match.lastgroup == "double":
                return match[0]
            name = parameters[0]
        return f"{{{name}}}"

    return _FOREIGN_PARAMETER.sub(braced, path)

"""HTTP/1.1 request encoder for workloads, calls, steps and probes. It caches repeated parts."""

import re
from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import NamedTuple
from urllib.parse import quote

from planc_runtime.clients.errors import NotSent
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.spec import Arguments, HttpTemplate, Scope
from planc_runtime.interfaces.exact_json import json_text
from planc_runtime.interfaces.reply_class import ReplyClass

WITHOUT_LENGTH = frozenset({"GET", "HEAD"})
"""Methods that omit Content-Length when the body is empty, unless the plan sets the header."""

_MAX_CACHED_HEADS = 4096
"""Maximum number of cached request heads."""
_PATH = re.compile(r"/[!$-;=?-_a-z|~]*")
"""Matches a request target that needs no escaping."""
_UNESCAPED = "!$%&'()*+,/:;=?@[\\]^|"
_TOKEN = re.compile(r"[-!#$%&'*+.^_`|~0-9a-zA-Z]+")
_CONTROL = re.compile(r"[\x00\r\n\f\v]")


class InvalidRequest(NotSent):
    """The plan describes a request that HTTP cannot carry."""

    lasting = True

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.word = f"never sent: {reason}"
        self.error_class = ReplyClass.NOT_SENT


class _Head(NamedTuple):
    lines: bytes
    """All header lines except Content-Length."""
    chunked: bool
    closes: bool
    needs_length: bool
    """Whether Content-Length is sent even if the body is empty."""


class RequestEncoder:
    """Request encoder of one client. `headers` are sent with every request."""

    def __init__(self, headers: Mapping[str, str]) -> None:
        self._headers = headers
        self._heads: dict[tuple[object, ...], _Head] = {}

    def encode(self, host: str, request: HttpRequest) -> bytes:
        """Encode a request to a host. Raises InvalidRequest."""
        try:
            head, body = self._head(host, request), body_of(request)
            begin = (
                f"{request.method} {request_target(request.path)} HTTP/1.1\r\n".encode()
                + head.lines
            )
        except UnicodeEncodeError:
            raise InvalidRequest("the request has a lone surrogate, which is not UTF-8") from None
        if head.chunked:
            chunk = b"%x\r\n%b\r\n" % (len(body), body) if body else b""
            return begin + b"\r\n" + chunk + b"0\r\n\r\n"
        return _with_body(head, begin, body)

    def closes(self, host: str, request: HttpRequest) -> bool:
        """Return whether a request asks the server to close the connection."""
        return self._head(host, request).closes

    def compiled(
        self, template: HttpTemplate, parameters: tuple[str, ...]
    ) -> Callable[[str], Callable[[Arguments], bytes | None]] | None:
        """Compile a request template into a function from a host to an encoder of arguments.

        The encoder propagates the template's exceptions. Returns None if the request depends on
        more than its arguments, and for HEAD and CONNECT, whose responses announce a body that they
        do not have.
        """
        varies, body, method = template.varies, template.body, template.request.method
        if method in ("HEAD", "CONNECT") or not set(varies) <= set(parameters):
            return None
        at = parameters.index(varies[0]) if len(varies) == 1 else None
        constant = None if varies else ""
        needs_length = _needs_length(method, {**self._headers, **template.request.headers})

        def to(host: str) -> Callable[[Arguments], bytes | None]:
            prefixes = template.prefixes.setdefault(host, {})
            heads: list[_Head] = []

            def prefix(scope: Scope) -> bytes | None:
                """Return the bytes before the body, or the whole request if it has none."""
                if not heads:
                    heads.append(self._head(host, template.request))
                head, path = heads[0], template.path(scope)
                if head.chunked or head.closes or _PATH.fullmatch(path) is None:
                    return None
                ending = b"" if body else _with_body(head, b"", b"")
                return f"{method} {path} HTTP/1.1\r\n".encode() + head.lines + ending

            def begun(key: str) -> bytes | None:
                if len(prefixes) >= _MAX_CACHED_HEADS:
                    prefixes.clear()
                begin = prefixes[key] = prefix({varies[0]: key} if varies else {})
                return begin

            def request(args: Arguments) -> bytes | None:
                key = constant if at is None else args[at]
                # Only strings are cached, because 1, 1.0 and true are the same dict key.
                if type(key) is str:
                    begin = prefixes[key] if key in prefixes else begun(key)
                else:
                    begin = prefix(dict(zip(parameters, args, strict=True)))
                if begin is None or body is None:
                    return begin
                body_bytes = body(args)
                if not body_bytes and not needs_length:
                    return begin + b"\r\n"
                return begin + _length(len(body_bytes)) + body_bytes

            return request

        return to

    def _head(self, host: str, request: HttpRequest) -> _Head:
        key = (host, request.method, request.has_json, *request.headers.items())
        if (head := self._heads.get(key)) is None:
            if len(self._heads) >= _MAX_CACHED_HEADS:
                self._heads.clear()
            headers = merge_headers({"Host": host}, self._headers, request.headers)
            head = self._heads[key] = _head_of(request, headers)
        return head


def merge_headers(*layers: Mapping[str, str]) -> dict[str, str]:
    """Merge headers. A later one replaces an earlier one of the same name, in any case."""
    found = {name.lower(): (name, value) for layer in layers for name, value in layer.items()}
    return dict(found.values())


def checked_headers(headers: Mapping[str, str]) -> dict[str, str]:
    """Return headers without the whitespace around their values. Raises InvalidRequest."""
    for name, value in headers.items():
        if _TOKEN.fullmatch(name) is None:
            raise InvalidRequest(f"{name!r} is not a header name")
        if _CONTROL.search(value):
            raise InvalidRequest(f"the header {name} contains a line break or a control character")
    return {name: value.strip(" \t") for name, value in headers.items()}


def _head_of(request: HttpRequest, headers: Mapping[str, str]) -> _Head:
    if _TOKEN.fullmatch(request.method) is None:
        raise InvalidRequest(f"{request.method!r} is not an HTTP method")
    lines, values = [], {}
    for name, value in checked_headers(headers).items():
        values[name.lower()] = value.lower()
        # A wrong length would make the rest of the body the start of the next request.
        if name.lower() != "content-length":
            lines.append(f"{name}: {value}\r\n")
    if request.has_json and "content-type" not in values:
        lines.append("Content-Type: application/json\r\n")
    if values.get("transfer-encoding", "chunked") != "chunked":
        raise InvalidRequest('the only Transfer-Encoding that can be sent is "chunked"')
    closes = "close" in map(str.strip, values.get("connection", "").split(","))
    needs_length = _needs_length(request.method, headers)
    return _Head("".join(lines).encode(), "transfer-encoding" in values, closes, needs_length)


def _needs_length(method: str, headers: Mapping[str, str]) -> bool:
    return method not in WITHOUT_LENGTH or "content-length" in map(str.lower, headers)


def request_target(path: str) -> str:
    """Return the request target: percent-encoded, and without a fragment."""
    if path == "*" or _PATH.fullmatch(path):
        return path
    target = quote(path.partition("#")[0], safe=_UNESCAPED, errors="surrogateescape")
    return target if target.startswith("/") else f"/{target}"


def _with_body(head: _Head, begin: bytes, body: bytes) -> bytes:
    if not body and not head.needs_length:
        return begin + b"\r\n"
    return begin + _length(len(body)) + body


@lru_cache(maxsize=1024)
def _length(size: int) -> bytes:
    """Return the Content-Length line and the blank line that ends the head."""
    return b"Content-Length: %d\r\n\r\n" % size


def body_of(request: HttpRequest) -> bytes:
    if request.has_json:
        return json_text(request.json).encode()
    return b"" if request.body is None else request.body.encode(errors="surrogateescape")

"""Sender of the survey's HTTP requests. It follows the redirects that a plan's client follows."""

from __future__ import annotations

import http.client
import json
import re
import time
from collections.abc import Mapping
from contextlib import closing
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, Protocol
from urllib.parse import quote, urljoin, urlsplit

from planc.scaffold.request_templates import Request, filled

TIMEOUT = 10.0
_MAX_BYTES = 8 * 2**20
_MAX_REDIRECTS = 5
_LOGIN = re.compile(r"(?i)log_?in|sign[_-]?in|/authorize")
_LIMITED = re.compile(r"(?i); *(secure *(;|$)|path=/[^; ])")
"""A cookie that is only for TLS, or for some paths."""
_PATH_SYNTAX = "/%:@!$&'()*+,;=?"


@dataclass(frozen=True)
class Response:
    status: int
    """0 if there was no complete response. A redirect to a login page counts as 401."""
    text: str = ""
    content_type: str = ""
    path: str = ""
    """The path after redirects."""
    seconds: float = 0.0
    cookies: tuple[str, ...] = ()
    """The pairs `NAME=VALUE` that a client would send with all further requests."""

    @cached_property
    def json(self) -> Any:
        try:
            return json.loads(self.text)
        except (ValueError, RecursionError):
            return None

    @property
    def is_ok(self) -> bool:
        return 200 <= self.status < 300


class Sender(Protocol):
    def send(self, request: Request, number: int = 0, key: object = "") -> Response:
        """Send a template with these values."""


@dataclass(frozen=True)
class HttpSender:
    address: str
    port: int
    host: str
    deadline: float
    """The monotonic time after which nothing is sent."""
    headers: Mapping[str, str] = field(default_factory=dict)
    """Those of the session."""

    def get(self, path: str) -> Response:
        return self.send(Request("", "GET", path))

    def send(self, request: Request, number: int = 0, key: object = "") -> Response:
        method, headers = request.method, {"Host": self.host, **self.headers, **request.headers}
        if "Cookie" in self.headers and "Cookie" in request.headers:
            headers["Cookie"] += f"; {self.headers['Cookie']}"
        cookies: list[str] = []
        first = path = filled(request.path, number, key)
        body = filled(request.text, number, key)
        if request.json:
            body = json.dumps(filled(request.json[0], number, key))
            headers.setdefault("Content-Type", "application/json")
        began = time.monotonic()
        for _ in range(_MAX_REDIRECTS + 1):
            try:
                status, fields, text = self._exchange(method, path, headers, body)
                location = fields.get("Location", "")
                target = urlsplit(urljoin(f"http://{self.host}{path}", location))
            except (OSError, ValueError, http.client.HTTPException):
                return Response(0)
            offered = fields.get_all("Set-Cookie", ())
            cookies += [each.partition(";")[0] for each in offered if not _LIMITED.search(each)]
            if not location or not 300 <= status < 400:
                break
            is_own = (target.scheme, target.netloc) == ("http", self.host)
            path = target.path + (f"?{target.query}" if target.query else "")
            if _LOGIN.search(target.path) and not _LOGIN.search(first):
                return Response(401, path=path if is_own else "")
            if not is_own or (status in (301, 302) and method != "GET"):
                break
            if status == 303:
                method, body = "GET", None
        kind, seconds = fields.get("Content-Type", ""), time.monotonic() - began
        return Response(status, text, kind, path, seconds, tuple(cookies))

    def _exchange(
        self, method: str, path: str, headers: Mapping[str, str], body: str | None
    ) -> tuple[int, http.client.HTTPMessage, str]:
        end = min(time.monotonic() + TIMEOUT, self.deadline)
        if (seconds := end - time.monotonic()) <= 0:
            raise TimeoutError
        with closing(http.client.HTTPConnection(self.address, self.port, seconds)) as connection:
            data = None if body is None else body.encode()
            connection.request(method, quote(path, safe=_PATH_SYNTAX), data, dict(headers))
            response = connection.getresponse()
            kind, content = response.getheader("Content-Type", ""), bytearray()
            # A stream never ends, however short each wait for its next part is.
            while "event-stream" not in kind and len(content) < _MAX_BYTES:
                if not (part := response.read1(65536)):
                    return response.status, response.headers, content.decode("utf-8", "replace")
                content += part
                if time.monotonic() > end:
                    break
        raise TimeoutError

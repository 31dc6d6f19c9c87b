"""Cookie jar of one client, following RFC 6265.

The nodes of a cluster are one site, as they are behind a load balancer. The jar of the standard
library cannot express that, and it costs more than the rest of a request.
"""

from __future__ import annotations

import asyncio
import re
import time
from collections.abc import Mapping, Sequence
from dataclasses import replace
from math import inf
from typing import NamedTuple

from planc_runtime.clients.http_parser import CookieLines
from planc_runtime.clients.spec import HttpRequest

NODES = ""
"""The host under which the cookies of all nodes are stored."""
MAX_COOKIES = 180
MAX_SIZE = 4096
"""The limits of browsers. A larger cookie is ignored, and the oldest one is evicted."""

_CONTROL = re.compile(r"[\x00-\x08\x0a-\x1f\x7f]")
_MAX_AGE = re.compile(r"-?[0-9]+")


class _Cookie(NamedTuple):
    value: str
    expires: float
    """The time on the event loop's clock."""
    secure: bool
    subdomains: bool


class CookieJar:
    def __init__(self) -> None:
        self._cookies: dict[tuple[str, str, str], _Cookie] = {}
        """The cookies by domain, path and name, oldest first."""
        self._expires = inf
        self._login: CookieJar | None = None
        self._for_every_request: bytes | None = b""
        """The header line for the nodes, unless it depends on the path or on TLS."""

    def __len__(self) -> int:
        return len(self._cookies)

    def start_from(self, login: CookieJar) -> None:
        """Replace the cookies with a copy of a login's, unless the jar began with those."""
        if self._login is not login:
            self._login, self._cookies = login, dict(login._cookies)
            self._refresh()

    def values(self) -> list[str]:
        return [each.value for each in self._cookies.values()]

    def value_of(self, name: str) -> str | None:
        """Return the value of the newest cookie of the nodes with a name, whatever its path."""
        self._expire()
        cookies = reversed(self._cookies.items())
        return next(
            (c.value for (host, _, own), c in cookies if (host, own) == (NODES, name)), None
        )

    def store(self, headers: Mapping[str, str], target: str, host: str = NODES) -> None:
        """Store the cookies that the response to a request target sets."""
        if (joined := headers.get("set-cookie")) is None:
            return
        for line in joined.lines if isinstance(joined, CookieLines) else (joined,):
            self._set(line, headers.get("date"), _path_of(target), host)
        self._refresh()

    def header(self, target: str, *, secure: bool, host: str = NODES) -> str:
        """Return the value of the Cookie header for a request target, or an empty string."""
        self._expire()
        path = _path_of(target)
        found = [
            (-len(prefix), f"{name}={cookie.value}")
            for (domain, prefix, name), cookie in self._cookies.items()
            if host == domain or (cookie.subdomains and host.endswith(f".{domain}"))
            if _is_under(path, prefix) and (secure or not cookie.secure)
        ]
        return "; ".join([pair for _, pair in sorted(found, key=lambda each: each[0])])

    def added_to(
        self, request: HttpRequest, defaults: Mapping[str, str], *, secure: bool, host: str = NODES
    ) -> HttpRequest:
        """Return a request with the jar's cookies after those that the plan writes itself."""
        if not (cookies := self.header(request.path, secure=secure, host=host)):
            return request
        given = (*defaults.items(), *request.headers.items())
        own = [value for name, value in given if name.lower() == "cookie"][-1:]
        headers = {k: v for k, v in request.headers.items() if k.lower() != "cookie"}
        return replace(request, headers={**headers, "Cookie": "; ".join([*own, cookies])})

    def inserted(self, request: bytes, *, secure: bool) -> bytes:
        """Return an encoded request to a node with the jar's cookies."""
        if self._expires < inf:
            self._expire()
        if (line := self._for_every_request) is None:
            line = _line(self.header(request.split(b" ", 2)[1].decode(), secure=secure))
        return request.replace(b"\r\n", line, 1) if line else request

    def _set(self, line: str, date: str | None, path: str, host: str) -> None:
        pair, *rest = line.split(";")
        name, equals, value = map(str.strip, pair.partition("="))
        if not (name and equals) or len(name + value) > MAX_SIZE or _CONTROL.search(pair):
            return
        pairs = (each.partition("=") for each in rest)
        listed = [(key.strip().lower(), text.strip()) for key, _, text in pairs]
        attributes = dict(listed)
        domain = attributes.get("domain", "").lstrip(".").lower() if host != NODES else ""
        if domain and host != domain and not host.endswith(f".{domain}"):
            return
        if not (prefix := attributes.get("path", "")).startswith("/"):
            prefix = path.rpartition("/")[0] or "/"
        expires = asyncio.get_running_loop().time() + _lifetime(listed, date)
        cookie = _Cookie(value, expires, "secure" in attributes, bool(domain))
        self._cookies[domain or host, prefix, name] = cookie
        if len(self._cookies) > MAX_COOKIES:
            del self._cookies[next(iter(self._cookies))]

    def _expire(self) -> None:
        if self._expires <= asyncio.get_running_loop().time():
            self._refresh()

    def _refresh(self) -> None:
        now = asyncio.get_running_loop().time()
        cookies = self._cookies = {k: c for k, c in self._cookies.items() if c.expires > now}
        self._expires, pairs, uniform = inf, [], True
        for (domain, path, name), cookie in cookies.items():
            self._expires = min(self._expires, cookie.expires)
            if domain == NODES:
                pairs.append(f"{name}={cookie.value}")
                uniform = uniform and path == "/" and not cookie.secure
        self._for_every_request = _line("; ".join(pairs)) if uniform else None


def _line(cookies: str) -> bytes:
    return f"\r\nCookie: {cookies}\r\n".encode() if cookies else b""


def _lifetime(attributes: Sequence[tuple[str, str]], date: str | None) -> float:
    """Return a cookie's lifetime in seconds. `Expires` counts from the server's own `Date`.

    The last valid attribute of a name applies.
    """
    for name, text in reversed(attributes):
        if name == "max-age" and _MAX_AGE.fullmatch(text):
            return float(text)
    for text in (text for name, text in reversed(attributes) if name == "expires"):
        from planc_runtime.clients.http_cookie_dates import parse_cookie_date

        if (expires := parse_cookie_date(text)) is not None:
            now = parse_cookie_date(date or "")
            return expires - (time.time() if now is None else now)
    return inf


def _path_of(target: str) -> str:
    return target.partition("?")[0] or "/"


def _is_under(path: str, prefix: str) -> bool:
    return path == prefix or path.startswith(prefix if prefix.endswith("/") else f"{prefix}/")

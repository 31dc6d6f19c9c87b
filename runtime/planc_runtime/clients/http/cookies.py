"""Cookie jar of one client, following RFC 6265.

The nodes of a cluster are one site, as they are behind a load balancer. The jar of the standard
library cannot express that, and it costs more than the rest of a request. A client's `Host` header
gives that site a name, so with `Host: localhost:8080` it gets a `Secure` cookie back without TLS.
"""

import asyncio
import re
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from math import inf
from typing import NamedTuple
from urllib.parse import unquote

from planc_runtime.clients.http.parser import CookieLines
from planc_runtime.clients.http.request import HttpRequest
lazy from planc_runtime.clients.http.cookie_dates import parse_cookie_date

NODES = ""
"""The host under which the cookies of all nodes are stored."""
MAX_COOKIES = 180
MAX_SIZE = 4096
"""The limits of browsers. A larger cookie is ignored, and the oldest one is evicted."""

_CONTROL = re.compile(r"[\x00-\x08\x0a-\x1f\x7f]")
_LOOPBACK = re.compile(r"(.+\.)?localhost\.?|127(\.\d+){3}|\[::1\]")
"""The hosts that browsers and curl trust as if they had TLS."""
_DOTTED_NAME = re.compile(r".+\.[a-z][^.]*")
"""A domain that can have hosts below it, unlike the address or the name of one node."""
_MAX_AGE = re.compile(r"-?[0-9]+")


class _Key(NamedTuple):
    domain: str
    path: str
    name: str
    parent: str = ""
    """The `Domain` of a cookie that the nodes have set for more than their own host."""


class _Cookie(NamedTuple):
    value: str
    expires: float
    """The time on the jar's clock."""
    secure: bool
    subdomains: bool
    is_foreign: bool
    """Whether a node has set it for a `Domain` that does not cover the name of the site."""


def site_name(headers: Mapping[str, str]) -> str:
    """Return the name that a client's `Host` header gives the nodes, such as "localhost", or ""."""
    hosts = (value for name, value in headers.items() if name.lower() == "host")
    return re.sub(r":\d*$", "", next(hosts, "").strip().lower())


def _loop_time() -> float:
    return asyncio.get_running_loop().time()


class CookieJar:
    def __init__(self, clock: Callable[[], float] = _loop_time) -> None:
        self._clock = clock
        self._cookies: dict[_Key, _Cookie] = {}
        """The cookies, oldest first."""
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

    def copy(self) -> CookieJar:
        jar = CookieJar(self._clock)
        jar._cookies = dict(self._cookies)
        jar._refresh()
        return jar

    def checkpoint(self) -> Callable[[], None]:
        """Return a function that brings back the present cookies."""
        login, cookies = self._login, dict(self._cookies)

        def restore() -> None:
            self._login, self._cookies = login, dict(cookies)
            self._refresh()

        return restore

    def names(self) -> list[str]:
        return [key.name for key in self._cookies]

    def values(self) -> list[str]:
        return [each.value for each in self._cookies.values()]

    def value_of(self, name: str) -> str | None:
        """Return the decoded value of the nodes' newest cookie with a name, whatever its path."""
        self._expire()
        for (host, _, own, _), cookie in reversed(self._cookies.items()):
            if (host, own) == (NODES, name):
                value = cookie.value
                is_quoted = len(value) > 1 and value[0] == value[-1] == '"'
                return unquote(value[1:-1] if is_quoted else value)
        return None

    def store(
        self, headers: Mapping[str, str], target: str, host: str = NODES, *, site: str = ""
    ) -> None:
        """Store the cookies that the response to a request target sets. See `site_name`."""
        if (joined := headers.get("set-cookie")) is None:
            return
        for line in joined.lines if isinstance(joined, CookieLines) else (joined,):
            self._set(line, headers.get("date"), _path_of(target), host, site)
        self._refresh()

    def header(self, target: str, *, secure: bool, host: str = NODES) -> str:
        """Return the value of the Cookie header for a request target, or an empty string."""
        self._expire()
        path = _path_of(target)
        found = [
            (-len(prefix), f"{name}={cookie.value}")
            for (domain, prefix, name, _), cookie in self._cookies.items()
            if host == domain or (cookie.subdomains and host.endswith(f".{domain}"))
            if _is_under(path, prefix) and (secure or not cookie.secure)
        ]
        return "; ".join([pair for _, pair in sorted(found, key=lambda each: each[0])])

    def added_to(
        self, request: HttpRequest, defaults: Mapping[str, str], *, secure: bool, host: str = NODES
    ) -> HttpRequest:
        """Return a request with the jar's cookies after those that the plan writes itself.

        A request whose own header is empty begins a new visit, and so empties the jar.
        """
        if any(name.lower() == "cookie" and not value for name, value in request.headers.items()):
            self._cookies = {}
            self._refresh()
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

    def _set(self, line: str, date: str | None, path: str, host: str, site: str) -> None:
        pair, *rest = line.split(";")
        name, equals, value = map(str.strip, pair.partition("="))
        if not (name and equals) or len(name + value) > MAX_SIZE or _CONTROL.search(pair):
            return
        pairs = (each.partition("=") for each in rest)
        listed = [(key.strip().lower(), text.strip()) for key, _, text in pairs]
        attributes = dict(listed)
        domain = attributes.get("domain", "").lstrip(".").lower()
        secure, is_foreign, parent = "secure" in attributes, False, ""
        if host == NODES:
            secure = secure and not _LOOPBACK.fullmatch(site)
            is_foreign = bool(site and domain) and not _is_within(site, domain)
            if not is_foreign and domain != site and _DOTTED_NAME.fullmatch(domain):
                parent = domain
            domain = ""
        elif domain and not _is_within(host, domain):
            return
        if not (prefix := attributes.get("path", "")).startswith("/"):
            prefix = path.rpartition("/")[0] or "/"
        key = _Key(domain or host, prefix, name, parent)
        # An application under test may still name its production domain, so a foreign cookie is
        # kept. As in a browser, it can neither replace nor delete one of the site's own.
        if is_foreign and self._has_own(key):
            return
        expires = self._clock() + _lifetime(listed, date)
        self._cookies[key] = _Cookie(value, expires, secure, bool(domain), is_foreign)
        if len(self._cookies) > MAX_COOKIES:
            del self._cookies[next(iter(self._cookies))]

    def _has_own(self, wanted: _Key) -> bool:
        own = (key for key, cookie in self._cookies.items() if not cookie.is_foreign)
        return any(key._replace(parent="") == wanted for key in own)

    def _expire(self) -> None:
        if self._expires <= self._clock():
            self._refresh()

    def _refresh(self) -> None:
        now = self._clock()
        cookies = self._cookies = {k: c for k, c in self._cookies.items() if c.expires > now}
        self._expires, pairs, uniform = inf, [], True
        for (domain, path, name, _), cookie in cookies.items():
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
        if (expires := parse_cookie_date(text)) is not None:
            now = parse_cookie_date(date or "")
            return expires - (time.time() if now is None else now)
    return inf


def _path_of(target: str) -> str:
    return target.partition("?")[0] or "/"


def _is_within(host: str, domain: str) -> bool:
    return host == domain or host.endswith(f".{domain}")


def _is_under(path: str, prefix: str) -> bool:
    return path == prefix or path.startswith(prefix if prefix.endswith("/") else f"{prefix}/")

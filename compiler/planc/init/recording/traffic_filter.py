"""Selection of the recorded traffic that is worth a replay, for HAR files and live recordings."""

import re
from collections import Counter
from dataclasses import dataclass, field, replace
from enum import Enum
from typing import NamedTuple
from urllib.parse import urlsplit

from planc.init.recording.bodies import MAX_BODY, media_type
from planc.init.recording.exchanges import (
    Answer,
    EntryPoint,
    Exchange,
    Headers,
    SentRequest,
    header,
)

MAX_EXCHANGES, MAX_TOTAL = 10_000, 200 * 10**6
CONDITIONS = ("if-none-match", "if-modified-since")
"""With these headers, the response to a read depends on the client's cache."""
_FRAMING = frozenset(
    {"connection", "content-encoding", "content-length", "expect", "keep-alive", "te", "trailer"}
    | {"host", "http2-settings", "proxy-authorization", "proxy-connection", "transfer-encoding"}
    | {"accept-encoding", "upgrade"}
)
_ASSET_USES = frozenset(
    {"audio", "font", "image", "manifest", "media", "script", "serviceworker", "sharedworker"}
    | {"style", "stylesheet", "texttrack", "track", "video", "worker"}
)
"""Values of `Sec-Fetch-Dest`, and of `_resourceType` in a HAR file."""
_ASSET_TYPE = re.compile(r"^(image|font|audio|video)/|/css$|(java|ecma)script$|/wasm$|font-")
_ASSET_PATH = re.compile(
    r"(?i)\.(avif|css|eot|gif|ico|jpe?g|m?js|mp[34]|otf|png|svg|ttf|wasm|web[mp]|woff2?)$"
)
_BROWSER_PATH = re.compile(r"\.(m?js|css)\.map$|\.webmanifest$|^/\.well-known/appspecific/")
_SOCKET_IO = re.compile(r"[?&]EIO=\d")


class LeftOut(Enum):
    """Why a request is not kept. The value names such requests in a note."""

    ASSET = "assets"
    PREFLIGHT = "CORS preflights"
    STREAM = "streams and WebSockets"
    UNANSWERED = "reads without a response"
    NOT_HTTP1 = "connections with TLS or HTTP/2"
    NO_BODY = f"writes whose body is missing, unreadable or over {MAX_BODY // 10**6} MB"
    OVER_LIMIT = f"requests after the first {MAX_EXCHANGES:,} or {MAX_TOTAL // 10**6} MB"


class Origin(NamedTuple):
    host: str
    port: int

    def __str__(self) -> str:
        host = f"[{self.host}]" if ":" in self.host else self.host
        return host if self.port in (80, 443) else f"{host}:{self.port}"

    @property
    def is_loopback(self) -> bool:
        return bool(re.fullmatch(r"(.*\.)?localhost|127(\.\d+){3}|0\.0\.0\.0|::1?", self.host))


def origin_of(url: str) -> Origin | None:
    """Return the origin of an absolute HTTP or WebSocket URL."""
    try:
        parts = urlsplit(url)
        default = {"http": 80, "ws": 80, "https": 443, "wss": 443}[parts.scheme]
        host, port = parts.hostname or "", parts.port or default
    except KeyError, ValueError:
        return None
    return Origin(host, port) if re.fullmatch(r"[\w.:-]+", host) else None


def target_of(url: str) -> str:
    """Return what follows the origin of an absolute URL."""
    rest = re.sub(r"^[^/]*//[^/?#]*", "", url)
    return rest if rest.startswith("/") else f"/{rest}"


@dataclass(frozen=True)
class Captured:
    """A request and its response as they were recorded, before they have an entry point."""

    origin: Origin
    request: SentRequest
    answer: Answer
    use: str = ""
    """What the browser wanted the response for, if the source says so."""
    lacks_body: bool = False
    """Whether the request had a body that the source does not have."""

    @property
    def is_write(self) -> bool:
        return is_write(self.request.method)


def is_write(method: str) -> bool:
    return method not in ("GET", "HEAD", "OPTIONS")


def reason_to_leave_out(seen: Captured) -> LeftOut | None:
    request, answer = seen.request, seen.answer
    if answer.status == 101 or seen.use == "websocket" or _SOCKET_IO.search(request.target):
        return LeftOut.STREAM
    if seen.is_write:
        return LeftOut.NO_BODY if seen.lacks_body else None
    if request.method == "OPTIONS":
        return LeftOut.PREFLIGHT
    if is_stream(answer.headers) or seen.use == "eventsource":
        return LeftOut.STREAM
    if _is_asset(seen):
        return LeftOut.ASSET
    return None if answer.status else LeftOut.UNANSWERED


def is_stream(headers: Headers) -> bool:
    return media_type(headers) in ("text/event-stream", "multipart/x-mixed-replace")


def _is_asset(seen: Captured) -> bool:
    path, kind = seen.request.target.partition("?")[0], media_type(seen.answer.headers)
    if _ASSET_USES & {seen.use, header(seen.request.headers, "sec-fetch-dest")}:
        return True
    if _ASSET_TYPE.search(kind) or _BROWSER_PATH.search(path):
        return True
    # An API may well describe a file under the file's name.
    is_data = seen.answer.status == 200 and kind.endswith(("json", "html"))
    return not is_data and bool(_ASSET_PATH.search(path))


@dataclass
class TrafficFilter:
    """Counts what it leaves out."""

    left_out: Counter[LeftOut] = field(default_factory=Counter)
    _count: int = 0
    _size: int = 0
    _without_text: int = 0
    _unanswered: int = 0

    def keeps(self, seen: Captured) -> bool:
        reason = reason_to_leave_out(seen)
        if reason is None and (self._count >= MAX_EXCHANGES or self._size >= MAX_TOTAL):
            reason = LeftOut.OVER_LIMIT
        if reason is not None:
            self.left_out[reason] += 1
            return False
        self._count += 1
        self._size += len(seen.request.target) + len(seen.request.body)
        self._size += sum(len(k) + len(v) for k, v in seen.request.headers + seen.answer.headers)
        self._size += len(seen.answer.text or "")
        self._unanswered += not seen.answer.status
        self._without_text += bool(seen.answer.status) and seen.answer.text is None
        return True

    def notes(self, source: str) -> list[str]:
        notes = []
        if parts := [f"{e.value} ({self.left_out[e]})" for e in LeftOut if self.left_out[e]]:
            notes.append(f"left out of {source}: {', '.join(parts)}")
        if self._without_text:
            notes.append(
                f"{source} lacks the body of {self._without_text} of {self._count} responses, "
                "so it does not show which ids and tokens they returned"
            )
        if self._unanswered:
            notes.append(f"{source} has no response to {self._unanswered} of its writes")
        return notes


def exchange_of(seen: Captured, entry_point: EntryPoint, hosts: dict[Origin, str]) -> Exchange:
    """Return an exchange as if it had gone to its entry point. `hosts` has each origin's Host
    header.
    """
    dropped = _FRAMING if seen.is_write else _FRAMING.union(CONDITIONS)
    # A subdomain may select a tenant.
    tenant, site, rest = seen.origin.host.rpartition("." + entry_point.host.partition(":")[0])
    sent = [("host", f"{tenant}.{entry_point.host}" if site and not rest else entry_point.host)]
    for name, value in seen.request.headers:
        # A check against CSRF compares these with the Host header.
        if name in ("origin", "referer") and (origin := origin_of(value)) and origin in hosts:
            path = target_of(value) if name == "referer" else ""
            sent.append((name, f"http://{hosts[origin]}{path}"))
        elif name not in dropped:
            sent.append((name, value))
    received = tuple(each for each in seen.answer.headers if each[0] not in _FRAMING)
    return Exchange(
        entry_point,
        replace(seen.request, headers=tuple(sent)),
        replace(seen.answer, headers=received),
    )

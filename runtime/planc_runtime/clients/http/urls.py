"""Parsing of absolute request URLs into an endpoint and a request."""

import base64
import re
import ssl
from dataclasses import dataclass, replace
from functools import lru_cache
from urllib.parse import unquote_to_bytes, urlsplit

from planc_runtime.clients.http.encoder import InvalidRequest, merge_headers
from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.spec import Endpoint
from planc_runtime.clients.tls.config import TlsConfig

_URL = re.compile(r"[A-Za-z][-+.A-Za-z0-9]*://[^/?#]*")
_PORTS = {"http": 80, "https": 443}


@dataclass(frozen=True, slots=True)
class SystemTrust(TlsConfig):
    """Trusts the authorities of the host, and also `ca` unless that is empty."""

    def context(self) -> ssl.SSLContext:
        return _system_context(self.authority() if self.ca else None)


@lru_cache(maxsize=8)
def _system_context(authority: str | None) -> ssl.SSLContext:
    """Contexts are cached because making one costs as much as 30 requests."""
    context = ssl.create_default_context()
    if authority is not None:
        context.load_verify_locations(cadata=authority)
    return context


def is_url(path: str) -> bool:
    """Return whether a request's path is an absolute URL. A URL in its query does not count."""
    return _URL.match(path) is not None


def split_url(request: HttpRequest, tls: TlsConfig | None) -> tuple[Endpoint, str, HttpRequest]:
    """Return the endpoint, the Host header and the request for a URL; raises InvalidRequest.

    `tls` applies to https. The path is sent as it is written, including `..` segments.
    """
    origin = _URL.match(request.path)
    try:
        url = urlsplit(origin[0] if origin else "")
        name = (url.hostname or "").encode("idna").decode()
        port = _PORTS.get(url.scheme) if url.port is None else url.port
    except ValueError as error:
        raise InvalidRequest(f"the URL is malformed: {error}") from None
    if origin is None or url.scheme not in _PORTS or not name:
        raise InvalidRequest("the URL must begin with http:// or https:// and a host")
    host = f"[{name}]" if ":" in name else name
    if port != _PORTS[url.scheme]:
        host += f":{port}"
    headers = request.headers
    if url.username or url.password:
        secret = unquote_to_bytes(f"{url.username or ''}:{url.password or ''}")
        headers = merge_headers(
            headers, {"Authorization": f"Basic {base64.b64encode(secret).decode()}"}
        )
    config = (tls or SystemTrust("")) if url.scheme == "https" else None
    endpoint = Endpoint(f"{url.scheme}://{host}", name, port, tls=config)
    return endpoint, host, replace(request, path=request.path[origin.end() :], headers=headers)

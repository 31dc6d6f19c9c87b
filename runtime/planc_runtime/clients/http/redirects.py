"""HTTP redirect handling. Redirects are followed only within the cluster.

307 and 308 mean that the request had no effect and should be repeated elsewhere. 303 means that it
took effect and gives the location of the result. 301 and 302 are followed only for reads, because
they do not reveal whether a write took effect (RFC 9110, 15.4).
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from urllib.parse import SplitResult, urljoin, urlsplit

from planc_runtime.clients.http.request import HttpRequest
from planc_runtime.clients.http.urls import is_url
from planc_runtime.clients.outcome import REPEATS
from planc_runtime.clients.spec import Endpoint

MAX_REDIRECTS = 5
"""Maximum number of consecutive redirects that are followed."""
SEE_OTHER = 303
MISDIRECTED = REPEATS | {421}
"""Statuses with which a node says that another node is responsible."""
_READS = frozenset({"GET", "HEAD", "OPTIONS"})
_BODY_HEADERS = frozenset(
    {"content-encoding", "content-language", "content-location", "content-type"}
    | {"content-length", "transfer-encoding"}
)


def redirect_target(
    request: HttpRequest,
    status: int,
    headers: Mapping[str, str],
    here: Endpoint,
    nodes: Sequence[Endpoint],
    defaults: Mapping[str, str],
) -> tuple[Endpoint, HttpRequest] | None:
    """Return the node and request that a redirect leads to, or None if it is not followed.

    `defaults` are the client's headers. A server builds its redirects from the Host that it got, so
    that name means the same node.
    """
    location = headers.get("location")
    followed = status in REPEATS or (status in (301, 302) and request.method in _READS)
    if not location or not (followed or status == SEE_OTHER):
        return None
    base = request.path if is_url(request.path) else f"{here.scheme}://{_host(here)}{request.path}"
    try:
        target = urlsplit(urljoin(base, location))
        wanted, origin = _host_and_port(target), urlsplit(base)
        given = (*defaults.items(), *request.headers.items())
        hosts = [value for name, value in given if name.lower() == "host"][-1:]
        own = [_host_and_port(origin._replace(netloc=each)) for each in (origin.netloc, *hosts)]
    except ValueError:
        return None
    node = here if wanted in own else _node_at(wanted, nodes)
    if node is None or target.scheme != (origin.scheme if node is here else node.scheme):
        return None
    path = target._replace(scheme="", netloc="", fragment="").geturl() or "/"
    if node is here and is_url(request.path):
        path = target._replace(netloc=origin.netloc).geturl()
    if status != SEE_OTHER or request.method == "HEAD":
        return node, replace(request, path=path)
    kept = {k: v for k, v in request.headers.items() if k.lower() not in _BODY_HEADERS}
    return node, HttpRequest("GET", path, kept)


def is_unsafe(request: HttpRequest) -> bool:
    return request.method not in _READS


def _host_and_port(url: SplitResult) -> tuple[str, int]:
    return url.hostname or "", url.port or (443 if url.scheme == "https" else 80)


def _host(node: Endpoint) -> str:
    return f"[{node.address}]:{node.port}" if ":" in node.address else f"{node.address}:{node.port}"


def _node_at(wanted: tuple[str, int], nodes: Sequence[Endpoint]) -> Endpoint | None:
    host, port = wanted
    return next(
        (each for each in nodes if each.port == port and host in (each.address, each.node)), None
    )

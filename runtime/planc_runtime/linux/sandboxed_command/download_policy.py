"""The servers that a sandboxed build may reach.

It downloads from other hosts, at the ports of the web, of Git and of package mirrors. That excludes
a database on this host, and also the hosted one that `.env` names. A mirror or proxy anywhere else
must be named, as in `PIP_INDEX_URL=http://localhost:3141/simple`.
"""

import re
import socket
from collections.abc import Mapping
from contextlib import closing, suppress
from pathlib import Path
from urllib.parse import urlsplit

from planc_runtime.backend_support.sandbox_request import SERVERS_VARIABLE
from planc_runtime.linux.netns.rtnetlink import LOOPBACK, Interfaces
from planc_runtime.linux.sandboxed_command.gateway import Endpoint

PORTS = (22, 80, 443, 3128, 4873, 8080, 8081, 8443, 9418)
_SERVER_SETTING = re.compile(
    rf"(?i){SERVERS_VARIABLE}|(https?|all)_proxy|GOPROXY"
    r"|(PIP|UV|NPM_CONFIG|YARN|CARGO)_\w*(INDEX|INDEX_URL|REGISTRY|REGISTRY_SERVER|PROXY)"
)
_DNS_PORT = 53
_FAR_AWAY = "203.0.113.1"
"""An address for which only the default route applies (RFC 5737). Nothing is sent to it."""


def named_servers(env: Mapping[str, str]) -> set[Endpoint]:
    """Return the proxies and mirrors that the standard variables name, and the user's own list."""
    settings = " ".join(value for name, value in env.items() if _SERVER_SETTING.fullmatch(name))
    found = set()
    for word in re.findall(r"[^\s,|]*:[^\s,|]+", settings):
        with suppress(OSError, ValueError):
            url = urlsplit(word if "//" in word else f"//{word}")
            port = url.port or (443 if url.scheme.endswith("https") else 80)
            if url.hostname:
                found |= {
                    (str(each[4][0]), port) for each in socket.getaddrinfo(url.hostname, port)
                }
    return found


def name_servers() -> set[Endpoint]:
    found = []
    with suppress(OSError):
        settings = Path("/etc/resolv.conf").read_text("utf-8", "replace")
        found = re.findall(r"(?m)^nameserver\s+(\S+)", settings)
    return {(each, _DNS_PORT) for each in found or ["127.0.0.1"]}


def is_other_host(address: str) -> bool:
    """Return whether an IPv4 address is neither this host's, nor that of one of its containers."""
    with closing(Interfaces()) as interfaces:
        try:
            index = interfaces.route_to(address)
            if index == LOOPBACK:
                return False
            # A bridge leads to containers, unless it also has the default route.
            return not interfaces.is_bridge(index) or index == interfaces.route_to(_FAR_AWAY)
        except OSError:
            return False

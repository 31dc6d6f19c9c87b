"""The HTTP ports of a stack, and which of them stands for each origin of a recording.

Among origins that are not on loopback, the site of the pages wins over other sites. If the origin
with the writes serves no pages, a service that depends on a database is preferred.
"""

import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace

from planc.errors import UsageError
from planc.init.recording.bodies import media_type
from planc.init.recording.exchanges import EntryPoint, header
from planc.init.recording.survey.api_discovery import is_database, published_entries
from planc.init.recording.traffic_filter import Captured, Origin
from planc.init.starting.stack_facts import long_running
from planc_formats.compose.ports import WELL_KNOWN_NAMES
from planc_formats.compose.stack import Stack, StackService

_LOCALHOST = "localhost"


@dataclass(frozen=True)
class ServicePort:
    service: str
    port: int
    published: tuple[int, ...] = ()
    """The ports of the developer's machine that lead here."""
    routed_host: str = ""
    """The name under which a proxy that is left out would send requests here."""

    def entry_point(self, name: str = _LOCALHOST) -> EntryPoint:
        """Return the entry point for requests that reach the published port under a name."""
        host = self.routed_host or str(Origin(name, next(iter(self.published), 80)))
        return EntryPoint(self.service, self.port, host)


def service_ports(stack: Stack) -> list[ServicePort]:
    """Return the ports that may serve HTTP, the likeliest first. Raises UsageError if none."""
    services, found = long_running(stack), []
    for entry in published_entries(stack, services):
        settings = stack.services[entry.service].settings
        if settings.get("network_mode") == "host":
            ports = [entry.port] if entry.port else _named_ports(stack, entry.service)
            found += [ServicePort(entry.service, port, (port,)) for port in ports]
            continue
        port = entry.port or next(iter(_named_ports(stack, entry.service)), 80)
        published = published_ports(stack.services[entry.service], port)
        is_routed = entry.host != _LOCALHOST and not published
        found.append(ServicePort(entry.service, port, published, entry.host * is_routed))
    found = found or [
        ServicePort(name, port)
        for name in services
        if not is_database(stack.services[name])
        for port in _named_ports(stack, name)
    ]
    if not found:
        raise UsageError(
            "no service of the stack has an HTTP port that a recording could use",
            'declare the application\'s port in the Compose file, as in `ports: ["8080:8080"]`',
        )
    return sorted(dict.fromkeys(found), key=lambda e: is_database(stack.services[e.service]))


def published_ports(service: StackService, port: int) -> tuple[int, ...]:
    """Return the ports of the developer's machine that would lead to a port of a service."""
    given = (
        e.get("published", "") for e in service.settings.get("ports", ()) if e["target"] == port
    )
    firsts = (str(each).partition("-")[0] for each in given)
    return tuple(int(each) for each in firsts if each.isdecimal() and 0 < int(each) < 2**16)


def _named_ports(stack: Stack, service: str) -> list[int]:
    ports = stack.port_names.get(service, {}).values()
    return [each for each in ports if WELL_KNOWN_NAMES.get(each, "http") == "http"]


class EntryPointFinder:
    """Assigns entry points to the origins of HAR files. Raises UsageError."""

    def __init__(self, stack: Stack) -> None:
        self._stack, self._service_ports = stack, service_ports(stack)
        self._entry_points: dict[ServicePort, EntryPoint] = {}

    def published(self, origin: Origin) -> EntryPoint | None:
        """Return the entry point of an origin that is an address of the stack itself."""
        for each in self._service_ports:
            if origin.host == each.routed_host:
                return self._entry_point(each)
            if origin.is_loopback and origin.port in each.published:
                return self._entry_point(each, origin.host)
        return None

    def routed(self, seen: Captured) -> tuple[Captured, EntryPoint] | None:
        """Return a request as a proxy that is left out would forward it, with its entry point."""
        target, origin = seen.request.target, seen.origin
        is_proxy = origin.is_loopback and origin.port in (80, 443)
        routes = self._stack.routes if self._stack.proxies else []
        for route in sorted(routes, key=lambda each: (-len(each.public_path), not each.host)):
            is_host = route.host == origin.host if route.host else is_proxy
            if is_host and target.startswith(route.public_path):
                for each in self._service_ports:
                    if each.service == route.service and route.port in (None, each.port):
                        rest = target.removeprefix(route.public_path.rstrip("/"))
                        path = "/" + (route.path.rstrip("/") + rest).removeprefix("/")
                        request = replace(seen.request, target=path)
                        return replace(seen, request=request), self._entry_point(each)
        return None

    def assumed(
        self, traffic: Sequence[Captured], known: Sequence[Captured]
    ) -> dict[Origin, EntryPoint]:
        """Return entry points for the application's origins in traffic that did not go to the
        stack.

        `known` is the traffic that did. Neither has assets.
        """
        if known:
            # A development server may forward to the stack, which a third party does not.
            has_writes = any(each.is_write for each in known)
            traffic = [e for e in traffic if e.origin.is_loopback and e.is_write and not has_writes]
        if not traffic:
            return {}
        main = _main_origin(traffic)
        entry_points = {
            origin: self._entry_point(named)
            for origin in dict.fromkeys(each.origin for each in traffic)
            if _site(origin) == _site(main) and (named := self._named(origin))
        }
        if main not in entry_points:
            is_api = not any(_is_page(each) for each in traffic if each.origin == main)
            # A front end would not answer the requests of an API.
            best = max(self._service_ports, key=lambda each: is_api and self._has_store(each))
            entry_points[main] = self._entry_point(best)
        return entry_points

    def _named(self, origin: Origin) -> ServicePort | None:
        """Return the port that an origin names, as `api.example.com` names the service api."""
        label = origin.host.partition(".")[0]
        named = [each for each in self._service_ports if each.service == label]
        return max(named, key=lambda each: each.port == origin.port, default=None)

    def _has_store(self, service_port: ServicePort) -> bool:
        services = self._stack.services
        needed = services[service_port.service].dependencies
        is_own = "build" in services[service_port.service].settings
        has_own = any("build" in services[each.service].settings for each in self._service_ports)
        return is_own == has_own and any(is_database(services[e]) for e in needed if e in services)

    def _entry_point(self, service_port: ServicePort, name: str = _LOCALHOST) -> EntryPoint:
        return self._entry_points.setdefault(service_port, service_port.entry_point(name))


def _main_origin(traffic: Sequence[Captured]) -> Origin:
    """Return the origin with the application's writes, or else with its pages."""
    requests = Counter(each.origin for each in traffic)
    pages = Counter(each.origin for each in traffic if _is_page(each))
    writes = Counter(each.origin for each in traffic if _changes_data(each))
    sites = Counter(_site(each.origin) for each in traffic)
    shown = max(map(_site, pages), key=sites.__getitem__, default=None)
    return max(
        requests,
        key=lambda e: (
            bool(writes[e]),
            e.is_loopback,
            _site(e) == shown,
            writes[e],
            pages[e],
            requests[e],
        ),
    )


def _is_page(seen: Captured) -> bool:
    return seen.answer.status == 200 and media_type(seen.answer.headers) == "text/html"


def _changes_data(seen: Captured) -> bool:
    """Return whether a request is a write, and does not look like a page's telemetry."""
    headers = seen.request.headers
    is_beacon = seen.use in ("ping", "beacon") or header(headers, "sec-fetch-mode") == "no-cors"
    is_plain = media_type(headers) in ("", "text/plain") and seen.request.method == "POST"
    is_foreign = header(headers, "sec-fetch-site") == "cross-site"
    return seen.is_write and not is_beacon and not (is_plain and is_foreign)


def _site(origin: Origin) -> str:
    """Return the part of a name that the hosts of one application probably share."""
    if re.fullmatch(r"[\d.]+|.*:.*", origin.host):
        return origin.host
    found = re.search(r"[^.]+\.((com?|org|net|ac|gov)\.)?[^.]+$", origin.host)
    return found[0] if found else origin.host

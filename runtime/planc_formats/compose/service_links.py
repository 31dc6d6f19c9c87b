"""Inference of the services that each service of a Compose stack connects to."""

import re
from collections.abc import Iterator

from planc_formats.compose.stack import Stack, StackService

_NOT_AN_ADDRESS = re.compile(
    r"(?i)(^|_)(user(name)?|pass(word)?|secret|token|db|database|(db)?name|type|driver|engine|role)$"
)
"""Variables such as POSTGRES_USER, whose value often equals a service's name by coincidence."""
_HOST = re.compile(r"(?<![^\s,;=\"'(\[@])(?:[\w+.-]+://)?(?:[^\s/@]*@)?([\w.-]+)(?![\w.-]|://)")


def service_links(stack: Stack) -> dict[str, list[str]]:
    """Return, by service, the services that it depends on or names in an address.

    A job does not run for long, so the services that it depends on take its place. Services
    that share a network have no link.
    """
    hosts: dict[str, str] = {}
    for service in stack.services.values():
        hosts |= dict.fromkeys(host_names(service), service.name)
    return {
        name: [
            other
            for other in dict.fromkeys(
                (*_dependencies(stack, service, {name}), *_mentions(service, hosts))
            )
            if stack.network_owner(other) != stack.network_owner(name) and not stack.is_job(other)
        ]
        for name, service in stack.services.items()
    }


def host_names(service: StackService) -> Iterator[str]:
    """Yield the DNS names of a service."""
    yield service.name
    yield from filter(None, map(service.settings.get, ("container_name", "hostname")))
    for network in service.settings.get("networks", {}).values():
        yield from (network or {}).get("aliases", ())


def _dependencies(stack: Stack, service: StackService, seen: set[str]) -> Iterator[str]:
    for name in service.dependencies:
        if name in stack.services and name not in seen:
            seen.add(name)
            yield name
            if stack.is_job(name):
                yield from _dependencies(stack, stack.services[name], seen)


def _mentions(service: StackService, hosts: dict[str, str]) -> Iterator[str]:
    texts = [
        value
        for variable, value in service.settings.get("environment", {}).items()
        if not (_NOT_AN_ADDRESS.search(variable) and value in hosts)
    ]
    # A bare word of a command is more likely to be a program than a host.
    words = (word for each in service.settings.get("command", ()) for word in each.split())
    texts += [word for word in words if re.search(r"://|:\d|=", word)]
    for text in texts:
        # JDBC prefixes a URL with another scheme.
        found = _HOST.findall(re.sub(r"\bjdbc:", "", text[:4096]))
        yield from (hosts[host] for host in found if host in hosts)

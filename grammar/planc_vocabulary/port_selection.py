"""Lookup of a port by its name or its number, such as `http` or `8080`, and of its URL scheme."""

from collections.abc import Callable, Iterable, Mapping

lazy from planc_vocabulary.products import PRODUCTS

ADDRESS_FIELDS = ("host", "port", "ports", "endpoint", "url")
"""The fields that nodes, clusters and mocks share."""
_WITH_TLS = {"http": "https", "redis": "rediss", "amqp": "amqps"}


def declares(ports: Mapping[str, int], port: str) -> bool:
    return port in ports or (port.isdecimal() and int(port) in ports.values())


def port_number(ports: Mapping[str, int], port: str | None) -> int | None:
    """Return the number of a port. None selects the first one. A number needs no declaration."""
    if port is None:
        return next(iter(ports.values()), None)
    return ports.get(port, int(port) if port.isdecimal() else None)


def url_scheme(name: str, number: int, *, uses_tls: bool) -> str:
    """Return the scheme of the product that a port is named after or whose usual number it has.

    Any other port speaks HTTP, as a client does without `over`.
    """
    scheme = "http"
    if name not in ("http", "https"):
        named = (each.scheme for each in PRODUCTS if name in each.words)
        numbered = (each.scheme for each in PRODUCTS if number == each.port)
        scheme = next(named, next(numbered, scheme))
    return _WITH_TLS.get(scheme, scheme) if uses_tls else scheme


def having_port[T](
    nodes: Iterable[T], port: str | None, ports_of: Callable[[T], Mapping[str, int]]
) -> list[T]:
    """Return the nodes that declare a port. A number that none declares selects all of them."""
    nodes = list(nodes)
    if port is None:
        return nodes
    declaring = [node for node in nodes if declares(ports_of(node), port)]
    return declaring or (nodes if port.isdecimal() else [])

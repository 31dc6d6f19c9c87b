"""The node that a system means by a name, an address such as `10.0.0.2:80`, or a URL."""

from collections.abc import Callable, Collection, Iterable
from contextlib import suppress
from urllib.parse import urlsplit


def at_place[N](
    place: str,
    nodes: Iterable[N],
    names: Callable[[N], Collection[object]],
    ports: Callable[[N], Collection[int | None]],
) -> N | None:
    """Return the first node that fits. The port decides only among nodes that share an address."""
    host, port = place, None
    # A bare IPv6 address is no valid part of a URL.
    with suppress(ValueError):
        parts = urlsplit(place if "//" in place else f"//{place}")
        host, port = parts.hostname or place, parts.port
    found = [each for each in nodes if place in names(each) or host in names(each)]
    return next((each for each in found if port in ports(each)), found[0] if found else None)


def places_in(value: object) -> list[object]:
    """Return the places in the result of an operation `owners`, which is one or a list."""
    return list(value) if isinstance(value, list | tuple) else [value]

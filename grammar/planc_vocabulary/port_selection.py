"""Lookup of a port that a plan gives by its name or by its number, such as `http` or `8080`."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import TypeVar

T = TypeVar("T")


def declares(ports: Mapping[str, int], port: str) -> bool:
    return port in ports or (port.isdecimal() and int(port) in ports.values())


def port_number(ports: Mapping[str, int], port: str | None) -> int | None:
    """Return the number of a port. None selects the first one. A number needs no declaration."""
    if port is None:
        return next(iter(ports.values()), None)
    return ports.get(port, int(port) if port.isdecimal() else None)


def having_port(
    nodes: Iterable[T], port: str | None, ports_of: Callable[[T], Mapping[str, int]]
) -> list[T]:
    """Return the nodes that declare a port. A number that none declares selects all of them."""
    nodes = list(nodes)
    if port is None:
        return nodes
    declaring = [node for node in nodes if declares(ports_of(node), port)]
    return declaring or (nodes if port.isdecimal() else [])

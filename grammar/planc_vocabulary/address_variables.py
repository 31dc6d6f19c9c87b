"""The environment variables that give a test command the addresses of the nodes."""

import re
from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from planc_vocabulary.port_selection import url_scheme


class NodeAddress(NamedTuple):
    cluster: str
    name: str
    host: str
    ports: Mapping[str, int]
    tls: Collection[str]
    """The names of the ports that use TLS."""


def address_variables(nodes: Sequence[NodeAddress]) -> dict[str, str]:
    """Return the variables of some nodes. `PLANC_URL` leads to the first."""
    found = {}
    for node in reversed(nodes):
        for prefix in (node.cluster, f"{node.cluster}_{node.name}"):
            for name, value in _addresses(node).items():
                found[re.sub(r"\W", "_", f"PLANC_{prefix}_{name}").upper()] = value
    return {**found, "PLANC_URL": _addresses(nodes[0]).get("URL", "")}


def _addresses(node: NodeAddress) -> dict[str, str]:
    found = dict.fromkeys(("IP", "HOST"), node.host)
    for name, port in reversed(list(node.ports.items())):
        found["PORT"] = found[f"PORT_{name}"] = str(port)
        found["URL"] = f"{url_scheme(name, port, uses_tls=name in node.tls)}://{node.host}:{port}"
    return found

"""The part of a link fault that one pod applies: one direction of its link with one peer."""

from collections.abc import Sequence
from typing import Any, NotRequired, TypedDict

from planc_runtime.backends.kubernetes.agent.packet_queue import Packet
from planc_runtime.linux.netns.link_impairment import Link

OBSERVER_HOP_LIMIT = 255
"""The hop limit of the runner's own status probes, which share their address with the clients."""


class LinkEndSpec(TypedDict):
    fault: int
    source: str
    target: str
    outbound: bool
    """True at the source of the link, and false at its target."""
    addresses: Sequence[str]
    """The addresses of the peer."""
    peer_is_runner: bool
    peer_has_agent: bool
    probe_port: int
    """The source port of the source's probes."""
    service_ports: Sequence[Sequence[int]]
    """The declared ports of the source and of the target."""
    fault_ports: Sequence[int | None] | None
    """For a fault on one port: its number at the source and at the target."""
    cut: bool
    lets_connect: NotRequired[bool]
    """See `LinkRule`."""
    refuse: bool
    shape: dict[str, Any] | None
    seed: str


def key_of(spec: LinkEndSpec) -> str:
    return f"{spec['fault']} {spec['source']} {spec['target']}"


class LinkEnd:
    def __init__(self, spec: LinkEndSpec) -> None:
        self.spec = spec
        self.link = Link(spec["source"], spec["target"], spec["seed"])
        self.link.shape(spec["shape"] or {})

    def matches(self, packet: Packet) -> bool:
        wanted = self.spec["fault_ports"]
        if wanted is None:
            return True
        return packet.ports is not None and (
            packet.ports[0] == wanted[0] or packet.ports[1] == wanted[1]
        )

    def cuts(self, packet: Packet) -> bool:
        is_spared = packet.is_syn_ack and self.spec.get("lets_connect", False)
        return self.spec["cut"] and not is_spared and self.matches(packet)

    def shapes(self, packet: Packet) -> bool:
        """Return whether this end delays and drops a packet, which exactly one end must do.

        The client of a Service sees only the Service's address, but the server sees the client's.
        The server therefore handles both directions. Both ends infer it from the ports alone.
        """
        spec = self.spec
        if not spec["shape"]:
            return False
        if not spec["peer_has_agent"]:
            return True
        if packet.ports is None:
            return not spec["outbound"]
        source, target = (
            (port not in declared, port)
            for port, declared in zip(packet.ports, spec["service_ports"], strict=True)
        )
        return (source < target) == spec["outbound"]

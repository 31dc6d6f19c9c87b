"""The agent that applies link faults in the network namespace of its pod."""

import contextlib
import socket
import struct
import time
from typing import Any

from planc_runtime.backends.kubernetes.agent.firewall import Firewall
from planc_runtime.backends.kubernetes.agent.link_end import LinkEndSpec
from planc_runtime.backends.kubernetes.agent.link_prober import LinkProber
from planc_runtime.backends.kubernetes.agent.packet_filter import PacketFilter
from planc_runtime.backends.kubernetes.agent.packet_queue import PacketQueue
from planc_runtime.backends.kubernetes.agent.session import Agent, read_text, serve
from planc_runtime.kubernetes_api.agent_container import LEASE
from planc_runtime.linux.netns import tcp_reset
from planc_runtime.linux.netns.rtnetlink import packed_address


class NetworkAgent(Agent):
    def __init__(self, lease: float) -> None:
        self._lease = lease
        self._queue = PacketQueue()
        self._firewall = Firewall(self._queue.number)
        self._filter = PacketFilter(self._queue)
        self._prober = LinkProber()
        self._infrastructure = _gateways_and_name_servers()
        self._expiry: float | None = None
        """The time at which the kernel discards the selected addresses, if there are any."""

    def descriptors(self) -> list[int]:
        return [self._queue.fileno()]

    def poll(self) -> float:
        for packet in self._queue.receive():
            self._filter.handle(packet, time.monotonic())
        due = self._filter.release_due(time.monotonic())
        return LEASE if due is None else due - time.monotonic()

    def close(self) -> None:
        self._firewall.close()

    def handle_hello(self) -> dict[str, Any]:
        return {"probe_port": self._prober.port}

    def handle_heartbeat(self) -> None:
        super().handle_heartbeat()
        if self._expiry is not None:
            self._renew()

    def handle_apply(
        self, ends: list[LinkEndSpec], holds: list[bool], known: list[str]
    ) -> dict[str, Any]:
        """Replace all rules, and return the final state of the previous ones."""
        state = self.handle_state()
        addresses = {packed_address(address)[1] for address in known} | self._infrastructure
        self._filter.configure(ends, (holds[0], holds[1]), addresses, time.monotonic())
        self._renew()
        return state

    def handle_state(self) -> dict[str, Any]:
        return {
            "counts": {key: dict(end.link.counts) for key, end in self._filter.ends.items()},
            "overrun": self._queue.overrun(),
            "passed": [(outbound, _text(address)) for outbound, address in self._filter.passed],
        }

    def handle_probe(self, destinations: list[list[Any]]) -> None:
        self._prober.send(destinations)

    def handle_reset(self, addresses: list[str], ports: list[int | None] | None) -> int:
        return tcp_reset.reset_peer(addresses, None if ports is None else (ports[0], ports[1]))

    def handle_has_connected(self, addresses: list[str]) -> bool:
        return tcp_reset.has_connected(addresses)

    def _renew(self) -> None:
        started = time.monotonic()
        sources, targets = self._filter.peers(False), self._filter.peers(True)
        self._firewall.select(sources, targets, self._filter.holds, self._lease)
        # Renewing expired rules would hide the gap, which the end of the session reports.
        if self._expiry is not None and time.monotonic() >= self._expiry:
            raise SystemExit(f"its rules were not renewed for {self._lease:g} s")
        active = sources or targets or any(self._filter.holds)
        self._expiry = started + self._lease if active else None


def _text(address: bytes) -> str:
    return socket.inet_ntop(socket.AF_INET if len(address) == 4 else socket.AF_INET6, address)


def _gateways_and_name_servers() -> set[bytes]:
    """Return addresses that are never a replaced pod. kubelet's probes come from a gateway."""
    found = set()
    with contextlib.suppress(OSError):
        for route in read_text("/proc/net/route").splitlines()[1:]:
            found.add(struct.pack("=I", int(route.split()[2], 16)))
    with contextlib.suppress(OSError):
        for route in read_text("/proc/net/ipv6_route").splitlines():
            found.add(bytes.fromhex(route.split()[4]))
    with contextlib.suppress(OSError):
        for words in map(str.split, read_text("/etc/resolv.conf").splitlines()):
            if len(words) > 1 and words[0] == "nameserver":
                family = socket.AF_INET6 if ":" in words[1] else socket.AF_INET
                found.add(socket.inet_pton(family, words[1]))
    return found


def main(lease: float = LEASE) -> None:
    try:
        agent = NetworkAgent(lease)
    except OSError as error:
        raise SystemExit(
            f"it needs the capability NET_ADMIN and a kernel with nf_tables and NFQUEUE: {error}"
        ) from None
    serve(agent, lease)

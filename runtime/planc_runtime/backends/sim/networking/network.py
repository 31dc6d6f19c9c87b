"""Simulated network that assigns host addresses and delivers packets over the links between
hosts.
"""

from collections.abc import Callable, Iterable
from typing import Any

from planc_runtime.backends.sim.host import Host, is_loopback
from planc_runtime.backends.sim.networking.message_log import MessageLog
from planc_runtime.backends.sim.networking.network_link import (
    BESIDES_SENT,
    Link,
    StalledSegments,
    next_attempt,
)
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs, Ports
from planc_runtime.interfaces.name_table import NameTable
lazy from planc_runtime.backends.sim.networking.tcp_transport import StreamTransport
lazy from planc_runtime.backends.sim.scheduling.callbacks import Callback
lazy from planc_runtime.backends.sim.scheduling.event_loop import SimLoop


class Network:
    """All hosts by name and address, and the links between them."""

    def __init__(self, loop: SimLoop, seed: str) -> None:
        self.loop = loop
        self.seed = seed
        self.hosts: dict[str, Host] = {}
        self.names = NameTable()
        self._by_address: dict[str, Host] = {}
        self.seed_names: dict[str, str] = {}
        """What stands for a host in the seeds of its links, if its name must not matter."""
        self._links: dict[tuple[str, str], Link] = {}
        """The links that have been used. A partition of many hosts has millions of others."""
        self._rules: list[tuple[Pairs, LinkRule, Ports | None]] = []
        self.calls: set[tuple[str, str]] = set()
        """The pairs of hosts of which the first has sent a SYN or a datagram to the second."""
        self.messages = MessageLog()
        self.diverters: list[Callable[[StreamTransport, bytes], None]] = []
        """The active faults that may divert an end which is about to send some data."""

    def add(self, host: Host) -> None:
        self.hosts[host.name] = host
        self._by_address[host.address] = host

    def at(self, address: str, seen_from: Host) -> Host | None:
        """Return the host that has an address. A loopback address means the calling host."""
        if is_loopback(address) or address in {"0.0.0.0", "::"}:
            return seen_from
        return self._by_address.get(address)

    def link(self, source: str, target: str) -> Link:
        try:
            return self._links[source, target]
        except KeyError:
            ends = "/".join(self.seed_names.get(each, each) for each in (source, target))
            link = self._links[source, target] = Link(source, target, f"{self.seed}/link/{ends}")
            for pairs, rule, ports in self._rules:
                if (source, target) in pairs:
                    link.add(rule, ports)
            return link

    def used_links(self, pairs: Pairs) -> list[Link]:
        """Return those of some links that have been used, in a fixed order."""
        few, many = sorted((pairs, self._links.keys()), key=len)
        return [self._links[pair] for pair in sorted(pair for pair in few if pair in many)]

    def packets(self) -> int:
        """Return the number of packets that have been sent over all links."""
        return sum(part.counts["sent"] for link in self._links.values() for part in link.parts())

    def traffic(self) -> list[tuple[str, str, int]]:
        """Return the source, target and packet count of each link. Any thread may call this."""
        return [
            (link.source, link.target, sum(part.counts["sent"] for part in link.parts()))
            for link in list(self._links.values())
        ]

    def send_segment(
        self,
        sender: StreamTransport,
        arrive: Callable[..., object],
        args: tuple[Any, ...],
        size: int,
        *,
        diverts: bool = True,
    ) -> tuple[float, float | None]:
        """Deliver a TCP segment to the other end of its connection, preserving order.

        Returns the send time and the arrival time. The arrival time is None while the link is down.
        """
        link, now = sender.link, self.loop.now
        if sender.process.busy_until > now:
            now = sender.process.busy_until
        if self.diverters and args and args[0]:
            for divert in self.diverters:
                divert(sender, args[0])
        if sender.diversion is not None and diverts:
            sender.diversion(arrive, args)
            return now, None
        if link.stops:
            link.counts["sent"] += 1
            link.lose()
            stalled = link.stalled.setdefault(sender, StalledSegments(now))
            stalled.segments.append((arrive, args))
            return now, None
        arrival = now + link.segment(now, size)
        if arrival < sender.last_arrival:
            arrival = sender.last_arrival
        sender.last_arrival = arrival
        receiver = sender.peer
        self.loop.at(arrival, arrive, args, receiver.context, receiver.gate)
        return now, arrival

    def impair(self, pairs: Pairs, rule: LinkRule, ports: Ports | None = None) -> int:
        """Install a link rule, and return the number of connection ends that it reset.

        Packets in flight on a link that it cuts do not arrive.
        """
        self._rules.append((pairs, rule, ports))
        links = self.used_links(pairs)
        for link in links:
            link.add(rule, ports)
        if ports is not None:
            self._assign_lanes()
        parts = [*link.parts(ports) for link in links]
        if rule.cut:
            self._withdraw(set(map(id, parts)))
        if rule.cut and ports is None:
            self.messages.cut_off(pairs, self.loop.now)
        connections = self.connections(parts) if rule.reset else []
        for transport in connections:
            transport.reset()
        return len(connections)

    def _assign_lanes(self) -> None:
        """Move the open connections to the lanes of their ports."""
        parts = [*link.parts() for link in self._links.values()]
        known = [*self.connections(parts), *(each for part in parts for each in part.stalled)]
        for end in dict.fromkeys(each for one in known for each in (one, one.peer)):
            old, (local, remote) = end.link, end.port_numbers
            end.link = self.link(old.source, old.target).lane(local, remote)
            end.incoming = self.link(old.target, old.source).lane(remote, local)
            if end in old.stalled and end.link is not old:
                end.link.stalled[end] = old.stalled.pop(end)

    def remove_rule(self, pairs: Pairs, rule: LinkRule, ports: Ports | None = None) -> None:
        """Remove a link rule. Stalled segments are retransmitted after TCP's back-off."""
        # Comparing the sets of links by value would visit each link.
        places = enumerate(self._rules)
        del self._rules[next(i for i, e in places if e[0] is pairs and e[1:] == (rule, ports))]
        for link in self.used_links(pairs):
            link.remove(rule, ports)
            for part in link.parts():
                if not part.stops:
                    waiting, part.stalled = part.stalled, {}
                    for sender, stalled in waiting.items():
                        self._retransmit(sender, stalled)

    def _retransmit(self, sender: StreamTransport, stalled: StalledSegments) -> None:
        healed = self.loop.now
        attempt = next_attempt(stalled.since, healed, sender.link.longest)
        receiver = sender.peer
        for arrive, args in stalled.segments:
            arrival = attempt + sender.link.latency(attempt, 0)
            sender.last_arrival = max(arrival, sender.last_arrival)
            self.loop.at(sender.last_arrival, arrive, args, receiver.context, receiver.gate)

        text = b"".join(args[0] for _, args in stalled.segments if args)
        if sender.noted and text:
            self.messages.note(sender.link, attempt, sender.last_arrival, text)

    def _withdraw(self, cut: set[int]) -> None:
        """Remove the packets that are in flight on the cut links."""

        def due(timer: Callback) -> float | None:
            link = getattr(getattr(timer.call, "__self__", None), "incoming", None)
            return None if id(link) in cut else timer.due

        for timer in self.loop.rearrange(due):
            transport: Any = timer.call.__self__  # type: ignore[attr-defined]
            transport.incoming.lose()
            transport.incoming.counts[BESIDES_SENT] += 1
            transport.withdrawn(timer)

    def connections(self, links: Iterable[Link]) -> list[StreamTransport]:
        """Return the open connections that send over these links."""
        link_ids = set(map(id, links))
        resources: list[Any] = [*process.resources for process in self.loop.processes]
        return [each for each in resources if id(getattr(each, "link", None)) in link_ids]

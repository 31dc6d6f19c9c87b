"""Simulated faults of single connections: silent cuts, short replies and refused requests."""

from collections.abc import Callable
from functools import partial
from itertools import accumulate
from random import Random
from typing import Any

from planc_runtime.backend_support.refused_requests import Refusals, RefusedRequest
from planc_runtime.backend_support.reply_cuts import GATHERING, cut_position
from planc_runtime.backends.sim.networking.network import Network
from planc_runtime.backends.sim.networking.network_link import next_attempt
from planc_runtime.backends.sim.networking.tcp_transport import StreamTransport
from planc_runtime.interfaces.fault_rules import Pairs, Ports

Heal = Callable[[], dict[str, int]]
"""Ends a fault, and returns its counters."""


class _Void:
    """A diversion that delivers nothing. It keeps the data, and the time of the first segment."""

    def __init__(self, end: StreamTransport) -> None:
        self._loop = end.network.loop
        self.since: float | None = None
        self.data: list[bytes] = []

    def __call__(self, arrive: Callable[..., object], args: tuple[Any, ...]) -> None:
        if args:
            self.since = self._loop.now if self.since is None else self.since
            self.data.append(args[0])


def cut_silently(network: Network, pairs: Pairs, ports: Ports | None) -> Heal:
    links = network.used_links(pairs)
    ends = [
        end
        for end in network.connections(part for link in links for part in link.parts())
        if not end.is_closing() and (_has_port(end, ports) or _has_port(end.peer, ports))
    ]
    for end in (each for one in ends for each in (one, one.peer)):
        if not isinstance(end.diversion, _Void):
            end.diversion = _Void(end)
        if (stalled := end.link.stalled.pop(end, None)) is not None:
            end.diversion.since = stalled.since

    def heal() -> dict[str, int]:
        for end in ends:
            _forget(end)
        return {"lost": len(ends)}

    return heal


def cut_replies(network: Network, pairs: Pairs, ports: Ports | None) -> Heal:
    loop = network.loop
    random = Random(f"{network.seed}/replies/{loop.now}")
    ends: list[StreamTransport] = []
    held: dict[StreamTransport, list[bytes]] = {}

    def divert(end: StreamTransport, _: bytes) -> None:
        is_reply = end.is_accepted and (end.link.source, end.link.target) in pairs
        if is_reply and end.diversion is None and _has_port(end, ports):
            end.diversion = void = _Void(end)
            held[end] = void.data
            ends.append(end)
            loop.at(loop.now + GATHERING, release, (end,), loop.kernel.context, loop.kernel)

    def release(end: StreamTransport) -> None:
        if data := held.pop(end, None):
            whole = b"".join(data)
            part = whole[: cut_position(accumulate(map(len, data)), random)]
            for each in (part, b"") if part else (b"",):
                arrive = end.peer.segment_arrived
                network.send_segment(end, arrive, (each,), len(each), diverts=False)

    def heal() -> dict[str, int]:
        network.diverters.remove(divert)
        for end in ends:
            release(end)
            _forget(end)
        return {"cut short": len(ends)}

    network.diverters.append(divert)
    return heal


def refuse_requests(
    network: Network, pairs: Pairs, ports: Ports | None, share: float, status: int
) -> Heal:
    refusals = Refusals(share, status, f"{network.seed}/requests/{network.loop.now}")

    def divert(client: StreamTransport, data: bytes) -> None:
        link, server = client.link, client.peer
        is_request = server.is_accepted and (link.source, link.target) in pairs
        can_arrive = client.diversion is None and not link.stops and _has_port(server, ports)
        if is_request and can_arrive and (request := refusals.choose(data)):
            network.send_segment(client, server.reset_arrived, (), 0)
            client.diversion = partial(receive, client, request)

    def receive(
        client: StreamTransport, request: RefusedRequest, _: object, args: tuple[Any, ...]
    ) -> None:
        if not args or request.is_complete:
            return
        client.peer.consumed(len(args[0]))
        request.receive(args[0])
        if request.is_complete:
            answer(client)

    def answer(client: StreamTransport) -> None:
        for each in (refusals.response, b""):
            network.send_segment(client.peer, client.segment_arrived, (each,), len(each))

    def heal() -> dict[str, int]:
        network.diverters.remove(divert)
        return {"refused": refusals.count}

    network.diverters.append(divert)
    return heal


def _has_port(end: StreamTransport, ports: Ports | None) -> bool:
    return ports is None or ports.get(end.link.source) == end.port_numbers[0]


def _forget(end: StreamTransport) -> None:
    """Discard an end. Its host answers the peer's next segment or retransmission with RST."""
    loop, peer, earlier = end.network.loop, end.peer, end.peer.diversion
    loop.at(loop.now, StreamTransport.reset_arrived, (end,), end.context, end.gate)
    peer.diversion = partial(_provoke_reset, peer)
    if isinstance(earlier, _Void) and earlier.since is not None:
        due = next_attempt(earlier.since, loop.now, peer.link.longest)
        loop.at(due, _provoke_reset, (peer,), loop.kernel.context, loop.kernel)


def _provoke_reset(sender: StreamTransport, *_: object) -> None:
    send = partial(sender.network.send_segment, args=(), size=0, diverts=False)
    send(sender, lambda: send(sender.peer, sender.reset_arrived))

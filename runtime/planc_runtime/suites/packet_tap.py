"""Observer of a test command's packets, on the client host that only this command uses."""

import re
import time
from collections.abc import Callable, Sequence

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.interfaces.client_hosts import Capture, Packet
from planc_runtime.suites.traffic import Traffic

_STATUS = re.compile(rb"HTTP/1\.[01] ([2-5]\d\d)")
_REQUEST = re.compile(rb"[A-Z]+ /\S*")

_Connection = tuple[str, tuple[int, int]]
"""The node's host, and both ports."""


class PacketTap:
    def __init__(
        self,
        capture: Capture,
        nodes: Sequence[ClusterNode],
        traffic: Traffic,
        now: Callable[[], float],
    ) -> None:
        """Of several nodes with one address, the first counts."""
        self._capture, self._traffic, self._now = capture, traffic, now
        self._hosts = {
            address: node.machine
            for node in reversed(nodes)
            for address in (node.host, node.placement.address, node.placement.address6)
        }
        self._ports = {(e.machine, port) for e in nodes for port in e.placement.ports.values()}
        self._new: dict[_Connection, bool] = {}
        """Whether each connection since the cluster's last answer is waiting for the cluster."""
        self._lines: dict[_Connection, bytes] = {}
        """For each connection, the method and the path of the request that has no answer yet."""
        self._waiting: dict[_Connection, float] = {}
        """For each connection, the time of a request that has no answer yet."""

    def look(self) -> None:
        """Add the packets since the last look to the traffic."""
        offset = self._now() - time.time()
        packets, has_gap = self._capture.read()
        for each in packets:
            if host := self._hosts.get(each.peer):
                (self._sent if each.is_sent else self._received)(host, each, each.at + offset)
        if has_gap:
            # Their answers may be among the dropped packets.
            self._waiting.clear()
            self._lines.clear()
            self._new.clear()
        self._traffic.ends_unanswered = any(self._new.values())

    def _sent(self, host: str, packet: Packet, at: float) -> None:
        connection = host, packet.ports
        if host in self._traffic.own and (
            packet.opens or (packet.head and connection in self._new)
        ):
            self._new[connection] = True
        if packet.opens or packet.head:
            self._traffic.add(host, at, at)
            self._traffic.knows_port |= (host, packet.ports[1]) in self._ports
            self._waiting.setdefault(connection, at)
        if line := _REQUEST.match(packet.head):
            self._lines[connection] = line[0]
        if packet.closes:
            # The last bytes may have needed no answer, so they were no wait.
            self._waiting.pop(connection, None)

    def _received(self, host: str, packet: Packet, at: float) -> None:
        traffic, connection = self._traffic, (host, packet.ports)
        was_awaited = connection in self._waiting
        if packet.head or (was_awaited and (packet.opens or packet.closes)):
            traffic.add(host, self._waiting.pop(connection, at), at)
        if host not in traffic.own:
            return
        # Other segments may belong to an earlier execution.
        if traffic.contact is None and (packet.opens or packet.is_datagram):
            traffic.contact = at
        if packet.opens and connection in self._new:
            self._new[connection] = False
        if packet.head:
            traffic.is_answered = True
            self._new.clear()
            if status := _STATUS.match(packet.head):
                traffic.add_status(self._lines.pop(connection, b""), int(status[1]))
            traffic.answers += was_awaited
            if not traffic.server_errors:
                traffic.answers_before_error = traffic.answers

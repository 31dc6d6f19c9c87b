"""User-space Ethernet switch process that delays, drops and corrupts frames to inject network
faults.

It reads the steered frames on the interface of the bridge, and sends them to the port of their
destination. It receives link rules over a socket and exits when that socket closes.
"""

import ctypes
import heapq
import os
import select
import socket
import struct
import time
from collections import Counter
from typing import Any

from planc_runtime.linux.netns import ethernet_frames, json_packets, socket_filter
from planc_runtime.linux.netns.link_impairment import Departures, Link
from planc_runtime.linux.netns.probe_socket import ETHERTYPE
from planc_runtime.linux.netns.reply_cutter import ReplyCutter
from planc_runtime.linux.netns.request_refuser import RequestRefuser

_SOL_PACKET = 263
_STATISTICS, _VNET_HEADER, _QDISC_BYPASS, _IGNORE_OUTGOING = 6, 15, 20, 23
_ADD_MEMBERSHIP, _PROMISCUOUS = 1, 1
_SO_RCVBUFFORCE = 33
_ETH_P_ALL = 3
_BUFFER = 64 << 20
"""The size of the receive buffer in bytes, which fills while this process is descheduled."""
_BATCH = 64
"""The number of frames to read before checking for due departures."""
_ADDRESSES = slice(ethernet_frames.VNET_HEADER, ethernet_frames.VNET_HEADER + 12)
_SENDER = slice(ethernet_frames.VNET_HEADER + 6, ethernet_frames.VNET_HEADER + 12)
_RECEIVER, _GROUP = ethernet_frames.VNET_HEADER, 1
"""The offset of the destination address, and the multicast bit of its first byte."""
_TYPE = slice(ethernet_frames.VNET_HEADER + 12, ethernet_frames.VNET_HEADER + 14)
_PROBE = struct.pack("!H", ETHERTYPE)

Waiting = tuple[float, int, "Route", int, bytes, list[Link]]
PortLink = tuple[int | None, int | None, Link]
"""The port of the sender, that of the receiver, and the impairment of frames with either one."""


class Route:
    """A link and the port through which its frames leave."""

    def __init__(self, link: Link, port: socket.socket) -> None:
        self.link = link
        self.port = port
        self.impaired = False
        """True if the link is steered through the switch, which then delivers its multicast
        frames.
        """
        self.port_faults: dict[str, PortLink] = {}
        self.cutters: dict[int, ReplyCutter] = {}
        """The filters of the faults that cut replies short, by the number of the fault."""
        self.refusers: dict[int, RequestRefuser] = {}
        """The same for the faults that refuse requests."""

    def links_for(self, frame: bytes) -> list[Link]:
        """Return the impairments that a frame passes, one after the other."""
        if not self.port_faults or (ports := ethernet_frames.ports_of(frame)) is None:
            return [self.link]
        faults = self.port_faults.values()
        return [self.link, *(link for a, b, link in faults if a == ports[0] or b == ports[1])]


class Switch:
    def __init__(self, interface: str, channel: socket.socket) -> None:
        self._channel = channel
        self._frames = _tap(interface)
        self._ports: dict[str, socket.socket] = {}
        self._routes: dict[bytes, Route] = {}
        """The routes by destination and source address."""
        self._from: dict[bytes, list[Route]] = {}
        """The routes by source address."""
        self._waiting: list[Waiting] = []
        self._cutting: set[Route] = set()
        self._order = 0
        self._timer = Timer()
        self._failed = 0
        """The number of frames that the kernel did not accept."""
        self._overrun = 0
        """The number of frames that were lost because the receive buffer was full."""

    def run(self) -> None:
        """Forward frames until the control channel closes."""
        poll = select.epoll()
        for source in (self._frames, self._channel, self._timer):
            poll.register(source, select.EPOLLIN)
        while True:
            for descriptor, _ in poll.poll():
                if descriptor == self._channel.fileno():
                    if not self._handle():
                        return
                elif descriptor == self._timer.fileno():
                    self._timer.clear()
                else:
                    self._receive()
            self._send_due()

    def _receive(self) -> None:
        receive, routes = self._frames.recv, self._routes
        for _ in range(_BATCH):
            try:
                frame = receive(ethernet_frames.LARGEST)
            except BlockingIOError:
                return
            route = routes.get(frame[_ADDRESSES])
            now = time.monotonic()
            if route is not None and route.refusers:
                self._refuse(route, frame, now)
            elif route is not None and route.cutters:
                self._cut(route, [frame], now)
            elif route is not None:
                self._dispatch(route, frame, now)
            elif frame[_RECEIVER] & _GROUP and not ethernet_frames.is_membership_report(frame):
                self._multicast(frame, now)

    def _refuse(self, route: Route, frame: bytes, now: float) -> None:
        """Pass a frame through the refusers of a route, and send their answers back."""
        addresses, frames = frame[_ADDRESSES], [frame]
        back = self._routes[addresses[6:] + addresses[:6]]
        for refuser in route.refusers.values():
            carried = [*map(refuser.carry, frames)]
            frames = [*each.to_server for each in carried]
            self._cut(back, [*each.to_client for each in carried], now)
        self._cut(route, frames, now)

    def _cut(self, route: Route, frames: list[bytes], now: float) -> None:
        """Pass frames through the cutters of a route, and add those that they release."""
        for cutter in route.cutters.values():
            frames = [*cutter.carry(frame, now) for frame in frames]
            frames += cutter.release(now)
        if route.impaired:
            for frame in frames:
                self._dispatch(route, frame, now)

    def _multicast(self, frame: bytes, now: float) -> None:
        """Send a multicast frame over each impaired link of its sender."""
        for route in self._from.get(frame[_SENDER], ()):
            if route.impaired:
                self._dispatch(route, frame, now)

    def _dispatch(self, route: Route, frame: bytes, now: float) -> None:
        is_probe = frame[_TYPE] == _PROBE or frame.endswith(ethernet_frames.PORT_PROBE)
        carry, links = Link.probe if is_probe else Link.carry, route.links_for(frame)
        departures: Departures = carry(route.link, frame, now)
        for link in links[1:]:
            departures = [*carry(link, copy, due) for due, copy in departures]
        for due, copy in departures:
            if due <= now:
                self._send(route, copy)
                continue
            self._order += 1
            for link in links:
                link.queued += 1
            heapq.heappush(self._waiting, (due, self._order, route, route.link.epoch, copy, links))

    def _send_due(self) -> None:
        waiting, deadlines = self._waiting, []
        for route in self._cutting:
            self._cut(route, [], time.monotonic())
            deadlines += [due for each in route.cutters.values() if (due := each.due)]
        while waiting and waiting[0][0] <= time.monotonic():
            _, _, route, epoch, frame, links = heapq.heappop(waiting)
            for link in links:
                link.queued -= 1
            if epoch == route.link.epoch:
                self._send(route, frame)
        if waiting:
            deadlines.append(waiting[0][0])
        if deadlines:
            self._timer.set(min(deadlines))

    def _send(self, route: Route, frame: bytes) -> None:
        try:
            route.port.send(frame)
        except OSError:
            self._failed += 1

    # --- control channel ---

    def _handle(self) -> bool:
        """Handle one request. Return False if the channel has closed."""
        try:
            order, _ = json_packets.receive(self._channel)
        except OSError:
            return False
        if "cutter" in order:
            json_packets.send(self._channel, self._change_cutter(**order["cutter"]))
            return True
        if "refuser" in order:
            json_packets.send(self._channel, self._set_refuser(**order["refuser"]))
            return True
        if "links" in order:
            for one in order["links"]:
                self._shape(**one)
        overrun = self._lost()
        if "fault" in order:
            total = Counter(overrun=overrun)
            for route in self._routes.values():
                if order["fault"] in route.port_faults:
                    total.update(route.port_faults[order["fault"]][2].counts)
            json_packets.send(self._channel, total)
            return True
        answer = [
            [key.hex(), {**route.link.counts, "overrun": overrun}]
            for key, route in self._routes.items()
        ]
        json_packets.send(self._channel, answer)
        return True

    def _change_cutter(self, step: str, fault: int, key: str, **settings: Any) -> Any:
        route = self._routes[bytes.fromhex(key)]
        if step == "add":
            route.cutters[fault] = ReplyCutter(**settings)
            self._cutting.add(route)
            return None
        cutter = route.cutters[fault]
        if step == "finish":
            cutter.finish()
            self._cut(route, [], time.monotonic())
            return None
        if step == "list":
            return [ports for ports in settings["among"] if tuple(ports) in cutter.replies]
        # The rest of a reply may still wait to be read.
        self._receive()
        del route.cutters[fault]
        if not route.cutters:
            self._cutting.remove(route)
        return cutter.count

    def _set_refuser(self, fault: int, key: str, settings: dict[str, Any] | None) -> int:
        refusers = self._routes[bytes.fromhex(key)].refusers
        if settings is None:
            return refusers.pop(fault).refusals.count
        refusers[fault] = RequestRefuser(**settings)
        return 0

    def _shape(
        self, source: str, target: str, key: str, port: str, seed: str, rule: dict[str, Any] | None
    ) -> None:
        """Apply a rule to a link. None partitions the link and discards its queued frames."""
        addresses = bytes.fromhex(key)
        if addresses not in self._routes:
            if port not in self._ports:
                self._ports[port] = _port(port)
            new_route = Route(Link(source, target, seed), self._ports[port])
            self._routes[addresses] = new_route
            self._from.setdefault(addresses[6:], []).append(new_route)
        route = self._routes[addresses]
        link, route.impaired = route.link, bool(rule)
        if rule is None:
            link.epoch += 1
            return
        link.shape(rule)
        known, route.port_faults = route.port_faults, {}
        for fault, (source_port, target_port, shape) in rule.get("ports", {}).items():
            if fault not in known:
                known[fault] = (
                    source_port,
                    target_port,
                    Link(source, target, f"{seed}/port/{len(route.port_faults)}"),
                )
                known[fault][2].shape(shape)
            route.port_faults[fault] = known[fault]

    def _lost(self) -> int:
        """Return the number of frames that the switch lost unintentionally."""
        _, drops = struct.unpack("=II", self._frames.getsockopt(_SOL_PACKET, _STATISTICS, 8))
        self._overrun += int(drops)
        return self._overrun + self._failed


class Timer:
    """A timerfd, which can be polled like a socket and has microsecond precision."""

    _libc = ctypes.CDLL(None, use_errno=True)
    _MONOTONIC, _NONBLOCK, _CLOEXEC, _ABSOLUTE = 1, 0o4000, 0o2000000, 1

    def __init__(self) -> None:
        self._timer = self._libc.timerfd_create(self._MONOTONIC, self._NONBLOCK | self._CLOEXEC)
        self._deadline: float | None = None

    def fileno(self) -> int:
        return int(self._timer)

    def set(self, when: float) -> None:
        """Arm the timer for a time of the monotonic clock."""
        if when == self._deadline:
            return
        self._deadline = when
        seconds, fraction = divmod(max(1, int(when * 1e9)), 1_000_000_000)
        value = struct.pack("=qqqq", 0, 0, seconds, fraction)
        self._libc.timerfd_settime(self._timer, self._ABSOLUTE, value, None)

    def clear(self) -> None:
        self._deadline = None
        try:
            os.read(self._timer, 8)
        except BlockingIOError:
            return


def _tap(bridge: str) -> socket.socket:
    """Open a socket that receives the steered and the multicast frames of a bridge."""
    tap = _port(bridge)
    socket_filter.accept_any(
        tap,
        (socket_filter.MARK, socket_filter.EQUALS, ethernet_frames.STEERED),
        (0, socket_filter.HAS_BITS, _GROUP << 24),
    )
    # Only a promiscuous bridge shows the frames that it forwards.
    membership = struct.pack("=iH10x", socket.if_nametoindex(bridge), _PROMISCUOUS)
    tap.setsockopt(_SOL_PACKET, _ADD_MEMBERSHIP, membership)
    tap.bind((bridge, _ETH_P_ALL))
    return tap


def _port(interface: str) -> socket.socket:
    """Open a packet socket on an interface, which receives nothing yet."""
    port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
    port.setsockopt(_SOL_PACKET, _VNET_HEADER, 1)
    port.setsockopt(_SOL_PACKET, _IGNORE_OUTGOING, 1)
    port.setsockopt(_SOL_PACKET, _QDISC_BYPASS, 1)
    try:
        port.setsockopt(socket.SOL_SOCKET, _SO_RCVBUFFORCE, _BUFFER)
    except OSError:
        port.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _BUFFER)
    port.bind((interface, 0))
    port.setblocking(False)
    return port

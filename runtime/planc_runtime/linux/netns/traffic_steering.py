"""Nftables rules that divert the frames of impaired links from the kernel bridge to the user-space
switch.

An ingress rule on each bridge port looks up (port, destination) and marks matches. The link table
drops marked frames, and the switch reads their copies on the bridge's own interface. That needs
neither `fwd` nor `dup`, which WSL 2 lacks.

Healthy links never leave the kernel. Partitioned links are not steered, because their packets must
hit the drop rule. The switch gets a copy of each multicast frame and delivers it over impaired
links, while the bridge delivers it over the others.
"""

import contextlib
import fcntl
import os
import socket
import struct
import sys
from collections.abc import Iterable
from typing import Any

from planc_host.system_calls import namespaces
from planc_host.system_calls.parent_death import die_with_parent
from planc_runtime.linux.netns import json_packets, nftables
from planc_runtime.linux.netns.bridge import BRIDGE, INTERFACE, Bridge, Host, Pair
from planc_runtime.linux.netns.ethernet_frames import STEERED
from planc_runtime.linux.netns.userspace_ethernet_switch import Switch
from planc_runtime.linux.process import libc

_SIOCETHTOOL = 0x8946
_SET_SEGMENTATION = (0x1F, 0x24)
"""The ethtool commands that set TCP segmentation offload and generic segmentation offload."""

_PRIORITY = -15

Shape = dict[str, Any]
PortLink = tuple[str, str, int | None, int | None]
"""A sending and a receiving host, and the number of a port on each, if it has that port."""


class Steering:
    def __init__(self, bridge: Bridge) -> None:
        self._bridge = bridge
        self._shapes: dict[Pair, Shape] = {}
        """The rule of each impaired link. The rules for single ports are under the key "ports"."""
        self._cut: set[Pair] = set()
        self._steered: set[Pair] = set()
        self._chains: set[str] = set()
        self._unsegmented: set[str] = set()
        """The hosts on which segmentation offload is disabled."""
        self._table: nftables.Table | None = None
        self._channel: socket.socket | None = None
        self._seed = ""
        self.process: int | None = None

    def shape(self, rules: Iterable[tuple[Pair, Shape | None]], seed: str) -> None:
        """Set the rules of links. None means that a link is healthy."""
        self._set([(pair, _with_ports(rule, self._ports(pair))) for pair, rule in rules], seed)

    def shape_port(
        self, fault: int, links: Iterable[PortLink], rule: Shape | None, seed: str
    ) -> None:
        """Set or remove the rule of a fault on one port. All frames of its links are steered."""
        rules = []
        for source, target, *numbers in links:
            pair = source, target
            ports = {name: each for name, each in self._ports(pair).items() if name != str(fault)}
            if rule is not None:
                ports[str(fault)] = (*numbers, rule)
            rules.append((pair, _with_ports(self._shapes.get(pair), ports)))
        self._set(rules, seed)

    def port_counts(self, fault: int) -> Any:
        """Return the frame counters of an active fault on one port."""
        return self._request({"fault": str(fault)})

    def change_cutter(self, step: str, fault: int, pair: Pair, **settings: Any) -> Any:
        """Add, finish or remove the `ReplyCutter` of a steered link, or list its connections."""
        key = self._route_key(pair)
        return self._request({"cutter": {"step": step, "fault": fault, "key": key, **settings}})

    def set_refuser(self, fault: int, pair: Pair, settings: dict[str, Any] | None) -> int:
        """Add the `RequestRefuser` of a steered link, or remove it and return its count."""
        order = {"fault": fault, "key": self._route_key(pair), "settings": settings}
        return int(self._request({"refuser": order}))

    def _route_key(self, pair: Pair) -> str:
        sender, receiver = (self._bridge.hosts[name] for name in pair)
        return (receiver.mac + sender.mac).hex()

    def _ports(self, pair: Pair) -> dict[str, Any]:
        return dict(self._shapes.get(pair, {}).get("ports", {}))

    def _set(self, rules: list[tuple[Pair, Shape | None]], seed: str) -> None:
        if self._channel is None:
            self._open()
        for pair, rule in rules:
            self._shapes.pop(pair, None)
            if rule is not None:
                self._shapes[pair] = rule
        self._seed = seed
        self._send_rules(
            [(pair, None if pair in self._cut else rule or {}) for pair, rule in rules]
        )
        self._segment()
        self._steer()

    def cut(self, add: Iterable[Pair], remove: Iterable[Pair]) -> None:
        """Record which links are partitioned. The switch discards their queued frames."""
        new = set(add)
        again = set(remove)
        self._cut |= new
        self._cut -= again
        if self._channel is not None:
            self._send_rules([(pair, self._shapes[pair]) for pair in again & set(self._shapes)])
            self._steer()
            self._send_rules([(pair, None) for pair in new & set(self._shapes)])

    def counts(self) -> list[tuple[str, str, dict[str, int]]]:
        """Return the frame counters of every link that was ever steered."""
        if self._channel is None:
            return []
        names = {host.mac: name for name, host in self._bridge.hosts.items()}
        found = []
        for key, counts in self._request({}):
            target, source = bytes.fromhex(key)[:6], bytes.fromhex(key)[6:]
            found.append((names[source], names[target], counts))
        return found

    def close(self) -> None:
        """Stop the switch and reap it."""
        if self._channel is not None and self.process:
            self._channel.close()
            os.waitpid(self.process, 0)

    # --- kernel rules ---

    def _steer(self) -> None:
        wanted = set(self._shapes) - self._cut
        for source in {source for source, _ in wanted}:
            self._watch(self._bridge.hosts[source])
        self._change(wanted - self._steered, self._steered - wanted)
        self._steered = wanted

    def _change(self, new: set[Pair], removed: set[Pair]) -> None:
        """Start and stop steering pairs atomically, for both unicast and multicast frames."""
        assert self._table is not None
        bridge = self._bridge
        batch = self._table.changes("led", map(self._key, new), map(self._key, removed))
        batch += bridge.links.changes("led", map(bridge.key, new), map(bridge.key, removed))
        if batch:
            self._table.commit(batch)

    def _watch(self, host: Host) -> None:
        """Create the ingress chain of a host's port when its first link is impaired."""
        if host.name in self._chains:
            return
        assert self._table is not None
        self._table.add_chain(
            host.veth,
            nftables.INGRESS,
            nftables.meta(nftables.IN_INTERFACE, nftables.register(0)),
            nftables.payload(nftables.LINK_HEADER, 0, 6, nftables.register(1)),
            nftables.lookup("led", nftables.register(0)),
            *nftables.set_mark(STEERED),
            device=host.veth,
        )
        self._chains.add(host.name)

    def _key(self, pair: Pair) -> bytes:
        source, target = (self._bridge.hosts[name] for name in pair)
        return struct.pack("=I", source.port) + target.mac + b"\0\0"

    def _segment(self) -> None:
        """Disable segmentation offload where a rule acts on packets, or it would hit whole
        batches.
        """
        wanted = {a for (a, _), rule in self._shapes.items() if _acts_on_packets(rule)}
        for name in wanted ^ self._unsegmented:
            _set_segmentation(self._bridge.hosts[name], name not in wanted)
        self._unsegmented = wanted

    # --- the switch ---------------------------------------------------------------------------

    def _open(self) -> None:
        self._table = nftables.Table(nftables.NETDEV)
        self._table.add_set("led", 12)
        parent_socket, child_socket = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        supervisor = os.getpid()
        self.process = os.fork()
        if self.process == 0:
            _run_switch(child_socket, supervisor)
        child_socket.close()
        self._channel = parent_socket

    def _send_rules(self, rules: list[tuple[Pair, Shape | None]]) -> None:
        links = []
        for (source, target), rule in rules:
            receiver, key = self._bridge.hosts[target], self._route_key((source, target))
            links.append(
                {"source": source, "target": target, "key": key, "port": receiver.veth,
                 "seed": self._seed, "rule": rule}
            )  # fmt: skip
        if links:
            self._request({"links": links})

    def _request(self, order: dict[str, Any]) -> Any:
        assert self._channel is not None
        try:
            json_packets.send(self._channel, order)
            answer, _ = json_packets.receive(self._channel)
        except ConnectionError:
            raise OSError(32, "the process has exited", "the switch") from None
        return answer


def _with_ports(rule: Shape | None, ports: dict[str, Any]) -> Shape | None:
    whole = {name: value for name, value in (rule or {}).items() if name != "ports"}
    return {**whole, "ports": ports} if ports else whole or None


def _acts_on_packets(rule: Shape) -> bool:
    of_ports = (shape for _, _, shape in rule.get("ports", {}).values())
    return any(set(each) - {"delay", "jitter", "ports"} for each in (rule, *of_ports))


def _set_segmentation(host: Host, allowed: bool) -> None:
    """Enable or disable segmentation offload on a host's interface."""
    with namespaces.inside(host.network):
        control = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    with control:
        for command in _SET_SEGMENTATION:
            value = bytearray(struct.pack("=II", command, allowed))
            pointer = namespaces.address_of(value)
            request = struct.pack("=16sQ16x", INTERFACE.encode(), pointer)
            fcntl.ioctl(control, _SIOCETHTOOL, request)


def _run_switch(channel: socket.socket, supervisor: int) -> None:
    status = 1
    try:
        die_with_parent()
        if os.getppid() != supervisor:
            os._exit(0)
        libc.close_all_but(channel.fileno())
        libc.set_process_name("planc switch")
        with contextlib.suppress(OSError):
            # This needs root. It keeps a node that saturates the CPU from slowing the links down.
            os.setpriority(os.PRIO_PROCESS, 0, _PRIORITY)
        Switch(BRIDGE, channel).run()
        status = 0
    except BaseException:
        sys.excepthook(*sys.exc_info())
    finally:
        os._exit(status)

"""Steering of the frames of impaired links, and only those, through the user-space switch.

An ingress rule on each bridge port looks up (port, destination) and forwards matches to the switch.
Healthy links never leave the kernel. Partitioned links are not steered, because their packets must
hit the drop rule. The switch gets a copy of each multicast frame and delivers it over impaired
links, while the bridge delivers it over the others.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import socket
import struct
import sys
from collections.abc import Iterable
from typing import Any

from planc_runtime.linux.netns import namespaces, nftables
from planc_runtime.linux.netns.bridge import INTERFACE, Host, Hub, Pair
from planc_runtime.linux.netns.impairment_switch import Switch
from planc_runtime.linux.process import libc

ENTRANCE, SWITCH = "steer", "switch"
"""The two ends of the veth pair that leads to the switch."""

_SIOCETHTOOL = 0x8946
_SET_SEGMENTATION = (0x1F, 0x24)
"""The ethtool commands that set TCP segmentation offload and generic segmentation offload."""

_PRIORITY = -15

Shape = dict[str, Any]


class Steering:
    def __init__(self, hub: Hub) -> None:
        self._hub = hub
        self._shapes: dict[Pair, Shape] = {}
        self._cut: set[Pair] = set()
        self._led: set[Pair] = set()
        self._chains: set[str] = set()
        self._whole: set[str] = set()
        """The hosts on which segmentation offload is disabled."""
        self._table: nftables.Table | None = None
        self._channel: socket.socket | None = None
        self._seed = ""
        self.process: int | None = None

    def shape(self, rules: Iterable[tuple[Pair, Shape | None]], seed: str) -> None:
        """Set the rules of links. None means that a link is healthy."""
        if self._channel is None:
            self._open()
        rules = list(rules)
        for pair, rule in rules:
            self._shapes.pop(pair, None)
            if rule is not None:
                self._shapes[pair] = rule
        self._seed = seed
        self._tell([(pair, None if pair in self._cut else rule or {}) for pair, rule in rules])
        self._segment()
        self._lead()

    def cut(self, add: Iterable[Pair], remove: Iterable[Pair]) -> None:
        """Record which links are partitioned. The switch discards their queued frames."""
        new = set(add)
        again = set(remove)
        self._cut |= new
        self._cut -= again
        if self._channel is not None:
            self._tell([(pair, self._shapes[pair]) for pair in again & set(self._shapes)])
            self._lead()
            self._tell([(pair, None) for pair in new & set(self._shapes)])

    def counts(self) -> list[tuple[str, str, dict[str, int]]]:
        """Return the frame counters of every link that was ever steered."""
        if self._channel is None:
            return []
        names = {host.mac: name for name, host in self._hub.hosts.items()}
        found = []
        for key, counts in self._ask({}):
            target, source = bytes.fromhex(key)[:6], bytes.fromhex(key)[6:]
            found.append((names[source], names[target], counts))
        return found

    def close(self) -> None:
        """Stop the switch and reap it."""
        if self._channel is not None and self.process:
            self._channel.close()
            os.waitpid(self.process, 0)

    # --- kernel rules ---

    def _lead(self) -> None:
        wanted = set(self._shapes) - self._cut
        for source in {source for source, _ in wanted}:
            self._watch(self._hub.hosts[source])
        self._change(wanted - self._led, self._led - wanted)
        self._led = wanted

    def _change(self, new: set[Pair], gone: set[Pair]) -> None:
        """Start and stop steering pairs atomically, for both unicast and multicast frames."""
        assert self._table is not None
        hub, left = self._hub, self._led - gone
        before, after = ({source for source, _ in pairs} for pairs in (self._led, left | new))
        batch = self._table.changes("led", map(self._key, new), map(self._key, gone))
        batch += hub.links.changes("led", map(hub.key, new), map(hub.key, gone))
        batch += self._table.changes(
            "copied", map(self._port, after - before), map(self._port, before - after)
        )
        if batch:
            self._table.commit(batch)

    def _watch(self, host: Host) -> None:
        """Create the ingress chain of a host's port when its first link is impaired."""
        if host.name in self._chains:
            return
        assert self._table is not None
        self._table.add_chain(
            host.cable,
            nftables.INGRESS,
            nftables.meta(nftables.IN_INTERFACE, nftables.register(0)),
            nftables.payload(nftables.LINK_HEADER, 0, 6, nftables.register(1)),
            nftables.lookup("led", nftables.register(0)),
            nftables.load(struct.pack("=I", self._entrance), nftables.register(0)),
            nftables.forward_to(nftables.register(0)),
            device=host.cable,
        )
        self._table.add_rule(
            host.cable,
            *nftables.to_a_group(nftables.register(0)),
            nftables.meta(nftables.IN_INTERFACE, nftables.register(0)),
            nftables.lookup("copied", nftables.register(0)),
            nftables.load(struct.pack("=I", self._entrance), nftables.register(0)),
            nftables.copy_to(nftables.register(0)),
        )
        self._chains.add(host.name)

    def _key(self, pair: Pair) -> bytes:
        source, target = (self._hub.hosts[name] for name in pair)
        return struct.pack("=I", source.port) + target.mac + b"\0\0"

    def _port(self, name: str) -> bytes:
        return struct.pack("=I", self._hub.hosts[name].port)

    def _segment(self) -> None:
        """Disable segmentation offload where a rule acts on packets, or it would hit whole
        batches.
        """
        wanted = {a for (a, _), rule in self._shapes.items() if set(rule) - {"delay", "jitter"}}
        for name in wanted ^ self._whole:
            _let_segment(self._hub.hosts[name], name not in wanted)
        self._whole = wanted

    # --- the switch ---------------------------------------------------------------------------

    def _open(self) -> None:
        self._entrance = self._hub.add_cable(ENTRANCE, SWITCH)
        self._table = nftables.Table(nftables.NETDEV)
        self._table.add_set("led", 12)
        self._table.add_set("copied", 4)
        ours, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        warden = os.getpid()
        self.process = os.fork()
        if self.process == 0:
            _be_the_switch(theirs, warden)
        theirs.close()
        self._channel = ours

    def _tell(self, rules: list[tuple[Pair, Shape | None]]) -> None:
        links = []
        for (source, target), rule in rules:
            sender, receiver = self._hub.hosts[source], self._hub.hosts[target]
            key = (receiver.mac + sender.mac).hex()
            links.append(
                {"source": source, "target": target, "key": key, "port": receiver.cable,
                 "seed": self._seed, "rule": rule}
            )  # fmt: skip
        if links:
            self._ask({"links": links})

    def _ask(self, order: dict[str, Any]) -> Any:
        assert self._channel is not None
        try:
            self._channel.send(json.dumps(order).encode())
            answer = self._channel.recv(1 << 18)
        except ConnectionError:
            answer = b""
        if not answer:
            raise OSError(32, "the process has exited", "the switch")
        return json.loads(answer)


def _let_segment(host: Host, allowed: bool) -> None:
    """Enable or disable segmentation offload on a host's interface."""
    with namespaces.inside(host.network):
        control = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    with control:
        for command in _SET_SEGMENTATION:
            value = bytearray(struct.pack("=II", command, allowed))
            pointer = namespaces.address_of(value)
            request = struct.pack("=16sQ16x", INTERFACE.encode(), pointer)
            fcntl.ioctl(control, _SIOCETHTOOL, request)


def _be_the_switch(channel: socket.socket, warden: int) -> None:
    status = 1
    try:
        libc.die_with_parent()
        if os.getppid() != warden:
            os._exit(0)
        libc.close_all_but(channel.fileno())
        libc.name_process("planc switch")
        with contextlib.suppress(OSError):
            # This needs root. It keeps a node that saturates the CPU from slowing the links down.
            os.setpriority(os.PRIO_PROCESS, 0, _PRIORITY)
        Switch(SWITCH, channel).run()
        status = 0
    except BaseException:
        sys.excepthook(*sys.exc_info())
    finally:
        os._exit(status)

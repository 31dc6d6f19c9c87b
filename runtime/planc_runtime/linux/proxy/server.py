"""TCP proxy server process that relays the connections between test hosts and applies network
faults to them.

It is started as `python -I -S -c ... main(control, inherited, prefix)`. It exits when `control`,
the socket to the test process, closes. `inherited` is the lock of the address range. The server
identifies hosts by the last octet of their address and does not know their names.
"""

import asyncio
import os
import signal
import socket
import sys
from typing import Any

from planc_host.system_calls.parent_death import die_with_parent
from planc_runtime.linux.netns import json_packets
from planc_runtime.linux.process import libc
from planc_runtime.linux.proxy import partition_table
from planc_runtime.linux.proxy.connection_relay import Relay
from planc_runtime.linux.proxy.link_state import Link
from planc_runtime.linux.proxy.listener import Listener
from planc_runtime.linux.proxy.route_resolver import (
    PROXY_OCTET,
    QUERY,
    RESPONSE,
    socket_name,
)

Pair = tuple[int, int]


class ProxyServer:
    def __init__(self, prefix: str) -> None:
        self._prefix = prefix
        self._table_descriptor = partition_table.make()
        self._table = partition_table.PartitionTable(self._table_descriptor, writable=True)
        self._links: dict[Pair, Link] = {}
        self._listeners: dict[tuple[int, int, int], Listener] = {}
        self._relays: dict[Pair, set[Relay]] = {}
        self._probing: dict[Pair, set[Relay]] = {}
        """The relays of probes, which are not connections of the system."""
        self._tasks: set[asyncio.Task[None]] = set()
        self._probes: tuple[str, int] = ("", 0)
        self._seed = ""

    def answer(self, request: dict[str, Any]) -> Any:
        """Handle a request from the test process."""
        return getattr(self, f"_do_{request.pop('op')}")(**request)

    def send_table(self, connection: socket.socket) -> None:
        """Send the partition table to a new resolver."""
        socket.send_fds(connection, [b"."], [self._table_descriptor])

    def port(self, source: int, target: int, port: int) -> int:
        """Return the proxy port that leads from a host to a port of another. Port 0 is the
        prober.
        """
        key = (source, target, port)
        if key not in self._listeners:
            address = f"{self._prefix}.{PROXY_OCTET}"
            self._listeners[key] = Listener(address, lambda accepted: self._serve(key, accepted))
            self._update_listeners(source, target)
        return self._listeners[key].port

    def count_packet(self, source: int, target: int) -> None:
        """Count a refused connection or a dropped packet that a resolver reports."""
        forward, reverse = self._link(source, target), self._link(target, source)
        if forward.cut or reverse.stops_connections:
            (forward if forward.cut else reverse).counts["cut off"] += 1
        elif forward.refuse:
            forward.counts["refused"] += 1

    # --- requests from the test process ---

    def _do_open(self, probes: tuple[str, int], seed: str) -> None:
        self._probes, self._seed = (probes[0], probes[1]), seed

    def _do_listener(self, source: int, target: int, port: int) -> int:
        return self.port(source, target, port)

    def _do_set_rules(self, rules: list[tuple[int, int, dict[str, Any]]]) -> None:
        for source, target, rule in rules:
            self._link(source, target).set_rule(rule)
            self._table.set(source, target, bool(rule.get("cut")), bool(rule.get("refuse")))
        for source, target, _ in rules:
            self._update_listeners(source, target)
            self._update_listeners(target, source)

    def _do_reset(self, pairs: list[Pair]) -> int:
        """Reset all connections of some pairs, including those that are not yet accepted."""
        pairs = [(source, target) for source, target in pairs]
        for (source, target, _), listener in self._listeners.items():
            if (source, target) in pairs:
                listener.accept()
        relays = [*self._relays.get((a, b), set()).copy() for a, b in pairs]
        return sum(relay.reset_ends() for relay in relays)

    def _do_counts(self) -> list[tuple[int, int, dict[str, int]]]:
        return [(*pair, dict(link.counts)) for pair, link in self._links.items()]

    # --------------------------------------------------------------------------------------------

    def _link(self, source: int, target: int) -> Link:
        if (source, target) not in self._links:
            self._links[source, target] = Link(source, target, self._seed)
        return self._links[source, target]

    def _update_listeners(self, source: int, target: int) -> None:
        """Apply the rules of a pair to its listeners. A connection needs both directions."""
        forward, reverse = self._link(source, target), self._link(target, source)
        for (a, b, _), listener in self._listeners.items():
            if (a, b) == (source, target):
                listener.set(
                    silent=forward.cut or reverse.stops_connections, refusing=forward.refuse
                )

    def _serve(self, key: tuple[int, int, int], accepted: socket.socket) -> None:
        source, target, port = key
        destination = (f"{self._prefix}.{target}", port) if port else self._probes
        source_address = f"{self._prefix}.{source}"
        known = self._relays if port else self._probing
        relays = known.setdefault((source, target), set())
        forward, reverse = self._link(source, target), self._link(target, source)
        relay = Relay(forward, reverse, relays.discard, counted=bool(port))
        relays.add(relay)
        task = asyncio.get_running_loop().create_task(
            relay.run(accepted, source_address, destination)
        )
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)


async def _run(control: socket.socket, prefix: str) -> None:
    loop = asyncio.get_running_loop()
    proxy_address = ProxyServer(prefix)
    finished = loop.create_future()
    resolvers = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    resolvers.bind(socket_name(prefix))
    resolvers.listen(512)
    resolvers.setblocking(False)
    loop.add_reader(resolvers, _accept_resolver, proxy_address, resolvers)
    loop.add_reader(control, _on_control, proxy_address, control, finished)
    await finished


def _on_control(
    proxy_address: ProxyServer, control: socket.socket, finished: asyncio.Future[None]
) -> None:
    try:
        request, _ = json_packets.receive(control)
    except ConnectionError:
        if not finished.done():
            finished.set_result(None)
        return
    try:
        answer = {"reply": proxy_address.answer(request)}
    except OSError as error:
        answer = {"errno": error.errno, "reason": error.strerror}
    json_packets.send(control, answer)


def _accept_resolver(proxy_address: ProxyServer, resolvers: socket.socket) -> None:
    connection, _ = resolvers.accept()
    _, uid, _ = libc.peer_of(connection)
    if uid != os.getuid():
        connection.close()
        return
    connection.setblocking(False)
    proxy_address.send_table(connection)
    asyncio.get_running_loop().add_reader(connection, _on_query, proxy_address, connection)


def _on_query(proxy_address: ProxyServer, connection: socket.socket) -> None:
    try:
        query = connection.recv(QUERY.size)
    except OSError:
        query = b""
    if len(query) < QUERY.size:
        asyncio.get_running_loop().remove_reader(connection)
        connection.close()
        return
    source, target, port = QUERY.unpack(query)
    if port:
        connection.send(RESPONSE.pack(proxy_address.port(source, target, port)))
    else:
        proxy_address.count_packet(source, target)


def main() -> None:
    control, inherited = (int(argument) for argument in sys.argv[1:3])
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.SIG_IGN)
    for handle in (control, inherited):
        os.set_inheritable(handle, False)
    die_with_parent()
    libc.set_process_name("planc proxy")
    asyncio.run(_run(socket.socket(fileno=control), sys.argv[3]))

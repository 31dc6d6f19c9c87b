"""RPC server that creates the test network's namespaces and sockets and applies link faults on
request.

It runs inside the supervisor.

It handles requests one at a time and never waits for a packet. It also creates sockets for the test
process. A socket stays in the namespace in which it was created, so a client can act as a separate
host without privileges and without entering a namespace.
"""

import os
import select
import socket
from collections.abc import Sequence
from functools import cached_property
from typing import Any, NamedTuple

from planc_host.file_view import builder
from planc_host.lazy_imports import load_lazy_imports
from planc_host.network_mode_variable import USERNS
from planc_host.system_calls import namespaces
from planc_runtime.interfaces.name_table import NameTable
from planc_runtime.linux.netns import (
    dns_server,
    hosts_files,
    json_packets,
    tcp_reset,
)
from planc_runtime.linux.netns.bridge import INTERFACE, Bridge, Pair
from planc_runtime.linux.netns.native_socket_redirection import NativeSocketHandler
from planc_runtime.linux.netns.port_filter import FilterEntry, PortFilter
from planc_runtime.linux.netns.probe_socket import open_probe_socket
from planc_runtime.linux.netns.reply_cuts import ReplyCuts
from planc_runtime.linux.netns.request_refusals import RequestRefusals
from planc_runtime.linux.netns.silent_cuts import SilentCuts
from planc_runtime.linux.netns.traffic_steering import PortLink, Steering
lazy from planc_runtime.linux.netns import sandbox_holder
lazy from planc_runtime.linux.netns.connection_watch import ConnectionWatch
lazy from planc_runtime.linux.netns.localhost_forwarding import LocalhostForwarding


class WithDescriptors(NamedTuple):
    """The result of a request that also passes descriptors, which the server then closes."""

    value: object
    descriptors: list[int]


def enter_namespaces(mode: str) -> None:
    """Move this process, which must be single-threaded, into the namespaces of the bridge."""
    if mode == USERNS:
        namespaces.enter_user_namespace()
    namespaces.unshare(os.CLONE_NEWNET)
    namespaces.private_mounts()


class NetnsServer:
    """The server. Create it inside the namespaces, and call `handle_requests` if `channel` is
    ready.
    """

    def __init__(self, connection: socket.socket, names: str) -> None:
        self._connections = {connection.fileno(): connection}
        """The client connections. The first is that of the test process."""
        self._first = connection
        self._native_handlers: dict[int, NativeSocketHandler] = {}
        """The handlers for the native sockets of test process threads, by listener descriptor."""
        self.channel = select.epoll()
        """Readable when a client or a filtered thread has a request."""
        self.channel.register(connection, select.EPOLLIN)
        self._bridge = Bridge()
        self._steering = Steering(self._bridge)
        self._port_filter = PortFilter(self._bridge)
        self._names = hosts_files.HostsFiles(names)
        self._name_table = NameTable()
        self._dns_sockets: dict[int, tuple[str, socket.socket]] = {}
        """The DNS socket of each host with the host's name, by descriptor."""
        self._name_servers: set[str] = set()
        self._watches: dict[str, ConnectionWatch] = {}
        self.view: builder.FileView | None = None
        self.sandbox: int | None = None
        """The process that holds the namespaces of sandboxed nodes."""

    def handle_requests(self) -> bool:
        """Handle pending requests. Return False if the test process has disconnected."""
        for descriptor, _ in self.channel.poll(0):
            if (connection := self._connections.get(descriptor)) is not None:
                if not self._handle_request(connection):
                    if connection is self._first:
                        return False
                    self.channel.unregister(descriptor)
                    self._connections.pop(descriptor).close()
            elif descriptor in self._dns_sockets:
                name, listener = self._dns_sockets[descriptor]
                # A failure instead of "no such name" would make musl retry for five seconds.
                table = None if self._names.is_hidden(name) else self._name_table
                if (unknown := dns_server.serve(listener, table)) and name in self._watches:
                    self._watches[name].note_unknown_name(unknown)
            elif (handler := self._native_handlers.get(descriptor)) and not handler.serve():
                self.channel.unregister(descriptor)
                self._native_handlers.pop(descriptor).close()
        return True

    def _handle_request(self, connection: socket.socket) -> bool:
        try:
            message, given = json_packets.receive(connection)
        except ConnectionError:
            return False
        passed: list[int] = []
        try:
            if given:
                message["descriptor"] = given[0]
            reply = getattr(self, f"_do_{message.pop('op')}")(**message)
            if isinstance(reply, WithDescriptors):
                reply, passed = reply
            response = {"reply": reply}
        except OSError as error:
            where = error.filename or "the network"
            response = {"errno": error.errno, "reason": f"{where}: {error.strerror}"}
        try:
            json_packets.send(connection, response, passed)
        except ConnectionError:
            return False
        finally:
            for descriptor in passed:
                os.close(descriptor)
        return True

    def enter_host(self, name: str, *, view: bool = False, sandbox: bool = False) -> None:
        """Move this process, a node supervisor that is about to start its node, to the node's
        host. In a sandbox, a child process returns instead.
        """
        load_lazy_imports()  # The node's view of the files may hide planc.
        host = self._bridge.hosts[name]
        namespaces.enter(host.network, os.CLONE_NEWNET)
        namespaces.set_hostname(name)
        if sandbox and self.sandbox is not None:
            sandbox_holder.enter(self.sandbox)
        else:
            if view:
                assert self.view is not None
                self.view.enter()
            namespaces.private_mounts()
        self._names.show(name)

    def note_port(self, name: str, port: int) -> None:
        """Lead the localhost of a sandboxed node's neighbours to a port that the node has bound."""
        self._localhost.note_port(name, port)

    def close(self) -> None:
        """Stop the switch. The namespaces disappear with their last process."""
        self._steering.close()

    @property
    def processes(self) -> set[int]:
        """The pids of the server's own helper processes."""
        return {each for each in (self._steering.process, self.sandbox) if each}

    def _do_identity(self) -> WithDescriptors:
        """Return the user namespace, which a program must enter before it can enter a host."""
        return WithDescriptors(
            os.getpid(), [os.open("/proc/self/ns/user", os.O_RDONLY | os.O_CLOEXEC)]
        )

    def _do_add(self, name: str, pid: int | None = None) -> WithDescriptors:
        """Create a host, in the network namespace of the process `pid` if that is given."""
        network = (
            None if pid is None else os.open(f"/proc/{pid}/ns/net", os.O_RDONLY | os.O_CLOEXEC)
        )
        new = name not in self._bridge.hosts
        host = self._bridge.add(name, network)
        self._name_table.groups.setdefault(name.lower(), [host.address])
        self._names.add(name, *host.addresses)
        with namespaces.inside(host.network):
            probes = open_probe_socket(INTERFACE)
            if new and name not in self._name_servers:
                self._open_dns_socket(name)
        response = {
            "address": host.address,
            "address6": host.address6,
            "mac": host.mac.hex(),
        }
        return WithDescriptors(response, [os.dup(host.network), probes.detach()])

    def _open_dns_socket(self, name: str) -> None:
        listener = dns_server.open_socket()
        self._dns_sockets[listener.fileno()] = (name, listener)
        self.channel.register(listener, select.EPOLLIN)

    def _do_create_view(
        self, store: str, real: str, project: str, foreign: Sequence[str] = ()
    ) -> WithDescriptors:
        view = self.view = builder.create(store, real, project, foreign=foreign)
        return WithDescriptors(view.layers, [view.root, os.dup(view.store)])

    def _do_create_sandbox(self, real: str, project: str, withheld: str | None) -> object:
        assert self.view is not None
        holder = sandbox_holder.start(self.view, project, real, withheld)
        self.sandbox = holder.pid
        return holder

    @cached_property
    def _localhost(self) -> LocalhostForwarding:
        return LocalhostForwarding(self._bridge)

    def _do_forward_localhost(
        self, name: str, targets: list[tuple[int, str]], neighbours: list[str]
    ) -> None:
        self._localhost.add(name, dict(targets), neighbours)

    def _do_watch_connections(self, names: list[str]) -> None:
        for name in names:
            # A node that shares the network of another one is no host.
            if name in self._bridge.hosts and name not in self._watches:
                self._watches[name] = ConnectionWatch(self._bridge, name)

    def _do_failed_connections(self) -> object:
        return [each for watch in self._watches.values() for each in watch.failures()]

    def _do_add_names(self, groups: dict[str, list[str]]) -> None:
        self._name_table.groups.update(groups)

    def _do_exempt_hosts(self, ipv4_only: list[str], name_servers: list[str]) -> None:
        """Omit the IPv6 addresses of some hosts, and free port 53 on others."""
        self._names.omit_ipv6(ipv4_only)
        self._name_servers.update(name_servers)
        for descriptor, (name, listener) in list(self._dns_sockets.items()):
            if name in self._name_servers:
                self.channel.unregister(descriptor)
                del self._dns_sockets[descriptor]
                listener.close()

    def _do_point_name(self, name: str, address: str) -> object:
        return self._name_table.point(name, address)

    def _do_list_address(self, address: str, listed: bool) -> None:
        self._name_table.set_listed(address, listed)

    def _do_socket(self, name: str, family: int, type: int, proto: int) -> WithDescriptors:
        with namespaces.inside(self._bridge.hosts[name].network):
            return WithDescriptors(None, [socket.socket(family, type, proto).detach()])

    def _do_own_addresses(self, name: str, addresses: list[str], is_own: bool) -> None:
        """Deliver a host's packets for other hosts to itself. Those hosts notice nothing."""
        for each in addresses:
            self._bridge.hosts[name].interfaces.set_local(each, is_local=is_own)

    def _do_listen(self, descriptor: int) -> None:
        """Accept another client connection, from a process that runs the clients of many hosts."""
        self._connections[descriptor] = socket.socket(fileno=descriptor)
        self.channel.register(descriptor, select.EPOLLIN)

    def _do_redirect_thread(self, name: str, descriptor: int) -> None:
        """Create the sockets of a thread on a host. `descriptor` is the thread's seccomp
        listener.
        """
        self._native_handlers[descriptor] = NativeSocketHandler(
            descriptor, self._bridge.hosts[name].network
        )
        self.channel.register(descriptor, select.EPOLLIN)

    def _do_cut(self, add: list[Pair], remove: list[Pair]) -> None:
        self._bridge.cut(add, remove)
        self._steering.cut([(a, b) for a, b in add], [(a, b) for a, b in remove])

    def _do_lets_connect(self, add: list[Pair], remove: list[Pair]) -> None:
        self._bridge.let_connect(add, remove)

    def _do_refuse(self, add: list[Pair], remove: list[Pair]) -> None:
        self._bridge.refuse(add, remove)

    def _do_backoff(self, names: list[str], seconds: float | None) -> object:
        return [self._bridge.limit_backoff(name, seconds) for name in names]

    def _do_reset(self, pairs: list[Pair]) -> object:
        return tcp_reset.reset_links(self._bridge, [(a, b, None, None) for a, b in pairs])

    def _do_counts(self, what: str) -> object:
        packets = {"cut": self._bridge.cut_packets, "refuse": self._bridge.refused_packets}[what]()
        return [[*pair, count] for pair, count in packets.items()]

    def _do_calls(self) -> object:
        """Return the called hosts by caller, or None if they are unknown."""
        if (pairs := self._bridge.calls()) is None:
            return None
        called: dict[str, list[str]] = {}
        for source, target in pairs:
            called.setdefault(source, []).append(target)
        return called

    def _do_shape(self, rules: list[tuple[str, str, dict[str, Any] | None]], seed: str) -> None:
        self._steering.shape([((a, b), rule) for a, b, rule in rules], seed)

    def _do_shaped(self) -> object:
        return self._steering.counts()

    def _do_add_host_entries(self, name: str, entries: list[list[str]]) -> None:
        self._names.add_entries(name, entries)

    def _do_filter_ports(self, add: list[FilterEntry], remove: list[FilterEntry]) -> None:
        self._port_filter.add((name, a, b, port) for name, a, b, port in add)
        self._port_filter.remove((name, a, b, port) for name, a, b, port in remove)

    def _do_filtered_ports(self, entries: list[FilterEntry]) -> object:
        return self._port_filter.counts(entries)

    def _do_reset_ports(self, links: list[PortLink]) -> object:
        return tcp_reset.reset_links(self._bridge, [each for each in links if any(each[2:])])

    def _do_shape_port(
        self, fault: int, links: list[PortLink], rule: dict[str, Any] | None, seed: str
    ) -> None:
        self._steering.shape_port(fault, links, rule, seed)

    def _do_shaped_port(self, fault: int) -> object:
        return self._steering.port_counts(fault)

    @cached_property
    def _silent_cuts(self) -> SilentCuts:
        return SilentCuts(self._bridge)

    @cached_property
    def _reply_cuts(self) -> ReplyCuts:
        return ReplyCuts(self._bridge, self._steering, self._silent_cuts)

    def _do_begin_silent_cut(self, fault: int, links: list[PortLink]) -> object:
        return self._silent_cuts.begin(fault, links)

    def _do_end_silent_cut(self, fault: int) -> None:
        self._silent_cuts.end(fault)

    def _do_begin_reply_cuts(self, fault: int, links: list[PortLink], seed: str) -> None:
        self._reply_cuts.begin(fault, links, seed)

    def _do_end_reply_cuts(self, fault: int) -> object:
        return self._reply_cuts.end(fault)

    @cached_property
    def _refusals(self) -> RequestRefusals:
        return RequestRefusals(self._steering)

    def _do_begin_refusals(
        self, fault: int, links: list[PortLink], refused: tuple[float, int], seed: str
    ) -> None:
        self._refusals.begin(fault, links, *refused, seed)

    def _do_end_refusals(self, fault: int) -> object:
        return self._refusals.end(fault)

    def _do_hide_names(self, name: str, hidden: bool) -> object:
        return self._names.hide(name, hidden)

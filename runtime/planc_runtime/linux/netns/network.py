"""Client API with which the test process creates network namespaces, runs code in them and injects
link faults.
"""

import asyncio
import contextlib
import contextvars
import os
import socket
import sys
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path

from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import HOST, PROGRAM_PREFIX
from planc_runtime.interfaces.client_hosts import Capture
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs, Ports
from planc_runtime.interfaces.node import Placement
from planc_runtime.linux.netns import socket_factory
from planc_runtime.linux.netns.connection_faults import cut_connections
from planc_runtime.linux.netns.link_faults import LinkFaultHandle, hide_names, impair
from planc_runtime.linux.netns.link_prober import Prober
from planc_runtime.linux.netns.link_rule_merging import ActiveLinkRules
from planc_runtime.linux.netns.network_capabilities import NetworkMode
from planc_runtime.linux.netns.port_faults import impair_port
from planc_runtime.linux.netns.port_filter import FilterEntry
from planc_runtime.linux.netns.rpc_client import NetnsClient, NetnsError
lazy from planc_runtime.interfaces.failed_connections import FailedConnection
lazy from planc_runtime.linux.netns.packet_capture import PacketCapture

TESTER = "planc"
"""The host from which the scenario acts by default."""
_EXEC_SCRIPT = Path(__file__).with_name("exec_on_host.py")


class NetnsNetwork:
    """The client side of the test network. Use it only in the event loop that created it."""

    def __init__(self, rpc: NetnsClient, mode: NetworkMode, seed: str) -> None:
        self.capabilities = mode.capabilities
        self.missing = mode.missing
        self.rpc = rpc
        self.seed = seed
        self.rules = ActiveLinkRules()
        self.prober = Prober()
        self.port_cuts: Counter[FilterEntry] = Counter()
        """The number of active faults that drop the traffic of each port."""
        self.port_probes: Counter[FilterEntry] = Counter()
        """The number of probes that were sent to or from each port."""
        self._addresses: dict[str, str] = {}
        self._addresses6: dict[str, str | None] = {}
        self._networks: dict[str, int] = {}
        self._cleanup = contextlib.ExitStack()
        self._cleanup.callback(self.rpc.close)
        self._cleanup.callback(self.prober.close)
        _, (self._user_namespace,) = rpc.exchange("identity")
        self._cleanup.callback(os.close, self._user_namespace)
        self._cleanup.enter_context(socket_factory.SocketPatch())
        asyncio.get_running_loop().set_default_executor(socket_factory.ContextExecutor())
        self.place(TESTER)
        self.take(TESTER)

    def place(self, name: str, pid: int | None = None) -> str:
        """Create a host unless it exists, and return its address.

        The host gets a new network namespace, or that of the process `pid`.
        """
        if name not in self._addresses:
            try:
                host, (network, probes) = self.rpc.exchange("add", name=name, pid=pid)
            except NetnsError as error:
                raise CannotRun(f"cannot create a host for {name!r}: {error.strerror}") from None
            self._cleanup.callback(os.close, network)
            self.prober.add(name, bytes.fromhex(host["mac"]), socket.socket(fileno=probes))
            self._addresses[name] = host["address"]
            self._addresses6[name] = host["address6"]
            self._networks[name] = network
        return self._addresses[name]

    @property
    def broken(self) -> str | None:
        """Always None, because the supervisor owns the network and its failure is reported
        instead.
        """
        return None

    def proxy_config(self, name: str) -> dict[str, str] | None:
        """Return None, because no connection is proxied."""
        return None

    def choose_port(self, name: str) -> int:
        """Return a TCP port of a host that was free just now."""
        with self.socket(name, socket.SOCK_STREAM) as probe:
            probe.bind((self._addresses[name], 0))
            port: int = probe.getsockname()[1]
        return port

    def require_free(self, placement: Placement, owner: object) -> None:
        """Do nothing, because each host has its own ports and no earlier process survives."""

    def host(self, name: str) -> contextvars.Context:
        """Return a context whose sockets and programs are on a host."""
        self.place(name)
        context = contextvars.copy_context()
        context.run(self.take, name)
        return context

    def take(self, name: str) -> None:
        """Make the current context act as a host."""
        HOST.set(name)
        socket_factory.use_factory(socket_factory.NetnsSocketFactory(self.rpc, name))
        PROGRAM_PREFIX.set(self._program_prefix(name))

    def _program_prefix(self, name: str) -> tuple[str, ...]:
        fd_folder = f"/proc/{os.getpid()}/fd"
        namespace_paths = (
            f"{fd_folder}/{self._user_namespace}",
            f"{fd_folder}/{self._networks[name]}",
        )
        return (sys.executable, "-I", "-S", str(_EXEC_SCRIPT), *namespace_paths)

    def socket(
        self, name: str, kind: int, family: socket.AddressFamily = socket.AF_INET
    ) -> socket.socket:
        factory = socket_factory.NetnsSocketFactory(self.rpc, name)
        return socket.socket(fileno=factory.descriptor(family, kind, 0))

    def open_socket_channel(self) -> int:
        """Return a new channel to the server, for a process that runs the clients of many hosts."""
        return self.rpc.new_channel().detach()

    def address(self, name: str) -> str:
        return self._addresses[name]

    def address6(self, name: str) -> str | None:
        """Return a host's IPv6 address, or None if IPv6 is not available."""
        return self._addresses6[name]

    @property
    def protocols(self) -> int:
        """The number of IP versions that all hosts have."""
        return 1 if None in self._addresses6.values() else 2

    async def impair(self, pairs: Pairs, rule: LinkRule) -> LinkFaultHandle:
        for name in sorted({name for pair in pairs for name in pair}):
            self.place(name)
        if rule.is_of_connections:
            return cut_connections(self.rpc, self.seed, pairs, rule, {})
        return await impair(self, pairs, rule)

    def calls(self) -> list[tuple[str, str]] | None:
        """See `ObservesCalls`."""
        try:
            called = self.rpc.request("calls")
        except NetnsError:
            return None
        if called is None:
            return None
        return [(source, target) for source, targets in called.items() for target in targets]

    def watch_connections(self, hosts: Sequence[str]) -> bool:
        """See `WatchesConnections`."""
        try:
            self.rpc.request("watch_connections", names=hosts)
        except NetnsError:
            return False
        return True

    def failed_connections(self) -> list[FailedConnection]:
        """See `WatchesConnections`."""
        return [FailedConnection(*each) for each in self.rpc.request("failed_connections")]

    def capture(self, host: str) -> Capture:
        """See `ControlsClientHosts`."""
        factory = socket_factory.NetnsSocketFactory(self.rpc, host)
        return PacketCapture(factory.descriptor(socket.AF_PACKET, socket.SOCK_DGRAM, 0))

    @contextlib.contextmanager
    def substitutes(self, host: str, addresses: Collection[str]) -> Iterator[Mapping[str, str]]:
        """See `ControlsClientHosts`."""
        self.rpc.request("own_addresses", name=host, addresses=[*addresses], is_own=True)
        try:
            yield {each: each for each in addresses}
        finally:
            self.rpc.request("own_addresses", name=host, addresses=[*addresses], is_own=False)

    def set_names(
        self,
        groups: Mapping[str, Sequence[str]],
        ipv4_only: Sequence[str],
        name_servers: Sequence[str],
    ) -> None:
        """See `ServesNames`."""
        # One request per name stays below the size limit of a message.
        for name, addresses in groups.items():
            self.rpc.request("add_names", groups={name: addresses})
        self.rpc.request("exempt_hosts", ipv4_only=ipv4_only, name_servers=name_servers)

    def point_name(self, name: str, address: str) -> int:
        """See `MovesNames`."""
        return int(self.rpc.request("point_name", name=name, address=address))

    def set_listed(self, address: str, listed: bool) -> None:
        """See `ServesNames`."""
        self.rpc.request("list_address", address=address, listed=listed)

    async def impair_port(self, pairs: Pairs, rule: LinkRule, ports: Ports) -> LinkFaultHandle:
        for name in sorted({name for pair in pairs for name in pair}):
            self.place(name)
        if rule.is_of_connections:
            return cut_connections(self.rpc, self.seed, pairs, rule, ports)
        return impair_port(self, pairs, rule, ports)

    async def fail_names(self, node: str) -> LinkFaultHandle:
        """Hide all names except its own from a node until the fault is healed."""
        return await hide_names(self, node)

    def close(self) -> None:
        self._cleanup.close()

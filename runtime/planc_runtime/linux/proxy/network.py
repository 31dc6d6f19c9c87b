"""Client API with which the test process starts the TCP proxy, adds hosts to it and injects link
faults.
"""

import asyncio
import contextlib
import contextvars
import socket
import subprocess
import sys
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any

from planc_runtime.interfaces.backend import PROGRAM_PREFIX
from planc_runtime.interfaces.fault_rules import LinkRule, Pairs
from planc_runtime.interfaces.node import Placement
from planc_runtime.linux.loopback import port_check
from planc_runtime.linux.loopback.address_ranges import AddressRange
from planc_runtime.linux.netns.link_faults import LinkFaultHandle
from planc_runtime.linux.netns.link_rule_merging import ActiveLinkRules
from planc_runtime.linux.netns.network_capabilities import NetworkMode
from planc_runtime.linux.netns.rpc_client import NetnsClient
from planc_runtime.linux.netns.socket_factory import ContextExecutor
from planc_runtime.linux.proxy import socket_patch
from planc_runtime.linux.proxy.link_faults import impair
from planc_runtime.linux.proxy.link_prober import Prober
from planc_runtime.linux.proxy.partition_table import number_of
from planc_runtime.linux.proxy.route_resolver import PROXY_OCTET, RouteResolver

TESTER = "planc"
"""The host from which the scenario acts by default."""
_ROOT = Path(__file__).resolve().parents[3]
_START = (
    "import sys; sys.path.insert(0, sys.argv.pop(1));"
    "from planc_runtime.linux.proxy.server import main; main()"
)
_ENTER = (
    "import sys; sys.path.insert(0, sys.argv.pop(1));"
    "from planc_runtime.linux.proxy.exec_on_host import main; main()"
)
_EXIT_TIMEOUT = 2.0


class RedirectNetwork:
    """The client side of the proxy. Use it only in the event loop that created it."""

    def __init__(self, address_range: AddressRange, mode: NetworkMode, seed: str) -> None:
        self.capabilities = mode.capabilities
        self.missing: Mapping[str, str] = mode.missing
        self.rules = ActiveLinkRules()
        self._sandboxes: dict[str, dict[str, object]] = {}
        """For each node with `sandbox`, where its localhost leads; see `Redirector`."""
        self._address_range = address_range
        self._addresses: dict[str, str] = {}
        self._resolvers: dict[str, RouteResolver] = {}
        self._proxy_address = f"{address_range.prefix}.{PROXY_OCTET}"
        self._open = contextlib.ExitStack()
        self._open.callback(address_range.release)
        parent_socket, child_socket = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        with child_socket:
            self._process = _start(child_socket, address_range)
        self._open.callback(self._end)
        self.rpc = NetnsClient(parent_socket)
        self._open.callback(self.rpc.close)
        self.prober = Prober(self.listener_address, self._proxy_address)
        self._open.callback(self.prober.close)
        self._seed = seed

    def begin(self) -> None:
        """Wait for the proxy, which starts concurrently with the supervisor, and start using it."""
        self.rpc.request("open", probes=self.prober.place, seed=self._seed)
        self._open.enter_context(socket_patch.ConnectPatch())
        asyncio.get_running_loop().set_default_executor(ContextExecutor())
        self.place(TESTER)
        self.take(TESTER)

    def place(self, name: str) -> str:
        """Assign an address to a host unless it has one, and return the address."""
        if name not in self._addresses:
            address = self._addresses[name] = self._address_range.next_address()
            resolver = self._resolvers[name] = RouteResolver(self._address_range.prefix, address)
            self._open.callback(resolver.close)
        return self._addresses[name]

    def address(self, name: str) -> str:
        return self._addresses[name]

    def address6(self, name: str) -> str | None:
        return None

    @property
    def broken(self) -> str | None:
        if self._process.poll() is None:
            return None
        return f"the proxy process (pid {self._process.pid}) was terminated externally"

    def share_localhost(
        self, name: str, routes: Mapping[int, str], neighbours: Iterable[str]
    ) -> None:
        self._sandboxes[name] = {
            "localhost": [(port, self._addresses[host]) for port, host in routes.items()],
            "neighbours": [self._addresses[host] for host in neighbours],
        }

    def proxy_config(self, name: str) -> dict[str, Any] | None:
        config = {"prefix": self._address_range.prefix, "address": self._addresses[name]}
        return {**config, **self._sandboxes.get(name, {})}

    def number(self, name: str) -> int:
        return number_of(self._addresses[name])

    def listener_address(self, source: str, target: str) -> tuple[str, int]:
        """Return the proxy endpoint for probes from one host to another."""
        a, b = self.number(source), self.number(target)
        return self._proxy_address, self.rpc.request("listener", source=a, target=b, port=0)

    def open_socket_channel(self) -> None:
        """Return None, because another process is proxied as a single host."""

    def choose_port(self, name: str) -> int:
        return port_check.choose(self._addresses[name])

    def require_free(self, placement: Placement, owner: Callable[[int], str | None]) -> None:
        port_check.require_free(placement.name, placement.address, placement.ports, owner)

    def host(self, name: str) -> contextvars.Context:
        """Return a context whose connections and programs originate from a host."""
        self.place(name)
        context = contextvars.copy_context()
        context.run(self.take, name)
        return context

    def take(self, name: str) -> None:
        """Make the current context act as a host."""
        socket_patch.use_resolver(self._resolvers[name])
        command = ("-I", "-S", "-X", "utf8", "-c", _ENTER, str(_ROOT))
        PROGRAM_PREFIX.set(
            (sys.executable, *command, self._address_range.prefix, self._addresses[name])
        )

    async def impair(self, pairs: Pairs, rule: LinkRule) -> LinkFaultHandle:
        for name in sorted({name for pair in pairs for name in pair}):
            self.place(name)
        return await impair(self, pairs, rule)

    def close(self) -> None:
        self._open.close()

    def _end(self) -> None:
        """Wait for the proxy, which exits when its control socket closes, or else kill it."""
        try:
            self._process.wait(_EXIT_TIMEOUT)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()


def _start(rpc: socket.socket, address_range: AddressRange) -> subprocess.Popen[bytes]:
    descriptors = (rpc.fileno(), address_range.socket.fileno())
    arguments = [str(_ROOT), *map(str, descriptors), address_range.prefix]
    return subprocess.Popen(
        [sys.executable, "-I", "-S", "-X", "utf8", "-c", _START, *arguments],
        pass_fds=descriptors,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        start_new_session=True,
    )

"""A broken stub of a cluster, which only a test command reaches."""

import asyncio
import re
import socket
import ssl
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass, field, replace
from enum import Enum
from functools import partial
from tempfile import NamedTemporaryFile

from planc_host.output_folders import CERTIFICATES
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.interfaces.backend import HostCommand, World
from planc_runtime.interfaces.client_hosts import ControlsClientHosts
from planc_runtime.suites.stub_connection import StubConnection
from planc_vocabulary.tls_file_names import FILES

_ADDRESS = re.compile(r"\d+(?:\.\d+){3}")


class Breakage(Enum):
    ERRORS = "answers every request with an error"
    REFUSALS = "refuses every request"


class CannotStub(Exception):
    """The command would reach a node all the same, or its failure would show nothing."""


@dataclass(slots=True)
class Stub:
    nodes: Sequence[ClusterNode]
    breakage: Breakage
    relayed: int = 0
    """The number of requests that the nodes still answer, before the stub breaks."""
    was_reached: bool = False
    _has_denied: bool = False
    _admitted: int = 0
    _servers: list[asyncio.Server] = field(default_factory=list)
    _substitutes: Mapping[str, str] = field(default_factory=dict)
    _handlers: set[asyncio.Task[None]] = field(default_factory=set)

    def __str__(self) -> str:
        delay = f" after the first {self.relayed:,}" if self.relayed else ""
        return f"a stub that {self.breakage.value}{delay}"

    @property
    def has_broken(self) -> bool:
        """Whether the command can have noticed the breakage. A refusal leaves no trace."""
        is_refusing = self.breakage is Breakage.REFUSALS and self._admitted == self.relayed
        return is_refusing or self._has_denied

    def diverted(self, command: HostCommand) -> HostCommand:
        """Return a command that names the stub wherever it named a node's address."""
        divert = partial(_ADDRESS.sub, lambda found: self._substitutes.get(found[0], found[0]))
        env = {name: divert(value) for name, value in command.env.items()}
        return replace(command, argv=tuple(map(divert, command.argv)), env=env)

    @asynccontextmanager
    async def serving(self, world: World, host: str) -> AsyncIterator[None]:
        """Replace the nodes on a command's host. Raises CannotStub."""
        if not isinstance(world, ControlsClientHosts) or any(each.external for each in self.nodes):
            raise CannotStub("planc does not control its addresses")
        places = [
            (address, node)
            for node in self.nodes
            for address in (node.placement.address, node.placement.address6)
            if address
        ]
        async with AsyncExitStack() as stack:
            self._substitutes = stack.enter_context(world.substitutes(host, dict(places)))
            endpoints = {
                (self._substitutes[address], port): (node, name)
                for address, node in places
                for name, port in node.placement.ports.items()
            }
            stack.push_async_callback(self._close)
            for (address, port), (node, name) in endpoints.items():
                listener = world.host(host).run(_listen, address, port)
                tls = _tls_context(node) if name in node.tls and not self.relayed else None
                accept = partial(self._accept, (node.host, port))
                self._servers.append(await asyncio.start_server(accept, sock=listener, ssl=tls))
            self._refuse_if_due()
            yield

    def _admits(self) -> bool:
        if self._admitted == self.relayed:
            return False
        self._admitted += 1
        self._refuse_if_due()
        return True

    def _refuse_if_due(self) -> None:
        if self.breakage is Breakage.REFUSALS and self._admitted == self.relayed:
            self._stop_listening()

    def _stop_listening(self) -> None:
        for each in self._servers:
            each.close()

    async def _close(self) -> None:
        self._stop_listening()
        for each in self._handlers:
            each.cancel()
        await asyncio.gather(*self._handlers, return_exceptions=True)

    def _accept(
        self, target: tuple[str, int], reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        self.was_reached = True
        handler = asyncio.create_task(self._serve(StubConnection(reader, writer), target))
        self._handlers.add(handler)
        handler.add_done_callback(self._handlers.discard)

    async def _serve(self, connection: StubConnection, target: tuple[str, int]) -> None:
        try:
            with suppress(OSError):
                if self._admitted < self.relayed:
                    request = await connection.relay(target, self._admits)
                else:
                    request = await connection.first_request()
                self._has_denied |= bool(request)
                if self.breakage is Breakage.ERRORS:
                    await connection.answer_with_error(request)
        finally:
            connection.reset()


def _listen(address: str, port: int) -> socket.socket:
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    try:
        return socket.create_server((address, port), family=family, backlog=socket.SOMAXCONN)
    except OSError:
        raise CannotStub(f"a node listens on the port {port} of all addresses") from None


def _tls_context(node: ClusterNode) -> ssl.SSLContext | None:
    """Without the node's certificate, a handshake is reset like any other protocol."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    try:
        with NamedTemporaryFile() as file:
            file.write(node.files.read(f"{CERTIFICATES}/{FILES['both']}"))
            file.flush()
            context.load_cert_chain(file.name)
    except OSError:
        return None
    return context

"""A broken stub for a cluster, which only a test command reaches. The nodes are not touched."""

from __future__ import annotations

import asyncio
import re
import socket
import ssl
import struct
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass, field, replace
from enum import Enum
from functools import partial
from tempfile import NamedTemporaryFile

from planc_runtime.engine.nodes.certificates import FOLDER
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.interfaces.backend import HostCommand, World
from planc_runtime.interfaces.client_hosts import ControlsClientHosts
from planc_vocabulary.tls_file_names import FILES

_REQUEST_LINE = re.compile(rb"[A-Z]+ \S+ HTTP/1\.[01]\r?\n")
_ADDRESS = re.compile(r"\d+(?:\.\d+){3}")
_BODY = b'{"error": "planc checks that the test command can fail"}'
_ERROR = (
    b"HTTP/1.1 500 Internal Server Error\r\nContent-Type: application/json\r\n"
    b"Connection: close\r\nContent-Length: %d\r\n\r\n%b" % (len(_BODY), _BODY)
)
_CHUNK = 1 << 16
_SILENCE = 1.0
"""Seconds after which a silent client is reset, because it may be waiting for a greeting."""


class Breakage(Enum):
    ERRORS = "answers every request with an error"
    REFUSALS = "refuses every connection"


class CannotStub(Exception):
    """The command would reach a node all the same."""


@dataclass(slots=True)
class Stub:
    nodes: Sequence[ClusterNode]
    breakage: Breakage
    has_requests: bool = False
    _substitutes: Mapping[str, str] = field(default_factory=dict)
    _handlers: set[asyncio.Task[None]] = field(default_factory=set)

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
            stack.push_async_callback(self._end_handlers)
            endpoints = {
                (self._substitutes[address], port): node if name in node.tls else None
                for address, node in places
                for name, port in node.placement.ports.items()
            }
            for endpoint, secured in endpoints.items():
                listener = stack.enter_context(world.host(host).run(_listen, *endpoint))
                if self.breakage is Breakage.REFUSALS:
                    listener.close()
                else:
                    tls = secured and _tls_context(secured)
                    server = await asyncio.start_server(self._accept, sock=listener, ssl=tls)
                    stack.callback(server.close)
            yield

    async def _end_handlers(self) -> None:
        for each in self._handlers:
            each.cancel()
        await asyncio.gather(*self._handlers, return_exceptions=True)

    def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._handlers.add(handler := asyncio.create_task(self._answer(reader, writer)))
        handler.add_done_callback(self._handlers.discard)

    async def _answer(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            with suppress(OSError):
                async with asyncio.timeout(_SILENCE):
                    request = await reader.read(_CHUNK)
                self.has_requests |= bool(request)
                if _REQUEST_LINE.match(request):
                    writer.write(_ERROR)
                    # A reset for an unread body would replace the answer.
                    while await reader.read(_CHUNK):
                        pass
        finally:
            with suppress(OSError, AttributeError):
                linger = struct.pack("ii", 1, 0)
                connection = writer.get_extra_info("socket")
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, linger)
            writer.transport.abort()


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
            file.write(node.files.read(f"{FOLDER}/{FILES['both']}"))
            file.flush()
            context.load_cert_chain(file.name)
    except OSError:
        return None
    return context

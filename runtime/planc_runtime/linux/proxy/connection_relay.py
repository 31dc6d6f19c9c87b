"""Relay that forwards one TCP connection through the fault-injecting proxy in both directions."""

import asyncio
import socket
from collections.abc import Callable
from typing import cast

from planc_runtime.linux.proxy.delayed_byte_stream import ByteStream, End, reset
from planc_runtime.linux.proxy.link_state import Link


class _Side(asyncio.Protocol):
    """One end of a relay, which feeds received data into its outgoing stream."""

    def __init__(
        self, outgoing: ByteStream, incoming: ByteStream, gone: Callable[[], None]
    ) -> None:
        self._outgoing = outgoing
        self._incoming = incoming
        self._on_lost = gone
        self.transport: asyncio.Transport | None = None
        self.lost = False

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)

    def data_received(self, data: bytes) -> None:
        self._outgoing.feed(data)

    def eof_received(self) -> bool:
        self._outgoing.finish(End.FINISHED)
        return True

    def pause_writing(self) -> None:
        self._incoming.block(True)

    def resume_writing(self) -> None:
        self._incoming.block(False)

    def connection_lost(self, error: Exception | None) -> None:
        self.lost = True
        self._incoming.close()
        if error is not None:
            self._outgoing.finish(End.RESET)
        self._on_lost()


class Relay:
    """A relay that is started with `run()`. It calls `over` when both ends are closed."""

    def __init__(
        self, forth: Link, back: Link, over: Callable[[Relay], None], *, counted: bool = True
    ) -> None:
        self._on_closed = over
        self._forward = ByteStream(forth, self._close_if_done, counted=counted)
        self._reverse = ByteStream(back, self._close_if_done, counted=counted)
        self._client_side = _Side(self._forward, self._reverse, self._lost)
        self._server_side = _Side(self._reverse, self._forward, self._lost)
        self._reset_pending = False
        """True if a reset was requested before both ends were connected."""

    async def run(self, accepted: socket.socket, here: str, there: tuple[str, int]) -> None:
        """Connect an accepted connection to its target, with `here` as the source address."""
        loop = asyncio.get_running_loop()
        try:
            server_transport, _ = await loop.create_connection(
                lambda: self._server_side, *there, local_addr=(here, 0)
            )
        except OSError:
            reset(accepted)
            accepted.close()
            self._close()
            self._on_closed(self)
            return
        client_transport, _ = await loop.connect_accepted_socket(
            lambda: self._client_side, accepted
        )
        if self._reset_pending:
            self.reset_ends()
            return
        self._forward.connect(client_transport, server_transport)
        self._reverse.connect(server_transport, client_transport)

    def reset_ends(self) -> int:
        """Reset both ends, and return how many were open or are about to be."""
        if not self._reset_pending and self._client_side.transport is None:
            self._reset_pending = True
            return 2
        ends = [
            side
            for side in (self._client_side, self._server_side)
            if side.transport and not side.lost
        ]
        for side in ends:
            assert side.transport is not None
            reset(side.transport.get_extra_info("socket"))
            side.transport.abort()
        self._close()
        return len(ends)

    def _close_if_done(self) -> None:
        if self._forward.done and self._reverse.done:
            for side in (self._client_side, self._server_side):
                if side.transport is not None:
                    side.transport.close()

    def _lost(self) -> None:
        if self._client_side.lost and self._server_side.lost:
            self._close()
            self._on_closed(self)

    def _close(self) -> None:
        self._forward.close()
        self._reverse.close()

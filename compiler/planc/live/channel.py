"""The command's end of the channel to held clusters. See `planc_runtime.remote.tunnel`."""

import asyncio
import itertools
import socket
import threading
from collections.abc import Coroutine
from functools import partial
from queue import SimpleQueue
from typing import Any

from planc.live.failed_connects import failed_connects
from planc.live.loopback_port import LoopbackPort
from planc_host.system_calls.resources import allow_many_descriptors
from planc_runtime.remote.protocol import Message
from planc_runtime.remote.tunnel import Contact, HeldNode, Tunnel

_REFUSAL_POLL = 0.1


class Channel:
    """Forwards connections in a thread of its own, so that they never wait for the caller."""

    def __init__(self) -> None:
        allow_many_descriptors()
        own, self.other_end = socket.socketpair()
        self.inbox = SimpleQueue[Message]()
        self._ports: dict[tuple[str, int], LoopbackPort] = {}
        self._up: set[str] = set()
        self._numbers = itertools.count()
        self._failed_connects: int | None = None
        self._loop = asyncio.SelectorEventLoop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()
        self._tunnel = self._call(Tunnel.over(own))
        self._reading = asyncio.run_coroutine_threadsafe(self._read(), self._loop)
        self._loop.call_soon_threadsafe(self._poll_refusals)

    def send(self, kind: str, **fields: object) -> None:
        """Send a message after all that clients have done on the forwarded ports so far.

        The cluster credits a request to a fault by this order. A client need not wait for this
        thread: the kernel completes its connection, takes its data, and may hold an end of file.
        """
        self._loop.call_soon_threadsafe(self._send_after_traffic, kind, fields)

    def forward(self, host: str, port: int) -> int:
        """Return the port on loopback that leads to a port of a node."""
        return self._call(self._forward(host, port))

    def release(self) -> None:
        """Let the scenario end. Nothing may follow, because the next one would read it."""
        self._call(self._stop_forwarding())
        self.send("release")

    def close(self) -> None:
        self.other_end.close()
        self._call(self._stop_forwarding())
        self._call(self._tunnel.close())
        self._reading.result()
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join()
        self._loop.close()

    def _call[T](self, work: Coroutine[Any, Any, T]) -> T:
        return asyncio.run_coroutine_threadsafe(work, self._loop).result()

    def _send_after_traffic(self, kind: str, fields: dict[str, object]) -> None:
        self._report_refusals()
        for port in self._ports.values():
            port.accept_waiting()
        # The new connections attach their sockets in the next turn, before these calls.
        self._loop.call_soon(self._tunnel.flush)
        self._loop.call_soon(partial(self._tunnel.send, kind, **fields))

    async def _read(self) -> None:
        try:
            while message := await self._tunnel.receive():
                if message.kind == "nodes":
                    self._follow(message.fields["nodes"])
                self.inbox.put(message)
        finally:
            self.inbox.put(Message("released", {}, b""))

    def _poll_refusals(self) -> None:
        self._report_refusals()
        self._loop.call_later(_REFUSAL_POLL, self._poll_refusals)

    def _report_refusals(self) -> None:
        """Tell the cluster if the port of a node that is down may have refused a connection."""
        before, self._failed_connects = self._failed_connects, failed_connects()
        has_closed_port = not all(port.is_listening for port in self._ports.values())
        if has_closed_port and (before is None or before != self._failed_connects):
            self._tunnel.send("contact", contact=Contact.POSSIBLE)

    def _follow(self, nodes: list[HeldNode]) -> None:
        self._report_refusals()
        self._up = {each["host"] for each in nodes if each["is_up"]}
        for (host, _), port in self._ports.items():
            port.follow(is_up=host in self._up)

    async def _forward(self, host: str, port: int) -> int:
        if (host, port) not in self._ports:
            self._ports[host, port] = LoopbackPort(partial(self._open, host, port))
            self._ports[host, port].follow(is_up=host in self._up)
        return self._ports[host, port].number

    def _open(self, host: str, port: int, peer: socket.socket) -> None:
        async def accepted() -> socket.socket:
            return peer

        number = next(self._numbers)
        self._tunnel.send("open", number=number, host=host, port=port)
        self._tunnel.attach(number, accepted)

    async def _stop_forwarding(self) -> None:
        while self._ports:
            self._ports.popitem()[1].close()
        await self._tunnel.reset_all()

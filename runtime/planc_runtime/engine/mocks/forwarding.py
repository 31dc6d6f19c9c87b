"""The reverse proxy with which a mock lets a real cluster answer a request.

Only the plan chooses the destination. Neither a request nor a redirect can name another host.
"""

import asyncio
import contextlib
from collections.abc import Callable
from dataclasses import dataclass, field

import h11

from planc_runtime.engine.mocks.connection import MockConnection, target_of
from planc_runtime.engine.nodes.certificates import Certificates
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.plan.declarations.entities import Forwarding
from planc_runtime.plan.functions.builtin_functions import host_and_port, uses_tls
from planc_vocabulary.port_selection import having_port

_HOP_BY_HOP = frozenset({b"connection", b"keep-alive", b"proxy-connection", b"te", b"upgrade"})
"""The headers that concern only one connection (RFC 9110, section 7.6.1)."""
_ESSENTIAL = frozenset({b"host", b"content-length", b"transfer-encoding"})
_BUFFER_BYTES = 64 * 1024
_MAX_HALF_CLOSED = 100
"""A client that has left looks like one that has only stopped sending, until it gets an answer.
The limit keeps such connections from piling up while the cluster hangs."""
_ResponseHead = h11.Response | h11.InformationalResponse


class NotForwarded(Exception):
    """The cluster has given no complete response."""


@dataclass(frozen=True, slots=True)
class Forwarder:
    topology: Topology
    certificates: Certificates
    _half_closed: list[asyncio.Event] = field(default_factory=list)
    """The events that abandon their exchanges, the oldest first."""

    async def forward(
        self, client: MockConnection, to: Forwarding, on_status: Callable[[int], None]
    ) -> bool:
        """Answer the client's last request, and return whether its connection stays open.

        It has no timeout, so the client waits as long as it would for the cluster itself.
        Raises NotForwarded.
        """
        input_ended: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        exchange = asyncio.create_task(self._exchange(client, to, on_status, input_ended))
        tasks = exchange, asyncio.create_task(self._wait_until_abandoned(client, input_ended))
        try:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for task in tasks:
                task.cancel()
        # The client's stream allows only one reader at a time.
        await asyncio.wait(tasks)
        return not exchange.cancelled() and exchange.result()

    async def _wait_until_abandoned(
        self, client: MockConnection, input_ended: asyncio.Future[None]
    ) -> None:
        if not await client.wait_for_end_of_input():
            return
        input_ended.set_result(None)
        self._half_closed.append(abandoned := asyncio.Event())
        for oldest in self._half_closed[:-_MAX_HALF_CLOSED]:
            oldest.set()
        try:
            await abandoned.wait()
        finally:
            self._half_closed.remove(abandoned)

    async def _exchange(
        self,
        client: MockConnection,
        to: Forwarding,
        on_status: Callable[[int], None],
        input_ended: asyncio.Future[None],
    ) -> bool:
        assert client.received is not None
        reader, writer = await self._connect(to)
        http = h11.Connection(h11.CLIENT, _BUFFER_BYTES)
        try:
            writer.write(_encoded(http, *client.received))
            input_ended.add_done_callback(lambda _: _close_sending_side(writer))
            while True:
                match event := http.next_event():
                    case h11.NEED_DATA:
                        http.receive_data(await reader.read(_BUFFER_BYTES))
                    case h11.InformationalResponse():
                        await client.relay(_for_client(event))
                    case h11.Response():
                        on_status(event.status_code)
                        await client.relay(_for_client(event))
                    case h11.Data():
                        await client.relay(event)
                    case h11.EndOfMessage():
                        return await client.relay(event)
                    case _:
                        raise NotForwarded("the node has switched to another protocol")
        except (OSError, h11.ProtocolError) as error:
            if input_ended.done():
                return False  # The client has left, or the node has taken it for gone.
            raise NotForwarded(f"the response was incomplete or invalid ({error})") from None
        finally:
            writer.close()

    async def _connect(self, to: Forwarding) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """Connect to the first node that accepts."""
        started = [node for node in self.topology.nodes_of(to.cluster.name) if node.starts]
        problem = "none of its nodes has started"
        for node in having_port(started, to.port, lambda node: node.placement.ports):
            tls = self.certificates.anonymous().context() if uses_tls(node, to.port) else None
            try:
                return await asyncio.open_connection(*host_and_port(node, to.port), ssl=tls)
            except OSError as error:
                problem = f"{node.display_name} accepts no connection ({error})"
        raise NotForwarded(problem)


def _close_sending_side(writer: asyncio.StreamWriter) -> None:
    """The node decides whether it still answers, as it would without the mock."""
    if writer.can_write_eof() and not writer.is_closing():
        with contextlib.suppress(OSError):
            writer.write_eof()


def _for_client(head: _ResponseHead) -> _ResponseHead:
    return type(head)(status_code=head.status_code, reason=head.reason, headers=_end_to_end(head))


def _encoded(http: h11.Connection, head: h11.Request, body: bytes) -> bytes:
    # The mock has already answered `Expect`. `Host` stays, so that links lead back to the mock.
    headers = [each for each in _end_to_end(head) if each[0].lower() != b"expect"]
    headers.append((b"Connection", b"close"))
    request = h11.Request(method=head.method, target=target_of(head), headers=headers)
    data = http.send(request)
    if body:
        data += http.send(h11.Data(body))
    return data + http.send(h11.EndOfMessage())


def _end_to_end(head: h11.Request | _ResponseHead) -> list[tuple[bytes, bytes]]:
    listed = b",".join(value for name, value in head.headers if name == b"connection")
    dropped = _HOP_BY_HOP | ({each.strip() for each in listed.lower().split(b",")} - _ESSENTIAL)
    return [each for each in head.headers.raw_items() if each[0].lower() not in dropped]

"""Tests of the probe client's connection reuse and reconnection."""

import asyncio

import pytest

from planc_runtime.clients import HttpRequest
from planc_runtime.clients.http.body import fields_of
from planc_runtime.engine.nodes.probe_client import HttpResponse, ProbeClient, ProbeFailed

pytestmark = pytest.mark.realtime

STATUS = HttpRequest("GET", "/status")


def served(body: bytes, more: str = "") -> bytes:
    return f"HTTP/1.1 200 OK\r\n{more}content-length: {len(body)}\r\n\r\n".encode() + body


class Server:
    """A server that counts connections and sends a given response, or none."""

    def __init__(self, *answers: bytes | None) -> None:
        self._answers = iter(answers)
        self.connections = 0
        self.asked = asyncio.Event()

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections += 1
        while await reader.read(4096):
            self.asked.set()
            answer = next(self._answers)
            if answer == b"":
                break
            if answer is not None:
                writer.write(answer)
        writer.close()

    async def __aenter__(self) -> ProbeClient:
        self._server = await asyncio.start_server(self._serve, "127.0.0.1", 0)
        self.asker = ProbeClient("127.0.0.1", self._server.sockets[0].getsockname()[1])
        return self.asker

    async def __aexit__(self, *_: object) -> None:
        self.asker.drop()
        self._server.close()


def test_the_connection_is_reused() -> None:
    async def asked() -> tuple[list[HttpResponse], int]:
        server = Server(served(b"1"), served(b"2"))
        async with server as asker:
            return [await asker.ask(STATUS, 5.0) for _ in range(2)], server.connections

    answers, connections = asyncio.run(asked())
    assert [fields_of(answer)["json"] for answer in answers] == [1, 2]
    assert connections == 1


def test_a_request_is_retried_when_a_reused_connection_is_lost() -> None:
    async def asked() -> tuple[HttpResponse, int]:
        server = Server(served(b"1"), b"", served(b"2"))
        async with server as asker:
            await asker.ask(STATUS, 5.0)
            return await asker.ask(STATUS, 5.0), server.connections

    answer, connections = asyncio.run(asked())
    assert answer.body == b"2"
    assert connections == 2


def test_a_request_that_is_not_repeatable_is_sent_once() -> None:
    async def asked() -> None:
        async with Server(served(b"1"), b"", served(b"2")) as asker:
            await asker.ask(STATUS, 5.0)
            await asker.ask(HttpRequest("POST", "/hook"), 5.0, repeatable=False)

    with pytest.raises(ProbeFailed):
        asyncio.run(asked())


def test_a_pending_request_completes_when_the_connection_is_dropped() -> None:
    async def asked() -> HttpResponse:
        server = Server(served(b"1"), None, served(b"2"))
        async with server as asker:
            await asker.ask(STATUS, 5.0)
            server.asked.clear()
            waiting = asyncio.create_task(asker.ask(STATUS, 5.0))
            await server.asked.wait()
            asker.drop()
            return await waiting

    assert asyncio.run(asked()).body == b"2"


def test_a_closed_new_connection_is_not_retried() -> None:
    async def asked() -> None:
        async with Server(b"") as asker:
            await asker.ask(STATUS, 5.0)

    with pytest.raises(ProbeFailed, match="closed before the answer had ended"):
        asyncio.run(asked())


def test_a_timeout_is_reported() -> None:
    async def asked() -> None:
        async with Server(served(b"1"), None) as asker:
            await asker.ask(STATUS, 5.0)
            await asker.ask(STATUS, 0.01)

    with pytest.raises(ProbeFailed, match=r"no answer within 0\.01 s"):
        asyncio.run(asked())

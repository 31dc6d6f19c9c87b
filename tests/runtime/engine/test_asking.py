"""Questions to nodes: one connection, opened again when it is lost."""

from __future__ import annotations

import asyncio

import pytest

from planc_runtime.clients import HttpRequest
from planc_runtime.engine.nodes.probe_client import HttpResponse, ProbeClient, ProbeFailed, names_of

STATUS = HttpRequest("GET", "/status")


def served(body: bytes, more: str = "") -> bytes:
    return f"HTTP/1.1 200 OK\r\n{more}content-length: {len(body)}\r\n\r\n".encode() + body


class Server:
    """Counts connections; answers with what it is given, or not at all."""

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


def test_a_connection_is_kept() -> None:
    async def asked() -> tuple[list[HttpResponse], int]:
        server = Server(served(b"1"), served(b"2"))
        async with server as asker:
            return [await asker.ask(STATUS, 5.0) for _ in range(2)], server.connections

    answers, connections = asyncio.run(asked())
    assert [names_of(answer)["json"] for answer in answers] == [1, 2]
    assert connections == 1


def test_a_question_is_asked_again_where_a_kept_connection_is_lost() -> None:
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


def test_who_waits_is_answered_although_the_connection_is_dropped() -> None:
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


def test_a_new_connection_that_is_closed_has_no_excuse() -> None:
    async def asked() -> None:
        async with Server(b"") as asker:
            await asker.ask(STATUS, 5.0)

    with pytest.raises(ProbeFailed, match="closed before the answer had ended"):
        asyncio.run(asked())


def test_silence_is_told() -> None:
    async def asked() -> None:
        async with Server(served(b"1"), None) as asker:
            await asker.ask(STATUS, 5.0)
            await asker.ask(STATUS, 0.01)

    with pytest.raises(ProbeFailed, match=r"no answer within 0\.01 s"):
        asyncio.run(asked())

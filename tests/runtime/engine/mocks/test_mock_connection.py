"""A mock's connection, as the HTTP client of the standard library and raw bytes see it."""

import asyncio
import contextlib
import dataclasses
import gzip
import socket
import zlib
from http.client import HTTPConnection

import pytest

from planc_runtime.engine.mocks.connection import MockConnection, RequestTooLarge, Response
from planc_vocabulary.limits import REPLY_SIZE


def converse(client):
    """Answer each request with the status in its path. Return them, and the client's result."""
    ours, theirs = socket.socketpair()
    theirs.settimeout(30)
    requests = []

    async def serve():
        reader, writer = await asyncio.open_connection(sock=ours)
        connection, is_open = MockConnection(reader, writer), True
        with contextlib.suppress(EOFError), contextlib.closing(writer):
            while is_open:
                requests.append(await connection.read_request())
                is_open = await connection.send(
                    Response(int(requests[-1]["path"][1:4]), {}, b"body")
                )

    def ask():
        with theirs:
            return client(theirs)

    async def both():
        return await asyncio.gather(serve(), asyncio.to_thread(ask))

    return requests, asyncio.run(both())[1]


def sending(data):
    def client(link):
        link.sendall(data)
        link.shutdown(socket.SHUT_WR)
        return b"".join(iter(lambda: link.recv(4096), b""))

    return client


@pytest.mark.parametrize("first", ["HEAD /200", "HEAD /404", "GET /204", "GET /304"])
def test_some_responses_have_no_body(first):
    _, answer = converse(sending(f"{first} HTTP/1.1\r\n\r\nGET /200 HTTP/1.1\r\n\r\n".encode()))

    assert (answer.count(b"HTTP/1.1 "), answer.count(b"body")) == (2, 1)


def test_a_request_above_the_reply_limit_is_refused(monkeypatch):
    small = dataclasses.replace(REPLY_SIZE, most=100)
    monkeypatch.setattr("planc_runtime.engine.mocks.connection.REPLY_SIZE", small)

    def posting(size):
        return sending(b"POST /200 HTTP/1.1\r\nContent-Length: %d\r\n\r\n" % size + b"x" * size)

    [request], _ = converse(posting(100))
    assert request["text"] == "x" * 100
    with pytest.raises(RequestTooLarge, match="larger than 100B"):
        converse(posting(101))


def test_a_client_keeps_its_connection():
    def client(link):
        http, bodies = HTTPConnection("mock"), []
        http.sock = link
        for method in ("HEAD", "PUT"):
            http.request(method, "/200", iter([b"[1,", b"2]"]))
            bodies.append(http.getresponse().read())
        return bodies

    requests, bodies = converse(client)

    assert bodies == [b"", b"body"]
    assert [request["json"] for request in requests] == [[1, 2], [1, 2]]


def test_a_client_that_waits_gets_100_continue():
    def client(link):
        link.sendall(b"PUT /200 HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n")
        return link.recv(4096) + sending(b"x")(link)

    [request], answer = converse(client)

    assert (request["text"], answer.splitlines()[0]) == ("x", b"HTTP/1.1 100 Continue")


def test_a_hand_written_request_is_accepted():
    [request], _ = converse(sending("GET /200é HTTP/1.1\r\n\r\n".encode()))

    assert (request["path"], request["headers"]) == ("/200%C3%A9", {})


@pytest.mark.parametrize(
    ("coding", "pack", "parsed"),
    [("gzip", gzip.compress, [1]), ("deflate", zlib.compress, [1]), ("br", gzip.compress, None)],
)
def test_a_compressed_body_is_unpacked(coding, pack, parsed):
    body = pack(b"[1]")
    head = f"PUT /200 HTTP/1.1\r\nContent-Encoding: {coding}\r\nContent-Length: {len(body)}\r\n\r\n"

    [request], _ = converse(sending(head.encode() + body))

    assert request["json"] == parsed


def test_an_absolute_target_and_repeated_headers():
    headers = b"Via: a\r\nCookie: a=1\r\nVia: b\r\nCookie: b=2\r\n\r\n"

    [request], _ = converse(sending(b"GET http://mock:80/200?a=/b HTTP/1.1\r\n" + headers))

    assert (request["path"], request["query"]) == ("/200", "a=/b")
    assert request["headers"] == {"via": "a, b", "cookie": "a=1; b=2"}

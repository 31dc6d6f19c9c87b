"""Server-sent events and WebSocket, against uvicorn, the `websockets` library and Chromium."""

import asyncio
import json
import shutil
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from typing import Any

import pytest
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import HTMLResponse, RedirectResponse, Response, StreamingResponse
from starlette.routing import Route
from websockets.asyncio.client import connect
from websockets.asyncio.server import ServerConnection, serve

import planc_runtime.api as planc
from planc_runtime.clients import ClientSpec, Endpoint
from planc_runtime.clients.connect import transport_of
from planc_runtime.clients.errors import Rejected, ReplyTooLarge
from planc_runtime.clients.streaming.sse_parser import EventParser
from planc_runtime.clients.streaming.subscriber import Subscriber
from planc_runtime.interfaces.operation_outcome import Outcome
from support.web import client_spec, connected, served

pytestmark = pytest.mark.realtime

TEXT, JSON, WORD = planc.var("text"), planc.var("json"), planc.var("word")


@dataclass
class Journal:
    values: list[Any] = field(default_factory=list)
    connections: list[tuple[Any, str | None]] = field(default_factory=list)
    done: asyncio.Event = field(default_factory=asyncio.Event)

    def connected(self, began: float, node: str, position: Any, error: str | None, _: Any) -> None:
        self.connections.append((position, error))
        if error:
            self.done.set()

    def received(self, node: str, value: Any) -> None:
        self.values.append(value)
        if value == "end":
            self.done.set()

    def unreadable(self, node: str, error: str) -> None:
        self.values.append(error)


async def subscribed(spec: ClientSpec, port: int) -> Journal:
    """Run a subscriber until it receives "end" or cannot connect."""
    journal, nodes = Journal(), [Endpoint("n1", "127.0.0.1", port)]
    operation, transport = spec.operations["feed"], transport_of(spec)
    subscriber = Subscriber(spec, transport, operation, {}, nodes, journal, clock=time.monotonic)
    task = asyncio.create_task(subscriber.run())
    await asyncio.wait_for(journal.done.wait(), 60)
    task.cancel()
    return journal


# --- server-sent events -------------------------------------------------------------------------

CONNECTIONS = {
    None: "\ufeffdata: one\n\n: comment\ndata:two\r\ndata:  é\u2028\r\n\r\nretry: 10\nid: 7\n\n"
    "unknown: field\ndata: three\r\rid: 8\ndata: cut off",
    "7": "data: without an id\n\nid: 9\0\ndata: an invalid id\n\n",
}
"""The response to each Last-Event-ID. The second one is followed by the end of the events."""
EVENTS = [
    "one",
    "two\n é\u2028",
    "three",
    "without an id",
    "an invalid id",
    "resumed from 7",
    "end",
]


def event_server() -> Starlette:
    requests = []

    async def events(request: Request) -> Response:
        requests.append(last := request.headers.get("last-event-id"))
        ending = f"data: resumed from {last}\n\ndata: end\n\n"
        body = (CONNECTIONS[last] if len(requests) < 3 else ending).encode()

        async def single_bytes() -> AsyncIterator[bytes]:
            for at in range(len(body)):
                yield body[at : at + 1]

        return StreamingResponse(single_bytes(), media_type="text/event-stream")

    return Starlette(routes=[Route("/events", events), Route("/", lambda _: HTMLResponse("page"))])


def feed(path: str) -> ClientSpec:
    return client_spec("sse", planc.operation("feed", (), planc.http("GET", path), TEXT))


def test_events_are_decoded_and_resumed() -> None:
    async def receive() -> Journal:
        async with served(event_server()) as port:
            return await subscribed(feed("/events"), port)

    journal = asyncio.run(receive())
    assert journal.values == EVENTS
    assert journal.connections == [(None, None), ("7", None), ("7", None)]


@pytest.mark.system
@pytest.mark.nightly
@pytest.mark.skipif(not shutil.which("chromium"), reason="apt-get install chromium")
def test_chromium_receives_the_same_events() -> None:
    api = pytest.importorskip("playwright.async_api")
    script = """() => new Promise((done) => {
      const seen = [];
      new EventSource("/events").onmessage = ({ data }) => seen.push(data) && data === "end" && done(seen);
    })"""  # noqa: E501

    async def receive() -> list[str]:
        async with served(event_server()) as port, api.async_playwright() as driver:
            path = shutil.which("chromium")
            browser = await driver.chromium.launch(executable_path=path, args=["--no-sandbox"])
            page = await browser.new_page()
            await page.goto(f"http://127.0.0.1:{port}/")
            return await page.evaluate(script)

    assert asyncio.run(receive()) == EVENTS


@pytest.mark.parametrize(
    ("path", "error", "outcome"),
    [
        ("/elsewhere", "stream refused: 404", Outcome.FAIL),
        ("/", "the response is text/html, not text/event-stream", Outcome.UNKNOWN),
    ],
)
def test_another_response_is_no_stream(path: str, error: str, outcome: Outcome) -> None:
    async def attempt() -> None:
        async with served(event_server()) as port, connected(feed(path), port) as connection:
            assert (await subscribed(feed(path), port)).connections == [(None, error)]
            assert (await connection.invoke("feed", ())).outcome is outcome

    asyncio.run(attempt())


def test_the_parser_gives_the_same_blocks_wherever_the_stream_is_cut() -> None:
    text = "event: a\r\ndata\r\n\r\nevent: b\n\ndata:\ndata:\rid\r\r"
    wanted = [("", "a", None), (None, "b", None), ("\n", "message", "")]

    for cut in range(len(text)):
        parser = EventParser()
        assert [*parser.feed(text[:cut]), *parser.feed(""), *parser.feed(text[cut:])] == wanted


def moved_server() -> Starlette:
    async def events(request: Request) -> Response:
        body = 'event: empty\ndata:\n\nevent: end\ndata: "end"\n\ndata: end\n\n'
        return Response(body, headers={"content-type": "Text/Event-Stream ; charset=utf-8"})

    return Starlette(
        routes=[
            Route("/events/", events),
            Route("/loop", lambda _: RedirectResponse("/loop", 302)),
            Route("/write", lambda _: RedirectResponse("/events/", 303), methods=["POST"]),
        ]
    )


@pytest.mark.parametrize(
    ("field", "first", "received"),
    [("event", "empty", "empty"), ("text", "", '"end"'), ("json", "end", "end")],
)
def test_an_empty_event_is_delivered_if_it_can_have_a_value(
    field: str, first: str, received: str
) -> None:
    """Starlette redirects the request to the path with a final slash."""
    operation = planc.operation("feed", (), planc.http("GET", "/events"), planc.var(field))
    spec = client_spec("sse", operation)

    async def check() -> None:
        async with served(moved_server()) as port, connected(spec, port) as connection:
            assert (await connection.invoke("feed", ())).value == first
            assert (await subscribed(spec, port)).values[0] == received

    asyncio.run(check())


@pytest.mark.parametrize(
    ("method", "path", "status"), [("GET", "/loop", 302), ("POST", "/write", 303)]
)
def test_some_redirects_of_a_stream_are_not_followed(method: str, path: str, status: int) -> None:
    spec = client_spec("sse", planc.operation("feed", (), planc.http(method, path), TEXT))

    async def check() -> None:
        async with served(moved_server()) as port, connected(spec, port) as connection:
            reply = await connection.invoke("feed", ())
        assert (reply.outcome, reply.fields["status"]) == (Outcome.UNKNOWN, status)

    asyncio.run(check())


def test_a_subscriber_never_reconnects_after_204() -> None:
    requests, spec = [], feed("/")

    async def dismiss(request: Request) -> Response:
        requests.append(request)
        return Response(status_code=204)

    async def attempts() -> None:
        async with served(Starlette(routes=[Route("/", dismiss)])) as port:
            transport, node = transport_of(spec), Endpoint("n1", "127.0.0.1", port)
            for _ in range(2):
                with pytest.raises(Rejected, match="204"):
                    await transport.subscribe(node, spec.operations["feed"], {})

    asyncio.run(attempts())
    assert len(requests) == 1


# --- WebSocket ----------------------------------------------------------------------------------


async def varied_messages(socket: ServerConnection) -> None:
    await socket.send(await socket.recv())
    await socket.send(["frag", "menté"])
    await (await socket.ping())
    for message in (b"\xff\x00", [b"\xc3", b"\xa9"], "x" * 200_000, socket.subprotocol, "end"):
        await socket.send(message)
    await socket.wait_closed()


def test_a_subscriber_receives_what_the_websockets_client_receives() -> None:
    listen = planc.http("LISTEN", "/a b", body="hello", headers={"Sec-WebSocket-Protocol": "a, b"})
    spec = client_spec("websocket", planc.operation("feed", (), listen, TEXT))

    async def compare() -> None:
        async with serve(varied_messages, "127.0.0.1", 0, subprotocols=["b"]) as server:
            port = server.sockets[0].getsockname()[1]
            async with connect(
                f"ws://127.0.0.1:{port}", subprotocols=["a", "b"], proxy=None
            ) as peer:
                await peer.send("hello")
                wanted = [await peer.recv() for _ in range(7)]
            texts = [
                m if isinstance(m, str) else m.decode(errors="surrogateescape") for m in wanted
            ]
            assert (await subscribed(spec, port)).values == texts

    asyncio.run(compare())


def test_requests_have_their_outcomes_and_are_sent_once() -> None:
    seen: list[str] = []

    async def respond(socket: ServerConnection) -> None:
        seen.append("connection")
        await socket.send("a greeting")
        async for word in socket:
            seen.append(word)
            if word == "close":
                await socket.close(1011)
            else:
                await socket.send(json.dumps({"to": word}))

    def refuse(socket: ServerConnection, request: Any) -> Any:
        return socket.respond(403, "no") if request.path == "/private" else None

    say = planc.operation(
        "say",
        ("path", "word"),
        planc.http("SEND", planc.text(planc.var("path")), body=WORD),
        JSON["to"],
        fails_when=JSON["to"] == "busy",
        only_when=JSON["to"] == WORD,
    )

    async def outcomes() -> list[tuple[str, str | None]]:
        async with serve(respond, "127.0.0.1", 0, process_request=refuse) as server:
            port, found = server.sockets[0].getsockname()[1], []
            async with connected(client_spec("websocket", say), port) as connection:
                for args in (
                    ("/", "a"),
                    ("/", "busy"),
                    ("/", "close"),
                    ("/", "b"),
                    ("/private", "c"),
                ):
                    reply = await connection.invoke("say", args)
                    found.append((reply.outcome.value, reply.error or reply.value))
        return found

    assert asyncio.run(outcomes()) == [
        ("ok", "a"),
        ("fail", "a response that reports a failure"),
        ("unknown", "connection lost: closed with code 1011"),
        ("ok", "b"),
        ("fail", "stream refused: 403"),
    ]
    assert seen == ["connection", "a", "busy", "close", "connection", "b"]


def test_a_message_above_the_reply_limit_has_an_unknown_outcome(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("planc_runtime.clients.streaming.websocket.MAX_REPLY", 100)
    say = planc.operation("say", ("word",), planc.http("SEND", "/", body=WORD), TEXT)

    async def double(socket: ServerConnection) -> None:
        async for word in socket:
            await socket.send([word, word])

    async def outcomes() -> list[tuple[str, str | None]]:
        async with serve(double, "127.0.0.1", 0) as server:
            port = server.sockets[0].getsockname()[1]
            async with connected(client_spec("websocket", say), port) as connection:
                replies = [await connection.invoke("say", ("x" * n,)) for n in (50, 50, 51, 1)]
        return [(reply.outcome.value, reply.error) for reply in replies]

    ok = ("ok", None)
    assert asyncio.run(outcomes()) == [ok, ok, ("unknown", ReplyTooLarge.word), ok]


def test_a_dialogue_reads_stomp_frames_sends_heartbeats_and_hides_no_message() -> None:
    seen: list[str] = []

    async def broker(socket: ServerConnection) -> None:
        seen.append(await socket.recv())
        await socket.send('MESSAGE\nid:1\n\n{"v": "early"}\0')
        await socket.send('CONNECTED\n\n{"session": "s1"}\0\n')
        seen.extend([await socket.recv() for _ in range(3)])
        await socket.send('MESSAGE\r\nid:2\r\n\r\n{"v": "end"}\0')
        await socket.wait_closed()

    steps = [
        planc.dialogue_step(until=planc.contains(TEXT, "CONNECTED")),
        planc.dialogue_step(body=JSON["session"]),
        planc.dialogue_step(body="\n", every=0.01),
    ]
    listen = planc.http("LISTEN", "/", body="CONNECT")
    operation = planc.operation("feed", (), listen, planc.or_none(JSON["v"]), dialogue=steps)

    async def receive() -> Journal:
        async with serve(broker, "127.0.0.1", 0) as server:
            port = server.sockets[0].getsockname()[1]
            return await subscribed(client_spec("websocket", operation), port)

    assert asyncio.run(receive()).values == ["early", "end"]
    assert seen == ["CONNECT", "s1", "\n", "\n"]


@pytest.mark.parametrize(
    ("method", "refused"), [("SEND", Outcome.FAIL), ("LISTEN", Outcome.UNKNOWN)]
)
def test_each_user_has_a_dialogue_of_its_own(method: str, refused: Outcome) -> None:
    logins: list[str] = []

    async def respond(socket: ServerConnection) -> None:
        logins.append(user := (await socket.recv()))
        if user == "nobody":
            await socket.close(4403)
            return
        await socket.send("welcome")
        if method == "LISTEN":
            await socket.send(user)
        async for _ in socket:
            await socket.send(user)

    steps = [
        planc.dialogue_step(body=planc.text(planc.var("user"))),
        planc.dialogue_step(until=TEXT == "welcome"),
    ]
    request = planc.http(method, "/", body=WORD if method == "SEND" else None)
    who = planc.operation(
        "who", ("user", "word"), request, TEXT, only_when=TEXT != "welcome", dialogue=steps
    )

    async def replies() -> list[Any]:
        async with serve(respond, "127.0.0.1", 0) as server:
            port = server.sockets[0].getsockname()[1]
            async with connected(client_spec("websocket", who), port) as connection:
                calls = (("a", "1"), ("b", "2"), ("a", "3"), ("nobody", "4"))
                return [await connection.invoke("who", each) for each in calls]

    *accepted, last = asyncio.run(replies())
    assert [each.value for each in accepted] == ["a", "b", "a"]
    assert (last.outcome, last.error) == (refused, "connection lost: closed with code 4403")
    assert logins.count("a") == (1 if method == "SEND" else 2)

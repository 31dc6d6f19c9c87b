"""The recording proxy is transparent to real clients, and reports what they sent."""

import http.client
import socket
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from queue import SimpleQueue

import httpx
import pytest
from tests.commands.init.browsed_shop import LARGE, Server, Shop
from websockets.sync.client import connect

from planc.init.recording.entry_points import ServicePort
from planc.init.recording.proxy_ports import reserve
from planc.init.recording.recording_proxy import Forwarding, RecordingProxy
from planc.init.recording.traffic_filter import (
    Captured,
    LeftOut,
    Origin,
    reason_to_leave_out,
)

pytestmark = pytest.mark.realtime


class Front:
    def __init__(self, closer: ExitStack, upstream: int) -> None:
        self.port = reserve(ServicePort("shop", 8000), closer)
        self.reports = SimpleQueue[tuple[int, Captured | None]]()
        forwarding = Forwarding(self.port.sockets, upstream, lambda *each: self.reports.put(each))
        proxy = RecordingProxy([forwarding], {Origin("localhost", 8080): self.port.url})
        closer.callback(proxy.close)
        client = httpx.Client(base_url=self.port.url, trust_env=False, timeout=60, verify=False)
        self.client = closer.enter_context(client)

    def seen(self) -> Captured:
        captured = self.reports.get(timeout=60)[1]
        assert captured is not None
        return captured

    def raw(self, data: bytes) -> socket.socket:
        peer = socket.create_connection(("127.0.0.1", self.port.number), timeout=60)
        peer.sendall(data)
        return peer

    def reply(self, data: bytes) -> bytes:
        with self.raw(data) as peer, peer.makefile("rb") as file:
            return file.read()


@pytest.fixture
def front() -> Iterator[Front]:
    Shop.arrived, Shop.release = threading.Semaphore(0), threading.Event()
    with ExitStack() as closer:
        server = closer.enter_context(Server(("127.0.0.1", 0), Shop))
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        closer.callback(server.shutdown)
        yield Front(closer, server.server_port)


def test_one_connection_carries_every_kind_of_body(front: Front) -> None:
    with closing(http.client.HTTPConnection("localhost", front.port.number)) as connection:
        connection.connect()
        first = connection.sock
        for method, path, body, text in [
            ("POST", "/orders", iter([b"ab", b"c"]), '{"id": 41, "bytes": 3}'),
            ("HEAD", "/orders/41", None, ""),
            ("GET", "/old", None, "until the end"),
            ("DELETE", "/orders/41", None, ""),
            ("GET", "/orders/41", None, '{"item": "thé"}'),
        ]:
            connection.request(method, path, body, {"If-None-Match": '"v1"'})
            connection.getresponse().read()
            seen = front.seen()
            assert (seen.answer.text, seen.request.body) == (text, b"abc" if body else b"")
        assert connection.sock is first


def test_cookies_and_redirects_reach_the_client(front: Front) -> None:
    response = front.client.post("/login", data={"user": "a"}, follow_redirects=True)
    assert str(response.url) == f"{front.port.url}/home"
    assert dict(front.client.cookies) == {"session": "5e55i0n", "theme": "dark"}
    for given, sent in [
        ("http://localhost:8080/a?b", f"{front.port.url}/a?b"),
        ("https://login.invalid/", "https://login.invalid/"),
    ]:
        assert front.client.get(f"/away?{given}").headers["location"] == sent


def test_the_server_is_offered_only_readable_codings(front: Front) -> None:
    seen = front.client.get("/headers", headers={"Accept-Encoding": "br, gzip, zstd"}).json()
    assert (seen["Accept-Encoding"], seen["Host"]) == ("gzip", f"localhost:{front.port.number}")


def test_large_bodies_pass_but_are_not_kept(front: Front) -> None:
    assert len(front.client.get("/large").content) == LARGE
    assert front.seen().answer.text is None
    assert front.client.put("/orders", content=bytes(LARGE)).json()["bytes"] == LARGE
    assert reason_to_leave_out(front.seen()) is LeftOut.NO_BODY


def test_requests_run_at_once_and_are_numbered_by_their_start(front: Front) -> None:
    with ThreadPoolExecutor(20) as pool:
        slow = [pool.submit(front.client.post, "/slow") for _ in range(20)]
        assert all(Shop.arrived.acquire(timeout=60) for _ in slow)
        front.client.get("/")
        assert front.reports.get(timeout=60)[0] == 20
        Shop.release.set()
        assert {each.result().status_code for each in slow} == {201}


def test_a_write_is_recorded_after_its_client_has_left(front: Front) -> None:
    with front.raw(b"POST /slow HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx"):
        assert Shop.arrived.acquire(timeout=60)
    Shop.release.set()
    assert front.seen().answer.text == '{"id": 41, "bytes": 1}'


def test_a_server_may_answer_before_the_body(front: Front) -> None:
    head = b"POST /refused HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n"
    with front.raw(head) as peer, peer.makefile("rb") as file:
        assert [file.readline()[:12] for _ in range(3)][::2] == [b"HTTP/1.1 100", b"HTTP/1.1 413"]


def test_streams_are_relayed_and_end_with_their_client(front: Front) -> None:
    with front.client.stream("GET", "/events") as response:
        assert next(response.iter_lines()) == "data: hello"
    assert Shop.arrived.acquire(timeout=60)
    with connect(f"ws://localhost:{front.port.number}/socket", proxy=None) as dialogue:
        dialogue.send("ping")
        assert dialogue.recv() == "ping"
    assert [reason_to_leave_out(front.seen()) for _ in range(2)] == [LeftOut.STREAM] * 2


def test_failures_get_a_response(front: Front) -> None:
    assert front.client.post("/broken").status_code == 502
    assert front.seen().answer.status == 0
    assert front.reply(b"nonsense\r\n\r\n").startswith(b"HTTP/1.1 400")
    assert front.reply(b"GET /old HTTP/1.0\r\n\r\n").endswith(b"\r\n\r\nuntil the end")


def test_no_target_leads_to_another_server(front: Front) -> None:
    with socket.create_server(("127.0.0.1", 0)) as other:
        name = b"127.0.0.1:%d" % other.getsockname()[1]
        rest = b" HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n" % name
        assert b"until the end" in front.reply(b"GET http://%s/old" % name + rest)
        assert front.reply(b"CONNECT " + name + rest).startswith(b"HTTP/1.1 421")
        other.setblocking(False)
        with pytest.raises(BlockingIOError):
            other.accept()


def test_the_published_port_is_used_unless_it_is_taken() -> None:
    with ExitStack() as closer:
        number = reserve(ServicePort("shop", 80), closer).number
        moved = reserve(ServicePort("shop", 80, (number,)), closer)
        assert moved.number != number
        assert f"port {number} is taken" in moved.warning
    with ExitStack() as closer:
        free = reserve(ServicePort("shop", 80, (number,)), closer)
        assert (free.number, free.warning) == (number, "")

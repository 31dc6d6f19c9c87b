"""Differential tests of workloads, calls, steps and probes against httpx, on generated messages."""

import asyncio
import contextlib
import gzip
import itertools
import json
import random
import ssl
import time
import zlib
from collections.abc import AsyncIterator, Sequence
from contextvars import copy_context
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path
from typing import Any
from urllib.parse import unquote

import h11
import httpx
import pytest

import planc_runtime.api as planc
from planc_runtime.clients import ClientSpec, Endpoint, HttpRequest, connect
from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.clients.http import body as http_body
from planc_runtime.clients.http.body import fields_of
from planc_runtime.clients.http.step_client import STEP_HEADERS, send
from planc_runtime.clients.tls.certificate_authority import CertificateAuthority, key_pem
from planc_runtime.clients.tls.config import TlsConfig
from planc_runtime.engine.clients import factory
from planc_runtime.engine.nodes import probe_client
from planc_runtime.engine.nodes.http_request_builder import build_request
from planc_runtime.history import History, Outcome
from planc_runtime.plan.declarations.entities import Operation
from planc_runtime.plan.declarations.requests import NOTHING, Http
from planc_runtime.plan.expressions.expr import value_of
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope
from planc_runtime.workloads import KeySpace, LoadSpec, OperationShape, drive

GET = planc.http("GET", "/")
JSON, TEXT, HEADERS = planc.var("json"), planc.var("text"), planc.var("headers")
NO_VALUE = "<no value>"
WORDS = ["", "a", "Köln", "Zoë", "x" * 3000, 'a"b\\', "1", "null"]
CODINGS = {
    "gzip": gzip.compress,
    "GZip": lambda data: gzip.compress(data, 0),
    "deflate": zlib.compress,
    "Deflate": lambda data: zlib.compress(data, wbits=-15),
    "identity": bytes,
}


@dataclass
class Server:
    """Sends the same response to every request, and records the requests as h11 parses them."""

    pieces: Sequence[bytes]
    closes: bool = False
    close_notify: bool = True
    requests: list[tuple[str, str, list[tuple[str, str]], bytes]] = field(default_factory=list)

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while await self._read(reader):
                for piece in self.pieces:
                    writer.write(piece)
                    await asyncio.sleep(0)
                if self.closes:
                    break
            if not self.close_notify:
                writer.transport.abort()

    async def _read(self, reader: asyncio.StreamReader) -> bool:
        parser, body = h11.Connection(h11.SERVER), b""
        while not isinstance(event := parser.next_event(), h11.EndOfMessage):
            if isinstance(event, h11.Request):
                head = event
            elif isinstance(event, h11.Data):
                body += event.data
            elif event is h11.NEED_DATA:
                parser.receive_data(await reader.read(1 << 16))
            else:
                return False
        headers = sorted((name.decode(), value.decode()) for name, value in head.headers)
        self.requests.append((head.method.decode(), head.target.decode(), headers, body))
        return True

    @contextlib.asynccontextmanager
    async def running(self, tls: Path | None = None) -> AsyncIterator[Endpoint]:
        context = terms = None
        if tls is not None:
            authority = CertificateAuthority()
            key = authority.new_key()
            (tls / "cert").write_text(authority.certify(key, "n1", ["127.0.0.1"]) + key_pem(key))
            (tls / "ca").write_text(authority.certificate)
            context, terms = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), TlsConfig(str(tls / "ca"))
            context.load_cert_chain(tls / "cert")
        server = await asyncio.start_server(self.serve, "127.0.0.1", 0, ssl=context)
        with contextlib.closing(server):
            yield Endpoint("n1", "127.0.0.1", server.sockets[0].getsockname()[1], tls=terms)


def url_of(node: Endpoint) -> str:
    return f"{node.scheme}://{node.address}:{node.port}"


async def by_client(node: Endpoint, request: Http, returns: Any) -> dict[str, Any]:
    """Return the values of a call and of a load, whose later operations take the compiled path."""
    operation = factory._operation(Operation("read", ("k",), request, returns), Scope())
    spec = ClientSpec("c", "http", {"read": operation}, headers=STEP_HEADERS, timeout=30)
    connection = connect(spec, [node], clock=time.monotonic, rng=random.Random(1))
    reply, history = await connection.invoke("read", ("k",)), History()
    shapes = {"read": OperationShape("read", ("k",))}
    await drive(
        LoadSpec("w", shapes, {"read": 1.0}, keys=KeySpace(1), limit=2), [connection],
        [copy_context()], history=history, clock=time.monotonic, rng=random.Random(2),
        values=itertools.count(1), processes=itertools.count(), seconds=None,
    )  # fmt: skip
    await connection.close()
    ends = {"call": reply, "start of a load": history[0], "load": history[1]}
    return {use: e.value if e.outcome is Outcome.OK else NO_VALUE for use, e in ends.items()}


async def by_every_use(node: Endpoint, request: Http, returns: Any) -> dict[str, Any]:
    values = await by_client(node, request, returns) | {"step": NO_VALUE, "probe": NO_VALUE}
    question = build_request(request, Scope())
    with contextlib.suppress(NoResponse, NotSent, Missing):
        fields = await send(replace(question, path=url_of(node) + question.path), 30, node.tls)
        values["step"] = value_of(returns, Scope(fields))
    asker = probe_client.ProbeClient(node.address, node.port or 0, node.tls)
    with contextlib.suppress(probe_client.ProbeFailed, Missing):
        values["probe"] = value_of(returns, Scope(fields_of(await asker.ask(question, 30))))
    asker.drop()
    return values


@cache
def reference_context() -> ssl.SSLContext:
    return ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)


async def by_httpx(node: Endpoint, method: str, path: str, **more: Any) -> httpx.Response:
    async with httpx.AsyncClient(verify=reference_context(), trust_env=False, timeout=30) as client:
        del client.headers["connection"]
        client.headers["accept-encoding"] = STEP_HEADERS["Accept-Encoding"]
        return await client.request(method, url_of(node) + path, **more)


def response(body: bytes, *headers: str) -> bytes:
    lines = ["HTTP/1.1 200 OK", *headers, f"Content-Length: {len(body)}", "", ""]
    return "\r\n".join(lines).encode() + body


def generated_response(rng: random.Random) -> tuple[Server, bool]:
    """Return a server, and whether its response is JSON."""
    is_json, headers = rng.random() < 0.6, []
    if is_json:
        text = json.dumps({"value": rng.choice([*WORDS, 7, None, [1.5]])}, ensure_ascii=False)
        charset = rng.choice(["utf-8", "utf-8", "utf-8-sig", "utf-16", "utf-16-be", "utf-32"])
        body = rng.choice(["{}", " {}\r\n"]).format(text).encode(charset)
        headers += rng.choice([[], ["Content-Type: application/json"]])
    else:
        charset = rng.choice(["utf-8", "utf-8", "ISO-8859-1", "windows-1252", "UTF-16"])
        body = rng.choice(WORDS).encode(charset)
        forms = [
            "; charset={}",
            ';CHARSET="{}"; a=b',
            *(["", "; charset=x"] * (charset == "utf-8")),
        ]
        headers.append("content-type: text/plain" + rng.choice(forms).format(charset))
    codings = rng.choices(list(CODINGS), k=rng.choice([0, 0, 1, 1, 2]))
    for coding in codings:
        body = CODINGS[coding](body)
    listed = rng.choice([codings, [", ".join(codings)]]) if codings else []
    headers += [f"Content-Encoding: {each}" for each in listed]
    names = ["Set-Cookie", "set-cookie", "ETAG", "X-Town"]
    headers += [f"{rng.choice(names)}:  {rng.choice(WORDS[:4])}" for _ in range(rng.randrange(4))]
    framing = rng.choice(["length", "length", "chunked", "close"])
    if framing == "length":
        headers.append(f"Content-Length: {len(body)}")
    elif framing == "chunked":
        headers.append("Transfer-Encoding: chunked")
        chunks = [*filter(None, (body[:5], body[5:])), b""]
        body = b"".join(b"%x\r\n%b\r\n" % (len(chunk), chunk) for chunk in chunks)
    hints = rng.choice(["", "", "", "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"])
    head = "\r\n".join([f"{hints}HTTP/1.1 {rng.choice([200, 201])} OK", *headers, "", ""])
    whole = head.encode() + body
    cut = rng.choice([len(whole), rng.randrange(1, len(whole))])
    return Server([whole[:cut], whole[cut:]], closes=framing == "close"), is_json


@pytest.mark.parametrize("seed", range(4))
def test_every_use_reads_a_response_as_httpx_does(seed: int) -> None:
    async def compare(server: Server, is_json: bool) -> None:
        async with server.running() as node:
            known = await by_httpx(node, "GET", "/")
            body = (JSON["value"], known.json()["value"]) if is_json else (TEXT, known.text)
            for returns, wanted in (body, (HEADERS, dict(known.headers))):
                values = await by_every_use(node, GET, returns)
                assert values == dict.fromkeys(values, wanted), server.pieces

    rng = random.Random(seed)
    for _ in range(30):
        asyncio.run(compare(*generated_response(rng)))


def generated_request(rng: random.Random) -> Http:
    headers = {"User-Agent": "tests", "Accept": "*/*", "Accept-Encoding": "gzip"}
    optional = {
        "Host": "shop.example", "Content-Type": "application/merge-patch+json", "X-Empty": "",
        "Connection": "close", "Expect": "100-continue", "X-Words": "a  b, c",
    }  # fmt: skip
    headers |= rng.sample(sorted(optional.items()), rng.randrange(4))
    headers = {rng.choice([k, k.lower(), k.upper()]): v for k, v in headers.items()}
    parts = ["a", "b c", "é", "%2F", "x;y=1", "<q>", "?u=http://h/", "?a=1&b=", "#part"]
    path = "/" + "".join(rng.choices(parts, k=rng.randrange(4)))
    method = rng.choice(["GET", "POST", "PUT", "PATCH"])
    payloads = [{"json": {"a": [rng.choice(WORDS), 1.5, None]}}, {"body": rng.choice(WORDS[1:])}]
    return planc.http(method, path, headers=headers, **rng.choice([{}, *payloads]))


@pytest.mark.parametrize("seed", range(4))
def test_every_use_sends_the_request_that_httpx_sends(seed: int) -> None:
    async def compare(request: Http) -> None:
        server, is_json = Server([response(b"{}")]), request.json is not NOTHING
        payload = {"json": request.json} if is_json else {"content": request.body}
        async with server.running() as node:
            await by_httpx(node, request.method, request.path, headers=request.headers, **payload)
            await by_every_use(node, request, JSON)
        # The spaces in JSON differ, and so does its length. h11 has checked that it is right.
        known, *sent = (
            (method, unquote(target), [h for h in headers if h[0] != "content-length"],
             json.loads(body) if is_json else body)
            for method, target, headers, body in server.requests
        )  # fmt: skip
        assert sent == [known] * 5
        assert server.requests[2:] == server.requests[1:-1]

    rng = random.Random(seed)
    for _ in range(25):
        asyncio.run(compare(generated_request(rng)))


def values_of(server: Server, returns: Any, request: Http = GET, tls: Path | None = None) -> Any:
    async def run() -> dict[str, Any]:
        async with server.running(tls) as node:
            return await by_every_use(node, request, returns)

    return asyncio.run(run())


GZIPPED = gzip.compress(b'{"value": 1}')


@pytest.mark.parametrize(
    ("body", "coding"),
    [
        (GZIPPED[:-4], "gzip"),
        (GZIPPED[:-8] + bytes(8), "gzip"),
        (GZIPPED + b"more", "gzip"),
        (b'{"value": 1}', "gzip"),
        (b'{"value": 1}', "deflate"),
        (b'{"value": 1}', "br"),
        (gzip.compress(gzip.compress(bytes(1 << 20))), "gzip, gzip"),
    ],
    ids=["truncated", "checksum", "trailing", "plain", "deflate", "unsupported", "bomb"],
)
def test_a_body_that_cannot_be_decoded_is_never_a_value(
    body: bytes, coding: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(http_body, "MAX_DECODED", 1 << 16)
    server = Server([response(body, f"Content-Encoding: {coding}")])
    for returns in (planc.or_none(JSON["value"]), TEXT):
        assert set(values_of(server, returns).values()) == {NO_VALUE}


@pytest.mark.parametrize(
    ("body", "returns"),
    [
        (b'{"value": ', planc.or_none(JSON["value"])),
        (b"<html>", planc.or_none(JSON["value"])),
        (b'{"value": "\xff"}', JSON),
        (b"[" * 100_000, JSON),
        (b"Zo\xeb", TEXT),
    ],
    ids=["truncated", "html", "bytes", "deep", "text"],
)
def test_a_read_returns_no_substitute_for_its_body(body: bytes, returns: Any) -> None:
    values = values_of(Server([response(body, "Content-Type: a/b; charset=utf-8")]), returns)
    assert values["call"] == values["load"] == NO_VALUE


def test_all_members_of_a_gzip_body_are_read() -> None:
    server = Server([response(gzip.compress(b"a") + gzip.compress(b"b"), "Content-Encoding: gzip")])
    assert set(values_of(server, TEXT).values()) == {"ab"}


def test_header_names_have_no_case() -> None:
    server = Server([response(b"", "x-debug: 1")])
    found = planc.text(planc.contains(HEADERS, "X-Debug"), HEADERS["X-DEBUG"])
    assert set(values_of(server, found).values()) == {"true1"}


@pytest.mark.parametrize("close_notify", [True, False])
def test_only_close_notify_ends_a_tls_body(close_notify: bool, tmp_path: Path) -> None:
    server = Server([b"HTTP/1.1 200 OK\r\n\r\nhalf"], closes=True, close_notify=close_notify)
    wanted = "half" if close_notify else NO_VALUE
    assert set(values_of(server, TEXT, tls=tmp_path).values()) == {wanted}
    assert values_of(server, planc.var("code"), tls=tmp_path)["probe"] == 200


@pytest.mark.parametrize("headers", [{"content-length": "2"}, {"Transfer-Encoding": "chunked"}])
def test_the_whole_body_is_sent_whatever_the_plan_says_of_its_framing(headers: Any) -> None:
    server = Server([response(b"")])
    values_of(server, TEXT, planc.http("POST", "/", headers=headers, body="abcdef"))
    assert [body for *_, body in server.requests] == [b"abcdef"] * 5


@pytest.mark.parametrize("body", [None, ""])
@pytest.mark.parametrize("headers", [{}, {"Content-Length": "0"}])
def test_an_empty_get_has_a_length_only_if_the_plan_sets_it(headers: Any, body: Any) -> None:
    server = Server([response(b"")])
    values_of(server, TEXT, planc.http("GET", "/", headers=headers, body=body))
    lengths = [dict(sent).get("content-length") for _, _, sent, _ in server.requests]
    assert lengths == [headers.get("Content-Length")] * 5


@pytest.mark.parametrize("headers", [{"X": "a\r\nY: b"}, {"a b": ""}, {"Transfer-Encoding": "br"}])
def test_an_invalid_request_is_not_sent(headers: Any) -> None:
    server = Server([response(b"")])
    values = values_of(server, TEXT, planc.http("GET", "/", headers=headers))
    assert (set(values.values()), server.requests) == ({NO_VALUE}, [])


@pytest.mark.parametrize("url", ["", "/a", "ftp://h/", "http://", "http://h:x/", "http://[::1/"])
def test_a_step_rejects_a_url_that_is_not_http(url: str) -> None:
    with pytest.raises(NotSent, match="URL"):
        asyncio.run(send(HttpRequest("GET", url), 30))


def test_a_whole_url_gives_the_host_and_the_credentials() -> None:
    async def run() -> None:
        async with server.running() as node:
            url = f"http://al%40ice:pw@localhost:{node.port}?a=1"
            await send(HttpRequest("GET", url), 30)
            await by_client(replace(node, port=1), planc.http("GET", url), None)

    server = Server([response(b"")])
    asyncio.run(run())
    assert len(server.requests) == 4
    for _, target, headers, _ in server.requests:
        assert (target, dict(headers)["authorization"]) == ("/?a=1", "Basic YWxAaWNlOnB3")
        assert dict(headers)["host"].startswith("localhost:")


@pytest.mark.parametrize(("method", "status"), [("GET", 101), ("CONNECT", 200)])
def test_a_response_that_switches_the_protocol_ends_with_its_head(method: str, status: int) -> None:
    server = Server([b"HTTP/1.1 %d -\r\nUpgrade: x\r\n\r\nframes" % status])

    async def run() -> dict[str, Any]:
        async with server.running() as node:
            return await send(HttpRequest(method, url_of(node), {"Upgrade": "x"}), 30)

    assert asyncio.run(run())["status"] == status

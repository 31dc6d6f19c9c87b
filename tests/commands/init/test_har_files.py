"""HAR files become recordings. Those in `recordings` were saved by the tools that they name."""

import base64
import gzip
import json
import tracemalloc
import zipfile
from collections.abc import Callable
from email import message_from_bytes
from pathlib import Path
from typing import Any

import pytest
from tests.commands.init.shop_session import REQUESTS

from planc.errors import UsageError
from planc.init.recording import har_archive, traffic_filter
from planc.init.recording.bodies import MAX_BODY
from planc.init.recording.exchanges import EntryPoint, Recording, header
from planc.init.recording.har_file import read_har
from planc_formats.compose.loader import load_stack

SAVED = Path(__file__).parent / "recordings"
SHOP = 'services: {shop: {image: x, ports: ["8080:8000"]}}'
SPLIT = """
services:
  admin: {image: minio, ports: ["9001:9001"]}
  front: {image: x, ports: ["3000:80"]}
  orders: {image: y, ports: ["8080:8000"], depends_on: [db]}
  db: {image: postgres, ports: ["5432:5432"]}
"""
URL = "http://localhost:8080/orders"
JSON = {"content-type": "application/json"}
Entry = dict[str, Any]


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def read(*paths: Path, compose: str = SHOP) -> Recording:
    Path("compose.yaml").write_text(compose)
    return read_har(paths, load_stack(str(Path.cwd()), ["compose.yaml"]))


def entry(
    url: str = URL,
    method: str = "GET",
    status: int = 200,
    sent: dict[str, str] | None = None,
    received: dict[str, str] = JSON,
    content: Entry | None = None,
    posted: Entry | None = None,
    **more: object,
) -> Entry:
    def pairs(headers: dict[str, str]) -> list[dict[str, str]]:
        return [{"name": name, "value": value} for name, value in headers.items()]

    request = {"method": method, "url": url, "headers": pairs(sent or {}), "postData": posted}
    response = {"status": status, "headers": pairs(received), "content": content or {"text": "{}"}}
    return {"request": request, "response": response, **more}


def page(url: str) -> Entry:
    return entry(url, received={"content-type": "text/html"})


def write(url: str) -> Entry:
    return entry(url, "POST", sent=JSON, posted={"text": "{}"})


def saved(*entries: object, name: str = "s.har") -> Path:
    Path(name).write_text(json.dumps({"log": {"entries": entries}}))
    return Path(name)


def requests(recording: Recording) -> list[tuple[str, str, int]]:
    return [(e.request.method, e.request.target, e.answer.status) for e in recording.exchanges]


@pytest.mark.parametrize(
    "name",
    ["chrome.har.gz", "firefox.har.gz", "mitmproxy.har.gz", "playwright.har.gz", "playwright.zip"],
)
def test_each_tool_gives_the_same_session(name: str) -> None:
    recording = read(SAVED / name)
    assert requests(recording) == REQUESTS
    assert {each.entry_point for each in recording.exchanges} == {
        EntryPoint("shop", 8000, "localhost:8080")
    }
    _, login, _, order, _, cached, note, _ = recording.exchanges
    assert login.request.body == b"csrf=c5rf-70ken&user=tester&password=made+up%261"
    cookies = [value for key, value in login.answer.headers if key == "set-cookie"]
    assert cookies == ["session=5e55i0n; HttpOnly", "theme=dark"]
    assert order.request.body.decode() == '{"item":"thé"}'
    assert header(order.request.headers, "cookie") == "session=5e55i0n; theme=dark"
    assert header(order.request.headers, "origin") == "http://localhost:8080"
    assert order.answer.text == '{"id": 41, "bytes": 15}'
    assert not header(order.answer.headers, "content-encoding")
    assert cached.answer.text == '{"item": "thé"}'
    assert not header(cached.request.headers, "if-none-match")
    assert b'name="note"\r\n\r\nno sugar\r\n' in note.request.body


def test_what_a_tool_has_stripped_is_named() -> None:
    assert "Chrome removes" in read(SAVED / "chrome-sanitized.har.gz").notes[-1]
    assert "Chrome removes" not in str(read(SAVED / "chrome.har.gz").notes)
    omitted = read(SAVED / "playwright-omitted.har.gz")
    assert omitted.exchanges[0].answer.text is None
    assert omitted.exchanges[1].request.body.startswith(b"csrf=")
    assert "writes whose body is missing" in omitted.notes[0]
    assert "lacks the body of 4 of 6 responses" in omitted.notes[1]


def test_attachments_are_read_and_no_other_file() -> None:
    zipfile.ZipFile(SAVED / "playwright.zip").extractall("unpacked")
    unpacked = read(next(Path("unpacked").glob("*.har")))
    assert unpacked.exchanges == read(SAVED / "playwright.zip").exchanges
    (only,) = read(saved(entry(content={"_file": "compose.yaml"}))).exchanges
    assert only.answer.text is None


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-be"])
def test_an_editor_may_have_saved_the_file(encoding: str) -> None:
    document = json.loads(gzip.decompress((SAVED / "playwright.har.gz").read_bytes()))
    document["log"]["entries"].reverse()
    text = json.dumps(document, indent=1, ensure_ascii=False).replace("\n", "\r\n")
    Path("s.har").write_bytes(text.encode(encoding))
    assert read(Path("s.har")).exchanges == read(SAVED / "playwright.har.gz").exchanges


def test_a_file_in_a_code_page_is_refused() -> None:
    text = json.dumps({"log": {"entries": [entry(content={"text": "é"})]}}, ensure_ascii=False)
    Path("s.har").write_bytes(text.encode("cp1252"))
    with pytest.raises(UsageError, match=r"`s\.har` .* not UTF-8 text"):
        read(Path("s.har"))


def encoded(data: bytes) -> Entry:
    return {"text": base64.b64encode(data).decode(), "encoding": "base64"}


@pytest.mark.parametrize(
    ("content", "headers", "text"),
    [
        (encoded("é".encode()), {}, "é"),
        (encoded(b"\xe9"), {"content-type": "text/html; charset=ISO-8859-1"}, "é"),
        (encoded(gzip.compress(b"a") + gzip.compress(b"b")), {"content-encoding": "gzip"}, "ab"),
        (encoded(b"plain"), {"content-encoding": "br"}, "plain"),
        (encoded(b"\x1b\x03\x00\xf8\xa5"), {"content-encoding": "br"}, None),
        (encoded(gzip.compress(bytes(MAX_BODY + 1))), {"content-encoding": "gzip"}, None),
        ({"text": gzip.compress(b"a").decode("latin-1")}, {"content-encoding": "gzip"}, "a"),
        ({"text": "a", "encoding": "base64"}, {}, None),
        ({"size": 12}, JSON, None),
        ({"size": 12, "text": ""}, JSON, None),
        ({"size": 0}, {"content-length": "0", **JSON}, ""),
    ],
)
def test_a_response_body_is_decoded_or_missing(
    content: Entry, headers: dict[str, str], text: str | None
) -> None:
    assert read(saved(entry(content=content, received=headers))).exchanges[0].answer.text == text


def test_fields_without_text_become_a_body() -> None:
    fields = [{"name": "a b", "value": "é&"}, {"name": "f", "fileName": "x.txt", "value": "hi"}]
    kinds = ("application/x-www-form-urlencoded", "multipart/form-data")
    entries = (entry(method="POST", posted={"mimeType": e, "params": fields}) for e in kinds)
    form, multipart = (each.request for each in read(saved(*entries)).exchanges)
    assert form.body == b"a+b=%C3%A9%26&f=hi"
    head = f"Content-Type: {header(multipart.headers, 'content-type')}\r\n\r\n".encode()
    _, *parts = message_from_bytes(head + multipart.body).walk()
    found = [(each.get_filename(), each.get_payload(decode=True)) for each in parts]
    assert found == [(None, "é&".encode()), ("x.txt", b"hi")]


def test_an_upload_without_its_file_is_named() -> None:
    text = '--b\r\nContent-Disposition: form-data; name="f"; filename="a"\r\n\r\n\r\n--b--\r\n'
    for size, count in [(len(text), 0), (len(text) + 5, 1)]:
        upload = entry(method="POST", sent={"Content-Length": str(size)}, posted={"text": text})
        assert str(read(saved(upload)).notes).count("lacks the uploaded files") == count


def test_headers_of_http2_and_joined_headers_are_normalized() -> None:
    given = entry(f"{URL}/é ?q=%20#part", sent={":path": "/", "cookie": "a=1", "Cookie": "b=2"})
    given["response"]["headers"] = [{"name": "Set-Cookie", "value": "a=1\nb=2"}]
    (only,) = read(saved(given)).exchanges
    assert only.request.target == "/orders/%C3%A9%20?q=%20"
    assert only.request.headers == (("host", "localhost:8080"), ("cookie", "a=1; b=2"))
    assert only.answer.headers == (("set-cookie", "a=1"), ("set-cookie", "b=2"))


def test_only_requests_that_are_worth_a_replay_remain() -> None:
    upgraded = {"Non-Authoritative-Reason": "HSTS"}
    from_worker = write(URL)
    from_worker["response"]["_fetchedViaServiceWorker"] = True
    recording = read(
        saved(
            *map(entry, ("data:text/plain,a", "blob:http://localhost:8080/1", "about:blank")),
            entry("ws://localhost:8080/socket", status=0),
            entry(method="OPTIONS", status=204),
            entry(f"{URL}/app.js", status=304, received={}),
            entry(f"{URL}/app.js.map"),
            entry(status=-1),
            entry(method="POST", status=307, received=upgraded),
            write("http://localhost:8080/socket.io/?EIO=4&transport=polling"),
            write("https://user:hunter2@telemetry.example.net/collect?key=hunter2"),
            from_worker,
            write(URL),
            entry(f"{URL}/photo.png"),
            entry(method="DELETE", status=-1),
        )
    )
    kept = [("POST", "/orders", 200), ("GET", "/orders/photo.png", 200), ("DELETE", "/orders", 0)]
    assert requests(recording) == kept
    assert recording.notes == [
        "left out of s.har: assets (2), CORS preflights (1), streams and WebSockets (2), "
        "reads without a response (1)",
        "s.har has no response to 1 of its writes",
        "left out of s.har: the requests to other hosts (telemetry.example.net)",
    ]


FRONT, ORDERS = (
    EntryPoint("front", 80, "localhost:3000"),
    EntryPoint("orders", 8000, "localhost:8080"),
)
APP, API = "https://app.example.co.uk/", "https://api.example.co.uk/"


@pytest.mark.parametrize(
    ("entries", "entry_points"),
    [
        ([page("http://localhost:3000/"), write(URL), write(API)], [FRONT, ORDERS]),
        ([write("http://[::1]:8080/")], [EntryPoint("orders", 8000, "[::1]:8080")]),
        ([page("http://localhost:3000/"), write(API)], [FRONT]),
        ([page(APP), write(APP), *[write("https://other.co.uk/")] * 2], [FRONT, FRONT]),
        ([page(APP), write(API)], [ORDERS]),
        ([page(APP), write("https://shop.example.net/")], [ORDERS]),
        ([page("https://front.example.org/"), write("https://example.org:8080/")], [FRONT, ORDERS]),
        ([page(APP), entry("https://example.net/", "POST", _resourceType="ping")], [FRONT]),
        ([entry(URL), write("http://localhost:5173/")], [ORDERS, ORDERS]),
    ],
)
def test_origins_get_entry_points(entries: list[Entry], entry_points: list[EntryPoint]) -> None:
    assert [
        each.entry_point for each in read(saved(*entries), compose=SPLIT).exchanges
    ] == entry_points


def test_the_recorded_host_is_in_no_header_that_a_server_checks() -> None:
    sent = {"Host": "app.example.co.uk", "Origin": APP[:-1], "Referer": f"{APP}new?a=1"}
    (only,) = read(saved(entry(APP, "POST", sent=sent))).exchanges
    assert dict(only.request.headers) == {
        "host": "localhost:8080",
        "origin": "http://localhost:8080",
        "referer": "http://localhost:8080/new?a=1",
    }


def test_the_routes_of_a_proxy_that_is_left_out_are_followed() -> None:
    compose = """
services:
  proxy: {image: traefik, volumes: ["/var/run/docker.sock:/var/run/docker.sock"], ports: ["80:80"]}
  api:
    image: x
    labels:
      traefik.http.routers.api.rule: Host(`shop.localhost`) && PathPrefix(`/api`)
      traefik.http.routers.api.middlewares: strip
      traefik.http.middlewares.strip.stripprefix.prefixes: /api
      traefik.http.services.api.loadbalancer.server.port: 8000
"""
    (only,) = read(saved(write("http://shop.localhost/api/orders")), compose=compose).exchanges
    assert (only.entry_point, only.request.target) == (
        EntryPoint("api", 8000, "shop.localhost"),
        "/orders",
    )


def test_several_files_are_ordered_by_time() -> None:
    late = saved(entry(f"{URL}/2", startedDateTime="2026-01-01T10:00:00Z"), name="a.har")
    early = saved(entry(f"{URL}/1", startedDateTime="2026-01-01T11:00:00.1+02:00"), name="b.har")
    assert [each[1] for each in requests(read(late, early, late))] == ["/orders/1", "/orders/2"]


def test_requests_past_the_limit_are_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(traffic_filter, "MAX_EXCHANGES", 2)
    recording = read(saved(*[entry()] * 5))
    assert len(recording.exchanges) == 2
    assert recording.notes[0].endswith("MB (3)")


def zipped(name: str, data: bytes) -> None:
    with zipfile.ZipFile("s.har", "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr(name, data)


def holding(data: bytes) -> Callable[[], object]:
    return lambda: Path("s.har").write_bytes(data)


@pytest.mark.parametrize(
    ("prepare", "message"),
    [
        (lambda: None, "cannot read `s.har`"),
        (Path("s.har").mkdir, "cannot read `s.har`"),
        (holding(b""), "it is empty"),
        (holding(b'{"log": {"entries": [\n"hunter2'), "incomplete at line 2, column 1"),
        (holding(b"[" * 5000), "incomplete at line 1"),
        (holding(b'{"log": null}'), "no list `log.entries`"),
        (holding(b"PK\x03\x04hunter2"), "damaged ZIP"),
        (lambda: zipped("trace.trace", b""), "contains no HAR files"),
        (lambda: saved(entry(), "hunter2"), "entry 2 of `s.har` has no valid `request`"),
        (lambda: saved(entry("hunter2")), "has no valid `request.url`"),
        (saved, "has no request to replay"),
        (holding(b" " * 10_001), "more than the limit"),
        (holding(gzip.compress(b" " * 10_001)), "more than the limit"),
        (lambda: zipped("a.har", b" " * 10_001), "more than the limit"),
    ],
)
def test_a_bad_file_gets_a_fix(
    prepare: Callable[[], object], message: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(har_archive, "MAX_BYTES", 10_000)
    prepare()
    with pytest.raises(UsageError, match=message) as raised:
        read(Path("s.har"))
    assert raised.value.help
    assert "hunter2" not in raised.value.message


def test_no_value_of_a_wrong_type_causes_a_traceback() -> None:
    whole = entry(method="POST", posted={"params": [{"name": "a"}]}, startedDateTime="")
    places = [whole, whole["request"], whole["response"], whole["response"]["content"]]
    places += [whole["request"]["postData"], whole["response"]["headers"][0]]
    for place in places:
        for key, before in [e for e in place.items() if e[0] not in ("request", "url", "method")]:
            for place[key] in (None, 1e999, "\ud800", [None], {"": 1}):
                assert read(saved(whole)).exchanges
            place[key] = before


@pytest.mark.parametrize(("count", "size"), [(20, 200_000), (1000, 3000)])
def test_a_file_takes_at_most_four_times_its_size(count: int, size: int) -> None:
    read(saved(entry()))
    entries = [entry(content={"text": "🙂" + "x" * size})] * count
    data = json.dumps({"log": {"entries": entries}}, ensure_ascii=False).encode()
    Path("large.har").write_bytes(data)
    tracemalloc.start()
    try:
        assert len(read(Path("large.har")).exchanges) == count
        assert tracemalloc.get_traced_memory()[1] < 4 * len(data)
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize(
    ("kind", "field", "sent"),
    [
        ("application/x-www-form-urlencoded", {"value": "H%40llo"}, b"a=H%40llo"),
        ("application/x-www-form-urlencoded", {"value": "5% H@llo"}, b"a=5%25+H%40llo"),
        (
            "multipart/form-data",
            {"value": "R0lG/w==", "fileName": "a", "contentType": "image/gif"},
            b"GIF\xff",
        ),
    ],
)
def test_a_tool_may_have_encoded_the_fields(kind: str, field: Entry, sent: bytes) -> None:
    posted = {"mimeType": kind, "params": [{"name": "a", **field}]}

    assert sent in read(saved(entry(method="POST", posted=posted))).exchanges[0].request.body

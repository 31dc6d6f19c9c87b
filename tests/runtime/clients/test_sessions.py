"""Cookies and forms reach a Starlette application as they do from httpx."""

import asyncio
import json
import random
from typing import Any

import httpx
import pytest
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, RedirectResponse, Response
from starlette.routing import Route

import planc_runtime.api as planc
from planc_runtime.clients.http.cookies import MAX_COOKIES, CookieJar
from planc_runtime.clients.http.parser import join_headers
from planc_runtime.plan.expressions.expr import value_of
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope
from planc_vocabulary.form_bodies import BOUNDARY, MEDIA_TYPES
from support.web import client_spec, connected, served

PATHS = ("/", "/a", "/a/", "/a/b", "/ab", "/b/c")
ATTRIBUTES = (
    *("", "; Path=/", "; Path=/", "; path=/a", "; Path=/b; HttpOnly", "; Path=/; Secure"),
    *("; Path=/; Max-Age=0", "; Path=/; Max-Age=999"),
    "; Path=/; Expires=Thu, 01 Jan 1970 00:00:00 GMT",
    "; Expires=Fri, 31-Dec-2100 23:59:59 GMT; Path=/a",
)
PATH, LINES = planc.var("path"), planc.var("lines")
VISIT = planc.operation(
    "visit", ("path", "lines"), planc.http("POST", planc.text(PATH), json=LINES), planc.var("json")
)


async def visit(request: Request) -> Response:
    """Return the request's cookies, and set those of its body."""
    sent = request.headers.get("cookie", "")
    response = JSONResponse(sorted(filter(None, sent.split("; "))))
    response.raw_headers += [(b"set-cookie", line.encode()) for line in await request.json()]
    return response


async def parsed(request: Request) -> Response:
    async with request.form() as form:
        return JSONResponse(
            [
                [
                    name,
                    v
                    if isinstance(v, str)
                    else [v.filename, v.content_type, (await v.read()).hex()],
                ]
                for name, v in form.multi_items()
            ]
        )


APPLICATION = Starlette(
    routes=[Route("/form", parsed, methods=["POST"]), Route("/{p:path}", visit, methods=["POST"])]
)


@pytest.mark.parametrize("operation", ["visit", "in_flow"])
def test_the_jar_sends_the_cookies_that_httpx_sends(operation: str) -> None:
    """The requests of a flow take the fast path, and a plain call takes the slow one."""
    step = planc.flow_call("visit", PATH, LINES, name="seen")
    flow = planc.operation("in_flow", ("path", "lines"), planc.flow(step), planc.var("seen"))
    rng, spec = random.Random(1), client_spec("http", VISIT, flow, cookies=True)

    async def compare() -> int:
        most = 0
        async with (
            served(APPLICATION) as port,
            connected(spec, port) as ours,
            httpx.AsyncClient(trust_env=False, verify=False) as theirs,
        ):
            for turn in range(120):
                path, count = rng.choice(PATHS), rng.choice([0, 0, 1, 3])
                names = rng.sample("xyz", count)
                lines = [f"{name}={turn}{rng.choice(ATTRIBUTES)}" for name in names]
                wanted = (await theirs.post(f"http://127.0.0.1:{port}{path}", json=lines)).json()
                assert (await ours.invoke(operation, (path, lines))).value == wanted, turn
                most = max(most, len(wanted))
        return most

    assert asyncio.run(compare()) >= 3


@pytest.mark.parametrize(("cookies", "wanted"), [(False, ["own=1"]), (True, ["own=1", "x=1"])])
def test_only_a_client_with_cookies_keeps_them(cookies: bool, wanted: list[str]) -> None:
    spec = client_spec("http", VISIT, cookies=cookies, headers={"cookie": "own=1"})

    async def second_visits() -> list[Any]:
        async with served(APPLICATION) as port, connected(spec, port) as one:
            await one.invoke("visit", ("/", ["x=1"]))
            async with connected(spec, port) as other:
                return [(await each.invoke("visit", ("/", []))).value for each in (one, other)]

    assert asyncio.run(second_visits()) == [wanted, ["own=1"]]


@pytest.mark.parametrize("operation", ["visit", "in_flow"])
@pytest.mark.parametrize(
    ("host", "lines", "wanted"),
    [
        ("localhost:8080", ["s=1; Secure"], ["s=1"]),
        ("API.localhost", ["s=1; Secure"], ["s=1"]),
        ("127.0.0.1:80", ["s=1; Secure"], ["s=1"]),
        ("[::1]:80", ["s=1; Secure"], ["s=1"]),
        ("localhost.example", ["s=1; Secure"], []),
        ("localhost", ["s=1", "s=; Domain=old.example; Max-Age=0"], ["s=1"]),
        ("localhost", ["s=1; Domain=shop.example", "s=2; Domain=shop.example"], ["s=2"]),
        ("a.shop.example", ["s=1", "s=; Domain=.shop.example; Max-Age=0"], ["s=1"]),
        ("a.shop.example", ["s=1; Domain=shop.example", "s=; Max-Age=0"], ["s=1"]),
        ("a.shop.example", ["s=1", "s=2; Domain=shop.example"], ["s=1", "s=2"]),
        ("a.shop.example", ["s=1; Domain=shop.example", "s=2; Domain=old.example"], ["s=1"]),
        ("a.shop.example", ["s=1; Domain=shop.example", "s=2; Domain=.Shop.example"], ["s=2"]),
    ],
)
def test_the_host_header_names_the_site_of_the_cookies(
    operation: str, host: str, lines: list[str], wanted: list[str]
) -> None:
    step = planc.flow_call("visit", PATH, LINES, name="seen")
    flow = planc.operation("in_flow", ("path", "lines"), planc.flow(step), planc.var("seen"))
    spec = client_spec("http", VISIT, flow, cookies=True, headers={"Host": host})

    async def last_visit() -> Any:
        async with served(APPLICATION) as port, connected(spec, port) as connection:
            for each in ([], [], lines, []):
                reply = await connection.invoke(operation, ("/", each))
        return reply.value

    assert asyncio.run(last_visit()) == wanted


def setting(*lines: str) -> dict[str, str]:
    return join_headers((b"Set-Cookie", line.encode()) for line in lines)


@pytest.mark.parametrize(
    ("lines", "wanted"),
    [
        (["p=a=1, b=2"], "p=a=1, b=2"),
        (["p=a, b=2; Path=/", 'q="', "r=1"], 'p=a, b=2; q="; r=1'),
        (["s=1; Expires=Thu, 01-Jan-70 00:00:01 GMT"], ""),
        (["s=1; Expires=Wed, 31 Dec 1969 23:59:59 GMT"], ""),
        (["s=1; Expires=Mon, 01 Jan 1900 00:00:00 GMT"], ""),
        (["s=1; Expires=Sun Nov  6 08:49:37 1994"], ""),
        (["s=1; Expires=Thu Jan 01 1970 01:00:00 GMT+0100 (Central European Time)"], ""),
        (["s=1; Expires=1 January 1970 0:0:0; Expires=never"], ""),
        (["s=1; Max-Age=0; Max-Age=soon"], ""),
        ([f"s=1; Max-Age=-{'9' * 30}"], ""),
        (["s=1; Expires=Tue, 01-Jan-69 00:00:00 GMT"], "s=1"),
        (["s=1; Expires=Mon, 01 Jan 1600 00:00:00 GMT"], "s=1"),
        (["s=1; Expires=31 Feb 1999 00:00:00 GMT"], "s=1"),
        (["s=1; Expires=01 Jan 1970"], "s=1"),
    ],
)
def test_the_jar_reads_lines_and_dates_as_browsers_do(lines: list[str], wanted: str) -> None:
    async def sent() -> str:
        jar = CookieJar()
        jar.store(setting(*lines), "/")
        return jar.header("/", secure=False)

    assert asyncio.run(sent()) == wanted


@pytest.mark.parametrize("host", ["shop.example", "Shop.Example:8080", "shop.example:80"])
def test_a_redirect_to_the_own_host_header_stays_on_the_node(host: str) -> None:
    async def submit(request: Request) -> Response:
        return RedirectResponse(request.url_for("done"), 303)

    async def done(request: Request) -> Response:
        return JSONResponse([request.headers["host"], request.headers.get("content-type")])

    application = Starlette(
        routes=[Route("/form/", submit, methods=["POST"]), Route("/done", done)]
    )
    request = planc.http("POST", "/form", body="a=1", headers={"Content-Type": "text/plain"})
    post = planc.operation("post", (), request, planc.var("json"))
    spec = client_spec("http", post, headers={"Host": host})

    async def value() -> Any:
        async with served(application) as port, connected(spec, port) as connection:
            return (await connection.invoke("post", ())).value

    assert asyncio.run(value()) == [host, None]


def test_the_jar_applies_lifetimes_hosts_and_limits() -> None:
    async def check() -> None:
        loop, jar = asyncio.get_running_loop(), CookieJar()
        lines = ['q="a, b=c"', "brief=1; Max-Age=5", "d=1; Expires=Mon, 01 Jan 2001 00:00:09 GMT"]
        lines += ["secret=1; Secure", f"large={'x' * 5000}", "nameless"]
        jar.store({**setting(*lines), "date": "Mon, 01 Jan 2001 00:00:00 GMT"}, "/")
        assert jar.header("/", secure=True) == 'q="a, b=c"; brief=1; d=1; secret=1'
        assert jar.header("/", secure=True, host="other.test") == ""
        later = loop.time() + 7
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(loop, "time", lambda: later)
            request = jar.inserted(b"GET / HTTP/1.1\r\n\r\n", secure=False)
        assert request == b'GET / HTTP/1.1\r\nCookie: q="a, b=c"; d=1\r\n\r\n'
        jar.store(setting("s=1; Domain=.shop.test", "t=1; Domain=x.test"), "/", "a.shop.test")
        assert jar.header("/", secure=False, host="b.shop.test") == "s=1"
        assert jar.header("/", secure=False, host="x.test") == ""
        jar.store(setting(*(f"c{n}=1" for n in range(500))), "/")
        assert len(jar) == MAX_COOKIES

    asyncio.run(check())


def test_forms_are_parsed_like_those_of_httpx() -> None:
    fields = {"plain": "a b&c=d+é%\r\n--x", 'odd "name"': ["1", "2"], "empty": ""}
    content = bytes(range(256))
    file = {"filename": 'a "b".bin', "type": "image/png"}
    file["content"] = content.decode(errors="surrogateescape")
    bodies = {
        "form": planc.form_body({**fields, "absent": None}),
        "multipart": planc.multipart_body({**fields, "file": file}),
    }
    operations = [
        planc.operation(
            kind,
            (),
            planc.http("POST", "/form", headers={"Content-Type": MEDIA_TYPES[kind]}, body=body),
            planc.var("json"),
        )
        for kind, body in bodies.items()
    ]

    async def compare() -> None:
        spec, files = (
            client_spec("http", *operations),
            {"file": ('a "b".bin', content, "image/png")},
        )
        async with (
            served(APPLICATION) as port,
            connected(spec, port) as ours,
            httpx.AsyncClient(trust_env=False, verify=False) as theirs,
        ):
            for kind, given in (("form", None), ("multipart", files)):
                url = f"http://127.0.0.1:{port}/form"
                wanted = (await theirs.post(url, data=fields, files=given)).json()
                assert (await ours.invoke(kind, ())).value == wanted
        assert content.hex() in json.dumps(wanted)

    asyncio.run(compare())


@pytest.mark.parametrize("part", [f"x{BOUNDARY}", {"content": "", "type": "a\r\nX-Other: b"}])
def test_a_value_cannot_add_parts_or_headers(part: Any) -> None:
    with pytest.raises(Missing):
        value_of(planc.multipart_body({"a": part}), Scope())

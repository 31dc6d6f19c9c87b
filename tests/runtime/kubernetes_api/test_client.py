"""Tests of the Kubernetes API client against a scripted server."""

import asyncio
import json
from contextlib import aclosing
from typing import Any

import pytest
from aiohttp import web

from planc_runtime.kubernetes_api import client as client_module
from planc_runtime.kubernetes_api import errors
from planc_runtime.kubernetes_api.resources import CONFIG_MAPS, PODS
from support.fake_kubernetes import Handler, as_usual, refusal, status, with_server


def stream(*events: tuple[str, Any], cut: asyncio.Event | None = None, then: Any = None) -> Handler:
    """Return a watch response whose events are split across chunks, until `cut` is set."""

    async def respond(request: web.Request) -> web.StreamResponse:
        response = web.StreamResponse()
        await response.prepare(request)
        text = "".join(json.dumps({"type": kind, "object": body}) + "\n" for kind, body in events)
        for start in range(0, len(text), 7):
            await response.write(text[start : start + 7].encode())
        if then:
            then()
        if cut:
            await response.write(b'{"type": "ADD')
            await cut.wait()
            request.transport.abort()
        return response

    return respond


def at(version: str, body: Any = None) -> Any:
    return {"metadata": {**(body or {}).get("metadata", {}), "resourceVersion": version}}


async def take(client: Any, count: int, on_event: Any = lambda _: None) -> list[str]:
    seen: list[str] = []
    async with aclosing(client.watch(PODS)) as events:
        async for event in events:
            seen.append(f"{event.type} {event.object.get('metadata', {}).get('name', '')}".strip())
            on_event(len(seen))
            if len(seen) == count:
                break
    return seen


async def disconnect(request: web.Request) -> web.StreamResponse:
    request.transport.abort()
    return web.Response()


@pytest.mark.parametrize("expires", [False, True])
@with_server
async def test_a_list_has_every_object_once(server, client, monkeypatch, expires):
    monkeypatch.setattr(client_module, "PAGE_SIZE", 2)
    for name in "abcde":
        server.put(PODS, name)
    server.script = [as_usual, refusal(410, reason="Expired")] if expires else []
    assert [each["metadata"]["name"] for each in await client.list(PODS)] == list("abcde")
    assert len(server.requests) == 3


@with_server
async def test_a_watch_resumes_from_its_last_event_or_bookmark(server, client):
    cut = asyncio.Event()
    pod = server.put(PODS, "a")
    server.script = [
        as_usual,
        stream(("MODIFIED", at("70", pod)), ("BOOKMARK", at("80"))),
        stream(("MODIFIED", at("90", pod)), cut=cut),
        stream(("DELETED", at("95", pod))),
    ]
    seen = await take(client, 5, lambda number: number == 4 and cut.set())
    assert seen == ["ADDED a", "SYNCED", "MODIFIED a", "MODIFIED a", "DELETED a"]
    assert [query.get("resourceVersion") for *_, query in server.requests] == [
        None,
        "2",
        "80",
        "90",
    ]


@pytest.mark.parametrize("as_event", [True, False])
@with_server
async def test_an_expired_watch_reports_the_changes_that_it_missed(server, client, as_event):
    changed, _, _ = (server.put(PODS, name) for name in ("changed", "replaced", "same"))

    async def expire(request):
        server.put(PODS, "changed", metadata={"uid": changed["metadata"]["uid"]})
        server.put(PODS, "replaced")
        return await (stream(("ERROR", status(410))) if as_event else refusal(410))(request)

    server.script = [as_usual, expire]
    seen = await take(client, 8)
    assert seen[4:] == ["DELETED replaced", "MODIFIED changed", "ADDED replaced", "SYNCED"]


@with_server
async def test_a_refused_watch_raises(server, client):
    server.script = [as_usual, refusal(403, 'User "u" cannot watch resource "pods"')]
    with pytest.raises(errors.MissingPermission, match="`watch pods` in namespace tests"):
        await take(client, 2)


@with_server
async def test_an_update_starts_again_after_a_conflict(server, client):
    server.put(CONFIG_MAPS, "c", data={})
    await asyncio.gather(
        *(client.update(CONFIG_MAPS, "c", lambda b, k=k: b["data"].update({k: ""})) for k in "xyz")
    )
    assert sorted((await client.get(CONFIG_MAPS, "c"))["data"]) == list("xyz")
    assert len(server.writes) > 3


@with_server
async def test_a_throttled_write_waits_as_long_as_the_server_asks(server, client, monkeypatch):
    waits, sleep = [], asyncio.sleep
    monkeypatch.setattr(asyncio, "sleep", lambda seconds: waits.append(seconds) or sleep(0))

    async def throttled(_):
        return web.Response(status=429, text="Too many requests", headers={"Retry-After": "7"})

    server.script = [throttled]
    await client.create(PODS, {"metadata": {"name": "a"}})
    assert 7 in waits
    assert server.names(PODS) == ["a"]


@with_server
async def test_a_disruption_budget_is_not_throttling(server, client):
    server.script = [refusal(429, details={"causes": [{"reason": "DisruptionBudget"}]})]
    with pytest.raises(errors.DisruptionBudgetExceeded):
        await client.create(PODS / "eviction", {}, name="a")
    assert len(server.requests) == 1


@pytest.mark.parametrize("failure", [disconnect, refusal(503)])
@with_server
async def test_only_a_read_is_repeated_when_its_outcome_is_unknown(server, client, failure):
    server.script = [failure]
    with pytest.raises(errors.ApiError):
        await client.create(PODS, {"metadata": {"name": "a"}})
    assert len(server.writes) == 1
    server.script = [failure, failure]
    assert await client.list(PODS) == []


@with_server
async def test_a_replacement_is_not_deleted(server, client):
    old = server.put(PODS, "a")["metadata"]["uid"]
    new = server.put(PODS, "a")["metadata"]["uid"]
    assert not await client.delete(PODS, "a", uid=old)
    assert await client.delete(PODS, "a", uid=new)
    assert not await client.delete(PODS, "a", uid=new)


def command(*frames: bytes, protocol: str = "v5.channel.k8s.io") -> Handler:
    """Return an exec that echoes its input until that is closed, and then sends the frames."""

    async def respond(request: web.Request) -> web.StreamResponse:
        socket = web.WebSocketResponse(protocols=[protocol])
        await socket.prepare(request)
        await socket.send_bytes(b"\1")
        async for message in socket:
            if message.data == b"\xff\0":
                for frame in frames:
                    await socket.send_bytes(frame)
                break
            await socket.send_bytes(b"\1" + message.data.removeprefix(b"\0"))
        await socket.close()
        return socket

    return respond


@with_server
async def test_exec_separates_the_channels_and_reads_the_exit_code(server, client):
    ending = json.dumps(status(0, details={"causes": [{"reason": "ExitCode", "message": "3"}]}))
    server.script = [command(b"\2oops", b"\3" + ending[:9].encode(), b"\3" + ending[9:].encode())]
    data = bytes(range(256)) * 400
    result = await client.run("a", "c", ["cat"], input=data)
    assert (result.exit_code, result.stdout, result.stderr) == (3, data, b"oops")


@with_server
async def test_an_exec_without_a_status_is_not_a_success(server, client):
    server.script = [command(), command(protocol="v4.channel.k8s.io")]
    with pytest.raises(errors.Unreachable):
        await client.run("a", "c", ["cat"], input=b"")
    with pytest.raises(errors.ApiError, match="cannot close the input"):
        await client.run("a", "c", ["cat"], input=b"")

"""A reply that never ends, and a pattern that never ends, as a plan sees them."""

import json

import pytest

from .conftest import Project

PROGRAM = """
import asyncio, zlib

async def main(node):
    async def serve(reader, writer):
        request, piece = await reader.readline(), b"y" * 20_000
        if b"/events" in request:
            writer.write(b"HTTP/1.1 200 OK\\r\\nContent-Type: text/event-stream\\r\\n")
            writer.write(b"Content-Encoding: deflate\\r\\n\\r\\n" + zlib.compress(piece * 50))
            await reader.read()
        elif request:
            writer.write(b"$90000000\\r\\n" if b"*" in request else b"HTTP/1.1 200 OK\\r\\n\\r\\n")
            while not writer.is_closing():
                writer.write(piece)
                await asyncio.sleep(0.001)

    print("a" * 80 + "!")
    await (await asyncio.start_server(serve, node.ip, node.ports["http"])).serve_forever()
"""
SERVICE = 'service app { python "endless:main"; ports http 7000 }\n'
OPERATIONS = {
    "http": 'GET "/"',
    "redis": 'command ["GET", "a"]',
    "tcp": 'line "a"',
    "sse": 'GET "/events"',
}


@pytest.fixture(autouse=True)
def endless(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    (project.root / "plans" / "endless.py").write_text(PROGRAM)
    for module in ("tcp.connection", "tcp.lines", "streaming.sse"):
        monkeypatch.setattr(f"planc_runtime.clients.{module}.MAX_REPLY", 100_000)


@pytest.mark.parametrize("over", OPERATIONS)
def test_a_request_with_an_endless_reply_has_an_unknown_effect(project: Project, over: str) -> None:
    request = OPERATIONS[over] + (' until reply == ""' if over == "tcp" else "")
    client = f"client c over {over} on port http {{ fail on connection lost; ask() {request} }}"
    project.run(SERVICE + client, "stress off; run c for 1s at 3/s")
    [history] = project.root.glob("reports/**/scenarios/*/history.jsonl")
    rows = map(json.loads, history.read_text().splitlines())
    assert {(each["outcome"], each["error"]) for each in rows} == {
        ("unknown", "the reply is larger than 256MiB, which is planc's limit")
    }


@pytest.mark.parametrize(
    "check",
    [
        'expect not (log(n1) matches "(a|a?a|aa)+$")',
        'expect no log line of n1 matches "^(a|a?a|aa)+$"',
    ],
)
def test_a_pattern_that_backtracks_ends_its_scenario(project: Project, check: str) -> None:
    summary = project.run(SERVICE, f"timeout 200ms; {check}")
    assert summary.verdict == "error", summary.because
    assert "was stopped after" in summary.because

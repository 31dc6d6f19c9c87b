"""The simulator's log of messages between nodes."""

import asyncio
from itertools import pairwise
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from planc_runtime.backends.sim.networking import message_log
from planc_runtime.interfaces.fault_rules import LinkRule
from planc_runtime.interfaces.message_summary import summarize_message
from planc_runtime.report.jsonl_reader import read_records
from support.running import ran


@pytest.mark.parametrize(
    ("beginning", "summary"),
    [
        (b'POST /append HTTP/1.1\r\nhost: n2\r\n\r\n{"term": 3}', 'POST /append {"term": 3}'),
        (b"HTTP/1.1 204 No Content\r\n\r\n", "204 No Content"),
        (b'\x00\x00\x00\x0e{"vote": true}', '{"vote": true}'),
        (b"ping n1\nping n2\n", "ping n1"),
        (b"\x16\x03\x01\x02\x00\x01\x00", "TLS"),
        (b"\x00\x01\x02", ""),
        (b"x" * 200, "x" * 79 + "…"),
    ],
)
def test_a_message_is_summarized(beginning: bytes, summary: str) -> None:
    assert summarize_message(beginning) == summary


SPEAKER = """
    import asyncio

    async def main(node):
        loop = asyncio.get_running_loop()
        out, _ = await loop.create_datagram_endpoint(
            asyncio.DatagramProtocol, remote_addr=("n2", 9000)
        )
        reader, writer = await asyncio.open_connection("n2", 7000)
        for word in ("one", "two", "three"):
            writer.write(b"tcp ")
            writer.write(word.encode() + b"\\n")
            out.sendto(b"udp " + word.encode())
            await asyncio.sleep(1)
        await asyncio.Future()
"""


def test_a_stalled_message_is_logged_as_lost_and_retransmitted(stage: Any) -> None:
    async def scenario() -> list[dict[str, Any]]:
        await stage.start("n2")
        await stage.start("n1", SPEAKER)
        await asyncio.sleep(0.5)
        handle = await stage.world.impair(frozenset({("n1", "n2")}), LinkRule(cut=True))
        await asyncio.sleep(1)
        await handle.heal()
        await asyncio.sleep(5)
        return [dict(row) for row in stage.world.messages() if row["from"] == "n1"]

    rows = stage.run(scenario)
    assert [(row["text"], row["arrived"] is None) for row in rows] == [
        ("tcp one", False),
        ("udp one", False),
        ("tcp two", True),
        ("udp two", True),
        ("tcp two", False),
        ("tcp three", False),
        ("udp three", False),
    ]
    assert all(row["to"] == "n2" for row in rows)


def test_only_traffic_between_nodes_is_logged(stage: Any) -> None:
    async def scenario() -> list[Any]:
        await stage.start("n1")
        await stage.ask("n1", "hello")
        return list(stage.world.messages())

    assert stage.run(scenario) == []


def test_failed_connection_attempts_are_logged(stage: Any) -> None:
    source = """
        import asyncio

        async def main(node):
            for _ in range(2):
                try:
                    await asyncio.wait_for(asyncio.open_connection("n2", 7001), 0.5)
                except OSError:
                    await asyncio.sleep(1)
            await asyncio.Future()
    """

    async def scenario() -> list[tuple[str, str, bool]]:
        await stage.start("n2")
        await stage.start("n1", source)
        await stage.world.impair(frozenset({("n1", "n2")}), LinkRule(cut=True))
        await asyncio.sleep(3)
        rows = stage.world.messages()
        return [(row["from"], row["text"], row["arrived"] is None) for row in rows]

    assert stage.run(scenario) == [
        ("n2", "port 7001 refuses", False),
        ("n1", "connect to port 7001", True),
    ]


def rows_of_long_run(failed_at: float) -> list[dict[str, Any]]:
    """Log one message a second for three times the limit, and check that each gap is counted."""
    log, link = message_log.MessageLog(), SimpleNamespace(source="n1", target="n2")
    for second in range(3 * message_log.MAX_MESSAGES + 7):
        log.note(link, second, second + 0.5, b"ping")
    rows = list(log.rows([[failed_at], [log.total]]))
    assert len(rows) <= message_log.MAX_MESSAGES
    times = [-1, *(row["t"] for row in rows)]
    assert [row.get("omitted", 0) for row in rows] == [b - a - 1 for a, b in pairwise(times)]
    assert times[-1] == log.total - 1
    return rows


def test_the_messages_around_an_early_failure_are_kept() -> None:
    assert set(range(3000, 5000)) <= {row["t"] for row in rows_of_long_run(4000)}


def test_a_log_that_is_full_keeps_its_start_and_its_end(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(message_log, "MAX_HELD_BYTES", 1)
    times = {row["t"] for row in rows_of_long_run(100)}
    assert (100 in times, 4000 in times) == (True, False)


CHATTER = """import asyncio

async def main(node):
    await asyncio.start_server(lambda *_: None, node.ip, node.ports["http"])
    other = next(each for each in node.peers if each.name != node.name)
    out, _ = await asyncio.get_running_loop().create_datagram_endpoint(
        asyncio.DatagramProtocol, remote_addr=(other.ip, 9000)
    )
    while True:
        out.sendto(b"ping")
        await asyncio.sleep(0.02)
"""
FAILS_EARLY = """plan "Chatter"
service peer {
  python "chatter:main"
  ports  http 8000
  ready  tcp on http
}
cluster peers { nodes 2 of peer }
scenario "fails early" {
  wait 10s
  expect not n1.running
  wait 40s
}
"""


def test_a_run_stores_the_messages_around_its_failure(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(message_log, "MAX_MESSAGES", 2000)
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/chatter.py").write_text(CHATTER)
    (tmp_path / "planc.yaml").write_text("backend: sim\n")
    monkeypatch.chdir(tmp_path)

    ran(tmp_path, FAILS_EARLY)

    rows = list(read_records(next(tmp_path.rglob("messages.jsonl")), "t"))
    assert {9, 10, 11} <= {int(row["t"]) for row in rows}
    assert any("omitted" in row for row in rows)

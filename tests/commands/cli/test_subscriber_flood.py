"""A flood to subscribers ends at the budget of the run, with the line that sends it."""

from pathlib import Path
from typing import Any

import pytest

SERVER = r"""import asyncio

async def answer(reader, writer):
    if (await reader.readuntil(b"\r\n\r\n")).startswith(b"POST"):
        return writer.close()
    writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n")
    while True:
        writer.write(b"data: 7\n\n" * 10)
        await asyncio.sleep(1e-5)

async def main(node):
    server = await asyncio.start_server(answer, node.address, node.ports["http"])
    await server.serve_forever()
"""
PLAN = """plan "Flood"

service feeder {
  python "feeder:main"
  ports  http 8000
}

cluster web {
  nodes 1 of feeder
}

client rooms over http on port http {
  publish(room, message) POST "/{room}" json { text: message }
}

client events over sse on port http {
  feed(room) GET "/{room}" returns json
}

workload chat on web {
  client      rooms
  clients     1
  rate        1/s
  keys        1 uniform
  subscribers 1 of events.feed
}

scenario "flood" {
  run chat for 1s
  expect history of chat is exactly-once
}
"""


@pytest.mark.process
def test_a_flood_is_a_message_storm(
    tmp_path: Path, planc: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans" / "feeder.py").write_text(SERVER)
    (tmp_path / "plans" / "flood.plan").write_text(PLAN)
    (tmp_path / "planc.yaml").write_text("budget:\n  events: 40000\n")
    monkeypatch.chdir(tmp_path)
    done = planc("run")
    text = " ".join(done.out.split())
    assert done.status == 1, done.err
    assert "message storm: subscribers received 2," in text
    assert "feeder.py:9 await asyncio.sleep(1e-5)" in text

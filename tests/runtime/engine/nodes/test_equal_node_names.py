"""Two clusters whose nodes have the same names are never confused."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.history.history import History
from planc_runtime.results.summary import ScenarioSummary
from support.running import ran

STORE = """import asyncio, json

async def main(node):
    values, mode = {}, node.params["mode"]
    print("started in mode", mode, flush=True)

    async def serve(reader, writer):
        while True:
            try:
                head = (await reader.readuntil(b"\\r\\n\\r\\n")).decode().split("\\r\\n")
            except (OSError, asyncio.IncompleteReadError):
                return writer.close()
            method, path, _ = head[0].split()
            length = [int(x[15:]) for x in head if x.lower().startswith("content-length:")]
            if method == "PUT":
                values[path] = json.loads(await reader.readexactly(length[0]))["value"]
            if path == "/exit":
                raise SystemExit(3)
            await asyncio.sleep(0.002)
            status = 500 if mode == "broken" and path != "/health" else 200
            body = json.dumps({"value": values.get(path), "mode": mode}).encode()
            head = b"HTTP/1.1 %d X\\r\\ncontent-length: %d\\r\\n\\r\\n" % (status, len(body))
            writer.write(head + body)

    await asyncio.start_server(serve, node.address, 8000)
    await asyncio.Future()
"""
HEAD = """plan "Two stores"

service store {
  python "store:main"
  ports  http 8000
  param  mode = "healthy"
  ready  GET "/health" on http within 10s
  status GET "/health" on http
}

client kv over http on port http {
  read(k)     GET "/values/{k}" returns json.value
  write(k, v) PUT "/values/{k}" json { value: v }
  mode()      GET "/mode" returns json.mode
  visit(k)    flow {
    call read(k)
  }
}

cluster orders {
  nodes 1 of store
}

cluster users {
  nodes 1 of store
}

workload buying on orders {
  client  kv
  clients 2
  rate    20/s
  mix     read 50%, write 50%
}

workload browsing on users {
  client  kv
  clients 2
  rate    20/s
  mix     read 50%, write 50%
}

workload visiting on users {
  client kv
  rate   20/s
  mix    visit 100%
}
"""
Run = Callable[..., ScenarioSummary]


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Run:
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/store.py").write_text(STORE)
    (tmp_path / "planc.yaml").touch()
    monkeypatch.chdir(tmp_path)

    def run(body: str, head: str = HEAD) -> ScenarioSummary:
        return ran(tmp_path, f'{head}\nscenario "it" {{\n{body}\n}}\n')[0]

    return run


def stored(name: str) -> Path:
    return next(Path("reports").glob(f"**/scenarios/*/{name}"))


def rows(name: str) -> list[dict[str, Any]]:
    return [json.loads(line) for line in stored(name).read_text().splitlines()]


def test_every_operation_has_its_cluster(run: Run) -> None:
    run("""
  run buying, visiting for 1s
  call kv.write("buying-0", 7) on users.n1
  expect no acknowledged write is lost""")

    history = History.read_jsonl(stored("history.jsonl"))

    assert {(o.workload, o.f, o.display_node) for o in history} == {
        ("buying", "read", "orders.n1"),
        ("buying", "write", "orders.n1"),
        ("visiting", "visit", "users.n1"),
        ("visiting", "read", "users.n1"),
        ("", "write", "users.n1"),
        ("", "final_read", "orders.n1"),
        ("", "final_read", "users.n1"),
    }


def test_the_history_of_one_cluster_does_not_name_it(run: Run) -> None:
    run("  run buying for 1s\n  expect history is linearizable")

    assert {(row["node"], row.get("cluster")) for row in rows("history.jsonl")} == {("n1", None)}


def test_a_cluster_that_the_scenario_declares_counts_from_the_start(run: Run) -> None:
    run("""
  run buying for 1s
  cluster late {
    nodes 1 of store
  }
  expect history is linearizable""")

    assert {row["cluster"] for row in rows("history.jsonl")} == {"orders"}

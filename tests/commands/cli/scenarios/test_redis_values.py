"""Binary values travel from Redis through a plan and its history, and back into Redis."""

from pathlib import Path

import pytest
from tests.support.running import ran
from tests.support.stores import program

from planc_runtime.history.loader import read_histories

pytestmark = pytest.mark.system

PLAN = """plan "Binary values"
service db {
  command "redis-server --bind {node.ip} --protected-mode no --dir {node.data}"
  ports   redis 6379
}
cluster one { nodes 1 of db }
client kv over redis on port redis {
  write(k, v) command ["SET", k, v]
  read(k)     command ["GET", k] returns reply
}
scenario "bytes" {
  let blob = python "blobs:blob"()
  call kv.write("a", blob)
  let back = call kv.read("a")
  call kv.write("b", back)
  expect call kv.read("b") has value == back
  expect base64(back) == "/wANCsOpgA=="
  expect unbase64("/wANCsOpgA==") == back
  expect history is linearizable
}
"""


def test_bytes_reach_the_history_unchanged(project: Path) -> None:
    program("redis-server")
    blob = b"\xff\x00\r\n\xc3\xa9\x80"
    (project / "plans/blobs.py").write_text(f"def blob():\n    return {blob!r}\n")
    [summary] = ran(project, PLAN, "local")
    assert [each.result.value for each in summary.expectations] == ["passed"] * 4
    [history] = read_histories(next(project.glob("reports/**/history.jsonl"))).values()
    values = [each.args[-1] if each.f == "write" else each.value for each in history]
    assert [each.encode("utf-8", "surrogateescape") for each in values] == [blob] * 4

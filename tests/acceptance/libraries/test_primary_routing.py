"""Tests that a client of the primary does not read from a replica of a real Redis."""

import json
import shutil
from pathlib import Path

import pytest

from support import launch

PLAN = """plan "A primary and a replica"
use "planc/redis"
cluster cache {
  nodes 2 of redis
}
workload regs on cache {
  client    kv
  clients   4
  processes PROCESSES
  think     20ms
  mix       read 80%, write 20%
  keys      5 uniform
}
scenario "the primary crashes" {
  wait until n2.status.linked within 30s
  run regs for 4s {
    at 1s  crash n1 for 1500ms
  }
  crash n1
  expect call kv.read("absent") on n2 has value == none
  start n1
}
"""


@pytest.mark.nightly
@pytest.mark.system
@pytest.mark.skipif(shutil.which("redis-server") is None, reason="needs redis-server")
@pytest.mark.parametrize("processes", [1, 2])
def test_only_a_step_that_names_the_replica_reads_from_it(tmp_path: Path, processes: int) -> None:
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("")
    (tmp_path / "plans/p.plan").write_text(PLAN.replace("PROCESSES", str(processes)))

    ended = launch.planc("run", "--on", "local", cwd=tmp_path)

    assert ended.returncode == 0, ended.stdout + ended.stderr
    [history] = tmp_path.glob("reports/*/scenarios/*/history.jsonl")
    operations = [json.loads(line) for line in history.read_text().splitlines()]
    assert {each.get("node") for each in operations if each.get("workload")} - {None} == {"n1"}

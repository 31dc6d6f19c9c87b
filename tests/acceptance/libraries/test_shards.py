"""The Redis library forms a cluster, reports each node's slots, and moves a slot with its keys."""

import shutil
from pathlib import Path

import pytest

from support import launch

pytestmark = pytest.mark.system

PLAN = """plan "Shards"
use "planc/redis"
cluster store {
  nodes 2 of shard
  set primaries = 2
  set node_timeout_ms = 20000
}
scenario "a slot moves" {
  expect store.status.slots == [[[0, 8191]], [[8192, 16383]]]
  expect call shard_admin.execute(["CLUSTER", "MYID"]) on n2 has value == n2.status.id
  expect n2.status.cluster_my_epoch == 2 and n2.status.used_memory > 0
  expect n2.status.role == "primary" and n2.status.redis_mode == "cluster"
  call shard_admin.execute(["MSET", "aga", "1", "{{aga}}2", "2"]) on n1
  move_slot("aga", n1, n2)
  eventually within 20s n1.status.slots == [[0, 608], [610, 8191]]
  eventually within 20s n2.status.slots == [[609, 609], [8192, 16383]]
  expect call shard_admin.execute(["MGET", "aga", "{{aga}}2"]) on n2 has value == ["1", "2"]
  expect call shard_admin.execute(["GET", "aga"]) on n1 has error contains "MOVED 609"
}
"""


@pytest.mark.skipif(shutil.which("redis-server") is None, reason="it needs redis-server")
def test_a_slot_moves_with_all_its_keys(tmp_path: Path) -> None:
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").touch()
    (tmp_path / "plans/shards.plan").write_text(PLAN)

    done = launch.planc("run", "--on", "local", cwd=tmp_path)

    assert done.returncode == 0, done.stdout + done.stderr

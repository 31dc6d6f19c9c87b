"""The owners and the replicas of a real Redis Cluster need no line in the plan."""

import json

import pytest

from support import launch

pytestmark = pytest.mark.system

PLAN = """plan "A Redis Cluster" { stress off }
use "planc/redis"

extend shard_nodes {
  param appendonly = "no"
  param node_timeout_ms = 60000
}

client admin over redis on port redis {
  allow_writes() command ["CONFIG", "SET", "replica-read-only", "no"]
  empty()        command ["FLUSHALL"]
  take_over()    command ["CLUSTER", "FAILOVER", "TAKEOVER"]
  size()         command ["DBSIZE"] returns reply
}

steps write_each_shard() {
  for key in ["a", "b", "c"] { call sharded_kv.write(key, "1") on shard_nodes }
  for node in shard_nodes { wait until call admin.size() on node has value == 1 within 30s }
}

scenario "healthy" {
  write_each_shard()
  expect history is replicas-equal
  expect leader_changes(shard_nodes) == 0
  let shard = owners(shard_nodes, "b")
  let replica = followers(shard)[0]
  expect count(shard) == 2
  pause leader(shard)
  call admin.take_over() on replica
  wait until replica.role == "leader" within 30s
  wait until same(running(shard_nodes).status.epoch) within 30s
  call sharded_kv.write("b", "2") on shard_nodes
  expect owners(shard_nodes, "b") == shard
  expect leader_changes(shard_nodes) == 1
}

scenario "emptied" {
  write_each_shard()
  let replica = followers(owners(shard_nodes, "b"))[0]
  call admin.allow_writes() on replica
  call admin.empty() on replica
  expect no acknowledged write is lost
}
"""


def test_a_call_finds_the_new_owner_and_an_emptied_replica_fails(tmp_path):
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").touch()
    (tmp_path / "plans/case.plan").write_text(PLAN)

    done = launch.planc("run", "-n", "1", cwd=tmp_path)

    files = tmp_path.glob("reports/case/scenarios/*/summary.json")
    summaries = [json.loads(each.read_text()) for each in files]
    verdicts = {each["title"]: each["verdict"] for each in summaries}
    assert verdicts == {"healthy": "passed", "emptied": "failed"}, done.stdout + done.stderr
    assert "1 of 3 acknowledged writes missing" in done.stdout, done.stdout

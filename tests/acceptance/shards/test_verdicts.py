"""Each check fails a sharded store with a mistake, and passes its healthy twin."""

import json
import shutil
from pathlib import Path

import pytest

from support import launch

pytestmark = pytest.mark.process

PLAN = """plan "Shards" {{ stress off }}
service server {{
  python "sharded_store:main"
  ports  http 8000
  param  shards = {shards}
  param  anywhere = {anywhere}
  param  durable = {durable}
  param  copies = {copies}
  param  disowns = {disowns}
}}
cluster store {{ nodes {nodes} of server }}
client kv {{
  read(k)     GET "/kv/{{k}}" returns json.value
  write(k, v) PUT "/kv/{{k}}" json v
  {local_read}
  timeout 200ms
}}
workload traffic on store {{
  client  kv
  clients 6
  rate    40/s
  keys    12 uniform
}}
scenario "case" {{
{body}
}}
"""
USUAL = {
    "shards": 3, "nodes": 3, "anywhere": "false", "durable": "true", "copies": "true",
    "disowns": "false", "local_read": "",
}  # fmt: skip
REPLICATED = {
    "shards": 2,
    "nodes": 4,
    "local_read": 'local_read(k) GET "/local/{k}" returns json.value',
}
ANYWHERE, IN_MEMORY = {"anywhere": "true"}, {"durable": "false"}
OUTAGE = "run traffic for 8s { at 1s crash n1 for 5s }\n"
MAJORITY = f"always majority_serves(store, 2s)\n{OUTAGE}"
NOTHING_LOST = "expect no acknowledged write is lost"
LOAD = f"run traffic for 1s\n{NOTHING_LOST}"


def crash_of(node):
    return f'call kv.write("key-0", 1)\ncrash {node} for 1s\n{NOTHING_LOST}'


CASES = {
    "a dead shard": ({}, OUTAGE + "expect recovery after each fault < 2s", "failed", " on n1"),
    "its downtime": ({}, OUTAGE + "expect downtime < 2s", "failed", "traffic-"),
    "a limit that it meets": ({}, OUTAGE + "expect recovery after each fault < 7s", "passed", ""),
    "others serve its keys": (ANYWHERE, OUTAGE + "expect downtime < 2s", "passed", ""),
    "a majority without a shard": ({}, MAJORITY, "failed", "was acknowledged for"),
    "a majority with all keys": (ANYWHERE, MAJORITY, "passed", ""),
    "the other shards": ({}, OUTAGE + "expect availability on [n2, n3] >= 99%", "passed", ""),
    "a node that its clients leave": (
        ANYWHERE, OUTAGE + "expect error rate on n1 == 0%", "failed", "",
    ),
    "replicas": (REPLICATED, LOAD, "passed", ""),
    "the replicas of one key": (REPLICATED, crash_of("n3"), "passed", ""),
    "empty replicas": (REPLICATED | {"copies": "false"}, LOAD, "failed", ""),
    "a key without a copy": (REPLICATED | {"disowns": "true"}, LOAD, "inconclusive", ""),
    "the crash of the owner": ({}, crash_of("n1"), "passed", ""),
    "an owner without a disk": (IN_MEMORY, crash_of("n1"), "failed", ""),
    "the crash of another shard": (IN_MEMORY, crash_of("n2"), "inconclusive", "nothing to lose"),
}  # fmt: skip


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    root = tmp_path_factory.mktemp("shards")
    (root / "plans").mkdir()
    (root / "planc.yaml").touch()
    shutil.copy(Path(__file__).with_name("sharded_store.py"), root / "plans")
    return root


@pytest.mark.parametrize(("settings", "body", "verdict", "words"), CASES.values(), ids=CASES)
def test_the_verdict(project, settings, body, verdict, words):
    (project / "plans/case.plan").write_text(PLAN.format(**USUAL | settings, body=body))

    done = launch.planc("run", "--on", "sim", "-n", "1", cwd=project)

    assert done.returncode != 2, done.stdout + done.stderr
    summary = project / "reports/case/scenarios/test_case/summary.json"
    assert json.loads(summary.read_text())["verdict"] == verdict, done.stdout
    assert words in " ".join(done.stdout.split())

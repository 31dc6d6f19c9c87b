"""A project with the sharded store, in which a test runs one scenario on the simulator."""

import json
import shutil
from pathlib import Path

import pytest

from support import launch
from support.rechecks import require_same_on_recheck

PLAN = """plan "Shards" {{ stress off }}
service server {{
  python "sharded_store:main"
  ports  http 8000
  param  shards = {shards}
  param  others = "{others}"
  param  durable = {durable}
  param  copies = {copies}
  param  disowns = "{disowns}"
  param  fails_over = {fails_over}
  {roles}
}}
cluster store {{ nodes {nodes} of server }}
{routers}
client kv {{
  read(k)     GET "/kv/{{k}}" returns json.value
  write(k, v) PUT "/kv/{{k}}" json v
  {local_read}
  {owners}
  {route}
  timeout 200ms
}}
workload traffic on {target} {{
  client  kv
  clients 6
  rate    40/s
  keys    {keys} uniform
}}
scenario "case" {{
{body}
}}
"""
USUAL = {
    "shards": 3, "nodes": 3, "others": "redirect", "durable": "true", "copies": "true",
    "disowns": "", "fails_over": "false", "keys": 12,
    "roles": "", "local_read": "", "owners": "", "route": "", "routers": "", "target": "store",
}  # fmt: skip


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    root = tmp_path_factory.mktemp("shards")
    (root / "plans").mkdir()
    (root / "planc.yaml").touch()
    shutil.copy(Path(__file__).with_name("sharded_store.py"), root / "plans")
    return root


@pytest.fixture
def assert_verdict(project):
    def run(settings, body, verdict, words):
        (project / "plans/case.plan").write_text(PLAN.format(**USUAL | settings, body=body))

        done = launch.planc("run", "--on", "sim", "-n", "1", cwd=project)

        assert done.returncode != 2, done.stdout + done.stderr
        summary = project / "reports/case/scenarios/test_case/summary.json"
        assert json.loads(summary.read_text())["verdict"] == verdict, done.stdout
        assert words in " ".join(done.stdout.split()), done.stdout
        require_same_on_recheck(project / "reports")

    return run

"""The bundled clients read a standby of a real server only if the plan names it."""

import json
from pathlib import Path

import pytest

from support import launch

pytestmark = [pytest.mark.system, pytest.mark.nightly]

PLAN = """plan "A primary and a standby"
use "planc/{library}"
extend {library}_nodes {{
  replicas 2
}}
{workloads}
scenario "the primary crashes" {{
  timeout 5min
  wait until n2.status.linked within 1min
  run {names} for 4s {{
    at 1s  crash n1 for 1500ms
  }}
  wait until ready(n1) within 1min
}}
"""
WORKLOAD = """workload {name} on {library}_nodes {{
  client  {client}
  clients 2
  think   50ms
  mix     read 100%
  {nodes}
}}
"""
CLIENTS = {
    "postgres": ["registers", "lists", "counters"],
    "mariadb": ["registers", "counters"],
    "redis": ["kv", "sharded_kv", "sets", "replicated_sets"],
}


@pytest.mark.parametrize("library", CLIENTS)
def test_only_a_workload_that_names_the_standby_reads_it(tmp_path: Path, library: str) -> None:
    clients = CLIENTS[library]
    loads = [(f"of_{each}", each, "") for each in clients] + [("named", clients[-1], "nodes n2")]
    workloads = "".join(
        WORKLOAD.format(name=name, library=library, client=client, nodes=nodes)
        for name, client, nodes in loads
    )
    names = ", ".join(name for name, _, _ in loads)
    (tmp_path / "planc.yaml").write_text("backend: local\n")
    (tmp_path / "p.plan").write_text(PLAN.format(library=library, workloads=workloads, names=names))

    done = launch.planc("run", "p.plan", cwd=tmp_path, timeout=600)

    if " could not run)" in done.stdout:
        pytest.skip(done.stdout)
    assert done.returncode in (0, 3), done.stdout + done.stderr
    [history] = tmp_path.glob("reports/*/scenarios/*/history.jsonl")
    operations = map(json.loads, history.read_text().splitlines())
    served = {(o["workload"], o["node"]) for o in operations if o.get("outcome") == "ok"}
    assert served == {("named", "n2"), *((f"of_{each}", "n1") for each in clients)}

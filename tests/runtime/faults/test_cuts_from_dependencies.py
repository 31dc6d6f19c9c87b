"""A node that is cut off from the `others` also loses the clusters that it depends on."""

import json
import shutil
from pathlib import Path

import pytest
from tests.commands.init import coordinated_nodes
from tests.support.launch import planc

pytestmark = pytest.mark.process

PLAN = """plan "A lease in a store"

service coordinator {
  python "coordinated_nodes:store"
  ports  main 6379
}

service counter {
  python "coordinated_nodes:ids"
  env    MODE = "fix"
  ports  http 8000
}

cluster disk {
  nodes 1 of coordinator as d
}

cluster leases {
  nodes 1 of coordinator as l
  alias "redis.test"
  depends on disk
}

cluster office {
  nodes 3 of counter
  depends on leases
}

client numbers over http on port http {
  issue() POST "/ids" returns json
  fail on 503
  timeout 1s
}

workload traffic on office {
  client  numbers
  clients 3
  think   200ms
}

scenario "s" {
  wait 1s
  always majority_serves(office, 6s)
  run traffic {
    at 2s {
      FAULTS
      wait 2s
    }
  }
}
"""


def summary_of(folder: Path, faults: str) -> dict:
    (folder / "plans").mkdir()
    (folder / "planc.yaml").write_text("plans: plans\n")
    (folder / "plans/case.plan").write_text(PLAN.replace("FAULTS", faults))
    shutil.copy(coordinated_nodes.__file__, folder / "plans")
    done = planc("run", "--on", "sim", cwd=folder)
    print(done.stdout, done.stderr)
    [path] = folder.glob("reports/case/scenarios/*/summary.json")
    return json.loads(path.read_text())


def test_the_holder_of_a_lease_loses_it_and_the_majority_serves(tmp_path):
    faults = "for each_node in nodes(office) {\npartition each_node | others\nwait 8s\nheal\n}"
    summary = summary_of(tmp_path, faults)

    assert summary["verdict"] == "passed"
    assert "office.n2, office.n3, leases.l, disk.d" in summary["faults"][0]["applied"]


@pytest.mark.parametrize(
    "fault", ["partition n1, n2 | others", "partition office | others", "bridge through n1"]
)
def test_a_fault_has_an_effect_and_a_majority_without_its_store_owes_nothing(tmp_path, fault):
    assert summary_of(tmp_path, f"{fault}\nwait 10s\nheal")["verdict"] == "passed"


def test_named_sides_leave_the_store_alone(tmp_path):
    summary = summary_of(tmp_path, "partition n1 | n2, n3\nwait 3s\nheal")
    assert any("had no effect" in each["text"] for each in summary["reasons"])

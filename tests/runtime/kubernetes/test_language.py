"""A bundled library on the test cluster: chart values, selectors, abort conditions and keys."""

import shutil
import subprocess
from pathlib import Path

import pytest

from planc_runtime.history.history import History
from planc_runtime.kubernetes_api.settings import OPT_IN_LABEL
from support.kubernetes import KubernetesCluster
from support.kubernetes_runs import ROOT, run_planc

pytestmark = [pytest.mark.system, pytest.mark.nightly]

CHART = ROOT / "plans" / "kubernetes" / "chart"
DEPLOYED = """plan "Deployed"
use "planc/etcd"
extend etcd_nodes {
  replicas    1
  statefulset "store"
  chart       "chart" as "store"
  values      "one.yaml"
  values      { electionMs: param.election_ms }
}
scenario "upgrade" {
  expect exec "cat /proc/1/cmdline" on n1 has not (output contains "1234")
  upgrade etcd_nodes with param election_ms = 1234
  expect exec "cat /proc/1/cmdline" on n1 has output contains "1234"
}
"""
ADOPTED = """plan "Adopted"
use "planc/etcd"
extend etcd_nodes {
  replicas 1
  selector "statefulset.kubernetes.io/pod-name=store-0" container "etcd"
}
scenario "abort" {
  abort when error rate > 50%
  run etcd_load for 5min {
    at 2s isolate n1
  }
  expect history is linearizable
}
scenario "afterwards" {
  run etcd_load for 3s
  expect history is linearizable
}
"""


def write_project(root: Path, plan: str) -> None:
    shutil.copytree(CHART, root / "plans" / "chart")
    (root / "planc.yaml").write_text("plans: plans\n")
    (root / "plans" / "one.yaml").write_text("replicas: 1\n")
    (root / "plans" / "it.plan").write_text(plan)


def test_an_upgrade_changes_the_values_of_the_chart(
    cluster: KubernetesCluster, runner_image: str, tmp_path: Path
) -> None:
    write_project(tmp_path, DEPLOYED)
    with cluster.namespace({OPT_IN_LABEL: "true"}) as namespace:
        outcome = run_planc(cluster, runner_image, namespace, tmp_path, "run")
    assert outcome.verdicts == {"upgrade": "passed"}, outcome.output


def test_an_abort_heals_an_adopted_release_and_the_next_scenario_has_fresh_keys(
    cluster: KubernetesCluster, runner_image: str, tmp_path: Path
) -> None:
    write_project(tmp_path, ADOPTED)
    with cluster.namespace({OPT_IN_LABEL: "true"}) as namespace:
        install = ("install", "store", CHART, "--set", "replicas=1", "-n", namespace, "--wait")
        subprocess.run(cluster.command(cluster.tools / "helm", *install), check=True)
        outcome = run_planc(cluster, runner_image, namespace, tmp_path, "run")

    assert outcome.verdicts == {"abort": "inconclusive", "afterwards": "passed"}, outcome.output
    assert "aborted at" in outcome.scenarios["abort"][0].because
    first, second = (
        {operation.key for operation in History.read_jsonl(folder / "history.jsonl")}
        for _, folder in outcome.scenarios.values()
    )
    assert first
    assert first.isdisjoint(second)

"""The suite plans/kubernetes on the test cluster: deployed from its chart, and adopted."""

import re
import shutil
import subprocess
import uuid
from pathlib import Path

import pytest

from planc_runtime.kubernetes_api.settings import OPT_IN_LABEL
from support.kubernetes import NODES, KubernetesCluster
from support.kubernetes_runs import ROOT, run_planc

# The first test waits for the installation of the cluster, and some run for many minutes.
pytestmark = [pytest.mark.system, pytest.mark.timeout(3600)]

SUITE = ROOT / "plans" / "kubernetes"
TITLES = re.findall(r'^scenario "(.*)"', (SUITE / "etcd.plan").read_text(), re.MULTILINE)
SHORT = "the leader is cut off"


@pytest.fixture
def project(tmp_path: Path) -> Path:
    shutil.copytree(SUITE, tmp_path / "plans")
    shutil.copy(ROOT / "plans" / "catalogue.yaml", tmp_path / "plans")
    shutil.copy(ROOT / "planc.yaml", tmp_path)
    return tmp_path


def test_etcd_from_the_chart_stays_linearizable_in_a_partition(
    cluster: KubernetesCluster, runner_image: str, project: Path
) -> None:
    with cluster.namespace({OPT_IN_LABEL: "true"}) as namespace:
        outcome = run_planc(cluster, runner_image, namespace, project, "run", "-k", "cut_off")
        left = cluster.get("statefulsets,pvc", "--namespace", namespace)["items"]

    assert outcome.verdicts == {SHORT: "passed"}, outcome.output
    summary, folder = outcome.scenarios[SHORT]
    [fault] = summary.faults
    assert (fault.hold.value, bool(fault.met)) == ("installed", True)
    assert all(f" runs on {node}" in (folder / "events.jsonl").read_text() for node in NODES)
    assert "elected leader" in (folder / "logs" / "n1.log").read_text()
    assert left == []


@pytest.mark.nightly
def test_every_scenario_passes_in_a_namespace_of_its_own(
    cluster: KubernetesCluster, runner_image: str, project: Path
) -> None:
    namespace = f"test-{uuid.uuid4().hex[:8]}"

    outcome = run_planc(cluster, runner_image, namespace, project, "run")

    assert outcome.verdicts == dict.fromkeys(TITLES, "passed"), outcome.output
    found = {each["metadata"]["name"]: each for each in cluster.get("namespaces")["items"]}
    assert namespace not in found or found[namespace]["status"]["phase"] == "Terminating"


@pytest.mark.nightly
def test_every_scenario_passes_on_an_adopted_release_which_stays_healthy(
    cluster: KubernetesCluster, runner_image: str, project: Path
) -> None:
    with cluster.namespace({OPT_IN_LABEL: "true"}) as namespace:
        install = ("install", "store", SUITE / "chart", "--namespace", namespace, "--wait")
        subprocess.run(cluster.command(cluster.tools / "helm", *install), check=True)

        outcome = run_planc(cluster, runner_image, namespace, project, "run", "--adopt")

        status = cluster.get("statefulset/store", "--namespace", namespace)["status"]
    assert outcome.verdicts == dict.fromkeys(TITLES, "passed"), outcome.output
    assert (status["readyReplicas"], status["updatedReplicas"]) == (3, 3)


@pytest.mark.nightly
def test_mutate_plants_a_bug_in_the_chart(
    cluster: KubernetesCluster, runner_image: str, project: Path
) -> None:
    plan = project / "plans" / "etcd.plan"
    head, *scenarios = plan.read_text().split("\nscenario ")
    plan.write_text(f"{head}\nscenario {next(each for each in scenarios if 'slow' in each)}")

    with cluster.namespace({OPT_IN_LABEL: "true"}) as namespace:
        outcome = run_planc(cluster, runner_image, namespace, project, "mutate")

    assert outcome.status == 0, outcome.output
    assert re.search(r"separate_clusters.*caught|caught.*separate_clusters", outcome.output, re.S)

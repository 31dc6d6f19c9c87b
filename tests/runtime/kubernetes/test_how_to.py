"""The how-to on the test cluster: its first scenario, the whole page, and a hunt of its plan."""

import json
import os
from pathlib import Path

import pytest

from support.documents import page_runner
from support.documents.blocks import pages
from support.kubernetes import KubernetesCluster
from support.kubernetes_runs import run_planc

# The first test waits for the installation of the cluster, and some run for many minutes.
pytestmark = [pytest.mark.system, pytest.mark.timeout(3600)]

BLOCKS = pages()["docs/how-to/test-on-kubernetes.md"]


@pytest.fixture
def project(tmp_path: Path) -> Path:
    """The files that a reader of the page has written."""
    story = page_runner.PageRunner(tmp_path)
    for block in BLOCKS:
        if block.title or "brings" in block.remarks:
            story.run_block(block)
    return tmp_path


def test_a_rollout_of_the_shop_loses_no_request(
    cluster: KubernetesCluster, runner_image: str, project: Path
) -> None:
    namespace = f"test-{os.urandom(4).hex()}"

    outcome = run_planc(cluster, runner_image, namespace, project, "run", "-k", "rollout")

    assert outcome.verdicts == {"a rollout loses no request": "passed"}, outcome.output


@pytest.mark.nightly
def test_the_page_runs(
    cluster: KubernetesCluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    config = json.loads(cluster.kubectl("config", "view", "--flatten", "--output=json"))
    config["contexts"][0]["name"], config["current-context"] = "test", ""
    (tmp_path / "kubeconfig").write_text(json.dumps(config))
    (project := tmp_path / "project").mkdir()
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "kubeconfig"))
    monkeypatch.setattr(page_runner, "PATH", f"{page_runner.PATH}{os.pathsep}{cluster.tools}")
    story = page_runner.PageRunner(project)
    try:
        for block in BLOCKS:
            if block.is_run:
                with cluster.entered():
                    story.run_block(block)
            else:
                cluster.load(project / "planc-image.tar")
    finally:
        cluster.kubectl("delete", "namespace", "staging", "--ignore-not-found", "--wait=false")


@pytest.mark.nightly
def test_a_hunt_runs_its_schedules_in_one_runner_pod(
    cluster: KubernetesCluster, runner_image: str, project: Path
) -> None:
    namespace = f"test-{os.urandom(4).hex()}"

    outcome = run_planc(
        cluster,
        runner_image,
        namespace,
        project,
        "hunt",
        "plans/store.plan",
        "--runs=2",
        "--seed=1",
    )

    assert outcome.status == 0, outcome.output
    assert outcome.output.count("the runner pod is in") == 1
    assert "2 schedules" in outcome.output
    assert "not injected, because the backend lacks them: " in outcome.output
    assert "simulated" not in outcome.output

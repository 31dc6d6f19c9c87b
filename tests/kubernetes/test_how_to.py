"""The how-to runs from start to end on the test cluster, and `planc hunt` works on its plan."""

from __future__ import annotations

import json
import os
from pathlib import Path

import pytest

from support.documents import page_runner
from support.documents.blocks import pages
from support.kubernetes import KubernetesCluster
from support.kubernetes_runs import run_planc

pytestmark = [pytest.mark.system, pytest.mark.nightly]

BLOCKS = pages()["docs/how-to/test-on-kubernetes.md"]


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


def test_a_hunt_runs_its_schedules_in_one_runner_pod(
    cluster: KubernetesCluster, runner_image: str, tmp_path: Path
) -> None:
    story = page_runner.PageRunner(tmp_path)
    for block in BLOCKS:
        if block.title or "brings" in block.remarks:
            story.run_block(block)
    namespace = f"test-{os.urandom(4).hex()}"

    outcome = run_planc(
        cluster,
        runner_image,
        namespace,
        tmp_path,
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

"""planc's verdict on a Deployment agrees with a client that uses its Service at the same time."""

import os
import shutil
import time
from collections import Counter
from pathlib import Path

import pytest

from planc_runtime.kubernetes_api.settings import OPT_IN_LABEL
from support.kubernetes import PYTHON_IMAGE, KubernetesCluster
from support.kubernetes_runs import run_planc

pytestmark = [pytest.mark.system, pytest.mark.nightly]

PROJECT = Path(__file__).with_name("service_project")
BUGS = ("no preStop", "ready too early", "wrong targetPort", "no graceful shutdown")
LABELS = {"app": "web"}


def container(program: str, **fields) -> dict:
    return {
        "name": program,
        "image": PYTHON_IMAGE,
        # kubelet would expand `$(NAME)`, which these programs do not contain.
        "command": ["python3", "-c", (PROJECT / f"{program}.py").read_text()],
        "resources": {"requests": {"cpu": "100m"}},
        **fields,
    }


def release(bug: str) -> list[dict]:
    probe = {"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 1, "timeoutSeconds": 5}
    server = container("server", env=[{"name": "BUG", "value": bug}], readinessProbe=probe)
    if bug != "no preStop":
        server["lifecycle"] = {"preStop": {"sleep": {"seconds": 3}}}
    port = {"port": 80, "targetPort": 8081 if bug == "wrong targetPort" else 8080}
    selector = {"selector": {"matchLabels": LABELS}}
    template = {"metadata": {"labels": LABELS}, "spec": {"containers": [server]}}
    return [
        {"apiVersion": version, "kind": kind, "metadata": {"name": "web"}, "spec": spec}
        for version, kind, spec in (
            ("v1", "Service", {"selector": LABELS, "ports": [port]}),
            ("policy/v1", "PodDisruptionBudget", {**selector, "maxUnavailable": 1}),
            ("apps/v1", "Deployment", {**selector, "replicas": 2, "template": template}),
        )
    ]


def start_witness(cluster: KubernetesCluster, namespace: str, bug: str) -> None:
    """Start the independent client, and wait until the first pods have warmed up."""
    spec = {"containers": [container("witness")], "terminationGracePeriodSeconds": 1}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "witness"}, "spec": spec}
    cluster.apply(namespace, pod)
    cluster.kubectl("-n", namespace, "wait", "--for=condition=Ready", "pod/witness", "--timeout=2m")
    deadline = time.monotonic() + 120
    while bug != "wrong targetPort":
        last = cluster.kubectl("-n", namespace, "logs", "witness", "--tail=200").splitlines()
        if len(last) == 200 and all(line.endswith(" 200") for line in last):
            return
        assert time.monotonic() < deadline, last


@pytest.mark.parametrize("fault", ["rollout", "eviction", "drain"])
@pytest.mark.parametrize("bug", ["none", *BUGS])
def test_the_verdict_agrees_with_an_independent_client(
    cluster: KubernetesCluster, runner_image: str, tmp_path: Path, bug: str, fault: str
) -> None:
    project = shutil.copytree(PROJECT, tmp_path / "project")
    with cluster.namespace({OPT_IN_LABEL: "true"}) as namespace:
        cluster.apply(namespace, *release(bug))
        cluster.kubectl("-n", namespace, "rollout", "status", "deployment/web")
        start_witness(cluster, namespace, bug)
        began = time.time()
        options = ("run", f"plans/web.plan::test_{fault}", "--adopt", "--allow-drain")
        outcome = run_planc(cluster, runner_image, namespace, project, *options)
        lines = map(str.split, cluster.kubectl("-n", namespace, "logs", "witness").splitlines())

    seen = Counter(result for sent, result in lines if float(sent) >= began)
    lost = seen.total() - seen["200"]
    [(summary, _)] = outcome.scenarios.values()
    if bug == "wrong targetPort":
        # No request ever works, so planc injects no fault.
        assert lost == seen.total() > 0, seen
        assert summary.verdict.value == "inconclusive", outcome.output
        assert "`targetPort` is 8081" in " ".join(outcome.output.split())
        return
    [load] = summary.workloads
    print(
        f"\n{bug}, {fault}: planc {summary.verdict.value} and lost {load.operations - load.ok} of "
        f"{load.operations}; the witness lost {lost} of {seen.total()}; "
        f"load average {os.getloadavg()[0]:.1f}"
    )
    assert seen.total() > 100
    assert summary.verdict.value == ("failed" if lost else "passed"), (seen, outcome.output)
    # Whether a pod without preStop loses requests is a race with kube-proxy.
    assert bug == "no preStop" or bool(lost) == (bug != "none"), seen

"""Deployed and adopted releases, and services with an image, through `planc run`."""

import json
import re
import shutil
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import pytest

from planc_runtime.kubernetes_api.settings import OPT_IN_LABEL
from support.kubernetes import KubernetesCluster
from support.kubernetes_runs import CommandOutcome, run_planc

pytestmark = [pytest.mark.system, pytest.mark.nightly]

Planc = Callable[..., CommandOutcome]


@pytest.fixture
def project(tmp_path: Path) -> Path:
    return shutil.copytree(Path(__file__).with_name("world_project"), tmp_path / "project")


@pytest.fixture
def namespace(cluster: KubernetesCluster) -> Iterator[str]:
    with cluster.namespace({OPT_IN_LABEL: "true"}) as name:
        yield name


@pytest.fixture
def planc(cluster: KubernetesCluster, runner_image: str, namespace: str, project: Path) -> Planc:
    return partial(run_planc, cluster, runner_image, namespace, project)


@pytest.fixture
def kubectl(cluster: KubernetesCluster, namespace: str) -> Callable[..., str]:
    return partial(cluster.kubectl, "--namespace", namespace)


@pytest.fixture
def running_release(kubectl: Callable[..., str], project: Path) -> None:
    kubectl("apply", "--filename", str(project / "plans" / "web"))
    kubectl("rollout", "status", "deployment/web")


def test_a_deployed_release(planc: Planc, kubectl: Callable[..., str]) -> None:
    outcome = planc("run", "plans/deployed.plan")

    assert outcome.verdicts == {
        "status, metrics, commands and logs": "passed",
        "clients and logs follow a replaced pod": "passed",
        "an unexpected restart fails": "failed",
        "a crashed node stays down": "passed",
        "an upgrade is a rollout": "passed",
        "an image that does not exist fails its rollout": "failed",
    }, outcome.output
    restart, _ = outcome.scenarios["an unexpected restart fails"]
    [failure] = [each for each in restart.expectations if each.result.value != "passed"]
    assert "n1 exited unexpectedly, with exit status 3" in failure.measured
    rollout, _ = outcome.scenarios["an image that does not exist fails its rollout"]
    assert "InvalidImageName" in rollout.because
    replaced, folder = outcome.scenarios["clients and logs follow a replaced pod"]
    history = map(json.loads, (folder / "history.jsonl").read_text().splitlines())
    pods = {each["value"]["pod"] for each in history if each.get("value")}
    assert len(pods) == 3, replaced.faults
    assert kubectl("get", "deployments", "--output=name") == ""


def test_a_planted_bug_reaches_the_pods_literally(planc: Planc) -> None:
    outcome = planc("run", "plans/deployed.plan", "-k", "status", "--plant", "wrong_word")

    [(summary, folder)] = outcome.scenarios.values()
    assert summary.verdict.value == "failed", outcome.output
    assert '"$HOME web-' in (folder / "events.jsonl").read_text()


def test_a_release_with_services_sidecars_and_a_migration(planc: Planc) -> None:
    outcome = planc("run", "plans/parts.plan")

    assert outcome.verdicts == {
        "agents fit, and join only their pods": "passed",
        "a sidecar keeps exiting": "failed",
        "the load ends before the replacement": "inconclusive",
    }, outcome.output
    summary, folder = outcome.scenarios["agents fit, and join only their pods"]
    assert {each for each in summary.remarks if each.startswith("clients reach")} == {
        "clients reach the port `http` of app at port 80 of the Service app",
        "clients reach the port `http` of database at port 8080 of the Service db",
    }
    history = map(json.loads, (folder / "history.jsonl").read_text().splitlines())
    assert {each.get("node") or None for each in history} == {None, "app1", "app2"}
    logs = {e.name.rpartition("/")[2]: (folder / e.log).read_text() for e in summary.other_logs}
    assert (logs["proxy"], logs["migrate"][-9:]) == ("proxying\n", "migrated\n")
    assert "Warning BackOff" in logs["Kubernetes events"]
    assert len(set(re.findall(r"pod/(\S+): .*planc-process", logs["Kubernetes events"]))) == 1
    assert "proxying" in (outcome.reports / "parts" / "index.html").read_text()
    assert (
        "container proxy of app1 exited" in outcome.scenarios["a sidecar keeps exiting"][0].because
    )
    assert (
        "the load ended during"
        in outcome.scenarios["the load ends before the replacement"][0].because
    )


def test_a_drained_node_is_uncordoned(planc: Planc, cluster: KubernetesCluster) -> None:
    outcome = planc("run", "plans/drain.plan", "--allow-drain")

    [(summary, _)] = outcome.scenarios.values()
    assert summary.verdict.value == "passed", outcome.output
    assert "is cordoned" in summary.faults[0].proof
    assert not any(each["spec"].get("unschedulable") for each in cluster.get("nodes")["items"])


@pytest.mark.parametrize("plan", ["images", "python"])
def test_services_with_an_image_need_no_manifest(planc: Planc, plan: str) -> None:
    outcome = planc("run", f"plans/{plan}.plan")

    assert list(outcome.verdicts.values()) == ["passed"], outcome.output


def test_a_mock_forwards_and_a_fault_selects_the_clients(planc: Planc, project: Path) -> None:
    plans = Path(__file__).parents[2] / "acceptance/dependencies/plans"
    shutil.copytree(plans, project / "plans", dirs_exist_ok=True)

    outcome = planc("run", "plans/dependencies.plan", "-k", "unchanged or lost or client")

    assert outcome.verdicts == {
        "messages pass unchanged": "passed",
        "a request is lost": "passed",
        "a response is lost": "passed",
        "a delay reaches later clients": "passed",
        "a mock is no client": "inconclusive",
    }, outcome.output


@pytest.mark.usefixtures("running_release")
class TestAdoption:
    def test_the_release_is_left_as_it_was_found(
        self, planc: Planc, kubectl: Callable[..., str]
    ) -> None:
        outcome = planc("run", "plans/adopted.plan", "--adopt")

        assert list(outcome.verdicts.values()) == ["passed"] * 2, outcome.output
        deployment = json.loads(kubectl("get", "deployment/web", "--output=json"))
        [container] = deployment["spec"]["template"]["spec"]["containers"]
        assert container["env"] == [{"name": "WORD", "value": "old"}]
        assert deployment["status"]["readyReplicas"] == deployment["status"]["replicas"] == 2

    def test_a_failure_withholds_the_faults_of_later_scenarios(
        self, planc: Planc, project: Path
    ) -> None:
        (project / "plans" / "guard.plan").write_text(
            'plan "Guard"\nuse "web.plan"\nscenario "fails" {\n'
            '  steps "a part" { expect not ready(web) }\n'
            '  after scenario { exec "touch /tmp/cleaned" on n1 }\n}\n'
            'scenario "crashes" {\n  crash n1 for 1s\n  expect n2.running\n}\n'
            'scenario "reads" { expect exec "ls /tmp/cleaned" on n1 }\n'
        )

        outcome = planc("run", "plans/guard.plan", "--adopt")

        wanted = {"fails": "failed", "crashes": "inconclusive", "reads": "passed"}
        assert outcome.verdicts == wanted, outcome.output
        assert not any(summary.faults for summary, _ in outcome.scenarios.values())

    def test_nothing_is_overwritten_and_no_bug_is_planted(
        self, planc: Planc, kubectl: Callable[..., str]
    ) -> None:
        selection = ("run", "plans/deployed.plan", "-k", "status")

        assert "already exists" in planc(*selection).output
        assert "already running" in planc(*selection, "--adopt", "--plant", "wrong_word").output
        assert kubectl("get", "configmap/web", "deployment/web", "--output=name").count("web") == 2

    def test_a_release_that_someone_breaks_is_reported(
        self, planc: Planc, kubectl: Callable[..., str], project: Path
    ) -> None:
        (project / "plans" / "watch.plan").write_text(
            'plan "Watch"\nuse "web.plan"\nscenario "waits" {\n  exec "touch /tmp/begun" on n1\n'
            "  eventually within 90s  not ready(web)\n}\n"
        )
        with ThreadPoolExecutor() as pool:
            run = pool.submit(planc, "run", "plans/watch.plan", "--adopt")
            pods = kubectl("get", "pods", "--selector=app=web", "--output=name").split()
            begun = "until [ -e /tmp/begun ]; do [ $((n += 1)) -lt 200 ] || exit 1; sleep 1; done"
            kubectl("exec", min(pods), "--", "sh", "-c", begun)
            kubectl("scale", "deployment/web", "--replicas=1")

        [(summary, _)] = run.result().scenarios.values()
        results = {each.text: each.result.value for each in summary.expectations}
        assert results["the release is healthy afterwards"] == "failed"
        assert results["only the scenario changes the release"] == "inconclusive"

"""The runner pod and the safety rules on the test cluster, mostly as a user with only the Role."""

import base64
import contextlib
import gzip
import json
import signal
import subprocess
import time
import uuid
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from planc_runtime.kubernetes_api.settings import OPT_IN_LABEL, RUN_LABEL
from support.kubernetes import CONTEXT, PYTHON_IMAGE, KubernetesCluster
from support.kubernetes_runs import PLANC

pytestmark = [pytest.mark.system, pytest.mark.nightly]

PASSWORD = "hunter2-9f3a/x"
SERVER = """
import http.server, os
print("password:", os.environ["PASSWORD"], flush=True)
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(os.environ["PASSWORD"].encode())
http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()
"""
CONTAINER = {
    "name": "web",
    "image": PYTHON_IMAGE,
    "command": ["python3", "-c", SERVER],
    "envFrom": [{"secretRef": {"name": "login"}}],
    "readinessProbe": {"tcpSocket": {"port": 8080}, "periodSeconds": 1},
}
RELEASE = [
    {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "login"},
        "stringData": {"PASSWORD": PASSWORD, "USER": "site"},
    },
    {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web"},
        "spec": {
            "selector": {"matchLabels": {"app": "web"}},
            "template": {
                "metadata": {"labels": {"app": "web"}},
                "spec": {"terminationGracePeriodSeconds": 1, "containers": [CONTAINER]},
            },
        },
    },
]
PLAN = """plan "Site"
service web {
  ports http 8080
  ready GET "/" on http within 60s
}
cluster front {
  nodes      1 of web
  deployment "web"
  manifests  "release.json"
}
scenario "leak" {
  let reply = http GET "http://{endpoint(n1, "http")}/"
  expect reply.text == "nothing"
}
scenario "frozen" {
  pause n1 for 1s
  http GET "http://{endpoint(n1, "http")}/" timeout 10s
  allow idle-faults "there is no load"
}
scenario "long" {
  timeout 10min
  http GET "http://{endpoint(n1, "http")}/"
  wait 5min
}
scenario "cordon" {
  timeout 10min
  drain node of n1 for 5min
  wait 5min
}
"""


def until(condition: Callable[[], object], seconds: float = 120) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.5)


@dataclass
class Site:
    """A project and a namespace, with the kubeconfig of the user who runs planc."""

    cluster: KubernetesCluster
    image: str
    project: Path
    namespace: str
    kubeconfig: Path

    def kubectl(self, *arguments: str, stdin: str | None = None) -> str:
        return self.cluster.kubectl("--namespace", self.namespace, *arguments, stdin=stdin)

    def grant(self, *options: str) -> None:
        """Switch to a user who has only the Role that planc prints."""
        role = (*PLANC, "kubernetes", "role", "--namespace", self.namespace, *options)
        printed = subprocess.check_output([*role, "--service-account", "tester"], text=True)
        self.kubectl("apply", "--filename=-", stdin=printed)
        with contextlib.suppress(RuntimeError):
            self.kubectl("create", "serviceaccount", "tester")
        config = json.loads(self.kubectl("config", "view", "--flatten", "--output=json"))
        config["users"][0]["user"] = {"token": self.kubectl("create", "token", "tester").strip()}
        self.kubeconfig = self.project.with_name("kubeconfig")
        self.kubeconfig.write_text(json.dumps(config))

    def install(self) -> None:
        self.cluster.apply(self.namespace, *RELEASE)
        self.kubectl("rollout", "status", "deployment/web")

    def start(self, *arguments: str) -> subprocess.Popen[str]:
        target = ["--context", CONTEXT, "--namespace", self.namespace]
        if arguments[0] != "kubernetes":
            target += ["--on=kubernetes", "--image", self.image]
        # A test's own options come last, and override the target's.
        words = (arguments[0], *target, *arguments[1:])
        command = self.cluster.command("env", f"KUBECONFIG={self.kubeconfig}", *PLANC, *words)
        return subprocess.Popen(
            command, cwd=self.project, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        )

    def planc(self, *arguments: str, status: int) -> str:
        process = self.start(*arguments)
        output = process.communicate(timeout=600)[0]
        assert process.returncode == status, output
        return output

    @contextlib.contextmanager
    def running(self, scenario: str, *options: str) -> Iterator[subprocess.Popen[str]]:
        """Start a scenario, and yield the command when the scenario has begun."""
        process = self.start("run", "-k", scenario, *options)
        summary = self.project / f"reports/site/scenarios/test_{scenario}/summary.json"
        try:
            until(lambda: summary.exists() or process.poll() is not None)
            assert process.poll() is None, process.communicate()[0]
            yield process
        finally:
            process.kill()
            process.wait()

    def leftovers(self) -> list[str]:
        kinds = "leases,pods,serviceaccounts,roles,rolebindings,secrets,deployments"
        found = self.kubectl("get", kinds, "--selector", RUN_LABEL, "--output=name").split()
        journal = ("get", "configmap/planc-journal", "--ignore-not-found", "--output=name")
        return found + self.kubectl(*journal).split()


@pytest.fixture
def site(cluster: KubernetesCluster, runner_image: str, tmp_path: Path) -> Iterator[Site]:
    project = tmp_path / "project"
    (project / "plans").mkdir(parents=True)
    (project / "planc.yaml").write_text("")
    (project / "plans/site.plan").write_text(PLAN)
    release = {"apiVersion": "v1", "kind": "List", "items": RELEASE}
    (project / "release.json").write_text(json.dumps(release))
    with cluster.namespace({OPT_IN_LABEL: "true"}) as namespace:
        yield Site(cluster, runner_image, project, namespace, cluster.kubeconfig)


def test_the_role_suffices_and_a_printed_secret_is_redacted(site: Site) -> None:
    site.grant()
    assert "lacks the permission `create statefulsets.apps`" in site.planc("run", status=2)
    site.grant("--deploy")
    site.planc("run", "-k", "frozen", "--dry-run", status=0)

    output = site.planc("run", "-k", "leak or frozen", status=1)

    assert "1 failed, 1 passed" in output or "1 passed, 1 failed" in output
    assert f"--context {CONTEXT} --namespace {site.namespace}" in " ".join(output.split())
    masked = "*" * len(PASSWORD)
    assert masked in output
    log = site.project / "reports/site/scenarios/test_leak/logs/n1.log"
    assert f"password: {masked}" in log.read_text()
    token = json.loads(site.kubeconfig.read_text())["users"][0]["user"]["token"]
    files = [path for path in (site.project / "reports").rglob("*") if path.is_file()]
    contents = [(gzip.open if e.suffix == ".gz" else open)(e, "rb").read() for e in files]
    for secret in (PASSWORD.encode(), base64.b64encode(PASSWORD.encode()), token.encode()):
        assert not any(secret in each for each in (*contents, output.encode()))
    until(lambda: not site.leftovers())


def test_pod_security_is_named_by_the_dry_run_and_the_run(site: Site) -> None:
    site.install()
    site.grant()
    site.kubectl("label", "ns", site.namespace, "pod-security.kubernetes.io/enforce=restricted")

    preview = site.planc("run", "--adopt", "-k", "frozen", "--dry-run", status=1)
    output = site.planc("run", "--adopt", "-k", "frozen", status=1)

    assert "allowed  create the runner pod" in preview
    for text in (preview, output):
        assert "Pod Security level restricted" in " ".join(text.split())
        assert "SYS_PTRACE" in text


def test_a_second_run_is_refused_and_ctrl_c_ends_the_first(site: Site) -> None:
    site.install()
    site.grant()
    with site.running("long", "--adopt") as first:
        assert "is in use by run" in site.planc("run", "--adopt", "--reports=second", status=2)
        assert "is in use by run" in site.planc("kubernetes", "clean", status=2)
        first.send_signal(signal.SIGINT)
        output = first.communicate(timeout=120)[0]

    assert (first.returncode, "the run was interrupted" in output) == (2, True), output
    assert "interrupted" in (site.project / "reports/site/junit.xml").read_text()
    until(lambda: not site.leftovers())
    assert site.kubectl("get", "deployment/web", "secret/login")


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGSTOP])
def test_the_pod_removes_the_run_when_the_command_dies(site: Site, number: int) -> None:
    site.namespace = f"test-{uuid.uuid4().hex[:8]}"
    with site.running("long") as command:
        until(lambda: site.kubectl("get", "deployments", "--output=name"))
        command.send_signal(number)
        until(lambda: not site.kubectl("get", "ns", site.namespace, "--ignore-not-found"))


def test_an_unusable_image_is_explained_and_nothing_is_left(site: Site) -> None:
    assert "is not a runner image" in site.planc("run", "--image", PYTHON_IMAGE, status=2)
    assert "cannot pull the image" in site.planc("run", "--image=planc.invalid/no:1", status=2)
    until(lambda: not site.leftovers())


def kill_runner(site: Site) -> None:
    (pod,) = site.cluster.get("pods", "--namespace", site.namespace, "-l", RUN_LABEL)["items"]
    container = pod["status"]["containerStatuses"][0]["containerID"].rpartition("/")[2]
    kill = ("ctr", "--namespace=k8s.io", "tasks", "kill", "--all", "--signal=KILL", container)
    site.cluster.on_node(pod["spec"]["nodeName"], *kill)


@pytest.mark.parametrize("command_survives", [True, False])
def test_a_cordon_is_undone_after_the_runner_is_lost(site: Site, command_survives: bool) -> None:
    def cordoned() -> str:
        return site.kubectl("get", "nodes", "--field-selector=spec.unschedulable=true", "-o=name")

    site.install()
    if not command_survives:
        site.grant("--allow-drain")
    role = f"planc-drain-{site.namespace}"
    with site.running("cordon", "--adopt", "--allow-drain") as command:
        until(cordoned)
        if not command_survives:
            command.send_signal(signal.SIGSTOP)
        kill_runner(site)
        if command_survives:
            assert "the runner pod has ended" in command.communicate(timeout=120)[0]
    if not command_survives:
        assert cordoned()
        until(lambda: "uncordon node" in site.start("run", "--adopt").communicate()[0])
        assert "done: uncordon node" in site.planc("kubernetes", "clean", status=0)
        site.kubectl("delete", "clusterrole,clusterrolebinding", role)
    assert not cordoned()
    until(lambda: not site.leftovers())
    assert role not in site.kubectl("get", "clusterroles,clusterrolebindings", "--output=name")

"""Tests of the options of the `kubernetes` backend, and of how it reads a kubeconfig."""

import asyncio
import json

import pytest
import yaml

from planc.cli.kubernetes_options import read_target
from planc.cli.main import main
from planc.cli.run_options import run_parser
from planc.execution.remote.kubernetes.plan_usage import PlanUsage
from planc.execution.remote.kubernetes.provisioning import Provisioner
from planc.execution.remote.remote_session import RemoteSession
from planc.execution.runner.request import RunRequest
from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api import resources as r
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.credentials import Credentials, context_credentials
from planc_runtime.kubernetes_api.permissions import PERMISSIONS
from planc_runtime.kubernetes_api.settings import OPT_IN_LABEL, SETTINGS_VARIABLE, RunSettings
from support.fake_kubernetes import NAMESPACE, with_server

TARGET = ["--context", "test", "--namespace", NAMESPACE, "--image", "i:1"]
TOKEN = "do-not-print-this-token"
PLAN = """plan "p"
service web {
  ports http 80
}
cluster front {
  nodes 2 of web
  selector "app=web"
}
scenario "s" {
  drain node of n1 for 1s
}
"""


@pytest.fixture
def project(tmp_path, monkeypatch):
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans/p.plan").write_text(PLAN)
    (tmp_path / "planc.yaml").write_text("")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "kubeconfig"))
    return tmp_path


def write_kubeconfig(project, server: str, **user) -> None:
    servers = {"production": f"{server}/production", "test": server}
    config = {
        "current-context": "production",
        "clusters": [{"name": k, "cluster": {"server": url}} for k, url in servers.items()],
        "contexts": [
            {"name": k, "context": {"cluster": k, "user": "u", "namespace": "live"}}
            for k in servers
        ],
        "users": [{"name": "u", "user": {"token": TOKEN, **user}}],
    }
    (project / "kubeconfig").write_text(json.dumps(config))


@pytest.mark.parametrize("verb", ["run", "mutate", "hunt"])
@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--on", "kubernetes"], "needs --context, --namespace, --image"),
        (["--on", "kubernetes", *TARGET, "--context", ""], "needs --context"),
        (["--on", "kubernetes", *TARGET, "--namespace", "../x"], "not the name of a namespace"),
        (["--on", "kubernetes", *TARGET, "-n", "2"], "one at a time"),
        (["--on", "kubernetes", *TARGET, "--env", f"UNSET={TOKEN}"], "`UNSET` of `--env`"),
        (["--on", "kubernetes", *TARGET, "--runner-pod", "planc.yaml"], "not a part of a pod"),
        (["--on", "sim", *TARGET], "`--context` is for --on kubernetes"),
    ],
)
def test_invalid_options_are_refused(project, capsys, verb, options, message):
    assert main([verb, *options]) == 2
    errors = capsys.readouterr().err
    assert message in errors
    assert TOKEN not in errors


def test_a_dry_run_on_another_backend_runs_nothing(project, capsys):
    assert main(["run", "--dry-run"]) == 2
    assert not (project / "reports").exists()


@pytest.mark.parametrize("setting", ["", "context: test\nnamespace: tests\n"])
def test_the_project_cannot_select_a_cluster(project, capsys, setting):
    (project / "planc.yaml").write_text(f"backend: kubernetes\n{setting}")
    assert main(["run"]) == 2
    assert "context" in capsys.readouterr().err


def test_the_role_has_drain_and_deployment_only_on_request(capsys):
    def granted(*options: str) -> set[tuple[str, str, str]]:
        assert main(["kubernetes", "role", "--namespace", "n", *options]) == 0
        roles = [each for each in yaml.safe_load_all(capsys.readouterr().out) if "rules" in each]
        return {
            (role["kind"], verb, *rule["resources"])
            for role in roles
            for rule in role["rules"]
            for verb in rule["verbs"]
        }

    minimal, everything = granted(), granted("--deploy", "--allow-drain")
    assert {kind for kind, *_ in minimal} == {"Role"}
    assert not minimal & {("Role", "create", "statefulsets"), ("Role", "delete", "namespaces")}
    assert everything == {
        ("ClusterRole" if each.cluster_wide else "Role", verb, each.resource.rbac_name)
        for each in PERMISSIONS
        for verb in each.verbs
        if each.feature != "namespace"
    }


@pytest.mark.nightly
@with_server
async def test_a_dry_run_uses_the_named_context_and_changes_nothing(
    server, client, project, capsys
):
    write_kubeconfig(project, server.url, **{"as": "tester", "as-groups": ["a", "b"]})
    identities = []

    async def note_identity(request):
        names = ("Authorization", "Impersonate-User", "Impersonate-Group")
        identities.extend(request.headers.getall(name) for name in names)

    server.script = [note_identity]
    server.put(r.NAMESPACES, NAMESPACE, {OPT_IN_LABEL: "true"})
    for name, app in (("web-a", "web"), ("web-b", "web"), ("other", "db")):
        server.put(r.PODS, name, {"app": app}, spec={"nodeName": "node1"}, status={})
    server.denied = {("create", "pods/eviction")}
    arguments = ["run", "--on", "kubernetes", *TARGET, "--dry-run"]
    assert await asyncio.to_thread(main, arguments) == 1
    output = capsys.readouterr().out
    assert "selector app=web\n    pod web-a on node1\n    pod web-b on node1\n\n" in output
    assert "line 10: drain node of n1 for 1s" in output
    assert "missing  create pods/eviction: to evict pods" in output
    assert "refused  drain nodes" in output
    assert not server.writes
    assert identities == [[f"Bearer {TOKEN}"], ["tester"], ["a", "b"]]
    assert not [path for _, path, _ in server.requests if "production" in path or "live" in path]


@pytest.mark.nightly
@pytest.mark.parametrize("damage", ["user", "syntax", "context"])
def test_errors_about_a_kubeconfig_do_not_quote_it(project, caplog, damage):
    write_kubeconfig(project, "https://127.0.0.1:1", **{"client-certificate": TOKEN})
    if damage == "syntax":
        (project / "kubeconfig").write_text(f"users: [{{token: {TOKEN}: ]")
    with pytest.raises(CannotRun, match=r"kubeconfig|credentials") as raised:
        asyncio.run(context_credentials("missing" if damage == "context" else "test"))
    assert TOKEN not in raised.value.message + raised.value.help + caplog.text


@with_server
async def test_each_option_reaches_the_runner(server, client, project, monkeypatch):
    (project / "pod.yaml").write_text("\ufeffspec:\r\n  nodeSelector: {pool: tests}\r\n")
    monkeypatch.setenv("PASSED", TOKEN)
    monkeypatch.setenv("KEPT", "on this host")
    switches = ["--adopt", "--allow-drain", "--allow-host-access"]
    values = ["--image-pull-secret", "ci/pull", "--env", "PASSED", "--runner-pod", "pod.yaml"]
    target = read_target(run_parser().read([*TARGET, *switches, *values]), ["kubernetes"])
    assert read_target(run_parser().read(target.arguments), ["kubernetes"]) == target
    server.put(r.NAMESPACES, NAMESPACE, {OPT_IN_LABEL: "true"})
    server.objects[r.SECRETS.path("ci", "pull")] = server.put(
        r.SECRETS, "x", type="t", data={"a": "Yg=="}
    )
    del server.objects[r.SECRETS.path(NAMESPACE, "x")]
    provisioner = Provisioner(client, target, PlanUsage(()), print)
    monkeypatch.setattr(provisioner, "_await_running", lambda: asyncio.sleep(0))

    await provisioner.claim_namespace()
    await provisioner.start_pod()

    (pod,), (secret,) = await client.list(r.PODS), await client.list(r.SECRETS)
    variables = {each["name"]: each.get("value") for each in pod["spec"]["containers"][0]["env"]}
    settings = RunSettings(**json.loads(variables[SETTINGS_VARIABLE]))
    assert (settings.adopt, settings.allow_drain, settings.allow_host_access) == (True,) * 3
    assert pod["spec"]["nodeSelector"] == {"pool": "tests"}
    assert pod["spec"]["imagePullSecrets"] == [{"name": "pull"}]
    assert (settings.created(secret), secret["data"]) == (True, {"a": "Yg=="})
    assert server.names(r.CLUSTER_ROLES) == [f"planc-drain-{NAMESPACE}"]
    assert TOKEN not in json.dumps(server.objects)
    session = RemoteSession(RunRequest(root=project), target, 2)
    fields = session.start_fields()
    session.exit(0)
    assert (fields["environment"]["PASSED"], fields["secret_variables"]) == (TOKEN, ["PASSED"])
    assert "KEPT" not in fields["environment"]


@pytest.mark.parametrize(
    ("pods", "refusal"),
    [
        ('nodes 2 of web\nstatefulset "web"', ""),
        ('nodes 2 of web\nstatefulset "wbe"', "the release has no statefulset wbe"),
        ('nodes 2 of web\ndeployment "web"', "the release has no deployment web"),
        ('nodes 3 of web\nstatefulset "web"', "the statefulset web has 2 replicas"),
    ],
)
@with_server
async def test_a_dry_run_compares_a_cluster_with_its_manifests(
    server, client, project, capsys, monkeypatch, pods, refusal
):
    async def resource_of(*_):
        return r.STATEFUL_SETS

    async def from_context(*_):
        return Client(Credentials(server.url), NAMESPACE)

    monkeypatch.setattr(Client, "resource_of", resource_of)
    monkeypatch.setattr(Client, "from_context", from_context)
    spec = {"replicas": 2, "template": {"spec": {"containers": [{"name": "web"}]}}}
    workload = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "web"}}
    (project / "web.yaml").write_text(json.dumps({**workload, "spec": spec}))
    plan = PLAN.replace('nodes 2 of web\n  selector "app=web"', f'{pods}\nmanifests "web.yaml"')
    (project / "plans/p.plan").write_text(plan.replace("drain node of n1 for 1s", "evict n1"))
    status = await asyncio.to_thread(main, ["run", "--on", "kubernetes", *TARGET, "--dry-run"])
    output = capsys.readouterr().out
    assert (status, "nothing was refused" in output) == (int(bool(refusal)), not refusal)
    assert refusal in output


def test_the_image_needs_the_extra(project, capsys, monkeypatch):
    monkeypatch.setattr("importlib.util.find_spec", lambda name: None)
    assert main(["kubernetes", "image", "--image", "i:1"]) == 2
    assert "pip install 'planc[kubernetes]'" in capsys.readouterr().err

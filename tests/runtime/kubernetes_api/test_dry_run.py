"""The dry run predicts what the run does about selections, kinds, autoscalers and agents."""

import asyncio
import json
from contextlib import nullcontext
from pathlib import Path

import pytest

from planc.cli.main import main
from planc.execution.remote import launcher
from planc_runtime.kubernetes_api import resources as r
from planc_runtime.kubernetes_api.client import Client, ExecResult
from planc_runtime.kubernetes_api.credentials import Credentials
from planc_runtime.kubernetes_api.settings import OPT_IN_LABEL
from support.fake_kubernetes import NAMESPACE, FakeKubernetes, with_server

RUN = ["run", "--on=kubernetes", "--context=test", f"--namespace={NAMESPACE}", "--image=i:1"]
PLAN = """plan "p"
service server {
  ports http 80
}
cluster front {
  nodes 2 of server as web
  deployment "web"
  manifests "web.yaml"
}
cluster store {
  nodes 1 of server as db
  selector "app=db"
}
scenario "first" {
  FAULT
  expect ready(front) and ready(store)
}
scenario "second" {
  drain node of front.web1 for 1s
}
"""
KINDS = {
    "Deployment": r.DEPLOYMENTS,
    "HorizontalPodAutoscaler": r.AUTOSCALERS,
    "Ingress": r.INGRESSES,
    "ServiceMonitor": r.Resource("monitoring.coreos.com/v1", "servicemonitors"),
}
SPEC = {"containers": [{"name": "web", "resources": {"limits": {"memory": "64Mi"}}}]}


def manifest(kind: str, **spec: object) -> dict:
    version = KINDS[kind].api_version
    return {"apiVersion": version, "kind": kind, "metadata": {"name": "web"}, "spec": spec}


class Project:
    """A plan whose first scenario runs against a fake server with three running pods."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch, capsys) -> None:
        self._folder, self._monkeypatch, self._capsys = folder, monkeypatch, capsys
        (folder / "planc.yaml").write_text("")
        monkeypatch.chdir(folder)
        # The command runs beside the server, in a thread that cannot handle signals.
        monkeypatch.setattr(launcher, "on_stop_signal", lambda _: nullcontext())

    async def run(self, server: FakeKubernetes, fault: str, *options: str, more=(), replicas=2):
        async def from_context(*_):
            return Client(Credentials(server.url), NAMESPACE)

        async def resource_of(_, version, kind):
            return KINDS[kind]

        async def cat(*_):
            return ExecResult(1, b"%d\n" % (60 << 20), b"")

        async def accept(*_, **__):
            return {}

        for name, function in (("from_context", from_context), ("resource_of", resource_of)):
            self._monkeypatch.setattr(Client, name, function)
        self._monkeypatch.setattr(Client, "run", cat)
        self._monkeypatch.setattr(Client, "patch", accept)
        template = {"metadata": {"name": "web"}, "spec": SPEC}
        selector = {"matchLabels": {"app": "web"}}
        web = manifest("Deployment", replicas=replicas, selector=selector, template=template)
        listing = {"kind": "List", "items": [web, *more]}
        (self._folder / "web.yaml").write_text(json.dumps(listing))
        (self._folder / "p.plan").write_text(PLAN.replace("FAULT", fault))
        server.put(r.NAMESPACES, NAMESPACE, {OPT_IN_LABEL: "true"})
        server.put(r.PODS, "db-0", {"app": "db"}, spec=SPEC, status={})
        if "--adopt" in options:
            server.put(r.DEPLOYMENTS, "web", spec=web["spec"])
            owner = {
                "ownerReferences": [{"kind": "ReplicaSet", "name": "web-1", "controller": True}]
            }
            for name in ("web-a", "web-b"):
                labels = {"app": "web", "pod-template-hash": "1"}
                server.put(r.PODS, name, labels, metadata=owner, spec=SPEC, status={})
        status = await asyncio.to_thread(main, [*RUN, "p.plan::test_first", *options])
        return status, "".join(self._capsys.readouterr())


@pytest.fixture
def project(tmp_path, monkeypatch, capsys) -> Project:
    return Project(tmp_path, monkeypatch, capsys)


@pytest.mark.parametrize(
    ("fault", "pods"),
    [
        ("pause web2 for 1s", ["web-b"]),
        ("crash any 1 of front for 1s", ["web-a", "web-b"]),
        ("partition web1 | db for 1s", ["db-0", "web-a"]),
        ("slow links between web2 and db by 1s for 1s", ["db-0", "web-b"]),
        ("isolate web1 for 1s", ["db-0", "web-a", "web-b"]),
        ("let victim = web1\n  pause victim for 1s", ["db-0", "web-a", "web-b"]),
        ('upgrade front with env A = "b"', []),
    ],
)
@with_server
async def test_only_the_pods_of_a_fault_need_room_for_agents(server, client, project, fault, pods):
    status, output = await project.run(server, fault, "--dry-run", "--adopt")

    refused = [line.split()[6] for line in output.splitlines() if line.startswith("  refused")]
    assert sorted(refused) == [f"{pod}:" for pod in pods], output
    assert output.count("uses 60 MiB of its memory limit of 64 MiB") == len(pods)
    assert status == bool(pods)
    assert "second" not in output


@pytest.mark.parametrize(("minimum", "status"), [(2, 0), (3, 1)])
@with_server
async def test_an_autoscaler_sets_the_number_of_pods(server, client, project, minimum, status):
    target = {"kind": "Deployment", "name": "web"}
    limits = {"minReplicas": minimum, "maxReplicas": 5}
    more = [manifest("HorizontalPodAutoscaler", scaleTargetRef=target, **limits)]

    found, output = await project.run(server, "", "--dry-run", more=more, replicas=None)

    assert (found, "has 3 replicas" in output) == (status, bool(status)), output


@pytest.mark.parametrize("kind", ["Ingress", "ServiceMonitor"])
@with_server
async def test_both_require_the_permission_for_a_kind_of_the_release(server, client, project, kind):
    server.denied = {("create", KINDS[kind].plural)}

    assert (await project.run(server, "", "--dry-run"))[0] == 0
    previewed, preview = await project.run(server, "", "--dry-run", more=[manifest(kind)])
    status, output = await project.run(server, "", more=[manifest(kind)])

    assert (previewed, status) == (1, 2)
    assert f"missing  create {KINDS[kind]}" in preview
    assert f"lacks the permission `create {KINDS[kind]}`" in output
    assert not server.writes

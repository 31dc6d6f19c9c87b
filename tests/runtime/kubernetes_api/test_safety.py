"""Tests of the opt-in, the Lease, the journal and the clean-up, against a scripted server."""

import asyncio
import json
from dataclasses import asdict, replace

import pytest

from planc.execution.remote.kubernetes import manifests
from planc.execution.remote.kubernetes.plan_usage import PlanUsage
from planc.execution.remote.kubernetes.provisioning import Provisioner
from planc.execution.remote.kubernetes.target import Target
from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api import lease
from planc_runtime.kubernetes_api import resources as r
from planc_runtime.kubernetes_api.cleanup import end_run, undo_journal
from planc_runtime.kubernetes_api.host_access import check_deployable
from planc_runtime.kubernetes_api.journal import JOURNAL_NAME, Journal, Undo
from planc_runtime.kubernetes_api.settings import (
    COMPONENT_LABEL,
    LEASE_NAME,
    OPT_IN_LABEL,
    RUN_LABEL,
    RunSettings,
)
from support.fake_kubernetes import NAMESPACE, as_usual, refusal, with_server

TARGET = Target(context="c", namespace=NAMESPACE, image="i:1")
SETTINGS = RunSettings(namespace=NAMESPACE, run_id="run1", image="i:1")


async def claim(client):
    provisioner = Provisioner(client, TARGET, PlanUsage(()), lambda _: None)
    await provisioner.claim_namespace()
    return provisioner.settings


@pytest.mark.parametrize("labels", [{}, {OPT_IN_LABEL: "false"}, {RUN_LABEL: "copied"}])
@with_server
async def test_a_namespace_without_the_opt_in_is_not_touched(server, client, labels):
    server.put(r.NAMESPACES, NAMESPACE, labels)
    with pytest.raises(CannotRun, match="has not opted in"):
        await claim(client)
    assert not server.writes


@with_server
async def test_a_missing_permission_is_named_before_anything_is_created(server, client):
    server.put(r.NAMESPACES, NAMESPACE, {OPT_IN_LABEL: "true"})
    server.denied = {("patch", "pods/ephemeralcontainers")}
    with pytest.raises(CannotRun, match=r"`patch pods/ephemeralcontainers`.* start the fault"):
        await claim(client)
    assert not server.writes


@pytest.mark.parametrize("existed", [True, False])
@with_server
async def test_only_a_namespace_that_the_run_created_is_removed(server, client, existed):
    if existed:
        server.put(r.NAMESPACES, NAMESPACE, {OPT_IN_LABEL: "true"})
    # A lost response can leave a run believing that it created the namespace.
    assert await end_run(client, replace(await claim(client), owns_namespace=True)) == []
    assert server.names(r.NAMESPACES) == [NAMESPACE] * existed
    assert not (existed and server.names(r.LEASES))


@with_server
async def test_a_second_run_is_refused_until_the_lease_expires(server, client, monkeypatch):
    monkeypatch.setattr(lease, "RENEW_SECONDS", 0.001)
    first = await lease.acquire(client, "first")
    with pytest.raises(CannotRun, match="in use by run first"):
        await lease.acquire(client, "second")
    old = lease.lease_object("first")
    old["spec"]["renewTime"] = "2001-01-01T00:00:00.000000Z"
    server.put(r.LEASES, LEASE_NAME, **old)

    async def renewed_by_a_slow_clock(_):
        server.put(r.LEASES, LEASE_NAME, **old)

    server.script = [as_usual, as_usual, renewed_by_a_slow_clock]
    with pytest.raises(CannotRun, match="in use by run first"):
        await lease.acquire(client, "second")
    await lease.acquire(client, "second")
    with pytest.raises(lease.LeaseLost):
        await lease.keep(client, first)


@with_server
async def test_the_journal_undoes_only_the_changes_of_the_run(server, client):
    node = server.put(r.NODES, "n", spec={"unschedulable": True})
    replaced = server.put(r.STATEFUL_SETS, "s", spec={"replicas": 1})
    server.put(r.STATEFUL_SETS, "s", spec={"replicas": 5})
    server.put(r.PODS, "ours", SETTINGS.labels)
    server.put(r.PODS, "runner", {**SETTINGS.labels, COMPONENT_LABEL: "runner"})
    server.put(r.PODS, "theirs", {RUN_LABEL: "run2"})
    journal = Journal(client, "run1")
    restore = Undo.patch(r.STATEFUL_SETS, replaced, {"spec": {"replicas": 3}})
    await asyncio.gather(*map(journal.record, (Undo.uncordon(node), restore, Undo.delete(r.PODS))))
    assert len(await journal.entries()) == 3
    assert await undo_journal(client, "run1") == []
    assert not (await client.get(r.NODES, "n"))["spec"]["unschedulable"]
    assert (await client.get(r.STATEFUL_SETS, "s"))["spec"] == {"replicas": 5}
    assert server.names(r.PODS) == ["runner", "theirs"]
    assert server.names(r.CONFIG_MAPS) == []


@with_server
async def test_a_failed_undo_keeps_the_journal_and_its_namespace(server, client):
    settings = await claim(client)
    await Journal(client, settings.run_id).record(Undo.uncordon(server.put(r.NODES, "n")))
    server.script = [as_usual, refusal(403, 'User "u" cannot get resource "nodes"')]
    (problem,) = await end_run(client, settings)
    assert problem.startswith("cannot uncordon node n: u lacks the permission `get nodes`")
    assert (server.names(r.NAMESPACES), server.names(r.CONFIG_MAPS)) == (["tests"], [JOURNAL_NAME])


@pytest.mark.parametrize(
    "undo",
    [
        Undo("delete", r.NODES),
        Undo("patch", r.CLUSTER_ROLE_BINDINGS, "n", "uid-1", {}),
        Undo("patch", r.NODES, "n", "uid-1", {}),
        Undo("uncordon", r.SECRETS, "n", "uid-1"),
        Undo("delete", r.Resource("v1/namespaces/other/../..", "nodes")),
        Undo("delete", r.Resource("v1/nodes?", "x")),
    ],
)
@with_server
async def test_an_edited_journal_cannot_reach_beyond_the_namespace(server, client, undo):
    server.put(r.CONFIG_MAPS, JOURNAL_NAME, data={"1": json.dumps({"run": "x", **asdict(undo)})})
    (problem,) = await undo_journal(client, None)
    assert "is not one that planc writes" in problem
    assert len(server.requests) == 1


@pytest.mark.parametrize(
    "spec",
    [
        {"hostPID": True},
        {"volumes": [{"hostPath": {"path": "/"}}]},
        {"initContainers": [{"securityContext": {"privileged": True}}]},
        {"containers": [{"securityContext": {"capabilities": {"add": ["CAP_SYS_ADMIN"]}}}]},
    ],
)
def test_host_access_needs_its_own_opt_in(spec):
    template = {"template": {"spec": spec}}
    for outer in (spec, template, {"jobTemplate": {"spec": template}}):
        body = {"kind": "K", "metadata": {"name": "n"}, "spec": outer}
        check_deployable(body, replace(SETTINGS, allow_host_access=True))
        with pytest.raises(CannotRun, match="has access to its node"):
            check_deployable(body, SETTINGS)
    check_deployable(manifests.runner_pod(SETTINGS, {}), SETTINGS)


def test_overrides_merge_into_the_runner_pod_but_keep_its_ownership():
    container = {"name": "runner", "resources": {"limits": {"cpu": "2"}}}
    metadata = {"name": "x", "labels": {"team": "a", RUN_LABEL: "x"}}
    settings = replace(SETTINGS, runner_pod="p", lease_uid="u")
    pod = manifests.runner_pod(
        settings, {"metadata": metadata, "spec": {"containers": [container]}}
    )
    (merged,) = pod["spec"]["containers"]
    assert (merged["image"], set(merged["resources"])) == ("i:1", {"requests", "limits"})
    assert pod["metadata"]["labels"] == {"team": "a", RUN_LABEL: "run1", COMPONENT_LABEL: "runner"}
    assert (pod["metadata"]["name"], pod["metadata"]["ownerReferences"][0]["uid"]) == ("p", "u")

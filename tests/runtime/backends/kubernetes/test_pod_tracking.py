"""The mapping of pods to nodes, and the states of a release's node, from scripted watch events."""

import asyncio
import os
from collections.abc import AsyncGenerator
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest

from planc_runtime.backends.kubernetes.pod_logs import LogCopier, Position
from planc_runtime.backends.kubernetes.pod_tracker import PodGroup, PodTracker
from planc_runtime.backends.kubernetes.release_node import (
    NO_ADDRESS,
    ReleaseNode,
    Removals,
)
from planc_runtime.clients.spec import MovingEndpoint
from planc_runtime.interfaces.external_nodes import ExitCause
from planc_runtime.interfaces.node import NodeState, Placement
from planc_runtime.kubernetes_api.resources import Object


def pod(
    name: str,
    uid: str,
    *,
    owner: str = "ReplicaSet",
    running: bool = True,
    terminating: bool = False,
    restarts: int = 0,
    last_exit: int = 1,
    **container: Any,
) -> Object:
    last = {"terminated": {"containerID": f"c://{uid}-{restarts - 1}", "exitCode": last_exit}}
    status = {
        "name": "main",
        "containerID": f"c://{uid}-{restarts}",
        "restartCount": restarts,
        "state": {"running" if running else "waiting": {}},
        "lastState": last if restarts else {},
    }
    metadata = {"name": name, "uid": uid, "ownerReferences": [{"kind": owner, "controller": True}]}
    return {
        "metadata": metadata | ({"deletionTimestamp": "now"} if terminating else {}),
        "spec": {"containers": [{"name": "main", **container}]},
        "status": {
            "podIP": f"10.0.0.{uid}",
            "conditions": [{"type": "Ready", "status": str(running)}],
            "containerStatuses": [status],
        },
    }


def tracking(*pods: Object) -> tuple[PodTracker, PodGroup]:
    tracker, group = PodTracker(Mock()), PodGroup("app=db")
    for each in pods:
        tracker.update(group, each)
    tracker.assign(group, [f"n{n}" for n in range(1, len(pods) + 1)], group.live())
    return tracker, group


def test_nodes_follow_the_ordinals_of_their_pods() -> None:
    tracker, _ = tracking(pod("db-10", "1"), pod("db-2", "2"))

    assert [tracker[node].pod for node in tracker] == ["db-2", "db-10"]


def test_a_pod_of_a_statefulset_returns_to_its_own_node() -> None:
    old = [pod(f"db-{n}", str(n), owner="StatefulSet") for n in (1, 2)]
    tracker, group = tracking(*old)
    for each in old:
        tracker.update(group, each, deleted=True)

    tracker.update(group, pod("db-3", "3", owner="StatefulSet"))
    tracker.update(group, pod("db-2", "4", owner="StatefulSet"))

    assert (tracker["n1"].uid, tracker["n2"].uid) == ("", "4")


def test_a_surplus_pod_takes_over_when_an_old_one_terminates() -> None:
    tracker, group = tracking(pod("a", "1"), pod("b", "2"))
    tracker.update(group, pod("c", "3"))
    assert [each.pod for each in group.unassigned()] == ["c"]

    tracker.update(group, pod("b", "2", terminating=True))
    tracker.update(group, pod("b", "2", terminating=True), deleted=True)

    assert (tracker["n1"].pod, tracker["n2"].pod) == ("a", "c")


async def started_node(folder: Path, first: Object) -> tuple[ReleaseNode, Removals, Any]:
    tracker, group = tracking(first)
    placement = Placement("n1", "10.0.0.1", {}, folder, folder / "log", None, folder / "link")
    removals = Removals()
    node = ReleaseNode(placement, Mock(), Mock(), tracker, AsyncMock(), removals, Mock())
    node.copier = AsyncMock()
    await node.open(adopted=False)
    await node.start(Mock())
    return node, removals, lambda body, **how: tracker.update(group, body, **how)


@pytest.mark.parametrize(
    ("code", "settings", "status", "cause"),
    [
        (3, {"livenessProbe": {}}, 3, ExitCause.UNKNOWN),
        (137, {}, -9, ExitCause.UNKNOWN),
        (137, {"livenessProbe": {}}, -9, ExitCause.PROBE),
    ],
)
def test_a_restart_between_two_events_is_a_crash_until_the_next_start(
    code: int, settings: Object, status: int, cause: ExitCause, tmp_path: Path
) -> None:
    async def main() -> None:
        node, _, update = await started_node(tmp_path, pod("a", "1", **settings))

        update(pod("a", "1", restarts=1, last_exit=code, **settings))

        assert (node.state, node.exit_status, node.exit_cause) == (NodeState.CRASHED, status, cause)
        await node.start(Mock())
        assert node.state is NodeState.RUNNING

    asyncio.run(main())


@pytest.mark.parametrize("requested", [True, False])
def test_clients_follow_a_replacement_and_never_use_a_released_address(
    requested: bool, tmp_path: Path
) -> None:
    async def main() -> None:
        node, removals, update = await started_node(tmp_path, pod("a", "1"))
        endpoint = MovingEndpoint("n1", "10.0.0.1", 80, address_link=os.fspath(tmp_path / "link"))
        removals.requested |= {"1"} if requested else set()

        update(pod("a", "1", terminating=True), deleted=True)
        assert (node.state, endpoint.address) == (NodeState.STOPPED, NO_ADDRESS)
        update(pod("b", "2"))

        assert endpoint.address == node.placement.address == "10.0.0.2"
        assert bool(removals.foreign) != requested

    asyncio.run(main())


@pytest.mark.parametrize("cut", range(6))
def test_a_resumed_log_repeats_and_loses_no_line(cut: int, tmp_path: Path) -> None:
    lines = [b"2026-01-01T00:00:0%dZ line %d\n" % (t, n) for n, t in enumerate((1, 2, 2, 2, 3))]

    async def stream(text: bytes) -> AsyncGenerator[bytes]:
        for start in range(0, len(text), 7):
            yield text[start : start + 7]

    async def main() -> None:
        copier, position = LogCopier(Mock(), tmp_path / "log"), Position()
        for part in (lines[:cut], lines, lines):
            await copier.append(stream(b"".join(part)), position)

    asyncio.run(main())

    assert (tmp_path / "log").read_text().splitlines() == [f"line {n}" for n in range(5)]

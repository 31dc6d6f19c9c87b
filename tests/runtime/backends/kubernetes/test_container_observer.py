"""The observation of init containers, sidecars, replacements and events, from scripted pods."""

import asyncio
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from planc_runtime.backends.kubernetes import container_observer
from planc_runtime.backends.kubernetes.container_observer import ContainerObserver
from planc_runtime.backends.kubernetes.event_log import write_event_log
from planc_runtime.backends.kubernetes.pod_state import PodState
from planc_runtime.backends.kubernetes.pod_tracker import PodGroup, PodTracker
from planc_runtime.kubernetes_api.settings import RunSettings

RUN = RunSettings(namespace="test", run_id="r", image="i")


def status(name: str, exits: int = 0, *, running: bool = True) -> dict:
    last = {"terminated": {"containerID": f"{name}-{exits}", "exitCode": 3}} if exits else {}
    return {
        "name": name,
        "containerID": f"{name}-{exits + running}",
        "restartCount": exits,
        "state": {"running" if running else "waiting": {}},
        "lastState": last,
    }


def pod(name: str, *sidecars: dict, init: Any = None, ready: bool = True, **metadata: Any) -> dict:
    main, inits = [status("main", running=init is None), *sidecars], [init] if init else []
    owner = {"kind": "ReplicaSet", "name": name.partition("-")[0], "controller": True}
    own = {"name": name, "uid": name, "labels": RUN.labels, "ownerReferences": [owner]}
    return {
        "metadata": own | metadata,
        "spec": {"nodeName": "a", "containers": main, "initContainers": inits},
        "status": {
            "conditions": [{"type": "Ready", "status": str(ready)}],
            "containerStatuses": main,
            "initContainerStatuses": inits,
        },
    }


class Scene:
    """An observer with a clock that the test sets."""

    def __init__(self, folder: Path) -> None:
        async def logs(pod: str, container: str, **_: object):
            yield f"2026-01-01T00:00:00.000000000Z output of {pod}/{container}\n".encode()

        self.time, self.tracker, self.group = 0.0, PodTracker(Mock()), PodGroup("")
        self.observer = ContainerObserver(Mock(logs=logs), RUN, self.tracker, folder, self.now)

    def now(self) -> float:
        return self.time

    def at(self, time: float, body: dict, *, deleted: bool = False) -> PodState:
        self.time = time
        self.tracker.update(self.group, body, deleted=deleted)
        return PodState.of(body)

    def start(self, body: dict) -> None:
        self.tracker.assign(self.group, ["n1"], [self.at(0, body)])


def scripted(test):
    def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        async def main() -> None:
            scene = Scene(tmp_path)
            try:
                await test(scene)
            finally:
                await scene.observer.close()

        monkeypatch.setattr(container_observer, "_POLL", 0)
        asyncio.run(asyncio.wait_for(main(), 60))

    return run


@scripted
async def test_an_init_container_may_fail_while_its_database_starts(scene: Scene) -> None:
    def fails(time: float, count: int) -> str:
        init = status("migrate", count, running=False)
        return scene.observer.failed_init(scene.at(time, pod("web-1", init=init, ready=False)))

    scene.at(0, pod("db-0", ready=False))
    assert [fails(1, 1), fails(2, 2)] == ["", ""]
    scene.at(10, pod("db-0"))
    assert [fails(11, 3), fails(31, 4)] == ["", ""]
    assert "the init container migrate of pod web-1 failed 5 times" in fails(71, 5)
    await scene.observer.flush()
    assert "output of web-1/migrate" in scene.observer.last_output(scene.group.pods["web-1"])


async def watch(scene: Scene, *later: tuple[float, dict]) -> list[bool]:
    watching = asyncio.create_task(scene.observer.watch_sidecars())
    for time, body in later:
        await asyncio.sleep(0)
        assert not watching.done()
        scene.at(time, body)
    return [each.goes_on for each in await watching]


@scripted
async def test_a_sidecar_that_exits_again_after_the_scenario_goes_on(scene: Scene) -> None:
    scene.start(pod("web-1", status("proxy")))
    scene.at(5, pod("web-1", status("proxy", 1)))

    assert scene.observer.sidecar_exits("n1") == 1
    assert await watch(scene, (8, pod("web-1", status("proxy", 2)))) == [True]


@scripted
async def test_a_sidecar_that_stays_up_has_recovered(scene: Scene) -> None:
    scene.start(pod("web-1", status("proxy", 1, running=False), ready=False))
    recovered = pod("web-1", status("proxy", 1))
    scene.at(5, recovered)

    assert scene.observer.sidecar_exits("n1") == 0
    assert await watch(scene, (16, recovered)) == [False]
    assert [each.name for each in scene.observer.logs] == ["web-1/proxy"]


@scripted
async def test_earlier_and_requested_exits_do_not_count(scene: Scene) -> None:
    scene.start(pod("web-1", status("proxy", 7), labels={}))
    scene.at(5, pod("web-1", status("proxy", 8), labels={}, deletionTimestamp="now"))

    assert await watch(scene) == []


@scripted
async def test_a_replacement_ends_when_the_old_pod_is_gone_and_the_new_one_serves(
    scene: Scene,
) -> None:
    scene.start(pod("web-1"))
    assert scene.observer.unfinished_replacement("n1", 1, 2) == ""
    scene.at(2, pod("web-1", deletionTimestamp="now"))
    scene.at(3, pod("web-2", ready=False))
    scene.at(5, pod("web-1", deletionTimestamp="now"), deleted=True)
    scene.at(9, pod("web-2"))

    assert [scene.observer.unfinished_replacement("n1", 1, end) for end in (4, 9.5, 11)] == [
        "before the old pod of n1 had ended",
        "before the new pod of n1 was in its Service",
        "",
    ]


def test_a_sidecar_in_a_crash_loop_ends_the_wait_for_its_pod() -> None:
    pods = (pod("web-1", status("proxy", exits, running=False), ready=False) for exits in (1, 4))

    assert [PodState.of(each).hopeless for each in pods] == [False, True]


def test_the_event_log_has_the_events_of_the_scenario_in_order(tmp_path: Path) -> None:
    def event(name: str, **fields: object) -> dict:
        about = {"kind": "Pod", "name": name}
        return {"metadata": {}, "involvedObject": about, "type": "Warning", "reason": "R", **fields}

    events = [
        event("late", lastTimestamp="2026-01-01T00:01:09Z", message="two\nlines", count=3),
        event("early", lastTimestamp=None, eventTime="2026-01-01T00:01:02.500000Z", message="m"),
        event("before", lastTimestamp="2026-01-01T00:00:30Z"),
        event("runner", lastTimestamp="2026-01-01T00:01:05Z"),
    ]

    log = write_event_log(events, datetime(2026, 1, 1, 0, 1, tzinfo=UTC), "runner", tmp_path)

    assert (
        log.path.read_text() == "Warning R pod/early: m\nWarning R pod/late: two lines (3 times)\n"
    )
    assert [time for _, time in log.sizes] == [2.5, 9]

"""The parsing, checking and changing of a release's objects, and the command lines of images."""

import asyncio
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest

from planc_runtime.backends.docker.image_process import image_process
from planc_runtime.backends.kubernetes import manifests
from planc_runtime.backends.kubernetes.deployer import Deployer, merge_patch, plant
from planc_runtime.backends.kubernetes.image_nodes.container_spec import command_line
from planc_runtime.backends.kubernetes.pod_state import PodState
from planc_runtime.backends.kubernetes.releases import _obstacles
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.interfaces.container import Container
from planc_runtime.interfaces.node import Launch
from planc_runtime.interfaces.targets import Pods, Release
from planc_runtime.kubernetes_api.resources import Object, Resource
from planc_runtime.kubernetes_api.settings import RunSettings

MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {day: 2026-01-01}\n"


@pytest.mark.parametrize(
    "content",
    [
        MAP.encode(),
        f"---\n# comment\n---\n{MAP}---\n".replace("\n", "\r\n").encode("utf-8-sig"),
        MAP.encode("utf-16"),
        b'{"kind": "List", "items": [\n\t{"apiVersion": "v1", "kind": "ConfigMap",'
        b'"metadata": {"name": "a"}, "data": {"day": "2026-01-01"}}]}',
    ],
)
def test_manifests_are_read_as_people_save_them(content: bytes) -> None:
    assert [each["data"] for each in manifests.parse(content, "a.yaml")] == [{"day": "2026-01-01"}]


@pytest.mark.parametrize("content", [b"a: hunter2: b", b"- hunter2", b"kind: Secret\nx: hunter2"])
def test_a_bad_manifest_is_named_without_its_content(content: bytes) -> None:
    with pytest.raises(CannotRun, match=r"a\.yaml") as raised:
        manifests.parse(content, "a.yaml")

    assert "hunter2" not in raised.value.message + raised.value.help


@pytest.mark.parametrize(
    ("second", "message"),
    [
        ({"kind": "ClusterRole", "metadata": {"name": "b"}}, "does not belong to a namespace"),
        ({"kind": "Secret", "metadata": {"name": "b", "namespace": "prod"}}, "the namespace prod"),
        (
            {
                "kind": "StatefulSet",
                "metadata": {"name": "db"},
                "spec": {"volumeClaimTemplates": [{"metadata": {"name": "data"}}]},
            },
            "data-db-0 already exists",
        ),
    ],
)
def test_a_release_that_reaches_beyond_the_run_creates_nothing(
    second: Object, message: str
) -> None:
    client = AsyncMock()
    client.resource_of.side_effect = lambda v, kind: Resource(v, kind, kind != "ClusterRole")
    client.list.return_value = [{"metadata": {"name": "data-db-0"}}]
    deployer = Deployer(
        client, RunSettings(namespace="test", run_id="r", image="i"), AsyncMock(), AsyncMock()
    )
    objects = [*manifests.parse(MAP.encode(), ""), {"apiVersion": "v1", **second}]

    with pytest.raises(CannotRun, match=message):
        asyncio.run(deployer.install(objects))

    client.create.assert_not_called()


def test_a_merge_patch_has_only_the_differences() -> None:
    old = {"a": {"b": 1, "c": 2}, "d": [1], "e": {"f": 1}}
    new = {"a": {"b": 1}, "d": [1, 2], "e": {"f": 1}, "g": 0}

    assert merge_patch(old, new) == {"a": {"c": None}, "d": [1, 2], "g": 0}


def _planted(container: Object, **bug: Any) -> Object:
    template = {"spec": {"containers": [container := {"name": "db", **container}]}}
    workload = {"kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {"template": template}}
    plant([workload], Pods("statefulset", "db"), Release(**bug))
    return container


def test_a_planted_bug_is_literal_except_for_the_pods_own_fields() -> None:
    container = _planted({"args": ["a"]}, args=("$(HOME)", "$(PLANC_POD_IP):1"), env={"X": "$"})

    assert container["args"] == ["a", "$$(HOME)", "$(PLANC_POD_IP):1"]
    assert [each["name"] for each in container["env"]] == ["PLANC_POD_IP", "X"]


@pytest.mark.parametrize("container", [{}, {"command": ["sh", "-c", "exec db"]}])
def test_arguments_that_would_not_reach_the_program_are_refused(container: Object) -> None:
    with pytest.raises(NotSupported, match="append the arguments"):
        _planted(container, args=("--broken",))


@pytest.mark.parametrize("entry_point", [(), ("/bin/db",), ("entry.sh",)])
@pytest.mark.parametrize("argv", [None, ("db", "-x"), ("-x",)])
@pytest.mark.parametrize("settings", [{}, {"entrypoint": ("db",)}, {"command": ("serve",)}])
def test_an_image_gets_the_same_command_line_as_on_docker(
    entry_point: tuple[str, ...], argv: tuple[str, ...] | None, settings: Object
) -> None:
    launch = Launch(Mock(), argv, container=Container("db", **settings))
    image = Mock(words={"Entrypoint": entry_point, "Cmd": ("default",)}.get)

    found = command_line(launch, Path(*entry_point).name)

    # Kubernetes ignores the image's CMD if the container has a command or arguments.
    args = found.get("args") or (() if "command" in found else ("default",))
    expected = image_process(launch, Mock(), image, launch).argv
    assert (*found.get("command", entry_point), *args) == expected


def test_an_image_that_cannot_be_pulled_is_reported_once() -> None:
    def pod(name: str, reason: str) -> PodState:
        waiting = {"reason": reason, "message": f"cannot pull app:1 for {name}"}
        status = {"name": "app", "image": "app:1", "state": {"waiting": waiting}}
        body = {"metadata": {"name": name, "uid": name}, "spec": {"containers": [{"name": "app"}]}}
        return PodState.of({**body, "status": {"containerStatuses": [status]}})

    pods = [pod("a", "ImagePullBackOff"), pod("b", "ErrImagePull"), pod("c", "CrashLoopBackOff")]
    first, second = _obstacles(pods)

    assert first.endswith("ImagePullBackOff: cannot pull app:1 for a (also b)")
    assert "CrashLoopBackOff" in second

"""The check that a pod has room for agents."""

import asyncio
from unittest.mock import AsyncMock

import pytest

from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.client import ExecResult
from planc_runtime.kubernetes_api.errors import ApiError, NotFound
from planc_runtime.kubernetes_api.memory_headroom import (
    MIB,
    bytes_of,
    memory_limit,
    require_headroom,
)


def container(limit: str | None, **fields: str) -> dict:
    return {"name": "web", "resources": {"limits": {"memory": limit} if limit else {}}, **fields}


def test_quantities_are_read_as_the_api_defines_them() -> None:
    # The first five are the equal amounts in Kubernetes' page on managing resources.
    written = (128974848, "129e6", "129M", "128974848000m", "123Mi", "1.5Gi", "2k", "1E3")
    wanted = [128974848, 129_000_000, 129_000_000, 128974848, 128974848, 3 << 29, 2000, 1000]
    assert list(map(bytes_of, written)) == wanted


@pytest.mark.parametrize(
    ("spec", "mebibytes"),
    [
        ({"containers": [container("64Mi"), container("16Mi")]}, 80),
        ({"containers": [container("64Mi"), container(None)]}, None),
        ({"initContainers": [container("1Gi")]}, 1024),
        ({"initContainers": [container("16Mi", restartPolicy="Always")]}, 80),
        ({"containers": [container(None)], "resources": {"limits": {"memory": "32Mi"}}}, 32),
    ],
)
def test_the_limit_of_a_pod(spec: dict, mebibytes: int | None) -> None:
    assert memory_limit({"containers": [container("64Mi")], **spec}) == (
        mebibytes and mebibytes * MIB
    )


@pytest.mark.parametrize(
    ("limit", "cgroup", "metric", "refusal"),
    [
        ("64Mi", f"{55 * MIB}\nrss 1\n", None, "uses 55 MiB of its memory limit of 64 MiB"),
        ("64Mi", f"{63 * MIB}\nactive_file {9 * MIB}\ninactive_file {9 * MIB}\n", None, ""),
        ("64Mi", None, "60Mi", "uses 60 MiB"),
        ("64Mi", "", "20Mi", ""),
        ("64Mi", None, None, "cannot tell how much of its memory limit of 64 MiB"),
        ("1Gi", None, None, ""),
        (None, f"{1 << 40}\n", None, ""),
    ],
)
def test_an_agent_needs_room(limit, cgroup, metric, refusal) -> None:
    client = AsyncMock()
    client.run.side_effect = [
        ApiError("") if cgroup is None else ExecResult(1, cgroup.encode(), b"")
    ]
    measured = {"containers": [{"name": "web", "usage": {"memory": metric}}]}
    client.get.side_effect = [measured if metric else NotFound("")]
    pod = {"metadata": {"name": "web-1"}, "spec": {"containers": [container(limit)]}}

    try:
        asyncio.run(require_headroom(client, pod, ["network"]))
    except CannotRun as error:
        message = error.message
    else:
        message = ""

    assert refusal in message
    assert bool(message) == bool(refusal)

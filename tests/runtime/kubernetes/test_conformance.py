"""The conformance suite on the `kubernetes` backend, whose world runs in the test's process."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from planc.vocabulary import BACKENDS
from planc_runtime.backends.kubernetes.backend import KubernetesBackend
from planc_runtime.backends.kubernetes.image_nodes.holder import Resolver
from planc_runtime.interfaces.backend import Backend, Settings, World
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.settings import RunSettings
from planc_runtime.testing.conformance import *  # noqa: F403 the classes are the tests
from support.kubernetes import CONTEXT, KubernetesCluster

pytestmark = [pytest.mark.system, pytest.mark.nightly]

HUB = "10.99.0.1"
"""The address of the control plane and its DNS server, from which the tests reach the pods."""


@pytest.fixture(scope="module")
def namespace(cluster: KubernetesCluster) -> Iterator[str]:
    with cluster.namespace() as name:
        yield name


@pytest.fixture
def backend(
    cluster: KubernetesCluster, runner_image: str, namespace: str, monkeypatch: pytest.MonkeyPatch
) -> Iterator[Backend]:
    monkeypatch.setenv("KUBECONFIG", str(cluster.kubeconfig))
    resolver = Resolver(HUB, (f"{namespace}.svc.cluster.local",))
    monkeypatch.setattr(Resolver, "read", lambda: resolver)
    run = RunSettings(
        namespace=namespace,
        run_id="conformance",
        image=runner_image,
        runner_address=HUB,
        allow_drain=True,
    )
    with cluster.entered():
        yield KubernetesBackend(run, lambda: Client.from_context(CONTEXT, namespace))


def test_the_world_reports_the_capabilities_of_its_table(backend: Backend, tmp_path: Path) -> None:
    async def main(world: World) -> frozenset[str]:
        return world.capabilities

    found = backend.execute(Settings(1, tmp_path), main)

    assert found - {"names"} == BACKENDS["kubernetes"].capabilities

"""Fixtures for tests on the real two-node cluster."""

import pytest

from support.kubernetes import KubernetesCluster, require_cluster
from support.kubernetes_runs import load_runner_image

collect_ignore = ["service_project", "world_project"]
"""Their plans are inputs of the tests, which run them on the cluster."""


@pytest.fixture(scope="session")
def cluster() -> KubernetesCluster:
    return require_cluster()


@pytest.fixture(scope="session")
def runner_image(cluster: KubernetesCluster, tmp_path_factory: pytest.TempPathFactory) -> str:
    """Build the runner image from this checkout, and load it into the cluster."""
    return load_runner_image(cluster, tmp_path_factory.mktemp("image"))

"""Fixtures for tests on the real two-node cluster."""

from __future__ import annotations

import pytest

from support.kubernetes import KubernetesCluster, require_cluster


@pytest.fixture(scope="session")
def cluster() -> KubernetesCluster:
    return require_cluster()

"""Fixtures that import the reference store and build in-memory clusters of it."""

import random
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

HERE = Path(__file__).parent
sys.path[:0] = [str(HERE), str(HERE.parents[3] / "plans" / "consensus" / "systems")]

from memory_cluster import Build, MemoryCluster  # noqa: E402


@pytest.fixture
def build(tmp_path: Path) -> Iterator[Build]:
    """Build a cluster whose nodes have one-letter names. The nodes are started by default."""
    clusters: list[MemoryCluster] = []

    def make(names: str = "abc", *planted: str, seed: int = 0, **timing: Any) -> MemoryCluster:
        folder = tmp_path / str(len(clusters))
        cluster = MemoryCluster(folder, names, frozenset(planted), random.Random(seed), **timing)
        clusters.append(cluster)
        cluster.start()
        return cluster

    yield make
    for cluster in clusters:
        cluster.close()

"""The files of a container are steps, because they survive a crash as its data directory does."""

from pathlib import Path

import pytest

from planc_runtime.engine.startup.backend_registry import find_backend
from planc_runtime.interfaces.backend import Settings, World
from planc_runtime.interfaces.io_steps import WatchesSteps
from planc_runtime.testing.cluster_fixture import ClusterFixture
from planc_vocabulary.io_steps import AT_STEP
from support.docker import require_engine

pytestmark = [pytest.mark.system, pytest.mark.nightly]


def test_a_file_outside_the_volumes_is_named_by_its_path(tmp_path: Path) -> None:
    async def main(world: World) -> list[tuple[str, ...]]:
        assert isinstance(world, WatchesSteps)
        cluster = ClusterFixture(world, tmp_path)
        await cluster.start("n1", user="0")
        trace = await world.trace_steps()
        for path in ("/state", "/dev/null"):
            assert await cluster.request("n1", f"write {path} x") == "x"
        steps = (await trace.read()).steps
        return [(step.verb, *step.texts) for step in steps if not step.verb.is_message]

    require_engine()
    settings = Settings(1, tmp_path, faults=frozenset({AT_STEP}))

    assert find_backend("docker").execute(settings, main) == [
        ("creates", "state", "/state"),
        ("writes", "state", "/state"),
    ]

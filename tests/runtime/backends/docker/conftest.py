"""Fixtures that open a Docker world on the local container engine."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.backends.docker.backend import DockerBackend
from planc_runtime.backends.docker.config import DockerConfig
from planc_runtime.interfaces.backend import Settings
from support.docker import Run, Stage, require_engine


@pytest.fixture
def run(tmp_path: Path) -> Run:
    """Run an async function in a world of containers."""
    require_engine()

    def execute(
        main: Callable[[Stage], Awaitable[Any]],
        options: DockerConfig | None = None,
        faults: Iterable[str] = (),
    ) -> Any:
        async def staged(world: Any) -> Any:
            async with asyncio.timeout(60):
                return await main(Stage(world))

        settings = Settings(seed=1, directory=tmp_path, faults=frozenset(faults))
        backend = DockerBackend(options or DockerConfig())
        return backend.execute(settings, staged)

    return execute

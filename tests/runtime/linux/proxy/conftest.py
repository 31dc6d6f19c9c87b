"""Fixtures for worlds in the network mode `redirect`."""

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.backends.local.backend import LocalBackend
from planc_runtime.interfaces.backend import Settings
from planc_runtime.linux.detection import network_mode
from planc_runtime.testing.cluster_fixture import ClusterFixture

Play = Callable[[Callable[[ClusterFixture], Awaitable[Any]]], Any]


@pytest.fixture(autouse=True)
def redirect(monkeypatch: pytest.MonkeyPatch) -> None:
    found = network_mode.probe("redirect")
    if not found.capabilities:
        pytest.skip(f"connections cannot be led here: {found.missing['partition']}")
    monkeypatch.setenv(network_mode.VARIABLE, "redirect")


@pytest.fixture
def play(tmp_path: Path) -> Play:
    """Run an async function with a cluster fixture in a new world."""

    def run(main: Callable[[ClusterFixture], Awaitable[Any]]) -> Any:
        async def in_world(world: Any) -> Any:
            async with asyncio.timeout(60.0):
                return await main(ClusterFixture(world))

        return LocalBackend().execute(Settings(seed=3, directory=tmp_path), in_world)

    return run

"""Fixtures for worlds in each network mode that this host allows."""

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


@pytest.fixture(params=["userns", "root"])
def mode(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> str:
    """Force a network mode, or skip the test if it is not available."""
    found = network_mode.probe(request.param)
    if not found.capabilities:
        pytest.skip(
            f"the network mode {request.param} is not available: {found.missing['partition']}"
        )
    monkeypatch.setenv(network_mode.VARIABLE, request.param)
    return str(request.param)


@pytest.fixture
def lab(monkeypatch: pytest.MonkeyPatch) -> None:
    """Select the best mode with network namespaces, or skip the test."""
    if not network_mode.select().capabilities:
        pytest.skip("this machine allows no network lab; `planc doctor` says why")


@pytest.fixture
def play(tmp_path: Path) -> Play:
    """Run an async function with a cluster fixture in a new local world."""

    def run(main: Callable[[ClusterFixture], Awaitable[Any]]) -> Any:
        async def in_world(world: Any) -> Any:
            async with asyncio.timeout(60.0):
                return await main(ClusterFixture(world))

        return LocalBackend().execute(Settings(seed=3, directory=tmp_path), in_world)

    return run

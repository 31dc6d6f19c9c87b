"""Decorator that runs an async conformance test on the backend under test."""

import asyncio
from collections.abc import Awaitable, Callable
from functools import wraps
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.interfaces.backend import Backend, Settings, World
from planc_runtime.testing.cluster_fixture import ClusterFixture

Method = Callable[[Any, ClusterFixture], Awaitable[None]]

_LIMIT = 120.0
"""Timeout of a test in seconds of the world's clock."""


def scenario(
    *capabilities: str, required: str | None = None
) -> Callable[[Method], Callable[[Any, Backend, Path], None]]:
    """Run the method in a new world of the `backend` fixture. Skip it if a capability is missing.

    A `required` capability is one that every backend must have, so it never causes a skip. The
    attribute `capabilities` of the test lists what it exercises.
    """

    def decorate(method: Method) -> Callable[[Any, Backend, Path], None]:
        @wraps(method)
        def test(self: Any, backend: Backend, tmp_path: Path) -> None:
            async def main(world: World) -> frozenset[str]:
                missing = frozenset(capabilities) - world.capabilities
                if not missing:
                    async with asyncio.timeout(_LIMIT):
                        await method(self, ClusterFixture(world, tmp_path))
                return missing

            settings = Settings(seed=7, directory=tmp_path, faults=frozenset(capabilities))
            missing = backend.execute(settings, main)
            if missing:
                pytest.skip(f"backend {backend.name!r} cannot {', '.join(sorted(missing))}")

        # Pytest derives the fixtures from the signature and must not unwrap the function.
        del test.__wrapped__
        vars(test)["capabilities"] = {*capabilities, *([required] if required else [])}
        return test

    return decorate

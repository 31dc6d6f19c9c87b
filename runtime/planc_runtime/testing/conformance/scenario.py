"""Turn an async method about a Scene into a pytest test that runs it in a backend's world."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from functools import wraps
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.backends.legacy import adapt
from planc_runtime.interfaces.backend import Backend, Settings, World
from planc_runtime.testing.cluster_fixture import ClusterFixture

Method = Callable[[Any, ClusterFixture], Awaitable[None]]

_LIMIT = 120.0
"""Seconds of the world's clock after which a scenario is stuck."""


def scenario(
    *capabilities: str, required: str | None = None
) -> Callable[[Method], Callable[[Any, Backend, Path], None]]:
    """Run the method in a fresh world of the fixture `backend`; skip without the abilities.

    An ability that is `required` of every backend is exercised, but never a reason to skip. The
    test says in its attribute `abilities` which it exercises.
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
            missing = adapt(backend).execute(settings, main)
            if missing:
                pytest.skip(f"backend {backend.name!r} cannot {', '.join(sorted(missing))}")

        # pytest reads the fixtures off the signature, and must not look behind the wrapper.
        del test.__wrapped__
        vars(test)["capabilities"] = {*capabilities, *([required] if required else [])}
        return test

    return decorate

"""Worlds whose disk faults are declared before their nodes start, which enables interception."""

from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import pytest

from planc_runtime.backends.local.backend import LocalBackend
from planc_runtime.interfaces.backend import Settings


def in_watched_world(folder: Path, fault: str, scenario: Callable[[Any], Awaitable[Any]]) -> Any:
    """Run a scenario in a world that supports a fault, or skip the test."""
    reasons: list[str] = []

    async def main(world: Any) -> Any:
        if fault in world.capabilities:
            return await scenario(world)
        reasons.append(world.missing[fault])
        return None

    answer = LocalBackend().execute(Settings(1, folder, faults=frozenset({fault})), main)
    if reasons:
        pytest.skip(reasons[0])
    return answer

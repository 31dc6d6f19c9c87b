"""Protection of work that must not be left half done, such as injecting or healing a fault."""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine
from typing import Any, TypeVar

T = TypeVar("T")


async def uninterruptible(work: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine to completion, and defer any cancellation until it has finished."""
    task = asyncio.ensure_future(work)
    try:
        return await asyncio.shield(task)
    except asyncio.CancelledError:
        await asyncio.wait([task])
        raise

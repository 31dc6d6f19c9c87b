"""Interface through which a `run` block drives a test command as its load."""

from __future__ import annotations

import asyncio
from typing import Any, Protocol


class RunsSuite(Protocol):
    started: asyncio.Event
    """Set when the times of the block begin to count."""
    location: Any
    """The latest `run` of the suite."""

    async def prepare(self, *, is_load: bool, has_statements: bool) -> None:
        """Learn which tests pass before the first fault."""

    async def drive(self, ended: asyncio.Event) -> None:
        """Run the command once, or as load until the block has ended."""

"""Interfaces through which the engine runs a test command as a load, and checks its recovery."""

import asyncio
from typing import Any, Protocol


class RunsSuite(Protocol):
    started: asyncio.Event
    """Set when the times of the block begin to count."""
    has_failed: bool
    location: Any
    """The latest `run` of the suite."""

    async def prepare(self, *, is_load: bool, has_statements: bool) -> None:
        """Learn which tests pass before the first fault."""

    async def drive(self, ended: asyncio.Event) -> None:
        """Run the command once, or as load until the block has ended."""


class ChecksSuites(Protocol):
    recovered_at: float

    async def after_block(self, suite: RunsSuite) -> None: ...
    async def check(self) -> None: ...
    async def verify_passes(self) -> None: ...

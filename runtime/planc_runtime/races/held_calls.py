"""The calls of a trial that holds one statement. No call and no hold outlives the trial."""

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import AnswerHold, SqlStatement
from planc_runtime.races.runs import Runner
from planc_runtime.races.stages import Stage, Write
from planc_runtime.races.trials import await_hold


@dataclass(slots=True)
class HeldCalls:
    runner: Runner
    stage: Stage
    sent: list[asyncio.Task[Reply]] = field(default_factory=list)
    replies: list[Reply] = field(default_factory=list)
    """They are there once `holding` has ended."""
    held_for: float = 0.0
    """The seconds for which the hold has lasted, at most."""

    @asynccontextmanager
    async def holding(self, is_wanted: Callable[[SqlStatement], bool]) -> AsyncIterator[AnswerHold]:
        """Hold the first statement that is wanted. At the end, release it and await the calls."""
        watch = self.runner.observer.watch
        assert watch is not None
        hold, began = await watch.hold(is_wanted), self.runner.observer.now()
        try:
            yield hold
        finally:
            self.held_for = self.runner.observer.now() - began
            await hold.release()
            self.replies = await asyncio.gather(*self.sent)

    def send(self, write: Write) -> asyncio.Task[Reply]:
        """Start a call. Each has a connection of its own."""
        self.sent.append(asyncio.create_task(self.runner.send(self.stage, write, len(self.sent))))
        return self.sent[-1]

    async def send_until(self, hold: AnswerHold, write: Write, grace: float) -> SqlStatement:
        """Start a call, and wait for the hold until `grace` seconds after its end. Raises Void."""
        return await await_hold(hold, self.send(write), grace)

"""Executor of interleaved SQL steps, with one connection per session.

A step starts when all earlier steps have completed or count as blocked. There is no portable way to
query a database's lock waits, so a step counts as blocked after `patience` seconds. The caller
decides whether that was long enough.
"""

import asyncio
import contextlib
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.clients.spec import Endpoint, Statement
from planc_runtime.clients.sql.driver import Rows, SqlError
from planc_runtime.clients.sql.transport import SqlTransport


@dataclass(slots=True)
class SessionStep:
    """One statement of a session, and its result."""

    session: str
    statement: Statement
    answer: Rows | SqlError | None = None
    """None if the step was skipped because its session had already failed."""
    waited: bool = False

    @property
    def value(self) -> Any:
        """The rows as lists, or the number of changed rows."""
        if not isinstance(self.answer, Rows):
            return None
        if self.answer.columns:
            return [list(row) for row in self.answer.rows]
        return self.answer.changed

    def describe(self) -> str:
        waited = "waited, then " if self.waited else ""
        match self.answer:
            case None:
                result = "not taken"
            case SqlError(code=code, message=message):
                result = f"{waited}{code} {message}".replace("  ", " ")
            case _:
                result = f"{waited}{self.value}"
        return f"{self.session}: {'?'.join(self.statement.pieces)} -> {result}"


@dataclass(slots=True)
class _Session:
    transport: SqlTransport
    failed: bool = False
    last: asyncio.Task[None] | None = None
    """The session's latest step, which waits for all of its earlier steps."""


@dataclass(slots=True)
class Sessions:
    """Runs steps, opening one connection per session name."""

    endpoint: Endpoint
    open: Callable[[], SqlTransport]
    seconds: float
    """Seconds to wait for the blocked steps after the last step has started."""
    _known: dict[str, _Session] = field(default_factory=dict)

    async def take(self, turns: Sequence[SessionStep], patience: float) -> None:
        """Run the steps in order. Raises NotSent if a session cannot connect."""
        for name in dict.fromkeys(turn.session for turn in turns):
            session = self._known[name] = _Session(self.open())
            await session.transport.prepare(self.endpoint)
        for turn in turns:
            session = self._known[turn.session]
            session.last = asyncio.create_task(self._step(session, session.last, turn))
            await self._settle(patience)
            turn.waited = not session.last.done()
        await self._settle(self.seconds)

    async def close(self) -> None:
        """Close all sessions, leaving the blocked ones for last."""
        waits = {name for name, each in self._known.items() if each.last and not each.last.done()}
        for name in sorted(self._known, key=waits.__contains__):
            with contextlib.suppress(NoResponse):
                await self._known[name].transport.close()
        for session in self._known.values():
            if session.last is not None:
                session.last.cancel()
                await asyncio.gather(session.last, return_exceptions=True)
        self._known.clear()

    async def _settle(self, seconds: float) -> None:
        steps = [each.last for each in self._known.values() if each.last is not None]
        open_steps = [step for step in steps if not step.done()]
        if open_steps:
            await asyncio.wait(open_steps, timeout=seconds)

    async def _step(
        self, session: _Session, before: asyncio.Task[None] | None, turn: SessionStep
    ) -> None:
        if before is not None:
            await before
        if session.failed:
            return
        try:
            turn.answer = await session.transport.execute(self.endpoint, turn.statement)
        except (NotSent, NoResponse) as lost:
            turn.answer = SqlError("", str(lost), lost=True)
        session.failed = isinstance(turn.answer, SqlError)

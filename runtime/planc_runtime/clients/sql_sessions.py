"""Transactions step by step, each session on a connection of its own.

A step begins when the one before it, and whatever waits, has its answer, or when a session is taken
to wait for another one. Nobody can ask every database who waits for whom: it is taken so after
`patience` seconds, and whoever plays the steps decides whether that was long enough.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.clients.errors import NoResponse, NotSent
from planc_runtime.clients.spec import Endpoint, Statement
from planc_runtime.clients.sql import SqlTransport
from planc_runtime.clients.sql_driver import Rows, SqlError


@dataclass(slots=True)
class SessionStep:
    """A step of a session, and what came of it."""

    session: str
    statement: Statement
    answer: Rows | SqlError | None = None
    """None: it was not taken, since its session had failed before."""
    waited: bool = False

    @property
    def value(self) -> Any:
        """The rows as lists, or how many were changed."""
        if not isinstance(self.answer, Rows):
            return None
        if self.answer.columns:
            return [list(row) for row in self.answer.rows]
        return self.answer.changed

    def describe(self) -> str:
        waited = "waited, then " if self.waited else ""
        match self.answer:
            case None:
                came = "not taken"
            case SqlError(code=code, message=message):
                came = f"{waited}{code} {message}".replace("  ", " ")
            case _:
                came = f"{waited}{self.value}"
        return f"{self.session}: {'?'.join(self.statement.pieces)} -> {came}"


@dataclass(slots=True)
class _Session:
    transport: SqlTransport
    failed: bool = False
    last: asyncio.Task[None] | None = None
    """Its latest step, done after all those before it."""


@dataclass(slots=True)
class Sessions:
    """Opens a connection for each name that takes a step."""

    endpoint: Endpoint
    open: Callable[[], SqlTransport]
    seconds: float
    """How long a step may take once nobody stands in its way any more."""
    _known: dict[str, _Session] = field(default_factory=dict)

    async def take(self, turns: Sequence[SessionStep], patience: float) -> None:
        """Take every step, in this order; raises NotSent where no connection comes about."""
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
        """End all sessions; those that still wait for another one come last."""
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

"""Observer of what calls do to the databases, which waits until their work has ended."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass

from planc_runtime.databases.contents import Contents, Databases
from planc_runtime.engine.overlaps.changes import change_between
from planc_runtime.engine.overlaps.relevance import Relevance
from planc_runtime.interfaces.sql_statements import SqlStatement, StatementWatch

TICK = 0.003
_POLL = 0.04
_COMMIT_WAIT = 0.15
"""Some frameworks commit after they have answered."""


@dataclass(frozen=True, slots=True)
class LateWork:
    """What a write changes after its response, as a worker does."""

    tables: frozenset[str] = frozenset()
    seconds: float = 0.0


@dataclass(slots=True)
class Observer:
    databases: Databases
    watch: StatementWatch | None
    relevance: Relevance
    now: Callable[[], float]

    @property
    def statements(self) -> Sequence[SqlStatement]:
        return self.watch.statements if self.watch else ()

    def clear(self) -> None:
        if self.watch:
            self.watch.clear()

    async def read(self, ended: Collection[str] = ()) -> Contents:
        """Read the tables once no transaction is open, except on the connections `ended`."""
        deadline = self.now() + _COMMIT_WAIT
        await asyncio.sleep(TICK)
        while self._open_transactions().difference(ended) and self.now() < deadline:  # noqa: ASYNC110
            await asyncio.sleep(TICK)
        return await self.databases.read()

    async def settle(
        self, contents: Contents, quiet: float, awaited: LateWork | None = None
    ) -> tuple[Contents, LateWork]:
        """Read until nothing has changed for `quiet` seconds. Also return what has changed."""
        began = last = self.now()
        changed: set[str] = set()
        awaited = awaited or LateWork()
        while True:
            is_due = not awaited.tables <= changed and self.now() < began + awaited.seconds
            # A table that never rests must not keep the trial from ending.
            if not is_due and self.now() >= min(last, began + awaited.seconds + 2 * quiet) + quiet:
                return contents, LateWork(frozenset(changed), last - began)
            await asyncio.sleep(_POLL)
            earlier, contents = contents, await self.databases.read()
            if facts := self.relevance.of(change_between(earlier, contents)):
                changed.update(place.table for place in facts)
                last = self.now()

    def _open_transactions(self) -> set[str]:
        connections: set[str] = set()
        for each in self.statements:
            if each.commits or each.label in ("COMMIT", "ROLLBACK"):
                connections.discard(each.connection)
            elif each.changes and each.sql:
                connections.add(each.connection)
        return connections

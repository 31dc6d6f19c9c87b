"""Observer of what calls do to the databases, which waits until their work has ended."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import AsyncIterator, Callable, Collection, Sequence
from dataclasses import dataclass

from planc_runtime.interfaces.sql_statements import SqlStatement, StatementWatch
from planc_runtime.optional.databases.contents import Contents, Databases
from planc_runtime.optional.overlaps.changes import Change, Place, change_between, tables_at
from planc_runtime.optional.overlaps.mock_effects import MockEffects
from planc_runtime.optional.overlaps.relevance import Relevance
from planc_runtime.optional.overlaps.sql_traces import named_in

TICK = 0.003
LATE_WAIT = 1.5
"""The least number of seconds for which a worker's known work is awaited."""
_POLL = 0.04
_COMMIT_WAIT = 0.15
"""Some frameworks commit after they have answered."""
_REPAIR_WAIT, _SWEEPER_WAIT, _REPAIR_POLL = 5.0, 20.0, 0.25
"""Seconds in which a service may repair harm, and the same if it is seen to look for work."""


@dataclass(frozen=True, slots=True)
class LateWork:
    """What a write changes after its response, as a worker does."""

    places: frozenset[Place] = frozenset()
    seconds: float = 0.0

    @property
    def tables(self) -> frozenset[str]:
        """The names of tables and mocks. A run awaits any change in each of them."""
        return tables_at(self.places)

    def allowing(self, delay: float) -> LateWork:
        """Return work whose margin covers a delay that no measurement has shown."""
        return LateWork(self.places, max(self.seconds, delay / 2))

    def with_margin(self) -> LateWork:
        return LateWork(self.places, max(LATE_WAIT, 2 * self.seconds))


@dataclass(slots=True)
class Observer:
    databases: Databases
    watch: StatementWatch | None
    relevance: Relevance
    effects: MockEffects
    now: Callable[[], float]

    @property
    def statements(self) -> Sequence[SqlStatement]:
        return self.watch.statements if self.watch else ()

    def clear(self) -> None:
        if self.watch:
            self.watch.clear()

    async def read(self, ended: Collection[str] = ()) -> Contents:
        await self.await_commits(ended)
        return await self.databases.read()

    def changed(self, change: Change, sent: Counter[Place]) -> frozenset[Place]:
        """Return the places that differ, and the routes of mocks that have got more than `sent`."""
        facts = self.relevance.with_bookkeeping(change)
        return frozenset(facts).union(self.effects.count() - sent)

    async def await_commits(self, ended: Collection[str] = ()) -> None:
        """Wait until no transaction is open, except on the connections `ended`."""
        deadline = self.now() + _COMMIT_WAIT
        await asyncio.sleep(TICK)
        while self._open_transactions().difference(ended) and self.now() < deadline:  # noqa: ASYNC110
            await asyncio.sleep(TICK)

    async def settle(
        self,
        contents: Contents,
        quiet: float,
        awaited: LateWork | None = None,
        ignored: Collection[Place] = (),
    ) -> tuple[Contents, LateWork]:
        """Read until nothing has changed for `quiet` seconds. Also return what has changed."""
        began = last = self.now()
        changed: set[Place] = set()
        awaited = awaited or LateWork()
        while True:
            missing = awaited.tables - tables_at(changed)
            is_due = missing and self.now() < began + awaited.seconds
            # A table that never rests must not keep the trial from ending.
            if not is_due and self.now() >= min(last, began + awaited.seconds + 2 * quiet) + quiet:
                return contents, LateWork(frozenset(changed), last - began)
            sent = self.effects.count()
            await asyncio.sleep(_POLL)
            earlier, contents = contents, await self.databases.read()
            found = self.changed(change_between(earlier, contents), sent)
            if places := {place for place in found if not place.is_within(ignored)}:
                changed |= places
                last = self.now()

    async def drain(self, quiet: float) -> Contents:
        """Wait until a worker has finished a backlog of any length, or seems to have no end."""
        return (await self.settle(await self.read(), quiet, LateWork(seconds=_SWEEPER_WAIT)))[0]

    async def while_repairable(self, tables: Collection[str]) -> AsyncIterator[None]:
        """Yield after each pause, for longer if something queries some tables in the pauses."""
        began, limit = self.now(), _REPAIR_WAIT
        while self.now() < began + limit:
            await asyncio.sleep(_POLL)  # The caller's own statements are still being reported.
            count = len(self.statements)
            await asyncio.sleep(_REPAIR_POLL)
            if named_in(self.statements[count:], tables):
                limit = _SWEEPER_WAIT
            yield

    def _open_transactions(self) -> set[str]:
        connections: set[str] = set()
        for each in self.statements:
            if each.commits or each.label in ("COMMIT", "ROLLBACK"):
                connections.discard(each.connection)
            elif each.changes and each.sql:
                connections.add(each.connection)
        return connections

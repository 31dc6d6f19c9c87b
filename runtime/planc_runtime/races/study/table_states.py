"""The states of a held cluster's tables, between which `planc init` moves while it replays."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Sequence
from itertools import count, zip_longest
from typing import NamedTuple

from planc_runtime.databases.contents import Contents, Counters, DatabaseError, Databases
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.races.judge.bookkeeping import tables_like_bookkeeping
from planc_runtime.races.record.changes import Aspect
from planc_runtime.races.record.jobs import LATE_WAIT
from planc_runtime.races.stack.database_access import open_databases
from planc_runtime.races.stack.journal import Journal
from planc_runtime.races.stack.mock_effects import MockEffects
from planc_runtime.races.stack.observer import Observer
from planc_runtime.races.stack.services import Services
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.credentials import credentials_in
from planc_runtime.races.study.ledger import POLL_WITHOUT_COMMITS, Ledger
from planc_runtime.races.study.periodic_writes import PeriodicWrites
from planc_vocabulary.overlaps import JOB_WINDOW

_ID_DISTANCE = 1000
"""It is more than the rows that a recording adds to one table."""


class _State(NamedTuple):
    contents: Contents
    counters: Sequence[Counters]


class TableStates:
    """Only `planc init` sends these requests, and no one else uses its cluster meanwhile."""

    def __init__(self, clients: ClientFactory, waiter: StartWaiter) -> None:
        self._clients, self._waiter = clients, waiter
        self._periodic_writes = PeriodicWrites()
        self._databases: Databases | None = None
        self._states: list[_State] = []
        self._error: str | None = None
        self.requests: dict[str, Callable[..., Awaitable[object]]] = {
            "describe_tables": self._describe,
            "save_tables": self._save,
            "compare_tables": self._compare,
            "find_bookkeeping": self._find_bookkeeping,
            "restore_tables": self._restore,
            "spread_ids": self._spread_ids,
            "watch_idle_tables": self._watch_idle,
            "await_tables": self._await_changes,
            "await_effect": self._await_effect,
            "await_late_work": self._await_late_work,
        }

    async def _open(self) -> Databases:
        if self._databases is None:
            self._databases = await open_databases(self._clients, is_only_user=True)
        return self._databases

    async def _ledger(self) -> Ledger:
        """A held cluster reports no SQL, so each poll of the tables stands for a commit."""
        databases, clients = await self._open(), self._clients
        services = Services(
            clients.topology, clients, self._waiter, databases.nodes, databases.servers
        )
        observer = Observer(databases, None, Journal(), MockEffects(), time.monotonic)
        return Ledger(observer, services.cluster_of, services.workers)

    async def _watch_idle(self) -> dict[str, float]:
        began = time.monotonic()
        changes = await self._periodic_writes.watch(await self._ledger())
        return {each.part.table: each.time - began for each in changes}

    async def _await_changes(self, tables: Sequence[str], seconds: float) -> dict[str, float]:
        recording = await (await self._ledger()).from_now()

        def delays() -> dict[str, float]:
            own = (each for each in recording.changes if not self._periodic_writes.explain(each))
            late = (each for each in own if each.time > recording.began + JOB_WINDOW)
            return {e.part.table: e.time - recording.began for e in late if e.part.table in tables}

        await recording.follow(seconds, until=lambda: len(delays()) == len(tables))
        return delays()

    async def _await_effect(self, before: int, touches: Sequence[Sequence[str]]) -> bool:
        start, wanted = self._states[before].contents, {tuple(each) for each in touches}

        def missing() -> set[tuple[str, ...]]:
            return wanted.difference(_touches(start, recording.contents))

        try:
            recording = await (await self._ledger()).from_now()
            # Most attempts that store nothing were refused, so they get only one more look.
            await recording.follow(POLL_WITHOUT_COMMITS, until=lambda: not missing())
            if missing() != wanted:
                await recording.follow(LATE_WAIT, until=lambda: not missing())
        except DatabaseError as error:
            self._error = str(error)
            return False
        return not missing()

    async def _await_late_work(self) -> bool:
        """Return whether the tables could be watched. Otherwise only the time has passed."""
        try:
            await (await self._ledger()).observer.settle(LATE_WAIT)
        except DatabaseError:
            await asyncio.sleep(LATE_WAIT)
            return False
        return True

    async def _describe(self, cookies: Sequence[str]) -> dict[str, object]:
        try:
            databases = await self._open()
            await databases.discover()
        except DatabaseError as error:
            return {"servers": [], "unread": [str(error)]}
        present = self._states[await self._save()].contents
        # An unchanged table is the same object in each state.
        versions = {
            id(rows): (name, rows)
            for state in self._states
            for name, rows in state.contents.items()
        }
        found = (
            each
            for name, rows in versions.values()
            for each in credentials_in({name: rows}, cookies)
        )
        return {
            "has_tables": bool(present),
            "servers": list(databases.servers),
            "has_sql": bool(databases.servers) or not databases.nodes,
            "has_workers": bool((await self._ledger()).workers),
            "restore_obstacle": databases.restore_obstacle or self._error,
            "unread": list(databases.unread),
            "session_tables": sorted({each.table for each in found if each.is_key}),
        }

    async def _save(self) -> int:
        try:
            databases = await self._open()
            if not (contents := await databases.read()) and await databases.discover():
                contents = await databases.read()
            self._states.append(_State(contents, await databases.counters()))
        except DatabaseError as error:
            self._error = str(error)
            self._states.append(self._states[-1] if self._states else _State({}, []))
        return len(self._states) - 1

    async def _compare(self, before: int, after: int) -> list[tuple[str, str, str]]:
        return _touches(self._states[before].contents, self._states[after].contents)

    async def _find_bookkeeping(self, before: int, after: int, shown: Sequence[str]) -> list[str]:
        change = change_between(self._states[before].contents, self._states[after].contents)
        return sorted(tables_like_bookkeeping(change, set(shown)))

    async def _restore(self, state: int) -> str:
        """Return the reason if that fails."""
        if self._error:
            return self._error
        try:
            databases = await self._open()
            await databases.restore(self._states[state].contents)
            await databases.rewind(self._states[state].counters)
        except DatabaseError as error:
            return str(error)
        return ""

    async def _spread_ids(self, first: int, last: int) -> bool:
        """Give a range of its own to each sequence that has moved between two states."""
        before, after = self._states[first].counters, self._states[last].counters
        distances = count(_ID_DISTANCE, _ID_DISTANCE)
        spread = [
            {
                name: value if value == old.get(name) else (value or 0) + next(distances)
                for name, value in new.items()
            }
            for old, new in zip_longest(before, after, fillvalue=dict[str, int | None]())
        ]
        try:
            await (await self._open()).rewind(spread)
        except DatabaseError:
            return False  # The type of an id may be too small.
        return spread != list(after)


def _touches(before: Contents, after: Contents) -> list[tuple[str, str, str]]:
    # A path into a document may have a typed text or a random id as a key.
    return [
        (place.table, place.aspect.name, place.column.partition(".")[0])
        for place in change_between(before, after).facts
        if place.aspect is not Aspect.VALUES
    ]

"""Observer of what calls do to the databases, which waits until their work has ended."""

import asyncio
from collections import Counter
from collections.abc import AsyncIterator, Callable, Collection, Sequence
from dataclasses import dataclass, field

from planc_host.polling import poll_async
from planc_runtime.databases.contents import Contents, Databases
from planc_runtime.engine.stopwatch import spending, spends
from planc_runtime.interfaces.sql_statements import SqlStatement, StatementWatch
from planc_runtime.races.judge.knowledge import Knowledge
from planc_runtime.races.judge.relevance import Relevance
from planc_runtime.races.record.changes import Change, Place
from planc_runtime.races.record.commits import Commits
from planc_runtime.races.record.facts import Fact
from planc_runtime.races.record.sql_traces import named_in, without_literals
from planc_runtime.races.stack.journal import Journal
from planc_runtime.races.stack.mock_effects import MockEffects
from planc_runtime.races.stack.settling import Settling
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.results.progress_messages import Phase

SHORT_POLL = 0.003
POLL = 0.04
_COMMIT_WAIT = 0.15
"""Some frameworks commit after they have answered."""
_REPAIR_WAIT, SWEEPER_WAIT, _REPAIR_POLL = 5.0, 20.0, 0.25
"""Seconds in which a service may repair harm, and the same if it is seen to look for work."""


@dataclass(slots=True)
class Observer:
    databases: Databases
    watch: StatementWatch | None
    journal: Journal
    effects: MockEffects
    now: Callable[[], float]
    _earlier: dict[tuple[str, str], SqlStatement] = field(default_factory=dict)

    @property
    def known(self) -> Knowledge:
        return self.journal.judge.known

    @property
    def relevance(self) -> Relevance:
        return self.known.relevance

    def learn(self, fact: Fact) -> None:
        self.journal.add(fact)

    @property
    def statements(self) -> Sequence[SqlStatement]:
        return self.watch.statements if self.watch else ()

    def clear(self) -> None:
        if self.watch:
            self._earlier |= {(e.sender, without_literals(e)): e for e in self.statements}
            self.watch.clear()

    @property
    def distinct_statements(self) -> list[SqlStatement]:
        """They include at least one of each kind that any node has sent so far."""
        return [*self._earlier.values(), *self.statements]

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
        await asyncio.sleep(SHORT_POLL)
        await poll_async(
            lambda: not self._open_transactions().difference(ended),
            deadline=deadline,
            every=SHORT_POLL,
            clock=self.now,
        )

    @spends(Phase.JOBS)
    async def settle(self, quiet: float, longest: float = 0.0) -> Contents:
        """Read until nothing has changed for `quiet` seconds; see `Settling`."""
        contents = await self.read()
        settling = Settling(self.now, quiet, longest)
        while not settling.is_over:
            sent = self.effects.count()
            await asyncio.sleep(POLL)
            earlier, contents = contents, await self.databases.read()
            if self.changed(change_between(earlier, contents), sent):
                settling.note_change()
        return contents

    async def drain(self, quiet: float) -> Contents:
        """Wait until a worker has finished a backlog of any length, or seems to have no end."""
        return await self.settle(quiet, SWEEPER_WAIT)

    async def while_repairable(self, tables: Collection[str]) -> AsyncIterator[None]:
        """Yield after each pause, for longer if something queries some tables in the pauses."""
        began, limit = self.now(), _REPAIR_WAIT
        while self.now() < began + limit:
            with spending(Phase.REPAIRS):
                await asyncio.sleep(POLL)  # The caller's own statements are still being reported.
                count = len(self.statements)
                await asyncio.sleep(_REPAIR_POLL)
            if named_in(self.statements[count:], tables):
                limit = SWEEPER_WAIT
            yield

    def _open_transactions(self) -> set[str]:
        commits = Commits()
        commits.new_in(self.statements)
        return {each.connection for each in commits.uncommitted if each.sql}

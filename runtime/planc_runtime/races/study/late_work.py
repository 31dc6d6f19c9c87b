"""The one watch for jobs that serves all writes of a block which have not been followed.

In the run in order, a job may hide inside a later request, or a later write may leave it nothing to
do. The writes are therefore sent again in the opposite order. Each may send only the changes of
its first run, and nothing else may name a table or call a mock until the watch ends.
"""

import asyncio
from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from itertools import takewhile

from planc_runtime.engine.stopwatch import spends
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.record.calls import Start, StudiedCall
from planc_runtime.races.record.changes import Place
from planc_runtime.races.record.jobs import Kind
from planc_runtime.races.record.sql_traces import mentions
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.job_finder import NeedsCloserLook
from planc_runtime.races.study.ledger import POLL_WITHOUT_COMMITS
from planc_runtime.races.study.session import RaceSession, RestoreFailed
from planc_runtime.results.progress_messages import Phase
from planc_vocabulary.overlaps import JOB_WINDOW, LONGEST_DELAY


@dataclass(slots=True)
class LateWorkWatch:
    session: RaceSession
    _tables: Collection[str] = ()
    _statements: list[SqlStatement] = field(default_factory=list)
    """Those that no repeated write accounts for."""
    _sent: Counter[Place] = field(default_factory=Counter)

    @spends(Phase.WATCH)
    async def run(self) -> None:
        """Raises NeedsCloserLook."""
        session, observer = self.session, self.session.ledger.observer
        is_needless = session.job_finder.is_vouched_for
        if not (writes := session.job_finder.hurried) or is_needless():
            return
        assert observer.watch is not None
        self._tables, self._sent = session.last_stage().contents.keys(), observer.effects.count()
        began = observer.now()
        # Each restore clears the record of statements, but a hold is offered all of them.
        hold = await observer.watch.hold(self._note)
        try:
            first, *others = writes
            for write in takewhile(lambda _: not is_needless(), reversed(others)):
                await self._repeat(write)
                if session.job_finder.may_have_lost_job(write):
                    await self._watch_until(observer.now() + JOB_WINDOW)
            await self._repeat(first)
            before = await observer.databases.read()
            end = max(observer.now() + JOB_WINDOW, max(writes.values()) + LONGEST_DELAY)
            await self._watch_until(end)
            change = change_between(before, await observer.databases.read())
        except RestoreFailed:
            raise NeedsCloserLook from None
        finally:
            await hold.release()
        if change.facts or change.times or observer.watch.blind_spots or not self._is_quiet():
            raise NeedsCloserLook
        await session.finish()
        session.job_finder.seconds += observer.now() - began

    async def _watch_until(self, end: float) -> None:
        now, is_needless = self.session.ledger.observer.now, self.session.job_finder.is_vouched_for
        while now() < end and self._is_quiet() and not is_needless():  # noqa: ASYNC110
            await asyncio.sleep(min(POLL_WITHOUT_COMMITS, end - now()))

    def _note(self, statement: SqlStatement) -> bool:
        if self._uses_tables(statement):
            self._statements.append(statement)
        return False

    def _uses_tables(self, statement: SqlStatement) -> bool:
        """A pool's ping and the end of a transaction may follow any response."""
        has_table = bool(statement.sql) and mentions(statement, self._tables)
        return has_table or statement.changes or statement.is_embedded

    def _is_quiet(self) -> bool:
        return not (self._statements or self.session.ledger.observer.effects.count() - self._sent)

    def _further_statements(self, own: Sequence[SqlStatement], write: StudiedCall) -> Counter[Kind]:
        """A query on the request's own connection is no job. It may fill a process's cache."""
        kinds_of = self.session.ledger.kinds_of
        known = kinds_of(write.statements)
        connections = {each.connection for each in own if kinds_of([each]) & known}
        return kinds_of(e for e in own if e.changes or e.connection not in connections) - known

    def _other_commits(self, own: Sequence[SqlStatement], write: StudiedCall) -> Counter[Kind]:
        """On SQLite, a job that finds no record is silent. So a first run with more is a sign."""
        kinds_of = self.session.ledger.kinds_of
        first, now = (kinds_of(e for e in run if e.changes) for run in (write.statements, own))
        return (first - now) + (now - first)

    async def _repeat(self, write: StudiedCall) -> None:
        session, ledger = self.session, self.session.ledger
        observer = ledger.observer
        stage = await session.stage(Start(write.works_at, is_fresh=False))
        has_late_request = bool(session.sent_before_restore - self._sent)
        began = observer.now()
        is_acknowledged = await session.is_acknowledged(stage, write)
        answered = observer.now()
        await observer.await_commits()
        own = [each for each in self._statements if began <= each.time <= answered]
        self._statements = [each for each in self._statements if each not in own]
        self._sent = observer.effects.count()
        compare = self._further_statements if any(e.sql for e in own) else self._other_commits
        further_sql = compare(own, write)
        further_requests = self._sent - stage.sent - write.sent
        if has_late_request or further_sql or further_requests or not is_acknowledged:
            raise NeedsCloserLook

"""The ledger of a system's commits, each with its sender, its SQL and its own change.

While it records, a server's answer to each commit is held until the tables have been read. Where
no commit is visible, as over TLS or with MongoDB, each poll of the tables stands for one.
"""

import asyncio
import math
from collections import Counter
from collections.abc import Awaitable, Callable, Collection, Iterable, Sequence
from dataclasses import dataclass

from planc_runtime.databases.contents import Contents
from planc_runtime.interfaces.sql_statements import AnswerHold, SqlStatement
from planc_runtime.races.record.changes import Aspect, Change, Place, parts_of
from planc_runtime.races.record.commits import Commits
from planc_runtime.races.record.jobs import Kind
from planc_runtime.races.record.sql_traces import mentions, named_in
from planc_runtime.races.stack.observer import Observer
from planc_runtime.races.stack.table_comparison import change_between

STEP = 0.01
"""Seconds between two looks at the reported statements, which cost no query."""
POLL_WITHOUT_COMMITS = 0.25
"""Seconds between two reads of the tables while no commit is reported."""
_LONGEST_HOLD = 1.0
"""Seconds. A connection that has locked a table would otherwise block the read for good."""
_READS = 3
"""A read is repeated if a commit comes meanwhile, but a busy system never rests."""
_IMPOSSIBLE_VERBS = {
    Aspect.CELL: ("DELETE",),
    Aspect.ADDED: ("UPDATE", "DELETE"),
    Aspect.REMOVED: ("UPDATE", "INSERT"),
}


@dataclass(frozen=True, eq=False, slots=True)
class CommittedChange:
    """What one commit has done to one part of a table, or the requests to one route of a mock."""

    part: Place
    places: frozenset[Place]
    change: Change
    """All that the same read has shown."""
    statements: frozenset[SqlStatement]
    """Those that can have done it. There are none if the commit was not visible."""
    kinds: frozenset[Kind]
    time: float
    follows_response: bool
    """Whether it was missing in the first read after the response, or is a worker's request."""
    job_kinds: frozenset[Kind]
    """The statements that came after the response, or from a worker."""

    @property
    def is_late(self) -> bool:
        return self.follows_response or bool(self.job_kinds)


@dataclass(frozen=True, slots=True)
class Ledger:
    observer: Observer
    cluster_of: Callable[[str], str]
    workers: Collection[str]
    """The nodes without ports, whose commits are never those of a request."""

    def kinds_of(self, statements: Iterable[SqlStatement]) -> Counter[Kind]:
        return Counter(Kind.of(e, self.cluster_of(e.sender)) for e in statements)

    async def record[Reply](
        self, request: Awaitable[Reply], contents: Contents, sent: Counter[Place]
    ) -> tuple[Reply, Recording]:
        """Send a request from a state. Its held commits set it apart from a quick job."""
        recording = Recording(self, contents, sent)
        self.observer.clear()

        async def send() -> Reply:
            try:
                return await request
            finally:
                recording.answered = self.observer.now()

        call = asyncio.ensure_future(send())
        try:
            if self.observer.databases.servers:
                await recording.follow(math.inf, until=call.done)
            reply = await call
        finally:
            call.cancel()
        await recording.read_response()
        return reply, recording

    async def after_response(self, contents: Contents, sent: Counter[Place]) -> Recording:
        """Begin with all that a request has done since a state, and since the last `clear`."""
        recording = Recording(self, contents, sent)
        recording.answered = self.observer.now()
        await recording.read_response()
        return recording

    async def from_now(self) -> Recording:
        self.observer.clear()
        recording = Recording(self, await self.observer.read(), self.observer.effects.count())
        recording.answered = recording.first_read = self.observer.now()
        return recording


class Recording:
    """A stretch of the ledger. The record of statements must not be cleared while it grows."""

    def __init__(self, ledger: Ledger, contents: Contents, sent: Counter[Place]) -> None:
        self._ledger = ledger
        self._observer = ledger.observer
        self._commits = Commits()
        self._unread: list[SqlStatement] = []
        self._sent, self._sent_by_workers = sent, ledger.observer.effects.of_workers.copy()
        self.now = ledger.observer.now
        self.began = self.now()
        self.answered = math.inf
        self.first_read = math.inf
        """The end of the first read after the response."""
        self.contents = contents
        """The tables at the last read."""
        self.changes: list[CommittedChange] = []
        self.without_effect: set[Kind] = set()
        """The statements that have been committed without changing anything, as polls are."""
        self.renewed: set[tuple[str, str]] = set()
        """The columns that have got the present time, each with its table."""

    async def follow(self, seconds: float, until: Callable[[], bool] = lambda: False) -> None:
        now = self.now
        end, last_read = now() + seconds, now()
        hold = await self._hold_next_commit()
        try:
            while now() < end and not until():
                await asyncio.sleep(STEP)
                has_news = self._has_new_commits() or self._observer.effects.count() - self._sent
                if has_news or now() >= min(last_read + POLL_WITHOUT_COMMITS, end):
                    held, hold = hold, await self._hold_next_commit()
                    await self._read_and_release(held)
                    last_read = now()
        finally:
            if hold is not None:
                await hold.release()

    async def read_response(self) -> None:
        self.first_read = math.inf
        await self._observer.await_commits()
        await self._read()
        self.first_read = self._observer.now()

    async def _read(self) -> None:
        """Record what has changed since the last read."""
        observer, earlier = self._observer, self.contents
        self._has_new_commits()
        for _ in range(_READS):
            self.contents = await observer.databases.read()
            if not self._has_new_commits():
                break
        change, statements = change_between(earlier, self.contents), self._unread
        sent = observer.effects.count()
        renewals = (place for place in change.times if place.row)
        places = [*change.facts, *renewals, *(sent - self._sent)]
        places += self._unseen_removals(statements, change)
        of_workers = observer.effects.of_workers - self._sent_by_workers
        self._sent_by_workers += of_workers
        self._sent, self._unread = sent, []
        self.renewed |= change.stamped
        idle = set(statements)
        for part in sorted(parts_of(places)):
            own = frozenset(each for each in statements if self._can_change(each, part))
            idle -= own
            committed = CommittedChange(
                part,
                frozenset(place for place in places if place.part == part),
                change,
                own,
                frozenset(self._ledger.kinds_of(own)),
                observer.now(),
                follows_response=observer.now() >= self.first_read or part in of_workers,
                job_kinds=frozenset(self._ledger.kinds_of(filter(self._is_of_job, own))),
            )
            self.changes.append(committed)
        self.without_effect.update(self._ledger.kinds_of(idle))

    def _unseen_removals(self, statements: Sequence[SqlStatement], change: Change) -> list[Place]:
        """A quick job deletes the row of its request from a queue before any read has seen it."""
        inserts = [e for e in statements if e.label.startswith("INSERT") and not self._is_of_job(e)]
        deletes = [e for e in statements if e.label.startswith("DELETE") and self._is_of_job(e)]
        queues = named_in(deletes, named_in(inserts, self.contents.keys() - change.added.keys()))
        return [Place(Aspect.REMOVED, table) for table in queues]

    def _can_change(self, statement: SqlStatement, part: Place) -> bool:
        """Simultaneous commits share a read, so their SQL has to tell their changes apart."""
        if part.aspect is Aspect.SENT:
            return False
        impossible = _IMPOSSIBLE_VERBS[part.aspect]
        may_be_quick_job = self.first_read == math.inf and self._is_of_job(statement)
        if part.aspect is Aspect.ADDED and may_be_quick_job:
            impossible = ("DELETE",)  # It may have completed the new row of its request.
        if statement.label.startswith(impossible):
            return False
        return all(mentions(statement, [name]) for name in (part.table, part.column) if name)

    def _is_of_job(self, statement: SqlStatement) -> bool:
        return statement.time > self.answered or statement.sender in self._ledger.workers

    def _has_new_commits(self) -> bool:
        committed = self._commits.new_in(self._observer.statements)
        self._unread += committed
        return bool(committed)

    async def _hold_next_commit(self) -> AnswerHold | None:
        """SQLite is not held, because a refused lock makes some transactions fail."""
        watch = self._observer.watch
        if watch is None or not self._observer.databases.servers:
            return None
        return await watch.hold(lambda statement: statement.commits and not statement.is_embedded)

    async def _read_and_release(self, hold: AnswerHold | None) -> None:
        if hold is None:
            await self._read()
            return
        reading = asyncio.ensure_future(self._read())
        try:
            await asyncio.wait([reading], timeout=_LONGEST_HOLD)
            await hold.release()
            await reading
        finally:
            reading.cancel()
            await hold.release()

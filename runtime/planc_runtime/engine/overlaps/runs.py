"""Runs of calls from a prepared state, one after the other. The trials are compared with these."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import NamedTuple

from planc_runtime.databases.contents import Contents
from planc_runtime.engine.overlaps.answers import is_served
from planc_runtime.engine.overlaps.changes import Aspect, Change, change_between
from planc_runtime.engine.overlaps.observer import LateWork, Observer
from planc_runtime.engine.overlaps.oracle import Outcome
from planc_runtime.engine.overlaps.sender import Sender
from planc_runtime.engine.overlaps.session import Entry, Session, Stage, Start
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement

LATE_WAIT = 1.5
"""The least number of seconds for which a worker's known work is awaited."""


class Write(NamedTuple):
    entry: Entry
    is_variant: bool = False


@dataclass(frozen=True, slots=True)
class Run:
    """What was seen. `Runner.outcome` interprets it with all that has been learned since."""

    stage: Stage
    writes: Sequence[Write]
    replies: Sequence[Reply]
    change: Change
    statements: Sequence[SqlStatement]
    began: float
    answered: float


@dataclass(slots=True)
class Runner:
    session: Session
    sender: Sender
    observer: Observer
    is_patient: bool = False

    @contextmanager
    def patiently(self) -> Iterator[None]:
        """Wait longer for late work and for reads, so that an alarm does not rest on haste."""
        self.is_patient = True
        try:
            yield
        finally:
            self.is_patient = False

    def outcome(self, run: Run) -> Outcome:
        pairs = zip(run.writes, run.replies, strict=True)
        acknowledged = tuple(write.entry.acknowledgement.matches(reply) for write, reply in pairs)
        return Outcome(self.observer.relevance.of(run.change), acknowledged, run.change)

    def has_worked(self, run: Run) -> bool:
        outcome = self.outcome(run)
        return all(outcome.acknowledged) and bool(outcome.facts)

    async def send(self, stage: Stage, write: Write, lane: int = 0) -> Reply:
        return await self.sender.send(stage.call_of(write.entry, is_variant=write.is_variant), lane)

    async def begin(self, start: Start) -> Run:
        return Run(await self.session.stage(start), (), (), Change(), (), 0.0, 0.0)

    async def alone(self, start: Start, write: Write) -> Run:
        return await self.then(await self.begin(start), write)

    async def then(self, earlier: Run, write: Write) -> Run:
        """Continue the latest run with another call."""
        observer, stage = self.observer, earlier.stage
        observer.clear()
        began = observer.now()
        reply = await self.send(stage, write)
        answered = observer.now()
        contents = await self._settled([write] if is_served(reply) else [], ())
        change = change_between(stage.contents, contents, stage.fresh)
        if observer.relevance.of(change) != observer.relevance.of(earlier.change):
            write.entry.acknowledgement.learn(reply)
        writes, replies = (*earlier.writes, write), (*earlier.replies, reply)
        return Run(stage, writes, replies, change, tuple(observer.statements), began, answered)

    async def conclude(
        self,
        stage: Stage,
        writes: Sequence[Write],
        replies: Sequence[Reply],
        ended: Collection[str] = (),
    ) -> Run:
        """Read what a trial has left. `ended` has the connections that it has broken."""
        observer, now = self.observer, self.observer.now()
        contents = await self._settled(writes, ended)
        change = change_between(stage.contents, contents, stage.fresh)
        return Run(stage, writes, replies, change, tuple(observer.statements), now, now)

    async def later(self, run: Run, awaited: LateWork | None = None) -> Run:
        """Read the tables of the latest run again, when a worker has had time to repair them."""
        observer, stage = self.observer, run.stage
        contents, _ = await observer.settle(await observer.read(), self.session.quiet, awaited)
        return replace(run, change=change_between(stage.contents, contents, stage.fresh))

    async def _settled(self, writes: Sequence[Write], ended: Collection[str]) -> Contents:
        observer = self.observer
        contents = await observer.read(ended)
        if not (late := [each.entry.late for each in writes if each.entry.late.tables]):
            return contents
        seconds = max(each.seconds for each in late)
        limit = max(LATE_WAIT, 2 * seconds)
        # A worker that is quick may have finished before the first read.
        tables = frozenset().union(*(each.tables for each in late if each.seconds > 0.1))
        quiet = min(limit, 3 * seconds + 0.3) if self.is_patient else min(seconds, 0.2) + 0.05
        return (await observer.settle(contents, quiet, LateWork(tables, limit)))[0]

    async def repeatable_run(self, entry: Entry) -> Run | None:
        """Run a write again where it has worked, and decide whether it needs fresh records.

        A restore does not reach a cache or a file, so the write may then do something else.
        """
        write, relevance = Write(entry), self.observer.relevance
        if self.session.may_restore and not entry.needs_fresh_records:
            first = entry.change
            # The first run of all may have done more, such as filling a table on demand.
            for _ in range(2):
                run = await self.alone(Start(entry.home, is_fresh=False), write)
                is_first = first is entry.change
                if self.has_worked(run) and self._is_alike(first, run.change, whole=is_first):
                    relevance.learn_repetition(first, run.change)
                    return run
                if not self._is_alike(entry.change, run.change, whole=False):
                    break
                first = run.change
        entry.needs_fresh_records = True
        one, other = [await self.alone(Start(entry.home, is_fresh=True), write) for _ in range(2)]
        if not (self.has_worked(one) and self.has_worked(other)):
            return None
        relevance.learn_repetition(one.change, other.change)
        return other

    def _is_alike(self, first: Change, second: Change, *, whole: bool) -> bool:
        """Return whether two runs agree on their numbers, and with `whole` on their places."""
        one, other = map(self.observer.relevance.of, (first, second))
        if whole and any(each.aspect is not Aspect.VALUES for each in one.keys() ^ other.keys()):
            return False
        numbers = (each for each in one if each in other and isinstance(one[each], Decimal))
        return all(
            one[each] == other[each] or str(second.value_at(each)) in second.new_ids
            for each in numbers
        )

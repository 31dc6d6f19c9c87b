"""Runs of calls from a prepared state, one after the other. The trials are compared with these."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from typing import NamedTuple

from planc_runtime.databases.contents import Contents
from planc_runtime.engine.overlaps.answers import is_served
from planc_runtime.engine.overlaps.changes import Change, change_between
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

"""The trials of a write that stops half-way: it loses an answer of its database, or it crashes."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.overlaps.answers import is_broken, is_page
from planc_runtime.engine.overlaps.broken_reads import BrokenReads
from planc_runtime.engine.overlaps.changes import Facts, change_between
from planc_runtime.engine.overlaps.observer import LateWork
from planc_runtime.engine.overlaps.oracle import Difference, differing, judge_interruption
from planc_runtime.engine.overlaps.points import gaps_between_commits, mentions, points_of
from planc_runtime.engine.overlaps.repeatability import repeatable_run
from planc_runtime.engine.overlaps.runs import Run, Runner, Write
from planc_runtime.engine.overlaps.services import Services
from planc_runtime.engine.overlaps.session import Start
from planc_runtime.engine.overlaps.trials import (
    Advisory,
    Alarm,
    Method,
    Tally,
    Trial,
    Void,
    await_hold,
)
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_vocabulary.overlaps import Harm

_RECONNECTION_PAUSES = (0.0, 0.02, 0.1, 0.4, 1.0, 1.5)
_RETRY_WAIT = 5.0
"""Seconds in which a service may finish an acknowledged write in the background."""


class Interruptions:
    """A `Subject`. `whole` is a run of the write without a fault."""

    def __init__(self, runner: Runner, services: Services, tally: Tally, whole: Run) -> None:
        self._runner = runner
        self._services = services
        self._reads = BrokenReads(runner, services)
        self._tally = tally
        self._whole = whole
        self._remainders: list[Facts] = []
        self._starts = services.starts
        self._write = whole.writes[0]
        self._entry = self._write.entry
        self._orders: Sequence[tuple[Write, ...]] = [(), (self._write,)]
        # A job may be delivered again minutes later, so a worker's statements are left alone.
        own = [
            e for e in whole.statements if e.time <= whole.answered or not self._entry.late.tables
        ]
        losable = [each for each in points_of(own) if not each.statement.is_embedded]
        commits = [each for each in losable if each.statement.commits]
        changes = [e for e in losable if e.statement.changes and not e.statement.commits]
        self.pending = [
            Trial(method, (tier, turn + 1), point)
            for method, tier, points in (
                (Method.LOST_ANSWER, 0, commits),
                (Method.LOST_ANSWER, 1, changes),
                (Method.CRASH, 3, gaps_between_commits(own)),
            )
            for turn, point in enumerate(points)
        ]

    @property
    def _start(self) -> Start:
        return Start(self._entry.home, self._entry.needs_fresh_records)

    async def study(self) -> bool:
        if (whole := await repeatable_run(self._runner, self._entry)) is None:
            self._tally.unrepeatable.append(self._entry)
            return False
        self._whole, self._starts = whole, self._services.starts
        await self._reads.prepare(self._start, self._orders)
        return True

    async def attempt(self, trial: Trial) -> Alarm | None:
        runner, watch = self._runner, self._runner.observer.watch
        assert watch is not None
        assert trial.point is not None
        # An earlier crash may have ended the login.
        if self._starts != self._services.starts and not await self.study():
            raise Void
        stage = await runner.session.stage(self._start)
        hold = await watch.hold(trial.point.matcher())
        call = asyncio.create_task(runner.send(stage, self._write))
        try:
            held = await await_hold(hold, call, 0.1)
            node = self._services.topology.node_on(held.sender)
            if trial.method is Method.CRASH:
                contents = await runner.observer.databases.read()
                part = change_between(stage.contents, contents, stage.fresh)
                if not self._is_new_remainder(runner.observer.relevance.of(part)):
                    return None
                await node.kill()
            await hold.release(lose=trial.method is Method.LOST_ANSWER)
        finally:
            await hold.release()
            reply = await call
        order = [(0, each) for each in watch.statements if each.sender == held.sender]
        await self._start_if_down(node)
        run = await runner.conclude(stage, [self._write], [reply], [held.connection])
        alarm = await self._judge(trial, run)
        if trial.method is Method.LOST_ANSWER and not await self._has_reconnected(node):
            await self._restart(node)
            alarm = alarm or Alarm(Advisory.NEEDS_RESTART, self._entry, trial, run, (), {})
        return alarm and replace(alarm, order=order, held=held)

    def _is_new_remainder(self, facts: Facts) -> bool:
        """Return whether a crash is worth its restart. Many commits change nothing that matters."""
        known = [{}, self._runner.outcome(self._whole).facts, *self._remainders]
        self._remainders.append(facts)
        return self._runner.is_patient or facts not in known

    async def _start_if_down(self, node: ClusterNode) -> None:
        if node.killed or not node.running:
            await self._restart(node)

    async def _restart(self, node: ClusterNode) -> None:
        await self._services.restart([node])
        await self._runner.sender.close()

    async def _has_reconnected(self, node: ClusterNode) -> bool:
        """Repeat the write until it works, which also clears a pool of the broken connection."""
        for pause in _RECONNECTION_PAUSES:
            await asyncio.sleep(pause)
            await self._start_if_down(node)
            if not is_broken((await self._runner.alone(self._start, self._write)).replies[0]):
                return True
        return False

    def _difference(self, run: Run) -> Difference | None:
        return judge_interruption(self._runner.outcome(run), self._runner.outcome(self._whole))

    async def _judge(self, trial: Trial, run: Run) -> Alarm | None:
        runner, stage = self._runner, run.stage
        difference = self._difference(run)
        if runner.is_patient and difference is not None:
            seconds = _RETRY_WAIT if difference.harm is Harm.PARTIAL_WRITE else 0.0
            tables = frozenset(each.table for each in difference.places)
            run = await runner.later(run, LateWork(tables, seconds))
            difference = self._difference(run)
        if difference is None:
            return None
        references = {"whole": self._whole}
        alarm = Alarm(Advisory.REMAINDER, self._entry, trial, run, difference.places, references)
        stages = runner.session.stages
        broken, is_in_memory = await self._reads.after(stage, self._start, self._orders)
        if broken and not is_in_memory:
            return replace(alarm, kind=difference.harm or Harm.BROKEN_REMAINDER, broken=broken)
        if difference.harm is not None:
            is_doubtful = self._is_doubtful(run, difference)
            return replace(
                alarm, kind=Advisory.DOUBTFUL_ACKNOWLEDGEMENT if is_doubtful else difference.harm
            )
        if runner.session.stages != stages:
            return alarm  # The check of the reads has replaced the remainder.
        return alarm if runner.outcome(run).acknowledged[0] else await self._retried(alarm)

    def _is_doubtful(self, run: Run, difference: Difference) -> bool:
        if difference.harm is not Harm.PARTIAL_WRITE:
            return False
        if not self._runner.outcome(run).facts:
            return is_page(run.replies[0])
        # A service may keep statistics as best it can, in a table that none of its requests reads.
        session, tables = self._runner.session, {each.table for each in difference.places}
        statements: list[SqlStatement] = [s for e in session.entries.values() for s in e.statements]
        is_read = any(mentions(each, tables) for each in statements if not each.changes)
        return bool(session.reads) and not is_read

    async def _retried(self, alarm: Alarm) -> Alarm:
        """Send the write again, as its user would, and see whether that completes it."""
        runner, retried = self._runner, alarm.run
        for _ in range(3):
            retried = await runner.then(retried, self._write)
            if not is_broken(retried.replies[-1]):
                break
        outcome, whole = runner.outcome(retried), runner.outcome(self._whole)
        is_complete = outcome.acknowledged[-1] and whole.facts.keys() <= outcome.facts.keys()
        if is_complete or not differing(outcome.facts, whole.facts):
            return alarm
        return replace(alarm, kind=Advisory.UNFINISHED_BY_RETRY, retry=retried.replies[-1])

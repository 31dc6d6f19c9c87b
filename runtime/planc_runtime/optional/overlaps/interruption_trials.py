"""The trials of a write that stops half-way: it loses an answer of its database, or it crashes."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.optional.overlaps.amounts import is_unbalanced, taken_again, taken_amounts
from planc_runtime.optional.overlaps.answers import is_broken, is_page
from planc_runtime.optional.overlaps.broken_reads import BrokenReads
from planc_runtime.optional.overlaps.changes import Aspect, Change, Facts, change_between, is_amount
from planc_runtime.optional.overlaps.oracle import Difference, differing, judge_interruption
from planc_runtime.optional.overlaps.points import (
    Tier,
    commits_of_records,
    gaps_between_commits,
    points_of,
)
from planc_runtime.optional.overlaps.repeatability import repeatable_run
from planc_runtime.optional.overlaps.runs import Run, Runner
from planc_runtime.optional.overlaps.services import Services
from planc_runtime.optional.overlaps.sql_traces import mentions
from planc_runtime.optional.overlaps.stages import Start, Write
from planc_runtime.optional.overlaps.trials import (
    Advisory,
    Alarm,
    Method,
    Rank,
    Round,
    Tally,
    Trial,
    Void,
    await_hold,
)
from planc_runtime.optional.overlaps.views import Views
from planc_vocabulary.overlaps import Harm

_RECONNECTION_PAUSES = (0.0, 0.02, 0.1, 0.4, 1.0, 1.5)
_SURE_COMMITS, _SURE_CRASHES = 4, 3
"""The lost commits and the restarts of one write that are not left to the round `FURTHER`."""


class Interruptions:
    """A `Subject`. `whole` is a run of the write without a fault."""

    def __init__(self, runner: Runner, services: Services, tally: Tally, whole: Run) -> None:
        self._runner = runner
        self._services = services
        self._reads = BrokenReads(runner, services)
        self._views = Views(runner)
        self._tally = tally
        self._whole = whole
        self._remainders: list[Facts] = []
        self._crashes = 0
        self._starts = services.starts
        self._write = whole.writes[0]
        self._entry = self._write.entry
        self._orders: Sequence[tuple[Write, ...]] = [(), (self._write,)]
        workers = services.workers
        # A job may be delivered again minutes later, so a worker's statements are left alone.
        own = [
            point
            for point in points_of(whole.trace)
            if not self._entry.late.tables
            or (point.statement.time <= whole.answered and point.statement.sender not in workers)
        ]
        losable = [each for each in own if not each.statement.is_embedded]
        commits = [each for each in losable if each.statement.commits]
        sure = list(commits_of_records(losable, self._entry))[:_SURE_COMMITS]
        changes = [e for e in losable if e.statement.changes and not e.statement.commits]
        self.entries = [self._entry]
        self.pending = [
            Trial(method, rank._replace(turn=turn), point)
            for method, rank, points in (
                (Method.LOST_ANSWER, Rank(Round.SECOND), sure),
                (Method.LOST_ANSWER, Rank(Round.FURTHER), [e for e in commits if e not in sure]),
                (Method.LOST_ANSWER, Rank(Round.FURTHER, Tier.AFTER_CONFLICT), changes),
                (Method.CRASH, Rank(Round.CRASHES), gaps_between_commits(own)),
            )
            for turn, point in enumerate(points, start=1)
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

    async def attempt(self, trial: Trial) -> list[Alarm]:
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
                if not self._is_new_remainder(part):
                    return []
                self._count_crash()
                await node.kill()
            await hold.release(lose=trial.method is Method.LOST_ANSWER)
        finally:
            await hold.release()
            reply = await call
        order = [(0, each) for each in watch.statements if each.sender == held.sender]
        await self._start_if_down(node)
        run = await runner.conclude(stage, [self._write], [reply], [held.connection])
        alarm = Alarm(
            Advisory.REMAINDER, self._entry, trial, run, (), {"whole": self._whole}, order, held
        )
        alarms = alarm.of_violations(await runner.violations(run)) + await self._judge(alarm)
        if trial.method is Method.LOST_ANSWER and not await self._has_reconnected(node):
            await self._restart(node)
            return alarms or [replace(alarm, kind=Advisory.NEEDS_RESTART)]
        return alarms

    def _count_crash(self) -> None:
        self._crashes += not self._runner.is_patient
        if self._crashes == _SURE_CRASHES:
            later = Rank(Round.FURTHER, Tier.OTHER)
            self.pending = [
                each._replace(rank=later) if each.method is Method.CRASH else each
                for each in self.pending
            ]

    def _is_new_remainder(self, part: Change) -> bool:
        """Return whether a crash is worth its restart. Many commits change nothing that matters."""
        relevance, whole = self._runner.observer.relevance, self._runner.outcome(self._whole)
        facts, of_whole = relevance.of(part), whole.facts
        # What looks like a log may be the purchase that an amount pays for.
        if self._runner.invariants.checks or any(is_amount(place, facts) for place in facts):
            facts, of_whole = relevance.with_bookkeeping(part), whole.all_facts
        known = [{}, of_whole, *self._remainders]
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

    async def _judge(self, alarm: Alarm) -> list[Alarm]:
        runner, run = self._runner, alarm.run
        if runner.is_patient and (first := self._difference(run)) is not None:
            run = await self._after_repairs(run, first)
            if self._difference(run) is None:
                return [replace(alarm, kind=Advisory.REPAIRED, places=first.places)]
        alarm = replace(alarm, run=run)
        if (difference := self._difference(run)) is None:
            return await self._effects_again(alarm)
        alarm = replace(alarm, places=difference.places)
        view, stages = await self._views.read(run.stage), runner.session.stages
        broken, is_in_memory = await self._reads.after(run.stage, self._start, self._orders)
        if broken and not is_in_memory:
            return [replace(alarm, kind=difference.harm or Harm.BROKEN_REMAINDER, broken=broken)]
        if difference.harm is not None:
            is_doubtful = self._is_doubtful(run, difference)
            kind = Advisory.DOUBTFUL_ACKNOWLEDGEMENT if is_doubtful else difference.harm
            return [replace(alarm, kind=kind)]
        # The check of the reads may have replaced the remainder.
        if runner.session.stages == stages and not runner.outcome(run).acknowledged[0]:
            alarm = await self._judge_retry(alarm)
        if not difference.is_bookkeeping:
            return [alarm]
        if alarm.kind is not Harm.LOST_AMOUNT:
            return []
        if telltale := await self._views.telltale(view, self._start, self._orders):
            return [replace(alarm, telltale=telltale)]
        rows = [each for each in difference.places if each.aspect is Aspect.ADDED]
        return [replace(alarm, kind=Advisory.REMAINDER, places=rows, missing=())] if rows else []

    async def _after_repairs(self, run: Run, difference: Difference) -> Run:
        runner = self._runner
        takes_amount = taken_amounts(runner.outcome(run), runner.outcome(self._whole))
        if difference.harm is Harm.PARTIAL_WRITE or takes_amount:
            async for _ in runner.observer.while_repairable(run.change.tables):
                if self._difference(await runner.reread(run)) is None:
                    break
        return await runner.later(run)

    async def _effects_again(self, alarm: Alarm) -> list[Alarm]:
        """Return an advisory if one stored write has reached a mock twice."""
        run = alarm.run
        outcome = self._runner.outcome(run)
        if run.sent and not (outcome.acknowledged[0] or outcome.facts):
            run = await self._retried(run)
        if not (extra := sorted(run.sent - self._whole.sent)):
            return []
        run = replace(alarm.run, sent=run.sent)
        return [replace(alarm, kind=Advisory.EFFECT_AGAIN, places=extra, run=run)]

    def _is_doubtful(self, run: Run, difference: Difference) -> bool:
        if difference.harm is not Harm.PARTIAL_WRITE:
            return False
        if not self._runner.outcome(run).facts:
            return is_page(run.replies[0])
        # A service may keep statistics as best it can, in a table that none of its requests reads.
        session, tables = self._runner.session, {each.table for each in difference.places}
        statements: list[SqlStatement] = [s for e in session.entries.values() for s in e.statements]
        is_read = any(mentions(each, tables) for each in statements if not each.changes)
        is_log = self._runner.observer.relevance.bookkeeping.logs.issuperset(tables)
        return (is_log or bool(session.reads)) and not is_read

    async def _retried(self, run: Run) -> Run:
        """Send the write again, as its user would."""
        for _ in range(3):
            run = await self._runner.extended(run, self._write)
            if not is_broken(run.replies[-1]):
                break
        return run

    async def _judge_retry(self, alarm: Alarm) -> Alarm:
        retried = await self._retried(alarm.run)
        part, outcome, whole = map(self._runner.outcome, (alarm.run, retried, self._whole))
        if not differing(outcome.facts, whole.facts):
            return alarm
        is_destroyed = is_unbalanced(part, whole)
        if (
            lost := taken_amounts(part, whole)
            if is_destroyed
            else taken_again(part, outcome, whole)
        ):
            references = {**alarm.references, "retried": retried}
            return replace(
                alarm,
                kind=Harm.LOST_AMOUNT,
                places=lost,
                missing=alarm.places,
                references=references,
            )
        if outcome.acknowledged[-1] and whole.facts.keys() <= outcome.facts.keys():
            return alarm
        return replace(alarm, kind=Advisory.UNFINISHED_BY_RETRY, retry=retried.replies[-1])

"""The filling of a cache with the answers from before a write, which an incident may then keep."""

from collections.abc import Collection
from dataclasses import dataclass, field

from planc_runtime.races.judge.discrepancies import discrepancies
from planc_runtime.races.record.answers import FieldPath
from planc_runtime.races.record.attempts import FilledCache
from planc_runtime.races.record.calls import Start, StudiedCall, Write, distinct, views_among
from planc_runtime.races.record.runs import View
from planc_runtime.races.stack.stages import Stage
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.cache_entries import CacheEntries
from planc_runtime.races.study.serial_runs import Runner


@dataclass(slots=True)
class CacheFilling:
    """It serves one write. No restore reaches a cache, so all of its runs fill it alike."""

    runner: Runner
    entries: CacheEntries
    write: Write
    _usual: list[View] = field(default_factory=list)
    _changed: set[tuple[StudiedCall, FieldPath]] = field(default_factory=set)

    async def prepare(self, start: Start) -> tuple[Stage, FilledCache | None]:
        """Prepare a start, and fill the cache if a read shows the write."""
        await self._learn(start)
        if not self._changed:
            return await self.runner.session.stage(start), None
        stage, before = await self._filled(start, {read for read, _ in self._changed})
        return stage, FilledCache(before, self._usual, self._changed) if before else None

    async def _learn(self, start: Start) -> None:
        """Find the values that show the write, also if their read has been sent just before."""
        runner = self.runner
        reads = views_among(distinct(runner.session.reads))
        if self._usual or not reads:
            return
        changes, views = [], []
        for _ in range(2):
            stage, before = await self._filled(start, reads)
            reply = await runner.send(stage, self.write)
            await runner.conclude(stage, [self.write], [reply])
            await self.entries.learn(stage, reads)
            views.append(await runner.read(stage, reads))
            changes.append({(each.read, each.path) for each in discrepancies(before, views[-1:])})
        self._usual, self._changed = views, changes[0] & changes[1]

    async def _filled(self, start: Start, reads: Collection[StudiedCall]) -> tuple[Stage, View]:
        runner, session, observer = self.runner, self.runner.session, self.runner.observer
        if not start.is_fresh:
            # The write removes the entries of the last run, and no restore brings them back.
            await runner.alone(start, self.write)
        stage = await session.stage(start)
        state = session.state_with(stage.contents)
        view = await runner.read(stage, [each for each in session.reads if each in reads])
        # A read may count its views, or add a row that the write would have added.
        if session.may_restore:
            await session.return_to(state)
        elif observer.changed(change_between(stage.contents, await observer.read()), stage.sent):
            return await session.stage(start), {}
        observer.clear()
        return stage, view

"""Detection of a read that keeps its old answer, because an incident has hit its cache."""

import asyncio
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.engine.stopwatch import spends
from planc_runtime.races.broken_reads import distinct
from planc_runtime.races.cache_entries import CacheEntries
from planc_runtime.races.changes import change_between
from planc_runtime.races.incidents import LONGEST_REPAIR, Incidents, StaleRead
from planc_runtime.races.runs import Runner
from planc_runtime.races.stages import Stage, Start, StudiedCall, Write
from planc_runtime.races.views import Discrepancy, View, Views, discrepancies
from planc_runtime.results.progress_messages import Phase

_POLL, _BRIEF = 0.5, 5.0
"""Seconds between two reads, and those for which a read may lag without a word."""


class Lag(NamedTuple):
    discrepancy: Discrepancy
    has_ended: bool


@dataclass(slots=True)
class StaleReads:
    """The detector for one write. No restore reaches a cache, so all of its runs fill it alike."""

    runner: Runner
    incidents: Incidents
    write: Write
    _after: list[View] = field(default_factory=list)
    """The views after the write without a fault."""
    _changed: set[tuple[StudiedCall, tuple[str, ...]]] = field(default_factory=set)
    """The values that the write changes each time."""
    _entries: CacheEntries = field(init=False)

    def __post_init__(self) -> None:
        self._entries = CacheEntries(self.runner, self.incidents.services)

    async def run_references(self, start: Start) -> bool:
        """Return whether a read shows the write, also if it has been sent just before."""
        session = self.runner.session
        reads = [each for each in distinct(session.reads) if each.is_view]
        if self._after or not reads:
            return bool(self._changed)
        changes, views = [], []
        for _ in range(2):
            stage, before = await self._filled(start, reads)
            reply = await self.runner.send(stage, self.write)
            await self.runner.conclude(stage, [self.write], [reply])
            await self._entries.learn(stage, reads)
            views.append(await self._view(stage, reads))
            changes.append({(each.read, each.path) for each in discrepancies(before, views[-1:])})
        self._after, self._changed = views, changes[0] & changes[1]
        return bool(self._changed)

    async def fill(self, start: Start) -> tuple[Stage, View]:
        """Prepare a start at which the cache has the answers from before the write."""
        return await self._filled(start, [read for read, _ in self._changed])

    @spends(Phase.REPAIRS)
    async def lag(self, stage: Stage, before: View) -> Lag | None:
        """Wait until the reads show the write, unless Redis ends the old answer in time."""
        incidents, now = self.incidents, self.runner.observer.now
        began, last = now(), None
        old = {(each.read, each.path): each.now for each in discrepancies(before, self._after)}
        while True:
            view = await self._view(stage, list(before))
            stale = [
                each
                for each in discrepancies(view, self._after)
                if (value := (each.read, each.path)) in self._changed and old.get(value) == each.now
                if not each.read.expires
            ]
            if not stale:
                break
            last = stale[0]
            if (waited := now() - began) > _BRIEF:
                is_known = StaleRead(last.read) in incidents.precedents
                left = LONGEST_REPAIR - waited
                expires = await self._entries.expires_within(stage, last.read, left)
                if expires and all(each.read is last.read for each in stale):
                    break
                if is_known or left < 0:
                    incidents.precedents.add(StaleRead(last.read))
                    lifetime = await self._entries.seconds_left(stage, last.read)
                    return Lag(last._replace(seconds_left=lifetime), has_ended=False)
            await asyncio.sleep(_POLL)
        if last is None or now() < began + _BRIEF:
            return None
        last.read.expires = True
        return Lag(last, has_ended=True)

    async def _filled(self, start: Start, reads: list[StudiedCall]) -> tuple[Stage, View]:
        runner, observer = self.runner, self.runner.observer
        if not start.is_fresh:
            # The write removes the entries of the last run, and no restore brings them back.
            await runner.alone(start, self.write)
        stage = await runner.session.stage(start)
        state = runner.session.state_with(stage.contents)
        view = await self._view(stage, reads)
        # A read may count its views, or add a row that the write would have added.
        if runner.session.may_restore:
            await runner.session.return_to(state)
        elif observer.changed(change_between(stage.contents, await observer.read()), stage.sent):
            return await runner.session.stage(start), {}
        observer.clear()
        return stage, view

    async def _view(self, stage: Stage, reads: list[StudiedCall]) -> View:
        return await Views(self.runner).read(stage, among=reads)

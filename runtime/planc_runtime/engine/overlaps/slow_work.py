"""The search for work that a write leaves to a queue, and that its first run did not wait for.

Such work lands in whichever run comes next, so a trial seems to lose or repeat it.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from planc_runtime.engine.overlaps.observer import LateWork
from planc_runtime.engine.overlaps.points import tables_of
from planc_runtime.engine.overlaps.runs import Runner
from planc_runtime.engine.overlaps.session import NoFreshRecords
from planc_runtime.engine.overlaps.stages import Entry, Start, Write
from planc_runtime.engine.overlaps.trials import Alarm

_QUIET = 2.5
"""Seconds. The polls of an idle queue may back off to two seconds."""


@dataclass(slots=True)
class SlowWork:
    _watched: set[tuple[Entry, str]] = field(default_factory=set)

    async def behind(self, runner: Runner, alarms: Sequence[Alarm]) -> set[Entry]:
        """Return the writes that turn out to change a harmed table late, which runs now await."""
        run, found = alarms[0].run, set()
        unexplained = {table for alarm in alarms for table in alarm.tables}
        for entry, _ in run.writes:
            unexplained -= (entry.change.tables | tables_of(entry)) - entry.late.tables
        for entry, _ in run.writes:
            tables = unexplained - entry.late.tables
            if questions := {(entry, table) for table in tables} - self._watched:
                self._watched |= questions
                with suppress(NoFreshRecords):
                    if await _learns_late_tables(runner, run.stage.start, entry, tables):
                        found.add(entry)
        return found


async def _learns_late_tables(runner: Runner, start: Start, entry: Entry, tables: set[str]) -> bool:
    observer = runner.observer
    await observer.settle(await observer.read(), _QUIET)
    run = await runner.alone(start, Write(entry))
    _, late = await observer.settle(run.end.contents, _QUIET)
    if late.tables.isdisjoint(tables):
        return False
    facts = runner.outcome(await runner.reread(run)).facts
    late_places = (place for place in facts if place.table in late.tables)
    entry.places = list(dict.fromkeys([*entry.places, *late_places]))
    # One sample may be far below the longest delay, and a run waits for twice this time at most.
    seconds = max(entry.late.seconds, late.seconds, _QUIET / 2)
    entry.late = LateWork(entry.late.tables | (late.tables & tables), seconds)
    runner.forget_shared_runs()
    return True

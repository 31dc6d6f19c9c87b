"""The search for the calls that change what a read shows, but no record.

It tells a search that is sent as a POST from a write to a file, to memory or to a session.
"""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

from planc_runtime.races.judge.case import LONGEST_PERIOD
from planc_runtime.races.judge.discrepancies import discrepancies
from planc_runtime.races.judge.views import may_show_timer
from planc_runtime.races.record.answers import FieldPath
from planc_runtime.races.record.calls import StudiedCall, views_among
from planc_runtime.races.record.cells import without_ids
from planc_runtime.races.record.runs import View
from planc_runtime.races.stack.row_cells import without_now
from planc_runtime.races.stack.stages import Stage
from planc_runtime.races.study.serial_runs import Runner

_Value = tuple[StudiedCall, FieldPath]
_POLL = 0.5
_REPETITIONS = 3


async def writes_outside_tables(runner: Runner) -> list[StudiedCall]:
    session = runner.session
    reads = ReadsAtEnd(runner, session.last_stage())
    calls = (each for each in (*session.reads, *session.writes) if not each.changes_records)
    # Repeating a login or a logout would change the session of the other calls.
    in_doubt = [each for each in calls if each.change.only_updates and each.call.may_write]
    return [each for each in in_doubt if await reads.show_effect_of(each)]


@dataclass(frozen=True, slots=True)
class ReadsAtEnd:
    """The structured reads at the end of the run in order."""

    runner: Runner
    stage: Stage

    async def show_effect_of(self, entry: StudiedCall) -> bool:
        """Send a call again, and return whether a value changes that is steady without it."""
        now, relevance = self.runner.observer.now, self.runner.observer.relevance
        before = [await self._read() for _ in range(2)]
        await self.runner.session.repeat_write(self.stage, entry)
        view = await self._read()
        first = changed = _values_unlike(view, before)
        end = now() + LONGEST_PERIOD
        while (
            changed and all(may_show_timer(read, relevance) for read, _ in changed) and now() < end
        ):
            await asyncio.sleep(_POLL)
            later = await self._read()
            changed = changed - _values_unlike(later, [view])
        return bool(changed or (first and await self._following_calls(first, entry)))

    async def _following_calls(self, values: set[_Value], entry: StudiedCall) -> set[_Value]:
        """Return those of a timer's values that a call changes too.

        A timer that fires during each of some calls also fires in any pause as long as them all.
        """
        now = self.runner.observer.now
        began, view = now(), await self._read()
        for _ in range(_REPETITIONS):
            await self.runner.session.repeat_write(self.stage, entry)
            earlier, view = view, await self._read()
            values = values & _values_unlike(view, [earlier])
        duration, restless = now() - began, set(values)
        for _ in range(_REPETITIONS if values else 0):
            await asyncio.sleep(duration)
            earlier, view = view, await self._read()
            restless &= _values_unlike(view, [earlier])
        return values - restless

    async def _read(self) -> View:
        declared = (each for each in self.runner.session.reads if not each.call.may_write)
        return await self.runner.read(self.stage, views_among(declared))


def _values_unlike(view: View, equal_runs: Sequence[View]) -> set[_Value]:
    """These runs are too close together to show which values follow the clock."""
    return {
        (each.read, each.path)
        for each in discrepancies(view, equal_runs)
        if sorted(map(_steady_text, each.now)) != sorted(map(_steady_text, each.in_series))
    }


def _steady_text(value: str) -> str:
    return without_ids(without_now(value))

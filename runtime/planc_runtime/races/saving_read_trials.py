"""The trials of a read that updates a record, as to count its views: a write overtakes it.

A read that saves the whole row undoes that write. What it counts itself is not judged.
"""

from collections.abc import Sequence
from dataclasses import replace

from planc_runtime.races.held_calls import HeldCalls
from planc_runtime.races.overtaking import await_end_or_lock, undone
from planc_runtime.races.points import Tier, holds
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.server_errors import server_errors
from planc_runtime.races.stages import Start, StudiedCall, Write
from planc_runtime.races.trials import (
    Alarm,
    Method,
    Needless,
    Rank,
    Round,
    Trial,
    Void,
    unless_missed,
)
from planc_vocabulary.overlaps import Harm


class SavingRead:
    """A `Subject`."""

    def __init__(self, runner: Runner, read: StudiedCall, write: StudiedCall) -> None:
        self._runner = runner
        self._writes = (Write(read), Write(write))
        self._runs: Sequence[Run] = ()
        self.entries = (read, write)
        points = [at for tier, at in holds(read.trace, write, write) if tier is Tier.AFTER_READ]
        self.pending = [Trial(Method.HOLD, Rank(Round.SECOND), each) for each in points[:1]]

    @property
    def _start(self) -> Start:
        _, write = self.entries
        return Start(write.works_at, write.needs_fresh_records)

    async def run_references(self) -> bool:
        runner, (read, write) = self._runner, self._writes
        alone = await runner.extended(await runner.begin(self._start), read)
        read_first = await runner.extended(alone, write)
        write_first = await runner.extended(await runner.alone(self._start, write), read)
        self._runs = alone, read_first, write_first
        return runner.has_worked(read_first) and runner.has_worked(write_first)

    async def attempt(self, trial: Trial) -> list[Alarm]:
        runner, observer, (read, write) = self._runner, self._runner.observer, self._writes
        alone, read_first, write_first = self._runs
        assert trial.point is not None
        calls = HeldCalls(runner, await runner.session.stage(self._start))
        held, order, miss = None, [], None
        async with calls.holding(trial.point.matcher()) as hold:
            try:
                held = await calls.send_until(hold, read, 0.0)
            except Void as void:
                miss = void
                await hold.release()
            order += [(0, each) for each in observer.statements]
            await await_end_or_lock(observer, calls.send(write), read_first)
            order += [(1, each) for each in observer.statements[len(order) :]]
        run = await runner.conclude(calls.stage, self._writes, calls.replies)
        for each in run.statements[len(order) :]:
            order.append((int(held is None or each.connection != held.connection), each))
        references = {"A, then B": read_first, "B, then A": write_first}
        alarm = Alarm(Harm.LOST_UPDATE, read.entry, trial, run, (), references, order, held)
        # A counter that both change may lose either step, which is no undone write.
        own = runner.outcome(alone).all_facts
        lost = [e for e in undone(runner, run, alone, [read_first, write_first]) if e not in own]
        alarms = [replace(alarm, places=lost)] if lost else []
        alarms += await server_errors(runner, alarm, references.values(), calls.held_for)
        if not (alarms or all(runner.outcome(run).acknowledged)):
            miss = miss or Needless()
        return unless_missed(alarms, miss)

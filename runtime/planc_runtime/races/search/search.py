"""The loop that runs the trials of a block, the most promising first."""

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from math import inf, isfinite

from planc_runtime.races.evidence.gatherer import Gatherer
from planc_runtime.races.judge.alarms import Alarm, has_new_finding, loses_own_updates
from planc_runtime.races.judge.rulings import REPETITIONS_WITHOUT_HOLD
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.entries import BlockFacts, Skipped
from planc_runtime.races.record.runs import Violation
from planc_runtime.races.record.trials import (
    Ending,
    Method,
    NoFreshRecords,
    Rank,
    Round,
    Subject,
    Trial,
)
from planc_runtime.races.search.reached_services import needless_incidents
from planc_runtime.races.search.series import SearchContext, Series
from planc_runtime.races.search.subjects import Subjects
from planc_runtime.races.stack.journal import Journal
from planc_runtime.races.study.outside_tables import writes_outside_tables
from planc_runtime.races.study.serial_runs import Runner
from planc_runtime.races.study.session import RestoreFailed

_SHARES = {Round.SECOND: 0.7, Round.FURTHER: 0.7, Round.LIMITS: 0.85}
"""The share of the time after which each round leaves the rest to the later ones."""
_INCIDENT_SHARE = 0.3


@dataclass(slots=True)
class Search:
    context: SearchContext
    gatherer: Gatherer
    block: BlockFacts
    on_trial: Callable[[Subject, Trial], None] = lambda _subject, _trial: None
    writes: list[StudiedCall] = field(default_factory=list)
    """Those that can be repeated."""
    subjects: list[Series] = field(default_factory=list)
    stops_at_failure: bool = False
    is_stopped: bool = False
    """Whether a failure has left the remaining trials out."""
    _harmed: set[Series] = field(default_factory=set)

    @property
    def runner(self) -> Runner:
        return self.context.runner

    @property
    def journal(self) -> Journal:
        return self.runner.observer.journal

    @property
    def alarms(self) -> list[Alarm]:
        return self.journal.judge.results.alarms

    async def prepare(self) -> None:
        """Choose the subjects. Raises RestoreFailed."""
        outside = await writes_outside_tables(self.runner)
        self.context.omissions.outside_tables.update(each.position for each in outside)
        subjects = Subjects(self.context, self.block.selection)
        runs = await subjects.repeatable_writes()
        self.writes = list(runs)
        self.subjects = await subjects.without_incidents(runs)
        self.subjects += subjects.with_incidents(runs)

    async def skip_needless_trials(self) -> None:
        needless = await needless_incidents(self.runner, self.context.incidents, self.subjects)
        for subject, trials in needless.items():
            self.skip(subject, trials, Ending.NOT_NEEDED)
            subject.pending = [each for each in subject.pending if each not in trials]

    async def at_limit(self, entry: StudiedCall, *, is_thorough: bool) -> list[Series]:
        subjects = Subjects(self.context, self.block.selection)
        return await subjects.at_limit(entry, self.writes, is_thorough=is_thorough)

    async def run_for(self, began: float, seconds: float) -> None:
        """Run the trials that fit into a time. A block without `for` uses `FixedSet`."""
        try:
            await self._run_rounds(began, seconds)
        except RestoreFailed:
            await self._run_rounds(began, seconds)

    async def _run_rounds(self, began: float, time: float) -> None:
        await self.prepare()
        await self.skip_needless_trials()
        now, subjects = self.runner.observer.now, self.subjects
        # The first runs of a slow service must not leave the trials without any time.
        end = max(began + time, now() + time / 2)
        usable = 1 - _INCIDENT_SHARE if self.block.incidents else 1.0
        ends = dict.fromkeys(Round, end)
        # A replay has no end from which a share could be taken.
        if isfinite(time):
            ends |= {each: end - time * (1 - usable * share) for each, share in _SHARES.items()}
        for each in (Round.FIRST, Round.SECOND):
            await self.try_rounds(subjects, [each], ends[each])
        await self.try_rounds(subjects, [Round.SECOND, Round.FURTHER], ends[Round.FURTHER])
        alarms, known = self.alarms, self.block.known
        untried = [e for e in self.writes if not loses_own_updates(e.position, alarms, known)]
        while untried and now() < ends[Round.LIMITS] and not self._has_ended():
            subjects += await self.at_limit(untried.pop(0), is_thorough=True)
            await self.try_rounds(subjects, [Round.FIRST], end)
            await self.try_rounds(subjects, [Round.SECOND], ends[Round.LIMITS])
        await self.try_rounds(subjects, [Round.SECOND, Round.FURTHER], ends[Round.LIMITS])
        await self.try_rounds(subjects, [Round.INCIDENTS, Round.CRASHES, Round.RESTARTS], end)
        await self.try_rounds(subjects, list(Round), end)
        if self._has_ended():
            return
        self.context.omissions.untried_limits += len(untried)
        self.count_left_out(subjects, list(Round))
        # A block with `for` may pass although trials are left out, except those of the first round.
        for subject in subjects:
            if any(trial.rank.round is Round.FIRST for trial in subject.pending):
                self.context.omissions.out_of_time.update(e.position for e in subject.entries)

    def count_left_out(self, subjects: Sequence[Series], rounds: Collection[Round]) -> None:
        for subject in subjects:
            trials = [each for each in subject.pending if each.rank.round in rounds]
            self.skip(subject, trials, Ending.LEFT_OUT)

    def skip(self, series: Series, trials: Sequence[Trial], ending: Ending) -> None:
        if trials:
            self.journal.add(Skipped(series.subject, trials, ending))

    async def try_rounds(
        self,
        subjects: Sequence[Series],
        rounds: Sequence[Round],
        end: float = inf,
        *,
        turn: int | None = None,
    ) -> None:
        """Run the trials of some rounds, the best first."""
        while self.runner.observer.now() < end and not self._has_ended():
            trials = [
                (subject, trial)
                for subject in subjects
                for trial in subject.pending
                if trial.rank.round in rounds and turn in (None, trial.rank.turn)
            ]
            if not trials:
                return
            subject, trial = min(trials, key=lambda each: self.priority(*each))
            self.on_trial(subject.subject, trial)
            if subject in self.context.with_references:
                await self._try(subject, trial)
            else:
                await self._make_references(subject)

    async def _make_references(self, series: Series) -> None:
        try:
            if await series.run_references():
                self.context.with_references.add(series)
            elif len(set(series.entries)) > 1 or not await series.switch_to_fresh_records():
                series.pending.clear()
        except NoFreshRecords:
            self._give_up(series)

    async def _try(self, series: Series, trial: Trial) -> None:
        series.pending.remove(trial)
        ending, alarms = await self.gatherer.ruling_on(series, trial)
        series.note_ending(ending)
        if ending is Ending.NEEDS_FRESH_RECORDS:
            series.pending.append(trial)
        elif ending is Ending.NO_FRESH_RECORDS:
            self._give_up(series)
        elif ending is Ending.REPEATED:
            series.pending += _repetitions_after_timer(alarms)
        elif any(each.fails and not isinstance(each.kind, Violation) for each in alarms):
            # Whether another subject has shown the same cause before depends on the stack.
            self._harmed.add(series)

    def _give_up(self, series: Series) -> None:
        self.skip(series, series.pending, Ending.VOID)
        series.pending = []

    def priority(self, subject: Series, trial: Trial) -> tuple[Round, bool, Rank]:
        """The further trials of a pair that has failed mostly show the same harm again.

        A page that records each visit pairs with most writes, and would crowd out their trials.
        """
        is_minor = subject in self._harmed or any(e.is_writing_get for e in subject.entries)
        is_postponed = trial.rank.round is Round.FURTHER and is_minor
        return trial.rank.round, is_postponed, trial.rank

    def stops_after(self, alarms: Sequence[Alarm]) -> bool:
        """Stop the search if one failure is enough, and no further trial could excuse it."""
        if self.stops_at_failure:
            in_series, known = self.runner.invariants.tally.in_series, self.block.known
            self.is_stopped |= bool(in_series) or any(e.must_fail(known) for e in alarms)
        return self.is_stopped

    def _has_ended(self) -> bool:
        alarms, block = self.alarms, self.block
        is_replayed = bool(block.selection) and has_new_finding(alarms, block.known)
        return self.stops_after(alarms) or is_replayed


def _repetitions_after_timer(alarms: Sequence[Alarm]) -> list[Trial]:
    """The periodic writes may have hidden another harm, so the repetition must not be left out."""
    trial = alarms[0].trial
    if trial.rank.round is Round.FURTHER:
        trial = trial._replace(rank=Rank(Round.SECOND))
    needs_luck = trial.method is Method.NO_HOLD and any(each.fails for each in alarms)
    return [trial] * (REPETITIONS_WITHOUT_HOLD if needs_luck else 1)

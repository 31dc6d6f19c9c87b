"""The fixed set of trials that a block without `for` gets, in batches that stacks can share.

Which trials run depends only on the results of certain earlier batches, and never on time or on the
stack that has run them. A batch is given out as soon as those results are there.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.plan.statements.overlaps import KnownHarm
from planc_runtime.races.judge.alarms import Alarm, distinct_alarms, loses_own_updates
from planc_runtime.races.record.changes import parts_of
from planc_runtime.races.record.entries import BatchBegun, Precedent
from planc_runtime.races.record.trials import Rank, Round, Trial
from planc_runtime.races.search.division import Batch, BatchResult, Results
from planc_runtime.races.search.search import Search
from planc_runtime.races.search.series import Series

_FURTHER_TRIALS = 24
"""The size of the round `FURTHER`. Unlike a time, it is the same on every host."""
_SURE = (Round.FIRST, Round.SECOND)
_OPTIONAL = (Round.FURTHER, Round.MORE_RESTARTS)


class PlannedTrials(NamedTuple):
    """The trials before any of them has run. One stack works this out for all."""

    ranks: Sequence[Sequence[Rank]]
    """Those of each subject."""
    own_pairs: Mapping[int, Sequence[int]]
    """For the position of each write, the subjects in which it overlaps itself."""
    needless: Mapping[int, Sequence[Trial]]
    """The trials of each subject that cannot show a bug."""


@dataclass(eq=False, slots=True)
class OwnStack:
    """The `Stack` of this process. Its groups are the subjects, and then the writes' limits."""

    search: Search
    _at_limit: dict[int, list[Series]] = field(default_factory=dict)

    @property
    def outline(self) -> object:
        """What two stacks must have learned alike, so that a batch means the same to both."""
        writes = [
            (each.position, each.works_at, each.needs_fresh_records, parts_of(each.places))
            for each in self.search.writes
        ]
        subjects = [
            (type(each).__name__, [entry.position for entry in each.entries])
            for each in self.search.subjects
        ]
        return sorted(self.search.runner.session.entries), writes, subjects

    async def plan(self) -> PlannedTrials:
        subjects, needless = self.search.subjects, await self.search.needless_trials()
        return PlannedTrials(
            [
                [e.rank for e in each.pending if e not in needless.get(each, ())]
                for each in subjects
            ],
            {
                write.position: [at for at, e in enumerate(subjects) if e.entries == (write, write)]
                for write in self.search.writes
            },
            {subjects.index(each): trials for each, trials in needless.items()},
        )

    async def run(self, batch: Batch, precedents: frozenset[Precedent]) -> BatchResult:
        search, results = self.search, self.search.journal.judge.results
        search.journal.add(BatchBegun(batch.place, precedents))
        known, write = len(results.reported), batch.group - len(search.subjects)
        if write >= 0 and batch.group not in self._at_limit:
            self._at_limit[batch.group] = await search.at_limit(search.writes[write])
        group = self._group(batch.group)
        await search.try_rounds(group, batch.rounds, most=batch.most, turn=batch.turn)
        further = [
            search.priority(subject, trial)
            for subject in group
            for trial in subject.pending
            if trial.rank.round is Round.FURTHER
        ]
        alarms = [alarm for _, alarm in results.reported[known:]]
        return BatchResult(alarms, further, frozenset(results.waits.precedents - precedents))

    async def finish(self, groups: Sequence[int]) -> None:
        subjects = [*self._group(group) for group in groups]
        self.search.count_left_out(subjects, _OPTIONAL)

    def _group(self, number: int) -> Sequence[Series]:
        return self._at_limit.get(number, self.search.subjects[number : number + 1])


class FixedSet:
    """A `Schedule`. The further trials are chosen after the sure ones, and again after the limits.

    The limit of a write is decided as soon as it has had its sure overlaps with itself.
    """

    def __init__(
        self,
        known: Sequence[KnownHarm],
        planned: PlannedTrials,
        earlier_alarms: Sequence[Alarm] = (),
    ) -> None:
        self._known, self._planned, self._earlier_alarms = known, planned, earlier_alarms
        self._further_trials = _FURTHER_TRIALS
        self._choices = [Round.FURTHER, Round.LIMITS]
        """The rounds in which further trials have yet to be chosen."""
        self._batches: list[Batch] = []
        self._given_out = 0
        self._writes_with_limit: set[int] = set()
        # A subject with only further trials gets an empty batch, whose result offers them.
        for number, group in enumerate(self._groups_with([*_SURE, Round.FURTHER])):
            self._batches.append(Batch(Round.FIRST, number, group, _SURE))
        self._batches += self._single_trials(Round.INCIDENTS)
        for number, group in enumerate(self._groups_with([Round.CRASHES])):
            self._batches.append(Batch(Round.CRASHES, number, group, (Round.CRASHES,)))
        self._batches += self._single_trials(Round.RESTARTS)

    @property
    def is_complete(self) -> bool:
        return not self._choices

    @property
    def has_sure_trials(self) -> bool:
        return Round.FURTHER in self._choices

    def new_batches(self, results: Results) -> Sequence[Batch]:
        if self.has_sure_trials:
            for write, groups in enumerate(self._planned.own_pairs.values()):
                self._add_limit(write, self._sure_batches_up_to(groups), results)
            self._add_further_trials(self._batches_before(Round.FURTHER), results)
        if self._choices == [Round.LIMITS]:
            # A later alarm may show that an `xfail` line covers the lost update of a write.
            for write in range(len(self._planned.own_pairs)):
                self._add_limit(write, self._batches_before(Round.LIMITS), results)
            self._add_further_trials(self._batches_before(Round.INCIDENTS), results)
        new, self._given_out = self._batches[self._given_out :], len(self._batches)
        return new

    def open_rounds(self, results: Results) -> dict[int, Round]:
        if self.is_complete or not self._further_trials:
            return {}
        latest = {batch.group: batch for batch in results if not batch.is_disruptive}
        return {
            group: max(self._choices[0], batch.round)
            for group, batch in latest.items()
            if results[batch].further
        }

    def _batches_before(self, later: Round) -> list[Batch]:
        return sorted(each for each in self._batches if each.round < later)

    def _sure_batches_up_to(self, groups: Sequence[int]) -> list[Batch]:
        """Those of other groups count too, because an alarm is only reported where it is new."""
        batches = self._batches_before(Round.FURTHER)
        last = max((each.number for each in batches if each.group in groups), default=-1)
        return batches[: last + 1]

    def _add_limit(self, write: int, deciding: Sequence[Batch], results: Results) -> None:
        if write in self._writes_with_limit or not results.keys() >= set(deciding):
            return
        alarms = merged_alarms(self._earlier_alarms, (results[each] for each in deciding))
        if not loses_own_updates(list(self._planned.own_pairs)[write], alarms, self._known):
            self._writes_with_limit.add(write)
            group = len(self._planned.ranks) + write
            self._batches.append(Batch(Round.LIMITS, write, group, _SURE))

    def _add_further_trials(self, deciding: Sequence[Batch], results: Results) -> None:
        if not results.keys() >= set(deciding):
            return
        latest = {batch.group: results[batch].further for batch in deciding}
        offers = sorted((each, group) for group, further in latest.items() for each in further)
        chosen = Counter(group for _, group in offers[: self._further_trials])
        self._further_trials -= chosen.total()
        now, rounds = self._choices.pop(0), (Round.SECOND, Round.FURTHER)
        after_limits = len(self._planned.own_pairs)
        for number, (group, most) in enumerate(chosen.items(), start=after_limits):
            self._batches.append(Batch(now, number, group, rounds, most))

    def _single_trials(self, wanted: Round) -> Iterator[Batch]:
        """An incident mostly waits, so each goes to whichever stack is free."""
        for number, group in enumerate(self._groups_with([wanted])):
            ranks = self._planned.ranks[group]
            for turn in sorted({each.turn for each in ranks if each.round is wanted}):
                yield Batch(wanted, number, group, (wanted,), turn=turn)

    def _groups_with(self, rounds: Sequence[Round]) -> list[int]:
        """The most promising group comes first."""
        best = {
            group: min(wanted)
            for group, ranks in enumerate(self._planned.ranks)
            if (wanted := [each for each in ranks if each.round in rounds])
        }
        return sorted(best, key=best.__getitem__)


def merged_alarms(earlier: Sequence[Alarm], results: Iterable[BatchResult]) -> list[Alarm]:
    """Return the alarms of several stacks, as a single stack would have reported them."""
    return distinct_alarms([*earlier, *(alarm for each in results for alarm in each.alarms)])

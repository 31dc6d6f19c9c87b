"""The fixed set of trials that a block without `for` gets, in batches that stacks can share.

It tries each mechanism once, and leaves the variations to a hunt. Which trials run depends only on
the results of certain earlier batches, and never on time or on the stack that has run them. A batch
is given out as soon as those results are there.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.plan.statements.overlaps import KnownHarm
from planc_runtime.races.judge.alarms import (
    Alarm,
    distinct_alarms,
    findings_among,
    loses_own_updates,
)
from planc_runtime.races.record.changes import parts_of
from planc_runtime.races.record.entries import BatchBegun, Precedent
from planc_runtime.races.record.trials import Rank, Round
from planc_runtime.races.search.division import Batch, BatchResult, Results
from planc_runtime.races.search.search import Search
from planc_runtime.races.search.series import Series

_SURE = (Round.FIRST, Round.SECOND)
_VARIATIONS = tuple(each for each in Round if each.is_variation)


class PlannedTrials(NamedTuple):
    """The trials before any of them has run. One stack works this out for all."""

    ranks: Sequence[Sequence[Rank]]
    """Those of each subject."""
    own_pairs: Mapping[int, Sequence[int]]
    """For the position of each write, the subjects in which it overlaps itself."""
    groups_of_calls: Mapping[str, Collection[int]]
    """For the name of each call, the groups in which it takes part."""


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
        search, groups = self.search, defaultdict[str, set[int]](set)
        await search.skip_needless_trials()
        at_limits = ((each,) for each in search.writes)
        for group, entries in enumerate([*(each.entries for each in search.subjects), *at_limits]):
            for entry in entries:
                groups[entry.call.name].add(group)
        subjects = search.subjects
        return PlannedTrials(
            [[trial.rank for trial in each.pending] for each in subjects],
            {
                write.position: [at for at, e in enumerate(subjects) if e.entries == (write, write)]
                for write in search.writes
            },
            groups,
        )

    async def run(self, batch: Batch, precedents: frozenset[Precedent]) -> BatchResult:
        search, results = self.search, self.search.journal.judge.results
        search.journal.add(BatchBegun(batch.place, precedents))
        known, write = len(results.reported), batch.group - len(search.subjects)
        if write >= 0 and batch.group not in self._at_limit:
            entry = search.writes[write]
            # The limit at which a hunt has found a known harm must be reached again.
            is_known = any(each.call == entry.call.name for each in search.block.known)
            self._at_limit[batch.group] = await search.at_limit(entry, is_thorough=is_known)
        await search.try_rounds(self._group(batch.group), batch.rounds, turn=batch.turn)
        alarms = [alarm for _, alarm in results.reported[known:]]
        return BatchResult(alarms, frozenset(results.waits.precedents - precedents))

    async def finish(self, groups: Sequence[int]) -> None:
        self.search.count_left_out([*self._group(group) for group in groups], _VARIATIONS)

    def _group(self, number: int) -> Sequence[Series]:
        return self._at_limit.get(number, self.search.subjects[number : number + 1])


class FixedSet:
    """A `Schedule`. The limit of a write is decided as soon as it has overlapped itself.

    A known harm counts as fixed only if no variation shows it either, so those come last if needed.
    """

    def __init__(
        self,
        known: Sequence[KnownHarm],
        planned: PlannedTrials,
        earlier_alarms: Sequence[Alarm] = (),
    ) -> None:
        self._known, self._planned, self._earlier_alarms = known, planned, earlier_alarms
        self._overlaps = [
            Batch(Round.FIRST, number, group, _SURE)
            for number, group in enumerate(self._groups_with(_SURE))
        ]
        self._batches = [*self._overlaps, *self._single_trials(Round.INCIDENTS)]
        for number, group in enumerate(self._groups_with([Round.CRASHES])):
            self._batches.append(Batch(Round.CRASHES, number, group, (Round.CRASHES,)))
        self._batches += self._single_trials(Round.RESTARTS)
        self._given_out = 0
        self._writes_with_limit: set[int] = set()
        self.has_overlaps = True
        """Whether some of those before the limits have no result yet."""
        self.is_complete = False

    def new_batches(self, results: Results) -> Sequence[Batch]:
        if self.has_overlaps:
            for write, groups in enumerate(self._planned.own_pairs.values()):
                self._add_limit(write, self._overlaps_up_to(groups), results)
                # A later alarm may show that an `xfail` line covers the lost update of a write.
                self._add_limit(write, self._overlaps, results)
            self.has_overlaps = not results.keys() >= set(self._overlaps)
        is_decided = not self._known or results.keys() >= set(self._batches)
        if is_decided and not (self.has_overlaps or self.is_complete):
            self._batches += self._variations_for_known_harms(results)
            self.is_complete = True
        new, self._given_out = self._batches[self._given_out :], len(self._batches)
        return new

    def _overlaps_up_to(self, groups: Sequence[int]) -> list[Batch]:
        """Those of other groups count too, because an alarm is only reported where it is new."""
        last = max((each.number for each in self._overlaps if each.group in groups), default=-1)
        return self._overlaps[: last + 1]

    def _add_limit(self, write: int, deciding: Sequence[Batch], results: Results) -> None:
        if write in self._writes_with_limit or not results.keys() >= set(deciding):
            return
        alarms = merged_alarms(self._earlier_alarms, (results[each] for each in deciding))
        if not loses_own_updates(list(self._planned.own_pairs)[write], alarms, self._known):
            self._writes_with_limit.add(write)
            group = len(self._planned.ranks) + write
            self._batches.append(Batch(Round.LIMITS, write, group, _SURE))

    def _variations_for_known_harms(self, results: Results) -> Iterator[Batch]:
        alarms = merged_alarms(self._earlier_alarms, results.values())
        shown = [line for _, line in findings_among(alarms, self._known)]
        absent = {each.call for each in self._known if each not in shown}
        of_calls, subjects = self._planned.groups_of_calls, range(len(self._planned.ranks))
        # A read takes part in no group, but may be stale or broken after any trial.
        wanted = {group for call in absent for group in of_calls.get(call, subjects)}
        limits = {each.group for each in self._batches if each.round is Round.LIMITS}
        for group in sorted(wanted.intersection([*subjects, *limits])):
            yield Batch(Round.MORE_RESTARTS, group, group, (Round.SECOND, *_VARIATIONS))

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

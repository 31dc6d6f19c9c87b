"""The fixed set of trials that a block without `for` gets, in batches that stacks can share.

Which trials run depends only on the results of earlier stages, and never on time or on the stack
that has run them. Each stage therefore waits for the one before.
"""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from itertools import count

from planc_runtime.optional.overlaps.changes import parts_of
from planc_runtime.optional.overlaps.division import Batch, BatchResult, Division
from planc_runtime.optional.overlaps.search import Search
from planc_runtime.optional.overlaps.trials import Alarm, Round, Subject

_FURTHER_TRIALS = 24
"""The size of the round `FURTHER`. Unlike a time, it is the same on every host."""
_SURE = (Round.FIRST, Round.SECOND)
_OPTIONAL = (Round.FURTHER, Round.MORE_RESTARTS)


@dataclass(eq=False, slots=True)
class OwnStack:
    """The `Stack` of this process. Its groups are the subjects, and then the writes' limits."""

    search: Search
    _at_limit: dict[int, list[Subject]] = field(default_factory=dict)
    _alarms: dict[int, Sequence[Alarm]] = field(default_factory=dict)
    """Those of each batch, by its number."""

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

    async def run(self, batch: Batch) -> BatchResult:
        search = self.search
        # A lost stack's batch comes late, and the alarms of later ones must not displace its own.
        earlier = (alarms for number, alarms in self._alarms.items() if number < batch.number)
        search.alarms = [alarm for alarms in earlier for alarm in alarms]
        known, write = len(search.alarms), batch.group - len(search.subjects)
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
        self._alarms[batch.number] = search.alarms[known:]
        return BatchResult(self._alarms[batch.number], further)

    def count_left_out(self, groups: Iterable[int]) -> None:
        subjects = [subject for group in groups for subject in self._group(group)]
        self.search.count_left_out(subjects, _OPTIONAL)

    def _group(self, number: int) -> Sequence[Subject]:
        return self._at_limit.get(number, self.search.subjects[number : number + 1])


class FixedSet:
    def __init__(self, search: Search, division: Division) -> None:
        self._search, self._division = search, division
        self._earlier_alarms = list(search.alarms)
        self._numbers = count()
        self._last_numbers = count(sys.maxsize)
        """The last batches are known before those that precede them."""
        self._further_trials = _FURTHER_TRIALS

    @property
    def alarms(self) -> list[Alarm]:
        """Those of all stacks, as a single stack would have reported them."""
        found = (alarm for each in self._division.results.values() for alarm in each.alarms)
        return self._search.distinct([*self._earlier_alarms, *found])

    async def run_sure_trials(self) -> None:
        """A subject with only further trials gets an empty batch, whose result offers them."""
        self._division.announce_last(self._last)
        await self._run(self._groups_with([*_SURE, Round.FURTHER]), _SURE)

    async def run_the_rest(self) -> None:
        search = self._search
        await self._run_further_trials()
        limits = enumerate(search.writes, start=len(search.subjects))
        unlost = [at for at, each in limits if not search.loses_own_updates(each, self.alarms)]
        await self._run(unlost, _SURE)
        await self._run_further_trials()
        await self._division.run(self._last)

    async def _run(self, groups: Iterable[int], rounds: tuple[Round, ...]) -> None:
        await self._division.run([Batch(next(self._numbers), each, rounds) for each in groups])

    async def _run_further_trials(self) -> None:
        latest = {batch.group: each.further for batch, each in self._division.results.items()}
        offers = sorted((each, group) for group, further in latest.items() for each in further)
        chosen = Counter(group for _, group in offers[: self._further_trials])
        self._further_trials -= chosen.total()
        rounds = (Round.SECOND, Round.FURTHER)
        await self._division.run(
            [Batch(next(self._numbers), group, rounds, most) for group, most in chosen.items()]
        )

    @cached_property
    def _last(self) -> list[Batch]:
        batches = self._single_trials(Round.INCIDENTS)
        for group in self._groups_with([Round.CRASHES]):
            batches.append(Batch(next(self._last_numbers), group, (Round.CRASHES,)))
        return batches + self._single_trials(Round.RESTARTS)

    def _single_trials(self, wanted: Round) -> list[Batch]:
        """An incident mostly waits, so each goes to whichever stack is free."""
        planned = self._search.planned
        return [
            Batch(next(self._last_numbers), group, (wanted,), turn=turn)
            for group in self._groups_with([wanted])
            for turn in sorted({each.turn for each in planned[group] if each.round is wanted})
        ]

    def _groups_with(self, rounds: Sequence[Round]) -> list[int]:
        """The most promising group comes first."""
        best = {
            group: min(wanted)
            for group, ranks in enumerate(self._search.planned)
            if (wanted := [each for each in ranks if each.round in rounds])
        }
        return sorted(best, key=best.__getitem__)

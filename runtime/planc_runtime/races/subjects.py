"""The choice of what a block's trials are about: pairs, single writes, caches and limits."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import combinations_with_replacement

from planc_runtime.races.broken_reads import distinct
from planc_runtime.races.cache_trials import CacheFill
from planc_runtime.races.changes import Aspect
from planc_runtime.races.incident_trials import IncidentTrials
from planc_runtime.races.incidents import Incidents
from planc_runtime.races.interruption_trials import Interruptions
from planc_runtime.races.job_trials import JobAndCall
from planc_runtime.races.limits import last_accepting_start
from planc_runtime.races.pair_trials import Choice, Pair
from planc_runtime.races.points import Distance, cached_reads, distance
from planc_runtime.races.repeatability import repeatable_run
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.saving_read_trials import SavingRead
from planc_runtime.races.services import Services
from planc_runtime.races.session import NoFreshRecords
from planc_runtime.races.slow_commit_trials import SlowCommits
from planc_runtime.races.stages import Start, StudiedCall, Write
from planc_runtime.races.trials import Subject, Tally
from planc_runtime.races.views import Views

_ROUNDS, _REPLAY_ROUNDS = 12, 120
"""The trials of a pair in which no call can be held, so that only chance makes them overlap."""


@dataclass(frozen=True, slots=True)
class Subjects:
    runner: Runner
    services: Services
    tally: Tally
    selection: Sequence[str]

    async def repeatable_writes(self) -> dict[StudiedCall, Run]:
        runs = {}
        for entry in self.runner.session.writes:
            if entry.call.name in (self.selection or [entry.call.name]):
                if (run := await repeatable_run(self.runner, entry)) is None:
                    self.tally.unrepeatable.append(entry)
                else:
                    runs[entry] = run
        return runs

    async def find_writes_outside_tables(self) -> None:
        """Tell a search that is sent as a POST from a write to a file, memory or a session."""
        runner, views = self.runner, Views(self.runner)
        stage = runner.session.last_stage()
        calls = (*runner.session.reads, *runner.session.writes)
        for entry in (each for each in calls if not each.changes_records):
            # Repeating a login or a logout would change the session of the other calls.
            is_in_doubt = entry.change.only_updates and entry.call.may_write
            if is_in_doubt and await views.show_effect_of(entry, stage):
                self.tally.outside_tables.add(entry)

    async def without_incidents(self, runs: dict[StudiedCall, Run]) -> list[Subject]:
        session = self.runner.session
        subjects: list[Subject] = []
        for one, other in combinations_with_replacement(runs, 2):
            if self._is_selected(one, other) and (gap := distance(one, other)) is not None:
                subjects += self._pairs(one, other, gap)
        for entry, run in runs.items():
            after = Start(session.after(entry), entry.needs_fresh_records)
            if self._is_selected(entry, entry) and await self._updates_when_repeated(entry, after):
                choice = Write(entry), Write(entry), after
                subjects.append(self._pair([choice], Distance.SAME_TABLE))
            if self._is_selected(entry):
                subjects.append(Interruptions(self.runner, self.services, self.tally, run))
                subjects.append(SlowCommits(self.runner, self.services, self.tally, run))
            if entry.late.places:
                for later in runs:
                    if entry.position < later.earliest and self._is_selected(entry, later):
                        subjects.append(JobAndCall(self.runner, run, later))
            reads = (
                each for each in session.reads if each.is_read and each.earliest <= entry.works_at
            )
            for read in {each.call.name: each for each in reads}.values():
                may_undo = not set(session.places_saved_by(read)).isdisjoint(entry.places)
                if may_undo and self._is_selected(read, entry):
                    subjects.append(SavingRead(self.runner, read, entry))
            cached = [e for e in cached_reads(session.reads, entry) if e.earliest <= entry.works_at]
            for read in distinct(cached):
                if self._is_selected(read, entry):
                    subjects.append(CacheFill(self.runner, read, entry, self.services))
        return subjects

    def with_incidents(self, incidents: Incidents, runs: dict[StudiedCall, Run]) -> list[Subject]:
        """Return the trials of each write under the incidents of the block.

        One write, the witness, also gets the slow incidents. It is the last one that adds a row,
        because the tables then have the most to lose.
        """
        writes = [entry for entry in runs if incidents.faults and self._is_selected(entry)]
        witness = max(
            writes, key=lambda entry: (bool(entry.change.added), entry.works_at), default=None
        )
        return [
            IncidentTrials(self.runner, incidents, self.tally, runs[e]).plan(
                is_witness=e is witness
            )
            for e in writes
        ]

    async def at_limit(self, entry: StudiedCall, writes: Sequence[StudiedCall]) -> list[Subject]:
        """Return the pairs that compete for the last of what a write uses up."""
        rivals = [
            other
            for other in writes
            if self._is_selected(entry, other)
            and other.earliest <= entry.works_at
            and not set(other.places).isdisjoint(entry.places)
        ]
        try:
            if rivals and (start := await last_accepting_start(self.runner, entry, self.tally)):
                second_calls = (Write(e, e is entry and e.variant is not None) for e in rivals)
                choices = ((Write(entry), each, start) for each in second_calls)
                return [self._pair([each], Distance.SAME_ROWS) for each in choices]
        except NoFreshRecords:
            self.tally.unreached_limits[entry] = "no fresh records could be made"
        return []

    def _is_selected(self, *entries: StudiedCall) -> bool:
        return sorted(self.selection) in ([], sorted(each.call.name for each in entries))

    def _pairs(self, one: StudiedCall, other: StudiedCall, gap: Distance) -> Iterator[Pair]:
        a, b, variant = Write(one), Write(other), Write(one, is_variant=True)
        is_fresh = one.needs_fresh_records or other.needs_fresh_records
        if one is other:
            yield self._pair([(a, a, Start(one.works_at, is_fresh))], gap)
            if one.variant:
                # Equal requests hide a lost update, because both write the same value.
                yield self._pair([(a, variant, Start(one.works_at, is_fresh))], Distance.SAME_TABLE)
            return
        earliest = max(one.earliest, other.earliest)
        positions = dict.fromkeys(
            e for e in (one.works_at, other.works_at, earliest) if e >= earliest
        )
        choices = [(a, b, Start(each, is_fresh)) for each in positions]
        if one.variant:
            choices.append((variant, b, Start(max(other.works_at, earliest), is_fresh)))
        # A repeated creation usually makes a new record, not the one that the other call uses.
        yield self._pair(choices, gap if one.works_at >= earliest else Distance.OTHER_RECORD)

    def _pair(self, choices: Sequence[Choice], gap: Distance) -> Pair:
        rounds = _REPLAY_ROUNDS if self.selection else _ROUNDS
        return Pair(self.runner, self.services, self.tally, choices, gap, rounds)

    async def _updates_when_repeated(self, entry: StudiedCall, start: Start) -> bool:
        """Return whether the repetition of a write changes the row that the first has added."""
        if not entry.change.added:
            return False
        with suppress(NoFreshRecords):
            facts = self.runner.outcome(await self.runner.alone(start, Write(entry))).facts
            return any(e.aspect is Aspect.CELL and e.table in entry.change.added for e in facts)
        return False

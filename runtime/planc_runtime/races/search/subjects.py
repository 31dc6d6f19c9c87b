"""The choice of what a block's trials are about: pairs, single writes, caches and limits."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import combinations_with_replacement

from planc_runtime.races.evidence.scenes import Scenes
from planc_runtime.races.record.calls import Start, StudiedCall, Write, cached_reads, distinct
from planc_runtime.races.record.changes import Aspect
from planc_runtime.races.record.trials import NoFreshRecords, as_variation
from planc_runtime.races.search.holds import Distance, distance
from planc_runtime.races.search.incidents import IncidentTrials
from planc_runtime.races.search.interruptions import Interruptions, SlowCommits
from planc_runtime.races.search.limits import last_accepting_start
from planc_runtime.races.search.overtaking import CacheFill, JobAndCall, SavingRead
from planc_runtime.races.search.pairs import Choice, Pair
from planc_runtime.races.search.series import SearchContext, Series
from planc_runtime.races.stack.stages import StagedRun
from planc_runtime.races.study.repeatability import repeatable_run
from planc_runtime.races.study.serial_runs import Runner

_ROUNDS, _REPLAY_ROUNDS = 12, 120
"""The trials of a pair in which no call can be held, so that only chance makes them overlap."""


@dataclass(frozen=True, slots=True)
class Subjects:
    context: SearchContext
    selection: Sequence[str]
    _with_pages: set[object] = field(default_factory=set)

    @property
    def runner(self) -> Runner:
        return self.context.runner

    async def repeatable_writes(self) -> dict[StudiedCall, StagedRun]:
        runs = {}
        for entry in self.runner.session.writes:
            if entry.call.name in (self.selection or [entry.call.name]):
                if (run := await repeatable_run(self.runner, entry)) is None:
                    self.context.omissions.unrepeatable.add(entry.position)
                else:
                    runs[entry] = run
        return runs

    async def without_incidents(self, runs: dict[StudiedCall, StagedRun]) -> list[Series]:
        session = self.runner.session
        subjects: list[Series] = []
        for one, other in combinations_with_replacement(runs, 2):
            if self._is_selected(one, other) and (gap := distance(one, other)) is not None:
                subjects += self._pairs(one, other, gap)
        for entry, run in runs.items():
            after = Start(session.after(entry), entry.needs_fresh_records)
            if self._is_selected(entry, entry) and await self._updates_when_repeated(entry, after):
                choice = Write(entry), Write(entry), after
                subjects.append(self._pair([choice], Distance.SAME_TABLE))
            if self._is_selected(entry):
                faults = Interruptions(self.context, run), SlowCommits(self.context, run)
                subjects += self._unless_page(entry, faults)
            if entry.late.places:
                for later in runs:
                    if entry.position < later.earliest and self._is_selected(entry, later):
                        subjects.append(JobAndCall(self.context, run, later))
            reads = (
                each for each in session.reads if each.is_read and each.earliest <= entry.works_at
            )
            for read in {each.call.name: each for each in reads}.values():
                may_undo = not set(session.places_saved_by(read)).isdisjoint(entry.places)
                if may_undo and self._is_selected(read, entry):
                    subjects.append(SavingRead(self.context, read, entry))
            cached = [e for e in cached_reads(session.reads, entry) if e.earliest <= entry.works_at]
            for read in distinct(cached):
                if self._is_selected(read, entry):
                    subjects.append(CacheFill(self.context, read, entry))
        return subjects

    def with_incidents(self, runs: dict[StudiedCall, StagedRun]) -> list[Series]:
        """Return the trials of each write under the incidents of the block.

        One write, the witness, also gets the slow incidents. It is the last one that adds a row,
        because the tables then have the most to lose.
        """
        writes = [
            entry for entry in runs if self.context.incidents.all and self._is_selected(entry)
        ]
        witness = max(
            writes,
            key=lambda e: (not e.is_writing_get, bool(e.change.added), e.works_at),
            default=None,
        )
        # An incident loses a job more often than anything else, and the wait for it is the longest.
        writes.sort(key=lambda entry: not entry.late.places)
        scenes = Scenes(self.runner, self.context.omissions, dict(runs))
        trials = (
            IncidentTrials(self.context, scenes, runs[e], is_witness=e is witness) for e in writes
        )
        return [*self._unless_page(each.entries[0], [each]) for each in trials]

    def _unless_page(self, write: StudiedCall, subjects: Sequence[Series]) -> Sequence[Series]:
        """Leave the faults of a page that records its visits to a hunt, beside other writes."""
        others = (each for each in self.runner.session.writes if not each.is_writing_get)
        if (
            write.is_writing_get
            and not (write.is_link or write.sent or write.late.places)
            and any(others)
        ):
            for subject in subjects:
                subject.pending = list(map(as_variation, subject.pending))
        return subjects

    async def at_limit(
        self, entry: StudiedCall, writes: Sequence[StudiedCall], *, is_thorough: bool
    ) -> list[Series]:
        """Return the pairs that compete for the last of what a write uses up."""
        rivals = [
            other
            for other in writes
            if self._is_selected(entry, other)
            and other.earliest <= entry.works_at
            and not set(other.places).isdisjoint(entry.places)
        ]
        is_repeated_page = entry.is_writing_get and entry not in distinct(writes)
        if not rivals or (is_repeated_page and not is_thorough):
            return []
        omissions = self.context.omissions
        try:
            if start := await last_accepting_start(
                self.runner, entry, omissions, is_thorough=is_thorough
            ):
                second_calls = (Write(e, e is entry and e.has_variant) for e in rivals)
                choices = ((Write(entry), each, start) for each in second_calls)
                return [self._pair([each], Distance.SAME_ROWS) for each in choices]
        except NoFreshRecords:
            omissions.unreached_limits[entry.call.name] = "no fresh records could be made"
        return []

    def _is_selected(self, *entries: StudiedCall) -> bool:
        return sorted(self.selection) in ([], sorted(each.call.name for each in entries))

    def _pairs(self, one: StudiedCall, other: StudiedCall, gap: Distance) -> Iterator[Pair]:
        a, b, variant = Write(one), Write(other), Write(one, is_variant=True)
        is_fresh = one.needs_fresh_records or other.needs_fresh_records
        if one is other:
            yield self._pair([(a, a, Start(one.works_at, is_fresh))], gap)
            if one.has_variant:
                # Equal requests hide a lost update, because both write the same value.
                yield self._pair([(a, variant, Start(one.works_at, is_fresh))], Distance.SAME_TABLE)
            return
        earliest = max(one.earliest, other.earliest)
        positions = dict.fromkeys(
            e for e in (one.works_at, other.works_at, earliest) if e >= earliest
        )
        choices = [(a, b, Start(each, is_fresh)) for each in positions]
        if one.has_variant:
            choices.append((variant, b, Start(max(other.works_at, earliest), is_fresh)))
        # A repeated creation usually makes a new record, not the one that the other call uses.
        only_creates = not any(place.row for place in one.places)
        is_apart = only_creates and other.earliest == one.position + 1 and one.works_at < earliest
        yield self._pair(choices, max(gap, Distance.OTHER_RECORD) if is_apart else gap)

    def _pair(self, choices: Sequence[Choice], gap: Distance) -> Pair:
        rounds = _REPLAY_ROUNDS if self.selection else _ROUNDS
        a, b, start = choices[0]
        # A page that records each visit pairs with most writes.
        has_page = a.entry.is_writing_get or b.entry.is_writing_get
        is_minor = bool(start.repeated) or (has_page and gap is not Distance.SAME_ROWS)
        is_variation = gap > Distance.READS_TABLE or (is_minor and a.entry is not b.entry)
        if has_page and not (is_variation or start.repeated):
            # A recording opens the same page after each write.
            pages = frozenset((e.call.name, e.call.request) for e in (a.entry, b.entry))
            is_variation = (key := (pages, a.entry is b.entry, gap)) in self._with_pages
            self._with_pages.add(key)
        return Pair(self.context, choices, gap, rounds, is_variation=is_variation)

    async def _updates_when_repeated(self, entry: StudiedCall, start: Start) -> bool:
        """Return whether the repetition of a write changes the row that the first has added."""
        if not entry.change.added:
            return False
        with suppress(NoFreshRecords):
            facts = self.runner.known.outcome(await self.runner.alone(start, Write(entry))).facts
            return any(e.aspect is Aspect.CELL and e.table in entry.change.added for e in facts)
        return False

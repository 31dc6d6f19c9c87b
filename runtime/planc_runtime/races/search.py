"""The loop that runs the trials of a block, the most promising first, and confirms each alarm."""

from collections.abc import Callable, Collection, Sequence, Sized
from contextlib import suppress
from dataclasses import dataclass, field, replace
from math import inf, isfinite

from planc_runtime.plan.statements.overlaps import ExploreTogether
from planc_runtime.races import trial_list
from planc_runtime.races.changes import Aspect
from planc_runtime.races.incidents import Incidents
from planc_runtime.races.invariants import Violation
from planc_runtime.races.reached_services import needless_incidents
from planc_runtime.races.repeatability import turns_to_fresh_records
from planc_runtime.races.runs import Runner
from planc_runtime.races.services import Services
from planc_runtime.races.session import NoFreshRecords, RestoreFailed
from planc_runtime.races.stages import StudiedCall
from planc_runtime.races.subjects import Subjects
from planc_runtime.races.trials import (
    Advisory,
    Alarm,
    Excuse,
    ExcusedTrial,
    Method,
    Needless,
    Priority,
    Rank,
    Round,
    Subject,
    Tally,
    Trial,
    Void,
    findings_among,
)
from planc_vocabulary.overlaps import Harm

_REPETITIONS, _REPETITIONS_WITHOUT_HOLD = 3, 40
_SHARES = {Round.SECOND: 0.7, Round.FURTHER: 0.7, Round.LIMITS: 0.85}
"""The share of the time after which each round leaves the rest to the later ones."""
_INCIDENT_SHARE = 0.3


@dataclass(slots=True)
class Search:
    runner: Runner
    services: Services
    selection: Sequence[str]
    """The names of the one or two calls of a replay."""
    block: ExploreTogether
    incidents: Incidents
    tally: Tally = field(default_factory=Tally)
    alarms: list[Alarm] = field(default_factory=list)
    on_alarm: Callable[[Sequence[Alarm]], None] = lambda _alarms: None
    """Gets all alarms so far."""
    on_trial: Callable[[Subject, Trial], None] = lambda _subject, _trial: None
    writes: list[StudiedCall] = field(default_factory=list)
    """Those that can be repeated."""
    subjects: list[Subject] = field(default_factory=list)
    stops_at_failure: bool = False
    is_stopped: bool = False
    """Whether a failure has left the remaining trials out."""
    _with_references: set[Subject] = field(default_factory=set)
    _harmed: set[Subject] = field(default_factory=set)

    async def prepare(self) -> None:
        """Choose the subjects. Raises RestoreFailed."""
        subjects = self._chooser()
        await subjects.find_writes_outside_tables()
        runs = await subjects.repeatable_writes()
        self.writes = list(runs)
        self.subjects = await subjects.without_incidents(runs)
        self.subjects += subjects.with_incidents(self.incidents, runs)

    async def needless_trials(self) -> list[tuple[Subject, Trial]]:
        needless = await needless_incidents(self.runner, self.incidents, self.subjects)
        return [(subject, trial) for subject, trials in needless.items() for trial in trials]

    async def at_limit(self, entry: StudiedCall) -> list[Subject]:
        return await self._chooser().at_limit(entry, self.writes)

    def _chooser(self) -> Subjects:
        return Subjects(self.runner, self.services, self.tally, self.selection)

    async def run_for(self, began: float, seconds: float) -> None:
        """Run the trials that fit into a time. A block without `for` uses `FixedSet`."""
        try:
            await self._run_rounds(began, seconds)
        except RestoreFailed:
            await self._run_rounds(began, seconds)

    async def _run_rounds(self, began: float, time: float) -> None:
        await self.prepare()
        for subject, trial in await self.needless_trials():
            self._list(subject, [trial], trial_list.NOT_NEEDED)
            subject.pending.remove(trial)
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
        untried = [each for each in self.writes if not self.loses_own_updates(each, self.alarms)]
        while untried and now() < ends[Round.LIMITS] and not self._has_ended():
            subjects += await self.at_limit(untried.pop(0))
            await self.try_rounds(subjects, [Round.FIRST], end)
            await self.try_rounds(subjects, [Round.SECOND], ends[Round.LIMITS])
        await self.try_rounds(subjects, [Round.SECOND, Round.FURTHER], ends[Round.LIMITS])
        await self.try_rounds(subjects, [Round.INCIDENTS, Round.CRASHES, Round.RESTARTS], end)
        await self.try_rounds(subjects, list(Round), end)
        if self._has_ended():
            return
        self.tally.left_out += len(untried)
        self.count_left_out(subjects, list(Round))
        # A block with `for` may pass although trials are left out, except those of the first round.
        for subject in subjects:
            if any(trial.rank.round is Round.FIRST for trial in subject.pending):
                self.tally.out_of_time.update(subject.entries)

    def count_left_out(self, subjects: Sequence[Subject], rounds: Collection[Round]) -> None:
        for subject in subjects:
            trials = [each for each in subject.pending if each.rank.round in rounds]
            self._list(subject, trials, trial_list.LEFT_OUT)
            self.tally.left_out += sum(e.rank.round is not Round.MORE_RESTARTS for e in trials)
            faults = filter(None, (each.incident for each in trials))
            self.tally.spared += (f"`{e.describe()}`" for e in faults if self.incidents.is_slow(e))

    async def try_rounds(
        self,
        subjects: Sequence[Subject],
        rounds: Sequence[Round],
        end: float = inf,
        *,
        most: int | None = None,
        turn: int | None = None,
    ) -> None:
        """Run the trials of some rounds, the best first. `most` limits the round `FURTHER`."""
        further_trials = 0
        while self.runner.observer.now() < end and not self._has_ended():
            if further_trials == most:
                rounds = [each for each in rounds if each is not Round.FURTHER]
            trials = [
                (subject, trial)
                for subject in subjects
                for trial in subject.pending
                if trial.rank.round in rounds and turn in (None, trial.rank.turn)
            ]
            if not trials:
                return
            subject, trial = min(trials, key=lambda each: self.priority(*each))
            self.on_trial(subject, trial)
            try:
                if subject in self._with_references:
                    subject.pending.remove(trial)
                    further_trials += trial.rank.round is Round.FURTHER
                    self._list(subject, [trial], await self._try(subject, trial))
                elif await subject.run_references():
                    self._with_references.add(subject)
                elif len(set(subject.entries)) > 1 or not await self._switches_to_fresh_records(
                    subject
                ):
                    subject.pending.clear()
            except Needless:
                self._list(subject, [trial], trial_list.NOT_NEEDED)
            except Void:
                if await self._switches_to_fresh_records(subject):
                    subject.pending.append(trial)
                    continue
                self.tally.void += 1
                self._list(subject, [trial], trial_list.VOID)
                self._note_unmet(subject, trial)
            except NoFreshRecords:
                self.tally.void += len(subject.pending)
                self._list(subject, subject.pending, trial_list.VOID)
                self._note_unmet(subject, trial)
                subject.pending.clear()

    def _list(self, subject: Subject, trials: Sequence[Trial], result: str) -> None:
        self.tally.listed += (trial_list.listed(subject, each, result) for each in trials)

    async def _switches_to_fresh_records(self, subject: Subject) -> bool:
        """Return whether a refused write works on fresh records, which it gets from now on."""
        for entry in dict.fromkeys(subject.entries):
            if await turns_to_fresh_records(self.runner, entry):
                self._with_references = {
                    each for each in self._with_references if entry not in each.entries
                }
                return True
        return False

    def priority(self, subject: Subject, trial: Trial) -> Priority:
        """The further trials of a pair that has failed mostly show the same harm again.

        A page that records each visit pairs with most writes, and would crowd out their trials.
        """
        is_minor = subject in self._harmed or any(e.is_writing_get for e in subject.entries)
        is_postponed = trial.rank.round is Round.FURTHER and is_minor
        return trial.rank.round, is_postponed, trial.rank

    def _note_unmet(self, subject: Subject, trial: Trial) -> None:
        if trial.incident is not None:
            self.tally.unmet[subject.entries[0]] = trial.incident

    def loses_own_updates(self, entry: StudiedCall, alarms: Sequence[Alarm]) -> bool:
        """Return whether a write has lost an update against itself, and no `xfail` covers that.

        It would exceed its limit for the same reason, so the limit is not tried. An `xfail` for
        the lost update does not cover the limit.
        """
        losses = [each for each in alarms if each.kind is Harm.LOST_UPDATE]
        accepted = [each for each in losses if each.acceptance(self.block.known)]
        return any(
            not any(map(alarm.has_cause_of, accepted))
            and alarm.places[0].aspect is Aspect.CELL
            and all(write.entry is entry for write in alarm.run.writes)
            for alarm in losses
        )

    def has_new_finding(self) -> bool:
        findings = findings_among(self.alarms, self.block.known)
        return any(line is None and not alarm.is_undecided for alarm, line in findings)

    def stops_after(self, alarms: Sequence[Alarm]) -> bool:
        """Stop the search if one failure is enough, and no further trial could excuse it."""
        if self.stops_at_failure:
            in_series, known = self.runner.invariants.in_series, self.block.known
            self.is_stopped |= bool(in_series) or any(e.must_fail(known) for e in alarms)
        return self.is_stopped

    def _has_ended(self) -> bool:
        return self.stops_after(self.alarms) or (bool(self.selection) and self.has_new_finding())

    async def _attempt(self, subject: Subject, trial: Trial) -> list[Alarm]:
        """Return the alarms that need a confirmation. An invariant that stays false needs none."""
        alarms, rules = [], self.block.rules
        for alarm in map(self._with_logs_last, await subject.attempt(trial)):
            if isinstance(alarm.kind, Violation):
                self.runner.invariants.broken.add(alarm.kind.location)
                self._report(alarm)
            elif isinstance(alarm.kind, Excuse) and not alarm.is_forbidden_by(rules):
                self.tally.excused.append(ExcusedTrial(alarm.kind, alarm.calls[0], alarm.tables))
            elif (rest := alarm.without_allowed(rules)) is None:
                self.tally.allowed.append(alarm)
            else:
                alarms.append(replace(rest, is_forbidden=rest.is_forbidden_by(rules)))
        return alarms

    def _with_logs_last(self, alarm: Alarm) -> Alarm:
        bookkeeping = self.runner.observer.relevance.bookkeeping
        return replace(alarm, places=sorted(alarm.places, key=bookkeeping.is_secondary))

    async def _try(self, subject: Subject, trial: Trial) -> str:
        """Return the result for the list of trials."""
        tally, reported = self.tally, len(self.alarms)
        unreported: dict[str, Sized] = {
            trial_list.UNCONFIRMED: tally.unconfirmed,
            trial_list.ALLOWED: tally.allowed,
            trial_list.EXCUSED: tally.excused,
        }
        counts = {result: len(each) for result, each in unreported.items()}
        alarms = await self._attempt(subject, trial)
        known = [each for each in alarms if self._is_known(each)]
        alarms = [each for each in alarms if not self._is_known(each)]
        self.tally.done[trial.method] += 1
        if trial.method.is_overlap and len(set(subject.entries)) == 1:
            self.tally.overlapped.update(subject.entries)
        # Periodic writes would use up the repetitions, and the confirmation may show those of
        # another timer.
        if await self._repeats_for_timer(subject, alarms):
            return trial_list.REPEATED
        if failures := [alarm for alarm in alarms if alarm.fails]:
            alarms = await self._confirmed(subject, failures)
            if await self._repeats_for_timer(subject, alarms):
                return trial_list.REPEATED
        for alarm in alarms:
            self._report(alarm)
        # Whether another subject has shown the same cause before depends on the stack.
        if any(each.fails for each in (*known, *alarms)):
            self._harmed.add(subject)
        if found := [*known, *alarms, *self.alarms[reported:]]:
            return trial_list.result_of(found)
        results = (result for result, each in unreported.items() if len(each) > counts[result])
        return next(results, trial_list.NO_DIFFERENCE)

    async def _repeats_for_timer(self, subject: Subject, alarms: Sequence[Alarm]) -> bool:
        """Return whether a trial has met an unknown timer. It is then pending again."""
        session = self.runner.session
        doubtful = [each for each in alarms if each.fails or each.kind is Advisory.BOOKKEEPING]
        if not doubtful:
            return False
        places = [*alarm.places for alarm in doubtful]
        runs = (run for alarm in doubtful for run in (alarm.run, *alarm.references.values()))
        statements = [*run.statements for run in runs]
        if not await session.job_finder.finds_further_periodic_writes(
            places, statements, session.writes
        ):
            return False
        # The periodic writes may have hidden another harm, so the repetition must not be left out.
        trial = alarms[0].trial
        if trial.rank.round is Round.FURTHER:
            trial = trial._replace(rank=Rank(Round.SECOND))
        needs_luck = trial.method is Method.NO_HOLD and any(each.fails for each in alarms)
        subject.pending.extend([trial] * (_REPETITIONS_WITHOUT_HOLD if needs_luck else 1))
        return True

    def _report(self, alarm: Alarm) -> None:
        if self._is_known(alarm):
            return
        self.alarms.append(alarm)
        self.on_alarm(self.alarms)
        session = self.runner.session
        if not session.may_restore:
            session.reads = [each for each in session.reads if each not in alarm.broken]

    def _is_known(self, alarm: Alarm) -> bool:
        return _is_among(alarm, self.alarms)

    @staticmethod
    def distinct(alarms: Sequence[Alarm]) -> list[Alarm]:
        """Keep the first of the alarms that several stacks have reported."""
        kept: list[Alarm] = []
        for alarm in alarms:
            if not _is_among(alarm, kept):
                kept.append(alarm)
        return kept

    async def _confirmed(self, subject: Subject, alarms: Sequence[Alarm]) -> list[Alarm]:
        """Repeat the serial runs and the trial, with more time for late work."""
        trial = alarms[0].trial
        repetitions = _REPETITIONS_WITHOUT_HOLD if trial.method is Method.NO_HOLD else _REPETITIONS
        is_repeated, jobs = False, [each.late for each in subject.entries]
        with self.runner.patiently(), suppress(NoFreshRecords):
            for _ in range(repetitions if await subject.run_references() else 0):
                try:
                    again = await self._attempt(subject, trial)
                except Void as void:
                    is_repeated |= isinstance(void, Needless)
                    continue
                if any(each.fails or each.kind is Advisory.REPAIRED for each in again):
                    return again
                is_repeated = True
        if is_repeated and jobs != [each.late for each in subject.entries]:
            return []  # The first attempt was read before a job that has only now been found.
        if is_repeated:
            once = (replace(each, kind=Advisory.NOT_RECURRING) for each in alarms)
            return [replace(e, is_forbidden=e.is_forbidden_by(self.block.rules)) for e in once]
        self.tally.unconfirmed += alarms
        return []


def _is_among(alarm: Alarm, others: Sequence[Alarm]) -> bool:
    if isinstance(alarm.kind, Violation):
        broken = (each.kind.location for each in others if isinstance(each.kind, Violation))
        return alarm.kind.location in broken
    return alarm.adds_nothing_to(others)

"""The loop that goes round the pairs and the writes of a block, and confirms each alarm."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import combinations_with_replacement

from planc_runtime.engine.overlaps.changes import Aspect
from planc_runtime.engine.overlaps.interruption_trials import Interruptions
from planc_runtime.engine.overlaps.pair_trials import Pair
from planc_runtime.engine.overlaps.points import distance
from planc_runtime.engine.overlaps.repeatability import repeatable_run
from planc_runtime.engine.overlaps.runs import Run, Runner, Write
from planc_runtime.engine.overlaps.services import Services
from planc_runtime.engine.overlaps.session import Entry, NoFreshRecords, Start
from planc_runtime.engine.overlaps.trials import (
    Advisory,
    Alarm,
    Method,
    Subject,
    Tally,
    Trial,
    Void,
    findings_among,
)
from planc_runtime.plan.overlaps import KnownHarm
from planc_vocabulary.overlaps import Harm

_ROUNDS, _REPLAY_ROUNDS = 12, 120
"""The trials of a pair in which no call can be held, so that only chance makes them overlap."""
_REPETITIONS, _REPETITIONS_WITHOUT_HOLD = 3, 40
_FIRST_ROUND = (0, 0)
"""The rank of the first trial of each pair that changes the same rows."""
_CRASH_SHARE = 0.25
"""The end of the time is for crashes. They come last, because they may end a login."""


@dataclass(slots=True)
class Search:
    runner: Runner
    services: Services
    selection: Sequence[str]
    """The names of the one or two calls of a replay."""
    known: Sequence[KnownHarm]
    tally: Tally = field(default_factory=Tally)
    alarms: list[Alarm] = field(default_factory=list)
    on_alarm: Callable[[], None] = lambda: None

    async def run(self, began: float, seconds: float, overtime: float) -> None:
        """Only the first round gets `overtime`, because a pass without it would mean little."""
        now = self.runner.observer.now
        subjects = await self._subjects()
        studied: set[Subject] = set()
        # The first runs of a slow service must not leave the trials without any time.
        end = max(began + seconds, now() + seconds / 2)
        while not self._has_replayed():
            trials = [(subject, trial) for subject in subjects for trial in subject.pending]
            first_round = [each for each in trials if each[1].rank == _FIRST_ROUND]
            self.tally.has_first_round = not first_round
            if now() > end:
                trials = [] if self._has_failed() or now() > end + overtime else first_round
            elif now() > end - seconds * _CRASH_SHARE and not first_round:
                trials = [each for each in trials if each[1].method is Method.CRASH] or trials
            if not trials:
                break
            subject, trial = min(trials, key=lambda each: each[1].rank)
            try:
                if subject in studied:
                    subject.pending.remove(trial)
                    await self._try(subject, trial)
                elif await subject.study():
                    studied.add(subject)
                else:
                    subjects.remove(subject)
            except Void:
                self.tally.void += 1
            except NoFreshRecords:
                self.tally.void += len(subject.pending)
                subjects.remove(subject)
        if self._has_replayed():
            self.tally.has_first_round = True
        else:
            self.tally.left_out = sum(len(each.pending) for each in subjects)

    def _has_replayed(self) -> bool:
        return bool(self.selection) and self._has_failed()

    def _has_failed(self) -> bool:
        return any(line is None for _, line in findings_among(self.alarms, self.known))

    def _is_selected(self, *entries: Entry) -> bool:
        return sorted(self.selection) in ([], sorted(each.call.name for each in entries))

    async def _subjects(self) -> list[Subject]:
        runs: dict[Entry, Run] = {}
        for entry in self.runner.session.writes:
            if entry.call.name in (self.selection or [entry.call.name]):
                if (run := await repeatable_run(self.runner, entry)) is None:
                    self.tally.unrepeatable.append(entry)
                else:
                    runs[entry] = run
        subjects: list[Subject] = []
        for one, other in combinations_with_replacement(runs, 2):
            if self._is_selected(one, other) and (far := distance(one, other)) is not None:
                subjects += self._pairs(one, other, far)
        for entry, run in runs.items():
            if self._is_selected(entry, entry) and await self._has_second_way(entry):
                write, position = Write(entry), self.runner.session.after(entry)
                subjects.append(self._pair([(write, write, position)], 1))
            if self._is_selected(entry):
                subjects.append(Interruptions(self.runner, self.services, self.tally, run))
        return subjects

    def _pairs(self, one: Entry, other: Entry, far: int) -> Iterator[Pair]:
        a, b, variant = Write(one), Write(other), Write(one, is_variant=True)
        if one is other:
            yield self._pair([(a, a, one.home)], far)
            if one.variant:
                # Equal requests hide a lost update, because both write the same value.
                yield self._pair([(a, variant, one.home)], far + 1)
            return
        earliest = max(one.earliest, other.earliest)
        positions = dict.fromkeys(e for e in (one.home, other.home, earliest) if e >= earliest)
        choices = [(a, b, each) for each in positions]
        if one.variant:
            choices.append((variant, b, max(other.home, earliest)))
        # The repetition of a creation mostly makes another record than the one that others use.
        yield self._pair(choices, far if one.home >= earliest else far + 2)

    def _pair(self, choices: Sequence[tuple[Write, Write, int]], far: int) -> Pair:
        rounds = _REPLAY_ROUNDS if self.selection else _ROUNDS
        return Pair(self.runner, self.services, self.tally, choices, far, rounds)

    async def _has_second_way(self, entry: Entry) -> bool:
        """Return whether the repetition of a write changes the row that the first has added."""
        if not entry.change.added:
            return False
        start = Start(self.runner.session.after(entry), entry.needs_fresh_records)
        with suppress(NoFreshRecords):
            facts = self.runner.outcome(await self.runner.alone(start, Write(entry))).facts
            return any(e.aspect is Aspect.CELL and e.table in entry.change.added for e in facts)
        return False

    async def _try(self, subject: Subject, trial: Trial) -> None:
        alarm = await subject.attempt(trial)
        self.tally.done[trial.method] += 1
        if alarm is None or self._is_known(alarm):
            return
        if alarm.kind is Advisory.NOT_SERIAL and await subject.study():
            # The second serial runs show which values are random.
            with suppress(Void):
                alarm = await subject.attempt(trial)
        if alarm is not None and isinstance(alarm.kind, Harm):
            alarm = await self._confirmed(subject, alarm)
        if alarm is not None and not self._is_known(alarm):
            self.alarms.append(alarm)
            self.on_alarm()
            session = self.runner.session
            if not session.may_restore:
                session.reads = [each for each in session.reads if each not in alarm.broken]

    def _is_known(self, alarm: Alarm) -> bool:
        # Each call and kind keeps its own alarm, because an `xfail` line may name any of them.
        own = (each for each in self.alarms if each.culprit.call.name == alarm.culprit.call.name)
        return any(each.kind is alarm.kind and each.has_cause_of(alarm) for each in own)

    async def _confirmed(self, subject: Subject, alarm: Alarm) -> Alarm | None:
        """Repeat the serial runs and the trial, with more time for late work."""
        is_chance = alarm.trial.method is Method.NO_HOLD
        repetitions = _REPETITIONS_WITHOUT_HOLD if is_chance else _REPETITIONS
        is_repeated = False
        with self.runner.patiently(), suppress(NoFreshRecords):
            for _ in range(repetitions if await subject.study() else 0):
                with suppress(Void):
                    again = await subject.attempt(alarm.trial)
                    if again is not None and isinstance(again.kind, Harm):
                        return again
                    is_repeated = True
        if is_repeated:
            return replace(alarm, kind=Advisory.NOT_RECURRING)
        self.tally.unconfirmed.append(alarm)
        return None

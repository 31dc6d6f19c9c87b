"""The choice of the trials of two writes: the state in which both work, and their holds."""

import asyncio
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from math import inf

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.act.locked_rows import LockedRows, changed_rows
from planc_runtime.races.act.overlaps import HeadStart, HeldWrite, Overlap
from planc_runtime.races.act.routine import perform
from planc_runtime.races.judge.relevance import CLOCK_STEP
from planc_runtime.races.judge.serial_comparison import orders_of
from planc_runtime.races.record.attempts import Attempt, Miss
from planc_runtime.races.record.calls import Start, StudiedCall, Write, cached_reads, tables_of
from planc_runtime.races.record.facts import EqualRuns, References, SerialChanges
from planc_runtime.races.record.needs import Perform
from planc_runtime.races.record.points import Tier
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.sql_traces import mentions, queried_in
from planc_runtime.races.record.trials import Method, Rank, Round, SubjectKind, Trial, as_variation
from planc_runtime.races.search.holds import Distance, holds, last_commit, reads_before_change
from planc_runtime.races.search.limits import is_stored_refusal
from planc_runtime.races.search.series import SearchContext, Series
from planc_runtime.races.stack.services import Services
from planc_runtime.races.stack.stages import StagedRun

_HEAD_STARTS = (0.0, 0.0, 0.25, 0.5, 0.1, 0.0)
_REQUIRED_HOLDS = {
    Distance.SAME_ROWS: 3,
    Distance.SAME_TABLE: 2,
    Distance.READS_TABLE: 1,
    Distance.OTHER_RECORD: 0,
    Distance.ONE_WAY: 0,
}
"""How many holds of each call come before the round `FURTHER`."""
_OVERLAPS: Mapping[Method, Callable[[Trial, Sequence[Run], Services], Overlap]] = {
    Method.HOLD: HeldWrite,
    Method.NO_HOLD: HeadStart,
    Method.LOCKED_ROWS: LockedRows,
}

Choice = tuple[Write, Write, Start]


class Pair(Series):
    """`choices` are the calls and the states to try, in order.

    If `is_variation` is true, all of its trials are in the round `FURTHER`.
    """

    def __init__(
        self,
        context: SearchContext,
        choices: Sequence[Choice],
        distance: Distance,
        rounds: int,
        *,
        is_variation: bool,
    ) -> None:
        super().__init__(context, SubjectKind.PAIR, (each.entry for each in choices[0][:2]))
        self._choices = choices
        self._distance = distance
        self._rounds, self._is_variation = rounds, is_variation
        self._has_given_up_holds = False
        self._writes = choices[0][:2]
        self._start = choices[0][2]
        self._serial: Sequence[StagedRun] = ()
        self.pending = self._plan([each.entry.trace for each in self._writes])

    async def run_references(self) -> bool:
        earlier = self._serial
        is_fresh = any(entry.needs_fresh_records for entry in self.entries)
        if is_fresh and not self._start.is_fresh:
            self._choices = [(a, b, at._replace(is_fresh=True)) for a, b, at in self._choices]
            earlier = ()
        for a, b, start in self._choices:
            if serial := await self._in_series(start, a, b):
                self._choices = [(a, b, start)]
                self._writes, self._start, self._serial = (a, b), start, serial
                self._learn_from_references(earlier)
                if not earlier:
                    await self._learn_times()
                    with_locks = self._lock_trials()
                    self.pending = self._plan([each.trace for each in serial[:2]], with_locks)
                await self._exempt_reads(start, orders_of((a, b), has_refusal=True))
                return True
        one, other = (each.entry for each in self._writes)
        # A call that needs the other's result is not expected to work beside it.
        if not earlier and one.works_at >= other.earliest and not self._start.repeated:
            self._context.omissions.apart.append(f"{one.call.name} with {other.call.name}")
        return False

    async def perform(self, need: Perform) -> Attempt:
        trial = need.trial
        overlap = _OVERLAPS[trial.method](trial, self._serial[:2], self._services)
        attempt = await perform(self._runner, self._start, self._writes, overlap)
        self._adapt_to(trial, attempt)
        # A call may have skipped planc's own lock, which no serial order has.
        is_comparable = trial.method is not Method.LOCKED_ROWS or not attempt.miss
        return attempt if is_comparable else replace(attempt, run=None)

    def _adapt_to(self, trial: Trial, attempt: Attempt) -> None:
        if attempt.has_reached_mock and not self._runner.is_patient:
            rank = trial.rank._replace(round=Round.SECOND)
            self.pending.append(trial._replace(rank=rank, holds_request=True))
        if attempt.single_worker is not None:
            self.pending = [each for each in self.pending if each.method is Method.NO_HOLD]
        was_last_hold = attempt.miss is Miss.VOID and not self.pending
        is_hold_useless = attempt.has_passed_hold or attempt.is_behind_mutex
        if attempt.single_worker is not None or is_hold_useless or was_last_hold:
            self._give_up_holds()

    def _learn_from_references(self, earlier: Sequence[Run]) -> None:
        (a, b), serial, learn = self._writes, self._serial, self._observer.learn
        for old, new in zip(earlier, serial, strict=False):
            learn(EqualRuns(old.change, new.change))
        learn(SerialChanges([run.change for run in serial]))
        trials = self._plan([serial[0].trace] * 2) if a == b else ()
        in_job = next((each.point for each in trials if each.is_late), None)
        learn(References(self.subject.number, serial, is_repetition=bool(earlier), in_job=in_job))

    async def _learn_times(self) -> None:
        """Repeat a call a second later, unless it is known which of its times follow the clock."""
        relevance = self._observer.relevance
        for write, run in zip(self._writes, self._serial, strict=False):
            if not self._start.is_fresh and relevance.has_unknown_time(run.change):
                await asyncio.sleep(CLOCK_STEP)
                again = await self._runner.alone(self._start, write)
                self._observer.learn(EqualRuns(run.change, again.change))

    async def _in_series(self, start: Start, a: Write, b: Write) -> Sequence[StagedRun]:
        runner = self._runner
        # A second set of reference runs must show which values are random, so it repeats every run.
        alone = runner.alone if self._serial else runner.shared
        if not self._known.has_worked(only_b := await alone(start, b)):
            return ()
        ab = ba = await runner.then(only_b, a)
        only_a = only_b
        if a != b:
            if not self._known.has_worked(only_a := await alone(start, a)):
                return ()
            ab = await runner.then(only_a, b)
        # A limiter's refusal says nothing about what the service may store.
        for second, run in {b: ab, a: ba}.items():
            if run.was_throttled and not await is_stored_refusal(runner, start, run, second):
                self._context.omissions.throttled_trials += len(self.pending)
                return ()
        return only_a, only_b, ab, replace(ba, writes=(a, b), replies=ba.replies[::-1])

    def _plan(
        self, traces: Sequence[Sequence[SqlStatement]], with_locks: Iterable[Trial] = ()
    ) -> list[Trial]:
        trials, is_aimed = [], False
        for first in self._directions():
            own, other = self._writes[first].entry, self._writes[1 - first].entry
            is_aimed |= reads_before_change(traces[first], own, other)
            turns, by_group = Counter[Tier](), Counter[tuple[str, bool]]()
            workers = self._workers_in(traces[first], own) if self._serial else set()
            for tier, point in holds(traces[first], own, other):
                sender = point.statement.sender
                # A quick worker may act before the response in one run, and after it in the next.
                is_of_worker = sender in workers
                answered = self._serial[first].answered if self._serial else inf
                is_late = is_of_worker or point.statement.time > answered
                # The many holds of a request or of a queue must not displace those of the job.
                group = (
                    sender,
                    is_of_worker and bool(queried_in([point.statement], tables_of(other))),
                )
                earlier = by_group[group] if tier is Tier.AFTER_READ else turns[tier]
                is_promising = tier <= (Tier.AFTER_CONFLICT if is_late else Tier.AFTER_READ)
                is_needed = is_promising and earlier < _REQUIRED_HOLDS[self._distance]
                turn = self._distance + turns[tier]
                rank = Rank(Round.SECOND if is_needed else Round.FURTHER, tier, turn)
                held = point.of_job(traces[first]) if is_of_worker else point
                trial = Trial(Method.HOLD, rank, held, first)
                trials.append(trial._replace(is_late=is_late, is_of_worker=is_of_worker))
                turns[tier] += 1
                by_group[group] += tier is Tier.AFTER_READ
            if cached_reads(self._runner.session.reads, own):
                # Two calls may store in a cache in another order than they have committed.
                rank = Rank(Round.SECOND, Tier.OTHER, self._distance)
                trials += (Trial(Method.HOLD, rank, e, first) for e in last_commit(traces[first]))
        trials.sort(key=lambda each: each.rank)
        trials += with_locks
        if self._distance is not Distance.SAME_ROWS:
            # A doubtful read is enough here, or chance would take the place of further holds.
            is_aimed = any(each.rank.tier <= Tier.AFTER_READ for each in trials)
        if not all(traces):
            trials += self._without_hold(self._rounds, needed=self._rounds)
        elif not is_aimed:
            # The calls may still race in the service's memory, or inside an insertion.
            trials += self._without_hold(self._rounds // 4, needed=1)
        if self._is_variation:
            return list(map(as_variation, trials))
        best, *others = trials
        return [best._replace(rank=Rank(Round.FIRST, turn=self._distance)), *others]

    def _workers_in(self, trace: Sequence[SqlStatement], write: StudiedCall) -> set[str]:
        """Return the senders of a trace that did not get the request.

        If the called node sends no SQL, it may be a proxy, so only the known workers count.
        """
        senders = {statement.sender for statement in trace}
        called = set(write.call.machines)
        return senders - called if senders & called else self._services.workers

    def _directions(self) -> range:
        return range(1 if self._writes[0].entry is self._writes[1].entry else 2)

    def _without_hold(self, rounds: int, needed: int) -> Iterator[Trial]:
        for turn in range(rounds):
            head_start = _HEAD_STARTS[turn // 2 % len(_HEAD_STARTS)]
            rank = Rank(Round.FURTHER, turn=self._distance + turn)
            if self._distance is Distance.SAME_ROWS and turn < needed and not self._is_variation:
                # An aimed trial comes first, because its evidence has the order of the statements.
                rank = rank._replace(round=Round.SECOND, tier=Tier.OTHER)
            yield Trial(Method.NO_HOLD, rank, None, turn % 2, head_start)

    def _give_up_holds(self) -> None:
        """Only chance can make the calls overlap, as if the service locks each statement."""
        if not self._has_given_up_holds:
            self._has_given_up_holds, rounds = True, self._rounds // 2
            self.pending = [each for each in self.pending if each.method is not Method.NO_HOLD]
            self.pending += self._without_hold(rounds, needed=rounds)

    def _lock_trials(self) -> Iterator[Trial]:
        """Yield the trials behind locked rows.

        Each table is locked on its own. Otherwise the calls would wait at the first of them, and
        only chance would make them overlap in the next.
        """
        databases, alone, (one, other) = self._observer.databases, self._serial[:2], self.entries
        if not (databases.servers and databases.is_disposable):
            return
        for turn, table in enumerate(sorted(one.at_response.tables & other.at_response.tables)):
            is_contested = all(changed_rows(self._known, run, table) for run in alone)
            has_subquery = any(_has_subquery(run, table) for run in alone)
            if is_contested and (one is other or has_subquery):
                when = Round.SECOND if has_subquery else Round.FURTHER
                rank = Rank(when, Tier.AFTER_CONFLICT, turn)
                for first in self._directions():
                    yield Trial(Method.LOCKED_ROWS, rank, first=first, locked_table=table)


def _has_subquery(run: Run, table: str) -> bool:
    """Without one, the server checks a row again after a wait. A hidden text may have one."""
    changes = (each for each in run.trace if each.changes and mentions(each, [table]))
    return not run.trace or any(mentions(each, ["select"]) for each in changes)

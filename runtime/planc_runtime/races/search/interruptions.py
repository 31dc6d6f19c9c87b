"""The choice of the trials in which one write stops half-way, or has a slow commit."""

from abc import ABC
from collections import Counter
from collections.abc import Iterator, Sequence
from functools import partial

from planc_runtime.races.act.injection import restart_all
from planc_runtime.races.act.interruptions import (
    CrashAtRequest,
    CrashAtStatement,
    Interruption,
    LostAnswer,
    SlowCommit,
)
from planc_runtime.races.act.routine import perform
from planc_runtime.races.record.attempts import Attempt
from planc_runtime.races.record.calls import StudiedCall, cached_reads, views_among
from planc_runtime.races.record.changes import Facts, Place, is_amount
from planc_runtime.races.record.commits import Commits
from planc_runtime.races.record.facts import EqualRuns, References
from planc_runtime.races.record.needs import Perform
from planc_runtime.races.record.points import (
    Point,
    Tier,
    commits_of_records,
    gaps_between_commits,
    points_of,
)
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.trials import Ending, Method, Rank, Round, SubjectKind, Trial
from planc_runtime.races.search.series import SearchContext, Series
from planc_runtime.races.stack.stages import Stage, StagedRun
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.ledger import Ledger
from planc_runtime.races.study.repeatability import repeatable_run

_SURE_COMMITS, _SURE_CRASHES = 4, 3
"""The lost commits and the restarts of one write that are not left to the round `FURTHER`."""
_SURE_HIDDEN_CHANGES = 2
_ATTEMPTS = 3
_REFERENCES = 4
"""A job may overtake its commit without planc's help, and the reference must have the job."""


class SingleWrite(Series, ABC):
    """`whole` is a run of the write without a fault."""

    def __init__(self, context: SearchContext, kind: SubjectKind, whole: StagedRun) -> None:
        self._whole, self._write, self._entry = whole, whole.writes[0], whole.writes[0].entry
        super().__init__(context, kind, [self._entry])

    async def run_references(self) -> bool:
        runner, done = self._runner, self._observer.journal.judge.results.tally.done
        whole = await repeatable_run(runner, self._entry)
        if whole is None and (done[Method.LOST_ANSWER] or done[Method.INCIDENT]):
            # An earlier trial may have left a broken connection in a pool.
            await restart_all(runner, self._services)
            whole = await repeatable_run(runner, self._entry)
        if whole is None:
            self._context.omissions.unrepeatable.add(self._entry.position)
            return False
        if whole.start == self._whole.start:
            self._observer.learn(EqualRuns(self._whole.change, whole.change))
        self._refer_to(whole)
        await self._exempt_reads(self._entry.start, [(), (self._write,)])
        return True

    def _refer_to(self, whole: StagedRun) -> None:
        self._whole = whole
        self._observer.learn(References(self.subject.number, [whole], self._services.starts))

    @property
    def _cached_reads(self) -> list[StudiedCall]:
        return cached_reads(self._runner.session.reads, self._entry)


class Interruptions(SingleWrite):
    def __init__(self, context: SearchContext, whole: StagedRun) -> None:
        super().__init__(context, SubjectKind.INTERRUPTION, whole)
        self._remainders: list[tuple[Facts, Counter[Place]]] = []
        self._judged = 0
        """How many of them the trials before the latest have left."""
        self._crashes = 0
        self._attempts = Counter[tuple[Method, Rank]]()
        self._latest: tuple[Trial, Attempt] | None = None
        self.pending = self._trials_in(whole)

    def _trials_in(self, run: Run) -> list[Trial]:
        own = _points_of_request(run, self._runner.session.ledger)
        losable = [each for each in own if not each.statement.is_embedded]
        commits = [each for each in losable if each.statement.commits]
        sure = list(commits_of_records(losable, self._entry))[:_SURE_COMMITS]
        changes = [e for e in losable if e.statement.changes and not e.statement.commits]
        # A function may hide any number of changes, and a query before it may be one.
        count = _SURE_HIDDEN_CHANGES if any(not e.statement.sql for e in changes) else 1
        trials = [
            Trial(method, rank._replace(turn=turn), point)
            for method, rank, points in (
                (Method.LOST_ANSWER, Rank(Round.SECOND), sure),
                (Method.LOST_ANSWER, Rank(Round.SECOND, Tier.AFTER_CONFLICT), changes[:count]),
                (Method.LOST_ANSWER, Rank(Round.FURTHER), [e for e in commits if e not in sure]),
                (Method.LOST_ANSWER, Rank(Round.FURTHER, Tier.AFTER_CONFLICT), changes[count:]),
                (Method.CRASH, Rank(Round.CRASHES), gaps_between_commits(own)),
            )
            for turn, point in enumerate(points, start=1)
        ]
        return trials + _crashes_at_mocks(run)

    async def perform(self, need: Perform) -> Attempt:
        trial = need.trial
        attempt = await perform(self._runner, self._entry.start, [self._write], self._fault(trial))
        self._latest = trial, attempt
        if attempt.has_crashed and trial.method is Method.CRASH and not self._runner.is_patient:
            self._count_crash()
        return attempt

    def note_ending(self, ending: Ending) -> None:
        if ending in (Ending.VOID, Ending.NEEDS_FRESH_RECORDS):
            # This trial may not have left its remainder, so its repetition must not be skipped.
            del self._remainders[self._judged :]
        self._judged, latest, self._latest = len(self._remainders), self._latest, None
        if ending is Ending.VOID and latest is not None:
            self.pending += self._second_chance(*latest)

    def _second_chance(self, missed: Trial, attempt: Attempt) -> list[Trial]:
        """Whether a write is tested must not depend on the one run from which its point came.

        That run may have opened a connection or filled a cache. And this one may have got a
        connection that an earlier trial has broken.
        """
        key = missed.method, missed.rank
        self._attempts[key] += 1
        if self._attempts[key] >= _ATTEMPTS or missed.rank.round.is_variation:
            return []
        has_worked = attempt.run is not None and self._known.has_worked(attempt.run)
        present = self._trials_in(attempt.run) if attempt.run and has_worked else ()
        return [next((each for each in present if (each.method, each.rank) == key), missed)]

    def _fault(self, trial: Trial) -> Interruption:
        incidents, reads = self._context.incidents, self._cached_reads
        if trial.request is not None:
            is_new = partial(self._is_new_remainder, lost=[trial.request])
            return CrashAtRequest(incidents, reads, trial.request, self._whole, is_new)
        assert trial.point is not None
        if trial.method is Method.CRASH:
            return CrashAtStatement(incidents, reads, trial.point, self._is_new_remainder)
        return LostAnswer(incidents, reads, trial.point)

    def _count_crash(self) -> None:
        self._crashes += 1
        if self._crashes == _SURE_CRASHES:
            later = Rank(Round.FURTHER, Tier.OTHER)
            self.pending = [
                each._replace(rank=later) if each.method is Method.CRASH else each
                for each in self.pending
            ]

    async def _is_new_remainder(self, stage: Stage, lost: Sequence[Place] = ()) -> bool:
        """Return whether a crash is worth its restart. Many commits change nothing that matters."""
        observer = self._observer
        part = change_between(stage.contents, await observer.databases.read(), stage.fresh)
        sent = observer.effects.count() - stage.sent - Counter(lost)
        relevance, whole = observer.relevance, self._known.outcome(self._whole)
        facts, of_whole = relevance.of(part), whole.facts
        # What looks like a log may be a purchase that an amount pays for, or show in a read.
        may_show = facts and views_among(self._runner.session.reads)
        if self._runner.invariants.checks or may_show or any(is_amount(e, facts) for e in facts):
            facts, of_whole = relevance.with_bookkeeping(part), whole.all_facts
        known = [({}, sent), (of_whole, whole.sent), *self._remainders]
        self._remainders.append((facts, sent))
        return self._runner.is_patient or (facts, sent) not in known


class SlowCommits(SingleWrite):
    def __init__(self, context: SearchContext, whole: StagedRun) -> None:
        super().__init__(context, SubjectKind.SLOW_COMMIT, whole)
        # A job that is quicker than the response shows only as a request or a second connection.
        may_have_job = self._entry.late.places or self._entry.sent or self._services.workers
        runs = (self._entry.statements, whole.statements)
        has_helper = any(len({each.connection for each in run}) > 1 for run in runs)
        rank = Rank(Round.SECOND if may_have_job or has_helper else Round.FURTHER)
        self.pending = [Trial(Method.SLOW_COMMIT, rank, each) for each in _before_commits(whole)]

    async def run_references(self) -> bool:
        usual, runs = self._entry.change.commits | self._whole.change.commits, []
        for _ in range(_REFERENCES):
            if not await super().run_references():
                return False
            runs.append(self._whole)
            if self._whole.change.commits >= usual:
                return True
        alike = (each for each in runs if each.start == self._entry.start)
        self._refer_to(max(alike, key=lambda e: e.change.commits.total(), default=self._whole))
        return True

    async def perform(self, need: Perform) -> Attempt:
        assert need.trial.point is not None
        slow = SlowCommit(self._context.incidents, self._cached_reads, need.trial.point)
        return await perform(self._runner, self._entry.start, [self._write], slow)


def _points_of_request(whole: Run, ledger: Ledger) -> list[Point]:
    """Return the points at which a write is stopped. Only an incident stops its job.

    A job may be delivered again minutes later, so the trials leave out what workers send.
    """
    points, entry = list(points_of(whole.trace)), whole.writes[0].entry
    in_time = [each for each in points if each.statement.time <= whole.answered]
    # A quick job may precede the response in one run, also on a node that has a port.
    of_job = (e for e in whole.trace if e.sql and ledger.kinds_of([e]) & entry.late.commits)
    called = entry.call.machines
    workers = {*ledger.workers, *(each.sender for each in of_job if each.sender not in called)}
    # A server behind a proxy may do a job too, but the first commit is that of the request.
    workers -= {e.sender for e in Commits().new_in(whole.trace)[:1]}.difference(ledger.workers)
    own = [
        e for e in (in_time if entry.late.tables else points) if e.statement.sender not in workers
    ]
    # If only nodes without a port store something, they may get the request over a Unix socket.
    return own if any(e.statement.changes or e.statement.commits for e in own) else in_time


def _crashes_at_mocks(whole: Run) -> list[Trial]:
    """The requests of a job are left to the incidents of its worker."""
    entry = whole.writes[0].entry
    if not (whole.statements and entry.at_response.facts):
        return []
    routes = sorted(each for each in whole.sent if each not in entry.late.places)
    return [Trial(Method.CRASH_AT_REQUEST, Rank(Round.CRASHES), request=each) for each in routes]


def _before_commits(whole: Run) -> Iterator[Point]:
    """Yield the last statement of each transaction of a request."""
    entry = whole.writes[0].entry
    points = [each for each in points_of(whole.trace) if not each.statement.is_embedded]
    for commit in commits_of_records(points, entry):
        statement = commit.statement
        earlier = points[: points.index(commit)]
        own = [each for each in earlier if each.statement.connection == statement.connection]
        if not statement.changes and own[-1].statement.time <= whole.answered:
            yield own[-1]

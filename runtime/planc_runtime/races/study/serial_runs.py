"""Runs of calls from a prepared state, one after the other. The trials are compared with these."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby

from planc_runtime.databases.contents import Contents
from planc_runtime.interfaces.client import Reply
from planc_runtime.races.judge.knowledge import Knowledge
from planc_runtime.races.record.answers import is_refusal, is_served, values_in
from planc_runtime.races.record.calls import Start, StudiedCall, Write
from planc_runtime.races.record.changes import Aspect
from planc_runtime.races.record.facts import Revealed
from planc_runtime.races.record.jobs import LATE_WAIT
from planc_runtime.races.record.runs import View, Violation
from planc_runtime.races.record.sql_traces import named_in
from planc_runtime.races.stack.observer import Observer
from planc_runtime.races.stack.sender import Sender
from planc_runtime.races.stack.stages import Stage, StagedRun
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.expected_commits import await_jobs
from planc_runtime.races.study.invariants import Invariants
from planc_runtime.races.study.session import RaceSession
from planc_vocabulary.overlaps import JOB_WINDOW, LONGEST_DELAY
from planc_vocabulary.phrases import plural

_PATIENCE = 0.3
"""The least seconds for which a confirmation awaits commits that no job is known to make."""


@dataclass(slots=True)
class Runner:
    session: RaceSession
    sender: Sender
    observer: Observer
    invariants: Invariants
    is_patient: bool = False
    """Whether a run waits longer for late work, so that an alarm does not rest on haste."""
    only_in_first_run: dict[StudiedCall, set[tuple[Aspect, str, str]]] = field(
        default_factory=lambda: defaultdict(set)
    )
    """The columns that a write has changed neither after a restore nor on fresh records."""
    _shared: dict[tuple[Start, Write], StagedRun] = field(default_factory=dict)

    @property
    def known(self) -> Knowledge:
        return self.observer.known

    async def read(self, stage: Stage, reads: Iterable[StudiedCall]) -> View:
        return {each: await self.sender.send(stage.call_of(each)) for each in reads}

    async def send(self, stage: Stage, write: Write, lane: int = 0) -> Reply:
        call = stage.call_of(write.entry, is_variant=write.is_variant)
        return await self.sender.send(call, lane, write.requests)

    def keep_anonymous(self, stage: Stage, write: Write) -> None:
        """A request cannot have the first cookie from the response that it overlaps."""
        call = stage.call_of(write.entry)
        may_log_in = call.client.token is not None or call.is_flow
        if not (call.user in stage.with_cookies or may_log_in):
            self.sender.forget_cookies_of(call.user)

    async def begin(self, start: Start) -> StagedRun:
        stage = await self.session.stage(start)
        return self._run(stage, (), (), stage.contents)

    async def alone(self, start: Start, write: Write) -> StagedRun:
        run = await self.then(await self.begin(start), write)
        if not start.is_fresh:
            self._shared[start, write] = run
        return run

    async def shared(self, start: Start, write: Write) -> StagedRun:
        """Like `alone`, but restore the end of an earlier run instead of repeating it."""
        if (run := self._shared.get((start, write))) is None or not self.known.has_worked(run):
            return await self.alone(start, write)
        await self.session.return_to(run.end)
        return run

    async def in_order(self, start: Start, writes: Sequence[Write]) -> StagedRun:
        run = await self.begin(start)
        for write in writes:
            run = await self.then(run, write)
        return run

    async def then(self, earlier: StagedRun, write: Write) -> StagedRun:
        """Continue the latest serial run with another call, and check the invariants."""
        self.keep_anonymous(earlier.stage, write)
        run = await self.extended(earlier, write)
        if (
            earlier.writes == (write,)
            and self.known.outcome(run).facts != self.known.outcome(earlier).facts
        ):
            write.entry.is_stored_again = True
        await self.check_in_series(run)
        return run

    async def check_in_series(self, run: StagedRun) -> None:
        start = run.start
        entries = [each for each in self.session.writes if each.position < start.position]
        entries += (*start.repeated, *(each.entry for each in run.writes))
        groups = groupby(each.call.name for each in entries)
        calls = (f"{plural(len(list(group)), 'call')} of {name}" for name, group in groups)
        self.invariants.note_in_series(await self.violations(run), " and then ".join(calls))

    async def extended(self, earlier: StagedRun, write: Write) -> StagedRun:
        """Continue the latest run with another call."""
        observer, stage = self.observer, earlier.stage
        observer.clear()
        began = observer.now()
        reply = await self.send(stage, write)
        answered = observer.now()
        before = replace(stage, contents=earlier.end.contents, sent=stage.sent + earlier.sent)
        if is_served(reply) and not write.entry.late.places:
            seconds = self._patience([write.entry]) if self.is_patient else 0.0
            rest, is_first = self.session.rest, not earlier.writes
            contents = await rest.after(write.entry, before, seconds, is_first=is_first)
        else:
            contents = await self._settled(before, [write.entry] if is_served(reply) else [], ())
        run = self._run(stage, (*earlier.writes, write), (*earlier.replies, reply), contents)
        commits = run.change.commits + earlier.change.commits
        run = replace(run, change=replace(run.change, commits=commits))
        if observer.relevance.of(run.change) != observer.relevance.of(earlier.change):
            write.entry.acknowledgement = write.entry.acknowledgement.including(reply)
        if earlier.writes == (write,):
            # What differs between two equal calls is no echo of the request.
            revealed = values_in(reply) - values_in(earlier.replies[0])
            observer.learn(Revealed(run.change, revealed))
        return replace(run, began=began, answered=answered)

    async def violations(self, run: StagedRun) -> list[Violation]:
        """Check the invariants at the end of the latest run."""
        calls = zip(run.writes, run.replies, self.known.outcome(run).acknowledged, strict=True)
        answers = [(write.entry, reply) for write, reply, ok in calls if ok and write.entry.places]
        return await self.invariants.violations(run.stage, answers)

    async def conclude(
        self,
        stage: Stage,
        writes: Sequence[Write],
        replies: Sequence[Reply],
        ended: Collection[str] = (),
        *,
        has_held_worker: bool = False,
    ) -> StagedRun:
        """Read what a trial has left. `ended` has the connections that it has broken."""
        entries = [write.entry for write in writes]
        # A call may start its job and then fail, as when the answer to its commit is lost.
        calls = zip(entries, replies, strict=True)
        started = [entry for entry, reply in calls if not is_refusal(reply)] or entries
        # A worker that was held may have missed a notification, so a job awaits its next poll.
        may_miss_job = has_held_worker and sum(bool(each.late.places) for each in started) > 1
        if not (any(map(is_served, replies)) or await self._may_have_job(stage, started, ended)):
            started = []
        contents = await self._settled(stage, started, ended, LONGEST_DELAY * may_miss_job)
        return self._run(stage, writes, replies, contents)

    async def _may_have_job(
        self, stage: Stage, writes: Sequence[StudiedCall], ended: Collection[str]
    ) -> bool:
        """Return False if some failed writes have stored nothing that their jobs could work on.

        A job that was queued all the same finds no record, and shows that as soon as it begins.
        """
        jobs = [each for each in writes if each.late.places]
        if self.is_patient or not (jobs and all(each.at_response.facts for each in jobs)):
            return True
        await self.observer.await_commits(ended)
        contents = await self.observer.settle(_PATIENCE)
        return bool(self.observer.changed(change_between(stage.contents, contents), stage.sent))

    async def later(self, run: StagedRun) -> StagedRun:
        """Read the tables of the latest run again, when a worker has had time to repair them."""
        # A confirmation has let the run come to rest already.
        writes = [] if self.is_patient else [write.entry for write in run.writes]
        await self.observer.settle(self._patience(writes))
        return await self.reread(run)

    async def reread(self, run: StagedRun) -> StagedRun:
        present = self._run(run.stage, (), (), await self.observer.databases.read())
        change, tables = present.change, present.tables
        run = replace(run, sent=present.sent, with_several_keys=present.with_several_keys)
        return replace(run, change=change, tables=tables, end=present.end)

    def _run(
        self, stage: Stage, writes: Sequence[Write], replies: Sequence[Reply], contents: Contents
    ) -> StagedRun:
        observer = self.observer
        commits = self.session.job_finder.commits_in(observer.statements)
        keys = observer.effects.keys() - stage.keys
        return StagedRun(
            stage.start,
            writes,
            replies,
            replace(change_between(stage.contents, contents, stage.fresh), commits=commits),
            observer.effects.count() - stage.sent,
            tuple(contents),
            tuple(observer.statements),
            began=observer.now(),
            answered=observer.now(),
            with_several_keys=frozenset(route for route, count in keys.items() if count > 1),
            stage=stage,
            end=self.session.state_with(contents),
        )

    async def _settled(
        self,
        before: Stage,
        writes: Sequence[StudiedCall],
        ended: Collection[str],
        limit: float = 0.0,
    ) -> Contents:
        """Return the tables once the jobs of some writes are done, or at their limit."""
        if jobs := [write.late for write in writes if write.late.places]:
            declared = (each.declared for each in jobs if self.is_patient)
            limit, ledger = max(limit, *declared, *(e.limit for e in jobs)), self.session.ledger
            contents = (
                await await_jobs(ledger, jobs, before.contents, before.sent, limit)
            ).contents
        else:
            contents = await self.observer.read(ended)
        if self.is_patient and writes:
            return await self.observer.settle(self._patience(writes))
        return contents

    def _patience(self, writes: Sequence[StudiedCall]) -> float:
        """Return the seconds without a change after which a run is at rest, in series or not."""
        polled = self.session.job_finder.polled

        def seconds_of(write: StudiedCall) -> float:
            if write.late.places:
                return _PATIENCE + min(3 * write.late.seconds, LATE_WAIT)
            # The next poll may find work whose job has so far always preceded the response.
            changes = (each for each in write.statements if each.changes)
            return JOB_WINDOW if named_in(changes, polled) else _PATIENCE

        return max(self.session.quiet, *map(seconds_of, writes), 0.0)

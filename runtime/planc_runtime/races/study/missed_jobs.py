"""The search for jobs that the run in order has missed, because their worker was still starting.

Neither a probe nor a connection proves that a worker takes jobs, but the commits of a job do. A
write is therefore sent once more after the trials if some cluster had committed nothing for a call
by its first run.
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field

from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.changes import Aspect, parts_of
from planc_runtime.races.record.sql_traces import mentions
from planc_runtime.races.study.job_finder import JobFinder, Repeat, send_from_home
from planc_runtime.races.study.ledger import CommittedChange
from planc_vocabulary.overlaps import JOB_WINDOW


@dataclass(slots=True)
class MissedJobs:
    job_finder: JobFinder
    repeat: Repeat
    tables: dict[StudiedCall, frozenset[str]] = field(default_factory=dict)
    """The tables and mocks that the missed job of each write changes."""
    refused: list[StudiedCall] = field(default_factory=list)
    """The writes that no longer work, and so show nothing."""

    def in_doubt(
        self, writes: Sequence[StudiedCall], uncalled: Iterable[str]
    ) -> dict[StudiedCall, set[str]]:
        """Return the writes for which some nodes may have started too late, with their clusters."""
        clusters, found = set(map(self.job_finder.ledger.cluster_of, uncalled)), {}
        for write in sorted(writes, key=lambda each: each.position):
            if clusters := clusters - self.job_finder.clusters_at_work(write):
                found[write] = clusters
        return found

    def without_sign(self, calls: Sequence[StudiedCall], tables: Collection[str]) -> set[str]:
        """Return the clusters that were at work in time, and have done nothing new in the trials.

        The trials have sent each write many times, so a worker that missed one has got it since.
        """
        ledger, periodic = self.job_finder.ledger, self.job_finder.periodic_writes
        routes = {*periodic.places, *(each for call in calls for each in call.sent)}
        if not ledger.observer.effects.used_routes <= routes:
            return set()
        known = set(ledger.kinds_of(each for call in calls for each in call.statements))
        known |= periodic.idle | self.job_finder.polls
        on_tables = (each for each in ledger.observer.distinct_statements if mentions(each, tables))
        new = (kind for kind in ledger.kinds_of(on_tables) if not (kind.sql and kind in known))
        return {kind.cluster for kind in known} - {kind.cluster for kind in new}

    async def find(self, writes: Sequence[StudiedCall], uncalled: Iterable[str]) -> None:
        """Send the writes again that are in doubt."""
        suspects = {}
        for write, clusters in self.in_doubt(writes, uncalled).items():
            if changes := await self._further_work(write, clusters):
                suspects[write] = clusters, {each.part for each in changes}
        if suspects:
            # The timers of a late worker have begun late too.
            await self.job_finder.watch_again(writes)
        for write, (silent, parts) in suspects.items():
            again = await self._further_work(write, silent)
            if tables := frozenset(each.part.table for each in again if each.part in parts):
                self.tables[write] = tables

    async def _further_work(
        self, write: StudiedCall, silent: Collection[str]
    ) -> list[CommittedChange]:
        if (stage := await send_from_home(self.repeat, write)) is None:
            self.refused.append(write)
            return []
        recording = await self.job_finder.ledger.after_response(stage.contents, stage.sent)
        await recording.follow(JOB_WINDOW)
        known = parts_of([*write.change.facts, *write.sent, *write.late.places])
        # Workers of several clusters may share a queue.
        known_sql = {kind.sql for kind in write.late.commits}
        # A server behind a gateway gets no call either, but its commits are those of the request.
        first = self.job_finder.ledger.kinds_of(each for each in write.statements if each.sql)
        of_request = first.keys() - self.job_finder.periodic_writes.idle

        def is_further(committed: CommittedChange) -> bool:
            kinds = [kind for kind in committed.kinds - of_request if kind.cluster in silent]
            if committed.part in known:
                # Expected commits leave out the statements that the idle system sends too.
                new = (kind for kind in kinds if kind not in first and kind.sql not in known_sql)
                return committed.is_late and any(new)
            # A known job may take another path after a restore, as when its file is gone.
            is_unseen_job = committed.is_late and not (committed.kinds or write.late.places)
            return bool(kinds) or is_unseen_job or committed.part.aspect is Aspect.SENT

        own = (
            each for each in recording.changes if not self.job_finder.periodic_writes.explain(each)
        )
        return list(filter(is_further, own))

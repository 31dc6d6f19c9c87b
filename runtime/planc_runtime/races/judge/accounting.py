"""The account of a block's writes: which of them were not tested, and why."""

from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass
from typing import NamedTuple

from planc_runtime.plan.statements.overlaps import CallRule
from planc_runtime.races.judge.knowledge import Knowledge
from planc_runtime.races.judge.stack_results import Tally
from planc_runtime.races.record.calls import StudiedCall
from planc_runtime.races.record.entries import BlockFacts, Omissions, Reach
from planc_runtime.races.record.facts import UnusableCalls
from planc_runtime.races.record.sql_traces import named_in
from planc_runtime.races.record.trials import Method
from planc_vocabulary.overlaps import UNTESTED


class Gap(NamedTuple):
    call: str
    reason: str
    is_idle: bool = False
    """Whether `allow idle-faults` accepts it, because the service lets no run try it."""
    tables: Collection[str] = ()
    """An `allow untested` line for one of these accepts it, as does one without a table."""
    job_of: Collection[str] = ()
    """For a job, the calls that may have started it. The next run may blame another one."""
    refused: StudiedCall | None = None
    """The call, if it did not work even in order, as after a change of the application."""

    def is_accepted_by(self, rules: Iterable[CallRule]) -> bool:
        rules = [each for each in rules if each.subject == UNTESTED]
        whole = {each.call for each in rules if each.table is None}
        in_table = {each.call for each in rules if each.table in self.tables}
        if self.job_of:
            return bool(in_table) or whole.issuperset(self.job_of)
        return self.call in whole | in_table


def calls_without_a_run(unusable: UnusableCalls) -> Iterator[Gap]:
    for entry in sorted(unusable.refused, key=lambda each: each.position):
        yield Gap(entry.call.name, "it does not work", refused=entry)
    for call, cause in unusable.unsent:
        yield Gap(call, f"it needs the result of {cause.call.name}")


@dataclass(frozen=True, slots=True)
class Account:
    """The gaps that one stack has seen. `tally` and `omissions` are those of all stacks."""

    block: BlockFacts
    known: Knowledge
    reach: Reach
    tally: Tally
    omissions: Omissions

    def gaps_without_trials(self) -> Iterator[Gap]:
        for entry in self._calls:
            if entry in self.known.session.writes or entry.call.may_write:
                yield Gap(entry.call.name, "the block has no time for trials", is_idle=True)

    def gaps(self) -> Iterator[Gap]:
        selection, writes = self.block.selection, self.known.session.writes
        for entry in (e for e in self._calls if not selection or e.call.name in selection):
            if entry in writes or entry.call.may_write:
                yield from self._unread_data(entry)
            if entry in writes:
                yield from self._missing_overlaps(entry)
                yield from self._missing_interruptions(entry)
        yield from self._untested_jobs()

    def gaps_of_missed_jobs(self, others: Iterable[Gap]) -> list[Gap]:
        """A job that is also too slow has its gap already, which the plan may accept."""
        reported = {table for gap in others if gap.job_of for table in gap.tables}
        gaps = []
        for entry, tables in self.reach.jobs.missed.items():
            if not tables <= reported:
                reason = (
                    f"its job changed {', '.join(sorted(tables))} after the trials, but not at "
                    "first: give the worker a `ready` line or a healthcheck that passes once it "
                    "takes jobs"
                )
                gaps.append(Gap(entry.call.name, reason, tables=tables))
        return gaps

    @property
    def _calls(self) -> list[StudiedCall]:
        return [each for each in self.reach.calls if each.call.name not in self.block.skipped]

    def _untested_jobs(self) -> Iterator[Gap]:
        writes, jobs = self.known.session.writes, self.reach.jobs

        def gap(entry: StudiedCall, reason: str, table: str) -> Gap:
            earlier = (each.call.name for each in writes if each.position < entry.position)
            calls = {entry.call.name, *earlier}
            return Gap(entry.call.name, reason, is_idle=True, tables=[table], job_of=calls)

        for table, entry, seconds in jobs.unclaimed:
            reason = (
                f"the job of this or an earlier call does not always change {table} within "
                f"{seconds:g} s: add a line such as "
                f'`expect job by {entry.call.name} in "{table}" within 30s`'
            )
            yield gap(entry, reason, table)
        for table, entry in sorted(jobs.beside_timer.items()):
            reason = f"it and a timer change the same part of {table}: turn the timer off"
            yield gap(entry, reason, table)

    def _unread_data(self, entry: StudiedCall) -> Iterator[Gap]:
        stores, name = self.reach.stores, entry.call.name
        changes = [each for each in entry.statements if each.changes]
        tables = named_in(changes, stores.unread_tables)
        if not (changes and all(each.sql for each in changes)):
            tables = set(stores.unread_tables)
        for table in sorted(tables):
            yield Gap(name, f"it may change {table}, which planc has not read", tables=[table])
        has_no_effect = entry.change.is_repeatable and not (entry.changes_records or tables)
        writes_elsewhere = any(e.changes and not (e.sql or e.is_embedded) for e in entry.trace)
        if stores.has_unread_database and (has_no_effect or writes_elsewhere):
            yield Gap(name, "it may change a database that planc has not read")
        elif entry.position in self.omissions.outside_tables and not tables:
            yield Gap(name, "a read shows its effect, but no record does", is_idle=True)
        elif self._only_updates_session(entry):
            yield Gap(name, "it changes only its session, which is not compared", is_idle=True)
        elif stores.has_other_store and has_no_effect:
            reason = "it changes no table, and planc cannot read the other store"
            yield Gap(name, reason, is_idle=True)
        elif self.block.incidents and not (entry.places or tables):
            reason = "it changes no record that an incident could harm: see whether it is refused"
            yield Gap(name, reason, is_idle=True)

    def _only_updates_session(self, entry: StudiedCall) -> bool:
        """A cart may live there. A login or a logout adds or removes a row instead."""
        only_stamps = all(map(self.known.relevance.bookkeeping.is_stamp, entry.change.facts))
        return not entry.changes_records and entry.change.only_updates and not only_stamps

    def _missing_overlaps(self, entry: StudiedCall) -> Iterator[Gap]:
        name, position = entry.call.name, entry.position
        if position in self.omissions.unrepeatable:
            reason = (
                "it works neither after a restore nor on fresh records: "
                "create its records with `unique_number()` in the scenario"
            )
            yield Gap(name, reason, is_idle=True)
        elif (cluster := entry.call.clusters[0]) in self.tally.single_workers:
            reason = (
                f"requests to {cluster} could not overlap, because it answered nothing while one "
                "was held, so no race is ruled out: start it with several workers or threads"
            )
            yield Gap(name, reason, is_idle=True)
        elif position in self.omissions.out_of_time:
            yield Gap(
                name, "the time ended before its first trials: write a longer time after `for`"
            )
        elif not (self._has_overlapped(entry) or self.block.selection):
            yield Gap(
                name, "each overlap was refused: if the service has a rate limit, turn it off"
            )
        for table in sorted(entry.unrepeated_tables):
            reason = f"on fresh records it does not change {table}: take its ids from responses"
            yield Gap(name, reason, is_idle=True, tables=[table])

    def _has_overlapped(self, entry: StudiedCall) -> bool:
        """A page that the block opens several times overlaps itself only once."""
        pages = (e for e in self.known.session.writes if e.is_writing_get and entry.is_writing_get)
        alike = (each for each in pages if each.call.request == entry.call.request)
        return any(each.position in self.tally.overlapped for each in (entry, *alike))

    def _missing_interruptions(self, entry: StudiedCall) -> Iterator[Gap]:
        name, tally, stores = entry.call.name, self.tally, self.reach.stores
        if incident := tally.unmet.get(entry.position):
            yield Gap(name, f"it was refused in the trial of `{incident.text}`")
        for method in (Method.LOST_ANSWER, Method.CRASH):
            if (entry.position, method) in tally.missed_interruptions - tally.interrupted:
                reason = (
                    f"it had no trial {method.value}: it was refused, or sent other SQL, "
                    "when planc repeated it"
                )
                yield Gap(name, reason, is_idle=True)
        if entry.change.facts and not entry.statements:
            has_no_sql = stores.has_server and not stores.has_sql_server
            reason = "planc saw no SQL, so it was neither held nor stopped half-way"
            tables = entry.change.tables if has_no_sql else ()
            yield Gap(name, reason, is_idle=has_no_sql, tables=tables)

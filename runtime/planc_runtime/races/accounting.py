"""The account of a block's writes: which of them were not tested, and why."""

from collections.abc import Callable, Collection, Iterable, Iterator
from typing import NamedTuple

from planc_runtime.clients.exchange_text import exchange_of
from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.statements.overlaps import CallRule
from planc_runtime.plan.values.excerpts import excerpt
from planc_runtime.races.answers import is_page
from planc_runtime.races.finding_text import target_text
from planc_runtime.races.missed_jobs import MissedJobs
from planc_runtime.races.search import Search
from planc_runtime.races.sql_traces import named_in
from planc_runtime.races.stages import StudiedCall
from planc_runtime.races.trials import Method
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
    is_refused: bool = False
    """Whether the call did not work even in order, as after a change of the application."""

    @property
    def target(self) -> str:
        return target_text(self.call, sorted(self.tables) if self.job_of else ())

    def is_accepted_by(self, rules: Iterable[CallRule]) -> bool:
        rules = [each for each in rules if each.subject == UNTESTED]
        whole = {each.call for each in rules if each.table is None}
        in_table = {each.call for each in rules if each.table in self.tables}
        if self.job_of:
            return bool(in_table) or whole.issuperset(self.job_of)
        return self.call in whole | in_table


def calls_without_a_run(search: Search, line_of: Callable[[SourceLocation], str]) -> Iterator[Gap]:
    session = search.runner.session
    for entry in sorted(session.refused, key=lambda each: each.position):
        line, response = line_of(entry.location), _refusal(entry.reply.last_step or entry.reply)
        reason = f"it does not work at {line}, where it gets {response}: correct the request"
        yield Gap(entry.call.name, reason, is_refused=True)
    for position, cause in session.unsent.items():
        if call := session.steps[position].call:
            yield Gap(call, f"it needs the result of {cause.call.name}")


def _refusal(reply: Reply) -> str:
    """The start of a page is the same for each response, so its markup would say nothing."""
    if not is_page(reply):
        return excerpt(exchange_of(reply).response)
    status, location = str(reply.fields["status"]), reply.fields["headers"].get("location")
    if location:
        return excerpt(f"{status} to {location}")
    return excerpt(f"{status} ({reply.error})") if status == "200" and reply.error else status


def gaps_without_trials(search: Search) -> Iterator[Gap]:
    session = search.runner.session
    for entry in session.entries.values():
        is_write = entry in session.writes or entry.call.may_write
        if is_write and entry.call.name not in session.skipped:
            yield Gap(entry.call.name, "the block has no time for trials", is_idle=True)


def gaps_of(search: Search) -> Iterator[Gap]:
    session = search.runner.session
    for entry in session.entries.values():
        if entry.call.name in session.skipped:
            continue
        is_selected = not search.selection or entry.call.name in search.selection
        if is_selected and (entry in session.writes or entry.call.may_write):
            yield from _unread_data(search, entry)
        if is_selected and entry in session.writes:
            yield from _missing_trials(search, entry)
    yield from _untested_jobs(search)


def gaps_of_missed_jobs(missed_jobs: MissedJobs, others: Iterable[Gap]) -> list[Gap]:
    """A job that is also too slow has its gap already, which the plan may accept."""
    reported = {table for gap in others if gap.job_of for table in gap.tables}
    gaps = []
    for entry, tables in missed_jobs.tables.items():
        if not tables <= reported:
            reason = (
                f"its job changed {', '.join(sorted(tables))} after the trials, but not at first: "
                "give the worker a `ready` line or a healthcheck that passes once it takes jobs"
            )
            gaps.append(Gap(entry.call.name, reason, tables=tables))
    return gaps


def _untested_jobs(search: Search) -> Iterator[Gap]:
    session = search.runner.session

    def gap(entry: StudiedCall, reason: str, table: str) -> Gap:
        earlier = (each.call.name for each in session.writes if each.position < entry.position)
        calls = {entry.call.name, *earlier}
        return Gap(entry.call.name, reason, is_idle=True, tables=[table], job_of=calls)

    job_finder = session.job_finder
    for table, entry in sorted(job_finder.unclaimed.items()):
        reason = (
            f"the job of this or an earlier call does not always change {table} within "
            f"{job_finder.window_of(entry):g} s: add a line such as "
            f'`expect job by {entry.call.name} in "{table}" within 30s`'
        )
        yield gap(entry, reason, table)
    for table, entry in sorted(job_finder.beside_timer.items()):
        reason = f"it and a timer change the same part of {table}: turn the timer off"
        yield gap(entry, reason, table)


def _unread_data(search: Search, entry: StudiedCall) -> Iterator[Gap]:
    databases = search.runner.observer.databases
    changes = [each for each in entry.statements if each.changes]
    tables = named_in(changes, databases.unread_tables)
    if not (changes and all(each.sql for each in changes)):
        tables = set(databases.unread_tables)
    for table in sorted(tables):
        yield Gap(
            entry.call.name, f"it may change {table}, which planc has not read", tables=[table]
        )
    has_no_effect = entry.change.is_repeatable and not (entry.changes_records or tables)
    writes_elsewhere = any(e.changes and not (e.sql or e.is_embedded) for e in entry.trace)
    if databases.has_unread_database and (has_no_effect or writes_elsewhere):
        yield Gap(entry.call.name, "it may change a database that planc has not read")
    elif entry in search.tally.outside_tables and not tables:
        yield Gap(entry.call.name, "a read shows its effect, but no record does", is_idle=True)
    elif _only_updates_session(search, entry):
        yield Gap(
            entry.call.name, "it changes only its session, which is not compared", is_idle=True
        )
    elif databases.has_other_store and has_no_effect:
        yield Gap(
            entry.call.name,
            "it changes no table, and planc cannot read the other store",
            is_idle=True,
        )
    elif search.block.incidents and not (entry.places or tables):
        reason = "it changes no record that an incident could harm: see whether it is refused"
        yield Gap(entry.call.name, reason, is_idle=True)


def _only_updates_session(search: Search, entry: StudiedCall) -> bool:
    """A cart may live there. A login or a logout adds or removes a row instead."""
    bookkeeping, places = search.runner.observer.relevance.bookkeeping, entry.change.facts
    only_stamps = all(map(bookkeeping.is_stamp, places))
    return not entry.changes_records and entry.change.only_updates and not only_stamps


def _missing_trials(search: Search, entry: StudiedCall) -> Iterator[Gap]:
    tally, databases = search.tally, search.runner.observer.databases
    if entry in tally.unrepeatable:
        reason = (
            "it works neither after a restore nor on fresh records: "
            "create its records with `unique_number()` in the scenario"
        )
        yield Gap(entry.call.name, reason, is_idle=True)
    elif (cluster := entry.call.nodes[0].cluster) in tally.single_workers:
        reason = (
            f"requests to {cluster} could not overlap, because it answered nothing while one "
            "was held, so no race is ruled out: start it with several workers or threads"
        )
        yield Gap(entry.call.name, reason, is_idle=True)
    elif entry in tally.out_of_time:
        yield Gap(
            entry.call.name,
            "the time ended before its first trials: write a longer time after `for`",
        )
    elif entry not in tally.overlapped and not search.selection:
        yield Gap(
            entry.call.name,
            "each overlap was refused: if the service has a rate limit, turn it off",
        )
    for table in sorted(entry.unrepeated_tables):
        reason = f"on fresh records it does not change {table}: take its ids from responses"
        yield Gap(entry.call.name, reason, is_idle=True, tables=[table])
    if fault := tally.unmet.get(entry):
        yield Gap(entry.call.name, f"it was refused in the trial of `{fault.describe()}`")
    for method in (Method.LOST_ANSWER, Method.CRASH):
        if (entry, method) in tally.missed_interruptions - tally.interrupted:
            reason = (
                f"it had no trial {method.value}: it was refused, or sent other SQL, "
                "when planc repeated it"
            )
            yield Gap(entry.call.name, reason, is_idle=True)
    if entry.change.facts and not entry.statements:
        has_no_sql = bool(databases.nodes) and not databases.servers
        reason = "planc saw no SQL, so it was neither held nor stopped half-way"
        yield Gap(
            entry.call.name,
            reason,
            is_idle=has_no_sql,
            tables=entry.change.tables if has_no_sql else (),
        )

"""The expected commits of a write: the commits and the requests to mocks that its job makes.

A run ends when those of all its writes have come. A commit is recognised by its sender and SQL.
If it has no visible SQL, or the idle system sends the same, it is recognised by its change.
"""

import asyncio
from collections import Counter, defaultdict
from collections.abc import Collection, Hashable, Iterable, Mapping, Sequence
from dataclasses import replace
from decimal import Decimal
from typing import NamedTuple

from planc_runtime.databases.contents import Contents
from planc_runtime.engine.stopwatch import spends
from planc_runtime.races.record.changes import Aspect, Change, Place, amount_at, parts_of
from planc_runtime.races.record.commits import Commits
from planc_runtime.races.record.jobs import Effect, ExpectedCommits, Kind, RowMarks, new_values
from planc_runtime.races.stack.observer import POLL
from planc_runtime.races.stack.table_comparison import change_between
from planc_runtime.races.study.ledger import STEP, CommittedChange, Ledger
from planc_runtime.results.progress_messages import Phase

_GRACE = 0.05
"""Seconds. A job may end with what no table shows, such as the release of a lock in Redis."""


class JobProgress(NamedTuple):
    """The end of a wait for jobs."""

    contents: Contents
    effect: Effect
    commits: Counter[Kind]
    seconds: float
    """The time until the last awaited thing that has come."""


def job_shown_by(
    ledger: Ledger,
    changes: Sequence[CommittedChange],
    answered: float,
    whole: Effect,
    idle: Collection[Kind],
) -> ExpectedCommits:
    """Take a job from the changes of one run, which must not include periodic writes."""
    late = [each for each in changes if each.is_late]
    of_job = {kind for each in late for kind in each.kinds if kind not in idle}
    # A commit without SQL may be a periodic write, but the job cannot have ended before it.
    of_job |= {kind for each in late for kind in each.kinds if not kind.sql}
    counts = ledger.kinds_of({statement for each in changes for statement in each.statements})
    kinds = {}
    for part in {each.part for each in late}:
        own = [each.kinds for each in late if each.part == part]
        if all(each and all(kind.sql and kind in of_job for kind in each) for each in own):
            kinds[part] = frozenset[Kind]().union(*own)
    return ExpectedCommits(
        frozenset(place for each in late for place in each.places),
        max([answered, *(each.time for each in late)]) - answered,
        commits=Counter({kind: counts[kind] for kind in of_job}),
        kinds=kinds,
        whole=whole,
        unfinished=frozenset(_unfinished_cells(late, whole.change)),
    )


def narrowed(job: ExpectedCommits, progress: JobProgress) -> ExpectedCommits:
    """Return what a repetition has in common with a job."""
    commits = job.commits & progress.commits
    kinds = {part: own for part, own in job.kinds.items() if all(map(commits.get, own))}
    missing = missing_changes([job], parts_of(job.places) - kinds.keys(), progress.effect)
    places = frozenset(place for place in job.places if place.part not in missing)
    if not places:
        return ExpectedCommits()
    seconds = max(job.seconds, progress.seconds)
    return replace(job, places=places, seconds=seconds, commits=commits, kinds=kinds)


@spends(Phase.JOBS)
async def await_jobs(
    ledger: Ledger,
    jobs: Sequence[ExpectedCommits],
    before: Contents,
    sent: Counter[Place],
    limit: float,
) -> JobProgress:
    """Wait for the jobs that have been started since a state, and since the last `clear`."""
    observer, reader = ledger.observer, Commits()
    began = last = observer.now()
    wanted, commits = sum((each.commits for each in jobs), Counter[Kind]()), Counter[Kind]()
    unsure = {part for each in jobs for part in parts_of(each.places) - each.kinds.keys()}
    routes = {part for part in unsure if part.aspect is Aspect.SENT}
    missing = unsure

    async def read() -> tuple[Contents, Effect]:
        contents = await observer.databases.read()
        return contents, Effect(change_between(before, contents), observer.effects.count() - sent)

    while observer.now() < began + limit:
        new = ledger.kinds_of(reader.new_in(observer.statements))
        if new & (wanted - commits):
            last = observer.now()
        commits += new
        if new and _may_be_batch(jobs, wanted - commits) and wanted.keys() <= commits.keys():
            _, effect = await read()
            # The rows of a second commit may be visible before it is reported.
            await asyncio.sleep(_GRACE)
            commits += ledger.kinds_of(reader.new_in(observer.statements))
            parts = parts_of(place for each in jobs for place in each.places)
            if _may_be_batch(jobs, wanted - commits) and not missing_changes(jobs, parts, effect):
                wanted &= commits
        if wanted - commits:
            await asyncio.sleep(STEP)
            continue
        if unsure <= routes:
            effect = Effect(Change(), observer.effects.count() - sent)
        else:
            _, effect = await read()
        earlier, missing = missing, missing_changes(jobs, unsure, effect)
        if earlier - missing:
            last = observer.now()
        if not missing:
            break
        await asyncio.sleep(POLL)
    await asyncio.sleep(_GRACE)
    await observer.await_commits()
    commits += ledger.kinds_of(reader.new_in(observer.statements))
    return JobProgress(*await read(), commits, last - began)


def _may_be_batch(jobs: Sequence[ExpectedCommits], absent: Counter[Kind]) -> bool:
    """One statement may add the rows of several jobs, so that no second one is going to come."""
    return len(jobs) > 1 and any(
        part.aspect is Aspect.ADDED and kinds <= absent.keys()
        for each in jobs
        for part, kinds in each.kinds.items()
    )


def missing_changes(
    jobs: Sequence[ExpectedCommits], parts: Iterable[Place], now: Effect
) -> set[Place]:
    """Return those of some parts that do not yet look as the jobs leave them."""
    periodic_writes = {table: marks for each in jobs for table, marks in each.periodic_rows.items()}
    present, wanted = (
        _amounts([now], periodic_writes),
        _amounts([each.whole for each in jobs], periodic_writes),
    )
    unfinished = {cell for each in jobs for cell in each.unfinished}

    def is_missing(part: Place) -> bool:
        new_rows = Place(Aspect.ADDED, part.table)
        if part.aspect is Aspect.REMOVED and present.get(new_rows, 0) > wanted.get(new_rows, 0):
            return True  # The row of a queue is still there.
        if any(
            cell.part == part and value in new_values(now.change, cell.table, cell.column)
            for cell, value in unfinished
        ):
            return True
        return part in wanted and (part not in present or present[part] < wanted[part])

    return set(filter(is_missing, parts))


def _amounts(
    effects: Iterable[Effect], periodic_writes: Mapping[str, RowMarks]
) -> dict[Place, Decimal]:
    """Return what adds up over several jobs: requests, new rows, and differences of numbers."""
    amounts = defaultdict[Place, Decimal](Decimal)
    for change, sent in effects:
        facts = {**change.facts, **sent}
        for place in facts:
            # The debit and the credit of a transfer are in one column.
            amounts[place.part] += abs(amount_at(place, facts))
        for table in periodic_writes.keys() & change.added.keys():
            amounts[Place(Aspect.ADDED, table)] -= sum(
                map(periodic_writes[table].match, change.added[table])
            )
    return dict(amounts)


def _unfinished_cells(
    late: Iterable[CommittedChange], whole: Change
) -> Iterable[tuple[Place, Hashable]]:
    for committed in late:
        for place in (each for each in committed.places if each.aspect is Aspect.CELL):
            earlier = committed.change.rows[place.table, place.row][0].get(place.column)
            is_new_row = (place.table, place.row) not in whole.rows
            if is_new_row and earlier not in new_values(whole, place.table, place.column):
                yield place, earlier

"""Recognition of the moments at which a worker has taken a job, and is busy with it."""

from collections.abc import Callable, Collection
from itertools import dropwhile, pairwise
from typing import NamedTuple

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.races.record.commits import Commits
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.sql_traces import named_in
from planc_runtime.races.study.ledger import Ledger

_SHORTEST_WORK = 0.1
"""Seconds. A stop signal cannot be aimed at a shorter time between two statements."""


class BusyMoment(NamedTuple):
    is_claim: Callable[[SqlStatement], bool] | None
    delay: float
    """Seconds after the claim, or after the write's answer if the job is claimed in no table."""


def claim_matcher(
    workers: Collection[str], tables: Collection[str]
) -> Callable[[SqlStatement], bool]:
    """Match a worker's first commit in a table in which the request has committed before."""
    commits = Commits()
    stored: set[str] = set()

    def is_claim(statement: SqlStatement) -> bool:
        changed = named_in(commits.made_by(statement), tables)
        if statement.sender in workers:
            return not stored.isdisjoint(changed)
        stored.update(changed)
        return False

    return is_claim


def begun_job_matcher(
    alone: Run, workers: Collection[str], ledger: Ledger
) -> Callable[[SqlStatement], bool] | None:
    """Match the beginning of a job's work, or return None if its worker claims it in no table.

    `alone` is a run of the write by itself.

    A worker may defer its stop signal only once the work has begun, so the statement after the
    claim is preferred. That is too late if it commits.
    """
    tables = alone.tables

    def is_work(statement: SqlStatement) -> bool:
        return statement.sender in workers and bool(named_in([statement], tables))

    if not (claimed := _from_claim(alone, workers, ledger)):
        return None
    is_claim, has_claimed = claim_matcher(workers, tables), False
    if (work := next(filter(is_work, claimed[1:]), None)) is None or work.commits:
        return is_claim

    def follows_claim(statement: SqlStatement) -> bool:
        nonlocal has_claimed
        if has_claimed:
            return is_work(statement)
        has_claimed = is_claim(statement)
        return False

    return follows_claim


def busy_moment(alone: Run, workers: Collection[str], ledger: Ledger) -> BusyMoment | None:
    """Return the middle of the longest time for which a job sends no statement, as it renders."""
    job, claimed = alone.writes[0].entry.late, _from_claim(alone, workers, ledger)
    began = claimed[0].time if claimed else alone.answered
    own = [each for each in alone.statements if each.sender in workers and each.time > began]
    commits = (each.time for each in own if ledger.kinds_of([each]) & job.commits)
    ended = max(commits, default=began + job.seconds)
    times = [began, *(each.time for each in own if each.time < ended), ended]
    start, end = max(pairwise(times), key=lambda pair: pair[1] - pair[0])
    if end - start < _SHORTEST_WORK:
        return None
    is_claim = claim_matcher(workers, alone.tables) if claimed else None
    return BusyMoment(is_claim, (start + end) / 2 - began)


def _from_claim(alone: Run, workers: Collection[str], ledger: Ledger) -> list[SqlStatement]:
    """Return a claim and the statements after it. A commit that ends the job is no claim."""
    is_claim = claim_matcher(workers, alone.tables)
    rest = list(dropwhile(lambda each: not is_claim(each), alone.statements))
    return rest if ledger.kinds_of(rest[1:]) & alone.writes[0].entry.late.commits else []

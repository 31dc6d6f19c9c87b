"""Recognition of the moment at which a worker has taken a job from a table."""

from __future__ import annotations

from collections.abc import Callable, Collection
from itertools import dropwhile

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.optional.overlaps.commits import Commits
from planc_runtime.optional.overlaps.ledger import Ledger
from planc_runtime.optional.overlaps.runs import Run
from planc_runtime.optional.overlaps.sql_traces import named_in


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
    tables, job = alone.end.contents, alone.writes[0].entry.late

    def is_work(statement: SqlStatement) -> bool:
        return statement.sender in workers and bool(named_in([statement], tables))

    was_claim = claim_matcher(workers, tables)
    rest = list(dropwhile(lambda each: not was_claim(each), alone.statements))[1:]
    if not ledger.kinds_of(rest) & job.commits:
        return None
    is_claim, has_claimed = claim_matcher(workers, tables), False
    if (work := next(filter(is_work, rest), None)) is None or work.commits:
        return is_claim

    def follows_claim(statement: SqlStatement) -> bool:
        nonlocal has_claimed
        if has_claimed:
            return is_work(statement)
        has_claimed = is_claim(statement)
        return False

    return follows_claim

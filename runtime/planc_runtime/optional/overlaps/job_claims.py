"""Recognition of the commit by which a worker takes a job from a table."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection

from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.optional.overlaps.ledger import Ledger
from planc_runtime.optional.overlaps.runs import Run
from planc_runtime.optional.overlaps.sql_traces import named_in


def claim_matcher(
    workers: Collection[str], tables: Collection[str]
) -> Callable[[SqlStatement], bool]:
    """Match a worker's first commit in a table in which the request has committed before."""
    uncommitted: dict[str, set[str]] = defaultdict(set)
    stored: set[str] = set()

    def is_claim(statement: SqlStatement) -> bool:
        if statement.changes:
            uncommitted[statement.connection] |= named_in([statement], tables)
        if not statement.commits:
            return False
        changed = uncommitted.pop(statement.connection, set())
        if statement.sender in workers:
            return not stored.isdisjoint(changed)
        stored.update(changed)
        return False

    return is_claim


def has_claim(whole: Run, workers: Collection[str], ledger: Ledger) -> bool:
    """Return whether such a commit comes before the rest of the job."""
    is_claim, job = claim_matcher(workers, whole.end.contents), whole.writes[0].entry.late
    claims = (at for at, each in enumerate(whole.statements) if is_claim(each))
    if (first := next(claims, None)) is None:
        return False
    return bool(ledger.kinds_of(whole.statements[first + 1 :]) & job.commits)

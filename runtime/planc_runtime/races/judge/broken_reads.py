"""Detection of the reads that a trial has broken for good."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from planc_runtime.races.judge.case import Case
from planc_runtime.races.record.calls import Start, StudiedCall, distinct
from planc_runtime.races.record.needs import (
    FailingAfterOrders,
    FailingReads,
    FailsAfterRestore,
    Judging,
    Restart,
)
from planc_runtime.races.record.runs import Order, Run, View


class Breakage(NamedTuple):
    replies: View
    is_in_memory: bool = False
    """True if a restore did not repair it, so that the services were restarted."""
    has_replaced_tables: bool = False


def broken_reads(case: Case, run: Run, start: Start, orders: Sequence[Order]) -> Judging[Breakage]:
    """Return the reads that keep failing, although they work after each of some orders."""
    session = case.known.session
    reads = distinct(_judged(case, session.reads, orders))
    broken = (yield from FailingReads(run, reads)) if reads else {}
    if not (broken and session.may_restore):
        return Breakage(broken)
    if is_in_memory := (yield from FailsAfterRestore(next(iter(broken)))):
        yield from Restart()
    yield from FailingAfterOrders(start, orders)
    replies = {each: broken[each] for each in _judged(case, broken, orders)}
    return Breakage(replies, is_in_memory, has_replaced_tables=True)


def _judged(case: Case, reads: Iterable[StudiedCall], orders: Sequence[Order]) -> list[StudiedCall]:
    exempt = {read for each in orders for read in case.evidence.failing.get(each, ())}
    return [each for each in reads if each not in exempt]

"""Correction of a history for measures, which describe the declared load and not its bursts."""

from __future__ import annotations

from bisect import bisect
from collections.abc import Sequence
from dataclasses import replace

from planc_runtime.engine.state.fault_periods import Period, overlaps_any
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import REQUEST, kind_of
from planc_runtime.history.windows import SETTLE
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.workloads.bursts import Member


def without_contention(
    history: History,
    pairs: Sequence[tuple[Member, Member]],
    faults: Sequence[Period],
    blocks: Sequence[float],
) -> History:
    """Return a history in which no operation of a pair has waited for, or lost to, the other.

    `blocks` are the start times of the loads, which may differ in rate and so in their errors.
    """

    def refusal(o: Operation) -> tuple[int, str, ReplyClass]:
        return bisect(blocks, o.invoked), o.workload, o.reply_class

    members = {(each.process, each.invoked): each for pair in pairs for each in pair}
    found: dict[tuple[int, float], Operation] = {}
    ordinary_errors = set()
    for o in history:
        if (o.process, o.invoked) in members and kind_of(o) != REQUEST:
            found[o.process, o.invoked] = o
        elif not (o.succeeded or kind_of(o) == REQUEST) and not overlaps_any(
            o.invoked, o.completed or o.invoked, faults
        ):
            ordinary_errors.add(refusal(o))
    corrected: dict[int, Operation] = {}
    for pair in pairs:
        both = [found[key] for each in pair if (key := (each.process, each.invoked)) in found]
        if len(both) < 2:
            continue
        winner, loser = sorted(both, key=lambda o: (not o.succeeded, o.completed or 0.0))
        if not winner.succeeded:
            continue
        # An error that single requests get as well is not caused by the burst. Nor is one of an
        # outage that the other request outlasted or came before.
        is_ordinary = refusal(loser) in ordinary_errors or _met_edge(loser, winner, faults)
        if loser.succeeded:
            corrected[id(loser)] = _without_wait(loser, winner)
        elif not is_ordinary and _lost_to(winner, loser, members[loser.process, loser.invoked]):
            served = replace(loser, outcome=Outcome.UNKNOWN, error_class=ReplyClass.ACCEPTED)
            corrected[id(loser)] = _without_wait(served, winner)
    return History([corrected.get(id(o), o) for o in history])


def _met_edge(a: Operation, b: Operation, faults: Sequence[Period]) -> bool:
    """Return whether a fault began or ended while one of two operations was in flight."""
    began, ended = min(a.invoked, b.invoked), max(a.completed or 0.0, b.completed or 0.0)
    return any(began < edge < ended for each in faults for edge in (each.start, each.end - SETTLE))


def _lost_to(winner: Operation, loser: Operation, member: Member) -> bool:
    """Return whether an operation was turned away, or had no time left after the other one."""
    if loser.reply_class is ReplyClass.TIMEOUT:
        return (loser.latency or 0.0) < 2 * (winner.latency or 0.0)
    return member.refused


def _without_wait(later: Operation, earlier: Operation) -> Operation:
    """Deduct the time for which a serial service was busy with the other operation."""
    own, other = later.latency or 0.0, earlier.latency or 0.0
    busy = (earlier.completed or 0.0) - later.invoked
    return replace(later, intended=later.intended + max(0.0, min(own - other, busy)))

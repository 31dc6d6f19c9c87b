"""The faults that are tried at each failure point, and their order."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence

from planc_runtime.results.failure_points import Point, PointTrial
from planc_vocabulary.io_steps import Moment, Verb

_FIRST_REPEATS, _LAST_REPEATS = 12, 2
"""Of many steps with one name, such as the writes of a large file, only these are tried."""
_ORDER = ("crash", "cut", "lose_unsynced", "fill_disk", "fail_fsync")


def plan_trials(
    points: Sequence[Point], faults: Mapping[str, Collection[str]], *, is_start: bool
) -> list[PointTrial]:
    """Return the trials that `faults` allows for each node, the most promising first.

    A node that calls no other is usually a database. It has seen more tests than its callers, and
    takes longer to restart, so its own faults come last.
    """
    callers = {each.node for each in points if each.verb is Verb.SENDS}
    trials = [
        each
        for each in _trials(points, faults)
        if each.kind in faults.get(each.target, ())
        and (not is_start or each.kind in ("crash", "lose_unsynced"))
    ]

    def rank(trial: PointTrial) -> tuple[bool, bool, int]:
        is_store = bool(callers) and trial.target not in callers and trial.kind != "cut"
        return points[trial.point].is_rare, is_store, _ORDER.index(trial.kind)

    return sorted(trials, key=rank)


def _trials(points: Sequence[Point], nodes: Collection[str]) -> Iterator[PointTrial]:
    last = {each.node: index for index, each in enumerate(points) if not each.is_rare}
    with_files = {each.node for each in points if not each.verb.is_message}
    repeats = Counter((e.node, e.verb, e.label, e.peer) for e in points)
    for index, point in enumerate(points):
        count = repeats[point.node, point.verb, point.label, point.peer]
        if _FIRST_REPEATS < point.occurrence <= count - _LAST_REPEATS:
            continue
        # A crash after any other step equals a crash before the node's next one.
        is_last = index >= last.get(point.node, 0)
        for moment in Moment if is_last else (Moment.BEFORE,):
            for kind in ("crash", "lose_unsynced") if point.node in with_files else ("crash",):
                yield PointTrial(point=index, kind=kind, moment=moment, target=point.node)
        # A cut at the caller would also cut its clients off, and so hide a false acknowledgement.
        is_call = point.verb is Verb.SENDS and point.peer in nodes
        target = point.peer if is_call else point.node
        yield PointTrial(point=index, kind=_error(point.verb), moment=Moment.BEFORE, target=target)


def _error(verb: Verb) -> str:
    if verb.is_message:
        return "cut"
    return "fail_fsync" if verb is Verb.SYNCS else "fill_disk"

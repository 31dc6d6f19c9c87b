"""The faults that are tried at each failure point, and their order."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence

from planc_runtime.results.failure_points import Point, PointTrial
from planc_vocabulary.hunt_faults import DISK_ERRORS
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
        for trial in _trials(points, faults, is_start)
        if trial.kind in faults.get(trial.target, ())
        and (not is_start or trial.kind in ("crash", "lose_unsynced"))
        for each in _with_restarts(trial, faults[trial.target])
    ]

    def rank(trial: PointTrial) -> tuple[bool, bool, int]:
        is_store = bool(callers) and trial.target not in callers and trial.kind != "cut"
        return points[trial.point].is_rare, is_store, _ORDER.index(trial.kind)

    return sorted(trials, key=rank)


def _trials(
    points: Sequence[Point], nodes: Collection[str], is_start: bool
) -> Iterator[PointTrial]:
    last = {each.node: index for index, each in enumerate(points) if not each.is_rare}
    with_files = {each.node for each in points if not each.verb.is_message}
    # A database may sync each of its files when it starts, so their names do not count there.
    names = [(e.node, e.verb, e.peer, "" if is_start else e.label) for e in points]
    totals, seen = Counter(names), Counter[object]()
    for index, (point, name) in enumerate(zip(points, names, strict=True)):
        seen[name] += 1
        if _FIRST_REPEATS < seen[name] <= totals[name] - _LAST_REPEATS:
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


def _with_restarts(trial: PointTrial, allowed: Collection[str]) -> Iterator[PointTrial]:
    """Yield a trial, or the two ways in which a disk error can come to light.

    A node may acknowledge the failed operation, which its next write can repair. Or it may stop
    writing, which a restart repairs. What a failed sync has dropped is lost only in a power cut.
    """
    if trial.kind not in DISK_ERRORS:
        yield trial
        return
    is_sync = trial.kind == "fail_fsync"
    restart = "lose_unsynced" if is_sync and "lose_unsynced" in allowed else "crash"
    for goes_on in (True,) if is_sync and restart == "crash" else (False, True):
        yield trial.model_copy(update={"restart": restart, "goes_on": goes_on})


def _error(verb: Verb) -> str:
    if verb.is_message:
        return "cut"
    return "fail_fsync" if verb is Verb.SYNCS else "fill_disk"

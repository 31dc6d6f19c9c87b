"""The faults that are tried at each failure point, and their order.

A few crashes that leave a file unfinished come first. The order is then breadth first: each point
gets one fault before any gets a second.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from planc_runtime.results.failure_points import (
    HEAD_START,
    Assignment,
    Phase,
    Point,
    PointTrial,
    Rank,
    TrialOutcome,
    restart_kind,
)
from planc_vocabulary.disk_outcomes import OUTCOMES, DiskOutcome
from planc_vocabulary.faults import POWER_CUTS
from planc_vocabulary.hunt_faults import DISK_ERRORS
from planc_vocabulary.io_steps import Moment, Verb

_FIRST_REPEATS, _LAST_REPEATS = 12, 2
"""Of many steps with one name, such as the writes of a large file, only these are tried."""
_EARLY_REPEATS = 2
_DESTRUCTIVE = (Verb.RENAMES, Verb.REMOVES, Verb.TRUNCATES)
_CRASH_FIRST = ("crash", "cut", "lose_unsynced", "fill_disk", "fail_fsync")
"""A crash loses the message too, and it stops between a destructive step and its repair."""
_POWER_CUT_FIRST = ("lose_unsynced", "crash", "fail_fsync", "fill_disk")
"""A power cut includes a crash, and has most to lose before a sync and after the last step."""
_FULL_DISK_FIRST = ("fill_disk", "crash", "lose_unsynced")
"""A full disk keeps the write from happening too, and runs the code that handles the error.
A power cut would undo the earlier writes, and so hide the half-written file that a crash leaves."""


def plan_trials(
    points: Sequence[Point], assignment: Assignment, mapping: Collection[str] = ()
) -> list[PointTrial]:
    """Return the trials that each node may get, the most promising first.

    The nodes in `mapping` change files without any step.
    """
    faults = assignment.faults
    # A node that calls no other is usually a database. It has seen more tests than its callers, and
    # takes longer to restart.
    callers = {each.node for each in points if each.verb is Verb.SENDS}
    ranks, unfinished = dict(_ranks(points)), _unfinished_files(points, faults)
    trials = [
        *_variants(trial, points[trial.point], faults[trial.target])
        for trial in _trials(points, ranks, faults, mapping)
        if trial.kind in faults.get(trial.target, ()) and _is_possible(trial, points, assignment)
    ]
    head_starts = [*_crashes_after(unfinished, points, trials)]
    trials += (each for each in head_starts if each not in trials)
    for each in trials:
        point, is_internal = points[each.point], each.kind != "cut"
        # Only the first recovery of a cluster follows the plan's load.
        follows_load = point.is_rare and bool(assignment.recovering)
        each.is_alone = assignment.is_load or assignment.is_first_start or follows_load
        kinds = {each.kind, each.restart}
        each.is_claimed = kinds.isdisjoint(assignment.unclaimed.get(each.target, ()))
        each.rank = ranks.get(each.point, Rank())._replace(
            is_stock=is_internal and each.target in assignment.stock,
            is_store=is_internal and bool(callers) and each.target not in callers,
        )
        if each.kind in assignment.accepted.get(each.target, ()):
            each.outcome = TrialOutcome.ACCEPTED
    _assign_turns([each for each in trials if each.outcome is TrialOutcome.NOT_TRIED], points)
    for each in head_starts:
        each.rank = each.rank._replace(turn=HEAD_START)
    return sorted(trials, key=lambda each: each.rank)


def _unfinished_files(points: Sequence[Point], faults: Mapping[str, list[str]]) -> list[int]:
    """Return the points that create each kind of file, and a write of what a catch-up receives.

    A label has no numbers, so it names a kind. Replicas create the same kinds, and one stands for
    all. What a node does with a received file differs from what it does with its own.
    """
    found: dict[object, int] = {}
    for index, each in enumerate(points):
        if each.is_rare or "crash" not in faults.get(each.node, ()):
            continue
        kind = each.label, each.phase is Phase.CATCH_UP
        if each.verb is Verb.CREATES:
            found.setdefault(kind, index)
        elif each.verb is Verb.WRITES and each.phase is Phase.CATCH_UP and kind in found:
            found.setdefault("transfer", index)
    return [*found.values()]


def _crashes_after(
    chosen: Iterable[int], points: Sequence[Point], planned: Sequence[PointTrial]
) -> Iterator[PointTrial]:
    """Yield a crash after each of some points. One that is planned already is not made twice."""
    for index in chosen:
        crash = PointTrial(
            point=index, kind="crash", moment=Moment.AFTER, target=points[index].node
        )
        yield next((each for each in planned if each == crash), crash)


def _assign_turns(trials: Sequence[PointTrial], points: Sequence[Point]) -> None:
    """Give each place the fault that suits it best first, and a tolerated one by its second turn.

    A failure under an unclaimed fault is only an advisory, so it says nothing about the promise.
    """
    places: dict[object, list[PointTrial]] = {}
    for each in trials:
        places.setdefault((each.point, each.moment, each.rank.is_stock), []).append(each)
    for alike in places.values():
        kinds = _kinds_in_order(alike[0], points[alike[0].point])
        first, *rest = sorted(
            alike, key=lambda e: (e.rank.is_store, bool(e.partial) + e.goes_on, kinds.index(e.kind))
        )
        rest.sort(key=lambda each: not each.is_claimed)
        for turn, each in enumerate((first, *rest)):
            each.rank = each.rank._replace(turn=turn)


def _kinds_in_order(trial: PointTrial, point: Point) -> Sequence[str]:
    if point.verb.is_message or not trial.rank.is_safe:
        return _CRASH_FIRST
    is_peak = point.verb is Verb.SYNCS or trial.moment is Moment.AFTER
    return _POWER_CUT_FIRST if is_peak else _FULL_DISK_FIRST


def _ranks(points: Sequence[Point]) -> Iterator[tuple[int, Rank]]:
    """Yield the index of each point that gets trials, and its place among the points.

    Old data is most at risk next to a step that destroys some, and the tenth line of a log is
    unlikely to show more than the first.
    """
    names = [(each.node, each.verb, each.peer, each.label, each.phase) for each in points]
    totals, seen = Counter(names), Counter[object]()
    for index, (point, name) in enumerate(zip(points, names, strict=True)):
        seen[name] += 1
        is_risky = any(each.verb in _DESTRUCTIVE for each in points[max(0, index - 1) : index + 1])
        is_spare = _FIRST_REPEATS < seen[name] <= totals[name] - _LAST_REPEATS
        # A crash before a line of a log is also the only one after the step before it.
        if is_spare and seen[names[index - 1]] > _FIRST_REPEATS:
            continue
        rank = Rank(
            is_repetition=(seen[name] > _EARLY_REPEATS and not point.neighbours) or point.is_rare,
            frequency=point.frequency if point.neighbours else totals[name],
            is_safe=not is_risky,
        )
        yield index, rank


def _trials(
    points: Sequence[Point], chosen: Iterable[int], nodes: Collection[str], mapping: Collection[str]
) -> Iterator[PointTrial]:
    last = {each.node: index for index, each in enumerate(points) if not each.is_rare}
    with_files = {*mapping, *(each.node for each in points if not each.verb.is_message)}
    for index in chosen:
        point = points[index]
        # A crash after any other step equals a crash before the node's next one.
        is_last = point.ends_series if point.phase else index >= last.get(point.node, 0)
        for moment in Moment if is_last else (Moment.BEFORE,):
            for kind in ("crash", "lose_unsynced") if point.node in with_files else ("crash",):
                yield PointTrial(point=index, kind=kind, moment=moment, target=point.node)
        # A cut at the caller would also cut its clients off, and so hide a false acknowledgement.
        is_call = point.verb is Verb.SENDS and point.peer in nodes
        target = point.peer if is_call else point.node
        yield PointTrial(point=index, kind=_error(point.verb), moment=Moment.BEFORE, target=target)


def _is_possible(trial: PointTrial, points: Sequence[Point], assignment: Assignment) -> bool:
    point = points[trial.point]
    if trial.kind == "cut":
        return not assignment.is_start and point.phase not in (Phase.STOP, Phase.START)
    if trial.kind in DISK_ERRORS:
        # A node may refuse to start on a broken disk, and a scenario cannot begin without it.
        return not assignment.is_first_start
    if trial.kind in POWER_CUTS and (assignment.is_first_start or point.phase is Phase.FIRST_LOAD):
        # Before the first change there is nothing to roll back, and so no proof of a power cut.
        made = points[: trial.point + (trial.moment is Moment.AFTER)]
        return any(each.node == point.node and not each.verb.is_message for each in made)
    return True


def _variants(trial: PointTrial, point: Point, allowed: Collection[str]) -> Iterator[PointTrial]:
    """Yield a trial, or each outcome of a disk error with the ways in which it can come to light.

    A node may acknowledge the failed operation, which its next write can repair. Or it may stop
    writing, which a restart repairs. What a failed sync has dropped is lost only in a power cut.
    """
    if trial.kind not in DISK_ERRORS:
        yield trial
        return
    is_sync = trial.kind == "fail_fsync"
    restart = "lose_unsynced" if is_sync and "lose_unsynced" in allowed else restart_kind(allowed)
    ways = (True,) if is_sync and restart == "crash" else (False, True)
    for partial in ("", *OUTCOMES[trial.kind]):
        if partial == DiskOutcome.SHORT_WRITE and point.verb is not Verb.WRITES:
            continue
        # The whole load goes on by itself, and so does a node after a single failure.
        for goes_on in ways[:1] if point.phase or partial == DiskOutcome.ONE_FAILURE else ways:
            changes = {"restart": restart, "goes_on": goes_on, "partial": str(partial)}
            yield trial.model_copy(update=changes)


def _error(verb: Verb) -> str:
    if verb.is_message:
        return "cut"
    return "fail_fsync" if verb is Verb.SYNCS else "fill_disk"

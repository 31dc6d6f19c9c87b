"""Shrinker that reduces a failing generated test case to a minimal one with the same violation.

A shrunk finding has no more clients than the plan, or says that it is not fully shrunk.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from random import Random

from planc.hunt.scenarios.parameter_variation import (
    WorkloadAmount,
    resize_cluster,
    scale_workloads,
    with_planned_clients,
)
from planc.hunt.scenarios.unclaimed_faults import with_claimed_faults
from planc.hunt.schedules.fault_schedule import (
    ScheduledFault,
    expected_end,
    round_up_to_seconds,
)
from planc.hunt.trials.trial import Trial
from planc.syntax import nodes as n

FailurePredicate = Callable[[Trial], bool]

SEEDS_PER_CANDIDATE = 2
"""A seed has a different effect on a changed trial, so some candidates get several seeds."""
_READABLE_FAULTS = 3
"""The shrinker stops trying random excerpts at this number of faults."""
_MAX_EXCERPTS = 150
"""The number of attempts to reproduce a timing-dependent failure with fewer faults."""
_CLIENT_SEEDS = 60
"""The number of attempts to reproduce a failure with the plan's own number of clients."""
_MIN_CLUSTER_SIZE = 3
_MIN_AMOUNTS: Mapping[WorkloadAmount, int] = {"keys": 1, "clients": 2, "rate": 10, "operations": 10}
"""The smallest load that still gives a conclusive verdict after the bug is fixed."""
_TAIL = 1000
"""Milliseconds of load after the last fault, in which its effects can appear."""


def isolate_faults(trial: Trial, fails: FailurePredicate) -> Trial:
    """Remove the faults that a failure does not need, and keep the intensity of the rest.

    In real time, a shorter fault or a lighter load may fail once by luck, and rarely again.
    """
    trial = _first_failing(_planned_clients(trial), fails, 1) or trial
    trial = _first_failing(with_claimed_faults(trial), fails, 1) or trial
    trial = _remove_faults(_shortest_prefix(trial, fails, shorten=True), fails)
    return _first_failing(list(_shorter_loads(trial))[-1:], fails, 1) or trial


def shrink(
    trial: Trial, fails: FailurePredicate, check: n.Node | None = None, *, real_time: bool = False
) -> Trial:
    """Return a smaller trial that still fails. `check` is the statement that `trial` violates."""
    if check in trial.base.load_checks or trial.is_as_written:
        # A measure is only comparable over the same load, and a written scenario keeps its own.
        return _remove_faults(_shortest_prefix(trial, fails, shorten=False), fails)
    trial = _first_failing(_planned_clients(trial), fails, 1 if real_time else None) or trial
    trial = _first_failing(with_claimed_faults(trial), fails, 1) or trial
    trial = _shortest_prefix(trial, fails, shorten=real_time)
    trial = _first_failing(_shorter_loads(trial), fails, 1) or trial
    trial = _remove_faults(trial, fails)
    # This precedes the steps that leave a schedule with no more than it needs to fail.
    trial = _first_failing(_planned_clients(trial), fails, _CLIENT_SEEDS) or trial
    random = Random(trial.seed)
    for _ in range(1, _MAX_EXCERPTS):
        if len(trial.schedule) <= _READABLE_FAULTS:
            break
        if fails(excerpt := _random_excerpt(trial, random)):
            trial = _remove_faults(excerpt, fails)
    for candidates in (_without_chaining, _earlier_starts, _smaller_clusters):
        trial = _first_failing(candidates(trial), fails) or trial
    for index in range(len(trial.schedule)):
        trial = _first_failing(_shorter_faults(trial, index), fails, 1) or trial
    trial = _first_failing(_shorter_loads(trial), fails) or trial
    for amount in _MIN_AMOUNTS:
        trial = _first_failing(_lighter_loads(trial, amount), fails, 1) or trial
    return _first_failing(_without_other_checks(trial, check), fails, 1) or trial


def _first_failing(
    candidates: Iterable[Trial], fails: FailurePredicate, seeds: int | None = None
) -> Trial | None:
    for candidate in candidates:
        for seed in range(candidate.seed, candidate.seed + (seeds or SEEDS_PER_CANDIDATE)):
            if fails(trial := replace(candidate, seed=seed)):
                return trial
    return None


def _planned_clients(trial: Trial) -> Iterator[Trial]:
    if (base := with_planned_clients(trial.base)) != trial.base:
        yield replace(trial, base=base)


def _shortest_prefix(trial: Trial, fails: FailurePredicate, *, shorten: bool) -> Trial:
    """Bisect away the faults after the decisive one. This leaves the run up to there unchanged.

    With `shorten`, the load ends correspondingly earlier, which saves real time.
    """
    low, high = 0, len(trial.schedule)
    while low < high:
        middle = (low + high) // 2
        candidate = replace(trial, schedule=trial.schedule[:middle])
        if shorten:
            candidate = [candidate, *_shorter_loads(candidate)][-1]
        if fails(candidate):
            trial, high = candidate, middle
        else:
            low = middle + 1
    return trial


def _remove_faults(trial: Trial, fails: FailurePredicate) -> Trial:
    """Try the last fault alone, then remove chunks of decreasing size, then the last fault."""
    if len(trial.schedule) > 1 and (
        last_only := _first_failing([replace(trial, schedule=trial.schedule[-1:])], fails)
    ):
        return last_only
    size = len(trial.schedule) // 2
    while size:
        for end in range(len(trial.schedule) - 1, 0, -size):
            schedule = trial.schedule[: max(0, end - size)] + trial.schedule[end:]
            trial = _first_failing([replace(trial, schedule=schedule)], fails) or trial
        size //= 2
    if not trial.schedule:
        return trial
    return _first_failing([replace(trial, schedule=trial.schedule[:-1])], fails, 1) or trial


def _random_excerpt(trial: Trial, random: Random) -> Trial:
    """Return the last few faults as a short trial with a new seed."""
    fixed = [e for e in trial.schedule if not e.duration and (e.from_scenario or e.is_on_links)]
    fixed = fixed if len(fixed) < len(trial.schedule) - 1 else []
    rest = [fault for fault in trial.schedule if fault not in fixed]
    last = rest[-min(random.choice((2, 2, 3, 3, 4, 5)), len(rest) - 1) :]
    moved = [replace(fault, at=fault.at - last[0].at + rest[0].at) for fault in last]
    return replace(_with_schedule(trial, [*fixed, *moved]), seed=random.randrange(10_000))


def _with_schedule(trial: Trial, schedule: Sequence[ScheduledFault]) -> Trial:
    """Replace the schedule, and keep the same amount of load after its end."""
    saved = (expected_end(trial.schedule) - expected_end(schedule)) // 1000 * 1000
    load_duration = trial.load_duration and max(
        trial.load_duration - saved, round_up_to_seconds(max(fault.at for fault in schedule) + 1)
    )
    return replace(trial, schedule=tuple(schedule), load_duration=load_duration)


def _shorter_loads(trial: Trial) -> Iterator[Trial]:
    for tail in (_TAIL, 3 * _TAIL):
        load_duration = round_up_to_seconds(expected_end(trial.schedule) + tail)
        if load_duration < (trial.load_duration or 0):
            yield replace(trial, load_duration=load_duration)


def _without_chaining(trial: Trial) -> Iterator[Trial]:
    schedule = trial.schedule
    if any(fault.chained for fault in schedule) and not any(e.expected_wait for e in schedule):
        yield replace(trial, schedule=tuple(replace(fault, chained=False) for fault in schedule))


def _earlier_starts(trial: Trial) -> Iterator[Trial]:
    """Shift the schedule so that its first fault starts after one or two seconds."""
    start = min((fault.at for fault in trial.schedule if fault.at), default=0)
    for new_start in (1000, 2000):
        if start and (start > new_start or start < new_start == 1000):
            moved = [replace(e, at=e.at and e.at - start + new_start) for e in trial.schedule]
            yield _with_schedule(trial, moved)


def _shorter_faults(trial: Trial, index: int) -> Iterator[Trial]:
    """Shorten one fault, or round its duration down to a value that is easier to read."""
    before, fault, after = (
        trial.schedule[:index],
        trial.schedule[index],
        trial.schedule[index + 1 :],
    )
    unit = next((each for each in (500, 100, 10) if each <= fault.duration), 1)
    for duration in dict.fromkeys(fault.duration // part // unit * unit for part in (4, 2, 1)):
        if 0 < duration < fault.duration:
            yield replace(trial, schedule=(*before, replace(fault, duration=duration), *after))


def _smaller_clusters(trial: Trial) -> Iterator[Trial]:
    """Reduce an odd cluster to three nodes. An even size suggests a rule other than majority."""
    size = len(trial.base.fault_models[0].nodes)
    if size > _MIN_CLUSTER_SIZE and size % 2:
        base = resize_cluster(trial.base, _MIN_CLUSTER_SIZE)
        if base != trial.base:
            yield replace(trial, base=base)


def _lighter_loads(trial: Trial, amount: WorkloadAmount) -> Iterator[Trial]:
    for divisor in (8, 2):
        base = scale_workloads(trial.base, amount, partial(_divide, divisor, _MIN_AMOUNTS[amount]))
        if base != trial.base:
            yield replace(trial, base=base)


def _divide(divisor: int, minimum: int, count: int) -> int:
    return max(min(count, minimum), count // divisor)


def _without_other_checks(trial: Trial, check: n.Node | None) -> Iterator[Trial]:
    """Drop the checks that hold. With so little load, they could be inconclusive after the fix."""
    base = trial.base
    steps = tuple(
        step
        for index, step in enumerate(base.steps)
        if index <= base.target_index or not isinstance(step, n.Expect) or step == check
    )
    invariants = tuple(each for each in trial.invariants if each == check)
    reduced = replace(trial, invariants=invariants, base=replace(base, steps=steps))
    if check is not None and reduced != trial:
        yield reduced

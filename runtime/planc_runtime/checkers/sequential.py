"""Checker for sequential consistency: a total order that respects each process's order.

The definition is from Lamport, "How to Make a Multiprocessor Computer That Correctly Executes
Multiprocess Programs" (1979). Unlike linearizability it ignores real time and is not a local
property, and deciding it is NP-complete even with unique values. A linearizable history passes
immediately, and any other is searched with a budget. The checker is meant for small histories.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from operator import ge
from typing import Any, NamedTuple

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.linearizable import linearizable
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.models import ILLEGAL, Model, ModelFailed
from planc_runtime.checkers.linearizable.partition import partition_history
from planc_runtime.checkers.linearizable.vacuous_history_detection import (
    vacuity_reason,
    without_initial_state_reads,
)
from planc_runtime.checkers.realtime_order import NEVER, Moment
from planc_runtime.checkers.verdicts import UNTESTED, inconclusive, passed, vacuous, violated
from planc_runtime.history import History, Operation, Result, Verdict
from planc_vocabulary.phrases import plural

_WANTED = "sequential"
_TRIAL_STATES = 20_000
_OBJECT_STATES = 100_000
_LARGEST_TO_REDUCE = 400
"""The largest history that is shrunk. Every shrinking trial is a full search."""


def sequential(history: History, *, options: Mapping[str, Any], budget: Budget) -> Verdict:
    """Check that some total order of all operations respects the order of every process.

    The options `model` and `initial` are the same as for `linearizable`.
    """
    strict = linearizable(history, options=options, budget=budget.part(budget.states // 2))
    if strict.result is Result.PASSED:
        return replace(strict, wanted=_WANTED)
    objects = partition_history(
        history, options, without_initial_state_reads(history, history, options)
    )
    if isinstance(objects, str):
        return inconclusive(_WANTED, objects)
    calls = [Step(name, model, call) for name, (model, calls) in objects.items() for call in calls]
    calls.sort(key=lambda step: step.call.start)
    if not any(step.call.certain for step in calls):
        return vacuous(_WANTED, "no operation succeeded, so there is nothing to order")
    try:
        if len(objects) > 1 and (object_steps := _unorderable_object(calls, budget)):
            return _violated(object_steps, budget)
        if orderable(calls, budget):
            if untested := vacuity_reason(history, options):
                return vacuous(_WANTED, untested, **{UNTESTED: True})
            count = sum(not step.call.synthetic for step in calls)
            return passed(_WANTED, f"{plural(count, 'operation')} can be ordered")
    except ModelFailed as error:
        return inconclusive(_WANTED, str(error))
    except OutOfBudget as reason:
        return inconclusive(_WANTED, f"undecided for {len(calls):,} operations: {reason}")
    return _violated(calls, budget)


@dataclass(frozen=True, slots=True)
class Step:
    """A call and the object that it acts on."""

    name: Hashable
    model: Model
    call: Call

    @property
    def operation(self) -> Operation:
        return self.call.operation


class _Queued(NamedTuple):
    """A step in the queue of its process. The order of these tuples is that of real time."""

    start: Moment
    queue: int
    target: int
    """The position of its object among the states."""
    model: Model
    call: Call
    is_pure: bool


type _Position = tuple[tuple[int, ...], tuple[Any, ...]]
"""The number of calls of each process that are already ordered, and the state of each object."""


def orderable(steps: Sequence[Step], budget: Budget) -> bool:
    """Search for a valid order, trying real-time order first. Raises OutOfBudget."""
    queues, initial_states = _queues_and_states(steps)
    # Only indeterminate calls follow these places.
    ends = [
        max((place for place, each in enumerate(queue, 1) if each.call.certain), default=0)
        for queue in queues
    ]
    if not any(ends):
        return True
    visited: set[_Position] = set()
    stack = [_choices(queues, (0,) * len(queues), initial_states)]
    while stack:
        for position in stack[-1]:
            if position not in visited:
                budget.spend()
                if all(map(ge, position[0], ends, strict=True)):
                    return True
                visited.add(position)
                stack.append(_choices(queues, *position))
                break
        else:
            stack.pop()
    return False


def _queues_and_states(steps: Sequence[Step]) -> tuple[list[list[_Queued]], tuple[Any, ...]]:
    """Return the calls of each process, and the state of each object before all of them."""
    states = {step.name: step.model.initial for step in steps}
    targets = {name: number for number, name in enumerate(states)}
    by_process: dict[int, list[Step]] = defaultdict(list)
    for step in steps:
        if step.call.synthetic:
            states[step.name] = step.model.step(states[step.name], step.call)
        else:
            by_process[step.operation.process].append(step)

    def queued(step: Step, queue: int) -> _Queued:
        model, call = step.model, step.call
        return _Queued(call.start, queue, targets[step.name], model, call, model.pure(call))

    queues = [[queued(step, n) for step in own] for n, own in enumerate(by_process.values())]
    return queues, tuple(states.values())


def _unorderable_object(steps: Sequence[Step], budget: Budget) -> list[Step]:
    """Return the steps of an object that cannot be ordered even alone, if one is found quickly.

    An order of all objects is also an order of each, so this proves a violation. The search over
    all objects would spend its whole budget on a long history.
    """
    by_object: dict[Hashable, list[Step]] = defaultdict(list)
    for step in steps:
        by_object[step.name].append(step)
    trials = budget.part(_OBJECT_STATES)
    with suppress(OutOfBudget):
        for own in sorted(by_object.values(), key=len):
            if not orderable(own, trials):
                return own
    return []


def _choices(
    queues: Sequence[Sequence[_Queued]], places: tuple[int, ...], states: tuple[Any, ...]
) -> Iterator[_Position]:
    """Return the successors. A read-only call that the state allows is the only successor."""
    heads = [queue[at] for queue, at in zip(queues, places, strict=True) if at < len(queue)]
    heads.sort()
    applied, omitted = [], []
    for _, queue, target, model, call, is_pure in heads:
        state = model.step(states[target], call)
        if state is ILLEGAL and call.certain:
            continue
        after = list(places)
        after[queue] += 1
        if not call.certain:
            omitted.append((tuple(after), states))
        if state is ILLEGAL:
            continue
        if is_pure:
            return iter([(tuple(after), states)])
        changed = list(states)
        changed[target] = state
        applied.append((tuple(after), tuple(changed)))
    return iter(applied + omitted)


def _violated(steps: Sequence[Step], budget: Budget) -> Verdict:
    proof = _reduced(list(steps), budget) if len(steps) <= _LARGEST_TO_REDUCE else list(steps)
    shown = [step.operation for step in proof if step.call.certain and not step.call.synthetic]
    measured = (
        "no total order of the operations respects the order in which each client sent its own; "
        f"{len(shown)} of them show it"
    )
    changes = (step.operation for step in proof if not step.call.synthetic)
    return violated(_WANTED, measured, shown, premises=changes)


def _reduced(steps: list[Step], budget: Budget) -> list[Step]:
    """Remove read-only calls and make other calls indeterminate while the history stays invalid."""
    for step in [each for each in steps if each.call.certain]:
        position = steps.index(step)
        smaller = steps[:position] + _weakened(step) + steps[position + 1 :]
        try:
            if not orderable(smaller, budget.aside(_TRIAL_STATES)):
                steps = smaller
        except OutOfBudget:
            continue
    return steps


def _weakened(step: Step) -> list[Step]:
    """A change is never removed, because a read of its value would then seem to be invalid."""
    if step.model.pure(step.call):
        return []
    maybe = replace(step.call, certain=False, answered=False, value=None, end=NEVER)
    return [replace(step, call=maybe)]

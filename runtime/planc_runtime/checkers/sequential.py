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
from typing import Any

from planc_runtime.checkers.budget import Budget, OutOfBudget
from planc_runtime.checkers.linearizable import linearizable
from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.models import ILLEGAL, Model, ModelFailed
from planc_runtime.checkers.linearizable.partition import partition_history
from planc_runtime.checkers.linearizable.vacuous_history_detection import (
    vacuity_reason,
    without_initial_state_reads,
)
from planc_runtime.checkers.realtime_order import NEVER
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


@dataclass(slots=True)
class _Node:
    places: tuple[int, ...]
    """The number of calls of each process that are already ordered."""
    states: dict[Hashable, Any]
    choices: Iterator[tuple[tuple[int, ...], dict[Hashable, Any]]]


def orderable(steps: Sequence[Step], budget: Budget) -> bool:
    """Search for a valid order, trying real-time order first. Raises OutOfBudget."""
    queues: dict[int, list[Step]] = defaultdict(list)
    initial_states: dict[Hashable, Any] = {}
    for step in steps:
        if step.call.synthetic:
            initial_states[step.name] = step.model.step(
                initial_states.get(step.name, step.model.initial), step.call
            )
        else:
            queues[step.operation.process].append(step)
    process_queues = list(queues.values())
    visited: set[Hashable] = set()

    def node(places: tuple[int, ...], states: dict[Hashable, Any]) -> _Node:
        return _Node(places, states, _choices(process_queues, places, states))

    stack = [node((0,) * len(process_queues), initial_states)]
    while stack:
        if _complete(process_queues, stack[-1].places):
            return True
        choice = next(stack[-1].choices, None)
        if choice is None:
            stack.pop()
            continue
        key = (choice[0], frozenset(choice[1].items()))
        if key not in visited:
            budget.spend()
            visited.add(key)
            stack.append(node(*choice))
    return False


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


def _complete(process_queues: Sequence[Sequence[Step]], places: tuple[int, ...]) -> bool:
    """Return whether only indeterminate calls remain."""
    return all(
        not any(step.call.certain for step in queue[place:])
        for queue, place in zip(process_queues, places, strict=True)
    )


def _choices(
    process_queues: Sequence[Sequence[Step]], places: tuple[int, ...], states: dict[Hashable, Any]
) -> Iterator[tuple[tuple[int, ...], dict[Hashable, Any]]]:
    """Yield the successor states. A read-only call that the state allows is the only successor."""
    heads = [
        (queue[place], number)
        for number, (queue, place) in enumerate(zip(process_queues, places, strict=True))
        if place < len(queue)
    ]
    heads.sort(key=lambda head: head[0].call.start)
    valid = []
    for step, number in heads:
        state = step.model.step(states.get(step.name, step.model.initial), step.call)
        if state is ILLEGAL:
            continue
        after = (*places[:number], places[number] + 1, *places[number + 1 :])
        if step.model.pure(step.call):
            yield after, states
            return
        valid.append((after, {**states, step.name: state}))
    yield from valid
    for step, number in heads:
        if not step.call.certain:
            yield (*places[:number], places[number] + 1, *places[number + 1 :]), states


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

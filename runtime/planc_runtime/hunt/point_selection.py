"""Selection of the steps that belong to an operation, from traces that also contain other steps.

Health checks, heartbeats and pollers make steps too. A step that the idle cluster makes belongs to
the operation only if it carries the operation's value, or precedes the response in every trace.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from planc_runtime.interfaces.io_steps import IoStep, StepPattern
from planc_runtime.results.failure_points import Point
from planc_vocabulary.io_steps import Verb

_LATE = 0.25


class _Identity(NamedTuple):
    """What makes two steps of different traces the same point. Threads make their order vary."""

    pattern: StepPattern
    occurrence: int
    is_marked: bool


@dataclass(frozen=True)
class Trace:
    steps: Sequence[IoStep]
    began: float
    answered: float
    """The time of the response, or at which a recovering node was ready."""


class Selection(NamedTuple):
    points: list[Point]
    background: list[Point]
    last_step_delay: float


def select_points(
    traces: Sequence[Trace], idle: Collection[StepPattern], name_of: Callable[[str], str]
) -> Selection:
    """`name_of` returns the name that a plan uses for a host."""
    owned = [dict(own_steps(trace, idle)) for trace in traces]
    during = [dict(_idle_steps_before_response(trace, idle)) for trace in traces]
    for identity in (each for each in during[0] if all(each in steps for steps in during)):
        for own, steps in zip(owned, during, strict=True):
            own[identity] = steps[identity]
    found: dict[_Identity, tuple[float, Point]] = {}
    # The times of one trace order the points that it has, which a mean of several would not.
    for trace, own in sorted(zip(traces, owned, strict=True), key=lambda each: -len(each[1])):
        alike: Counter[object] = Counter()
        for position, (identity, step) in enumerate(sorted(own.items(), key=_order_in(trace))):
            alike[step.node, step.verb, step.peer] += 1
            point = Point(
                node=name_of(step.node),
                verb=step.verb,
                label=step.label,
                peer=name_of(step.peer),
                occurrence=identity.occurrence,
                verb_occurrence=alike[step.node, step.verb, step.peer],
                is_marked=identity.is_marked,
                is_rare=2 * sum(identity in each for each in owned) <= len(traces),
            )
            found.setdefault(identity, (position, point))
    attributed = {identity.pattern for identity in found}
    background = [
        Point(node=name_of(e.node), verb=e.verb, label=e.label, peer=name_of(min(e.peers or [""])))
        for e in idle
        # An answer without a peer goes to planc's own probes.
        if e not in attributed and (e.peers or not e.verb.is_message)
    ]
    delays = (
        step.time - trace.answered
        for trace, own in zip(traces, owned, strict=True)
        for step in own.values()
    )
    points = [point for _, point in sorted(found.values(), key=lambda each: each[0])]
    return Selection(points, background, max([0.0, *delays]))


def has_late_messages(trace: Trace, idle: Collection[StepPattern]) -> bool:
    """Return whether messages without the operation's value came long after its response."""
    messages = (e for _, e in own_steps(trace, idle) if e.verb.is_message and not e.marked)
    return any(each.time > trace.answered + _LATE for each in messages)


def is_part_of_start(step: IoStep | StepPattern, host: str) -> bool:
    """A starting node's answers go to probes and to other nodes, whose steps they are."""
    return step.node == host and step.verb is not Verb.ANSWERS


def own_steps(trace: Trace, idle: Collection[StepPattern]) -> Iterator[tuple[_Identity, IoStep]]:
    """Yield the steps that are certain to belong to the operation."""
    for step in trace.steps:
        if step.pattern not in idle:
            yield _Identity(step.pattern, step.ordinal, False), step
        elif step.marked:
            yield _Identity(step.pattern, step.marked_ordinal, True), step


def _idle_steps_before_response(
    trace: Trace, idle: Collection[StepPattern]
) -> Iterator[tuple[_Identity, IoStep]]:
    marked = {step.pattern for step in trace.steps if step.marked}
    for step in trace.steps:
        is_unknown = step.pattern in idle and step.pattern not in marked
        if is_unknown and trace.began <= step.time <= trace.answered:
            yield _Identity(step.pattern, step.ordinal, False), step


def _order_in(trace: Trace) -> Callable[[tuple[_Identity, IoStep]], int]:
    positions = {id(step): position for position, step in enumerate(trace.steps)}
    return lambda item: positions[id(item[1])]
